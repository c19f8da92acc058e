"""Sealed models, with rows and their libraries' own probabilities."""

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

import cerberus_host as cerberus
import numpy as np
import pandas as pd
import survey
from sklearn.linear_model import LogisticRegression
from sklearn.neural_network import MLPClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

REASONS = {
    "Short or unstable employment": ["Seniority", "Job"],
    "Size of the loan": ["Amount", "Price", "Time"],
    "Past defaults": ["Records"],
}


class Recipe(NamedTuple):
    """How a model is trained and exported."""

    title: str
    # One of the survey's libraries, "linear" or "network".
    kind: str
    table: str = "spambase"
    settings: dict[str, Any] | None = None
    options: dict[str, Any] | None = None


MODELS = {
    "linear": Recipe("logistic regression", "linear"),
    "small": Recipe(
        "small XGBoost",
        "xgboost",
        settings={"n_estimators": 20, "max_depth": 3},
        options={"garbled": True},
    ),
    "xgb": Recipe("XGBoost", "xgboost", options={"garbled": True}),
    "cat": Recipe("CatBoost", "catboost", options={"garbled": True}),
    "forest": Recipe("RandomForest", "forest"),
    "network": Recipe("100 ReLU units", "network"),
    "credit": Recipe("credit, XGBoost", "xgboost", "credit"),
    "reasons": Recipe(
        "credit, XGBoost with reasons",
        "xgboost",
        "credit",
        options={"reasons": REASONS, "adverse": 0},
    ),
    "ratios": Recipe("credit with four ratios, LightGBM", "lightgbm", "ratios"),
}


def train(recipe: Recipe, x: pd.DataFrame, y: Any) -> Any:
    """Return a recipe's trained model."""
    if recipe.kind == "linear":
        model = make_pipeline(StandardScaler(), LogisticRegression(max_iter=500))
    elif recipe.kind == "network":
        model = make_pipeline(StandardScaler(), MLPClassifier(random_state=3))
    else:
        model = survey.untrained(recipe.kind, regression=False, **recipe.settings or {})
    return model.fit(x, y)


class Sample:
    """A sealed model, with rows that it has not seen and the library's probabilities for them."""

    def __init__(self, name: str, data: str, program: str, directory: Path) -> None:
        """Train and export the model, unless the directory has it."""
        recipe = MODELS[name]
        options = recipe.options or {}
        self.name = name
        self.title = recipe.title
        self.garbled = "garbled" in options
        self.module = (directory / f"{name}.wasm").resolve()

        training, known, scored = survey.split(Path(data), recipe.table)
        expected = directory / f"{name}-expected.csv"
        if not expected.exists():
            model = train(recipe, *training)
            cerberus.export(
                model, *known, name, out=directory, program=program, sealed=True, **options
            )
            pd.DataFrame(model.predict_proba(scored.x)).to_csv(expected, index=False)

        self.rows: list[dict[str, float]] = scored.x.to_dict("records")
        # Callers share the CPUs with what they measure, so they encode each row only once.
        self.json_rows = [json.dumps(row) for row in self.rows]
        self.expected: list[float] = pd.read_csv(expected)["1"].tolist()

    def check(self, row: int, result: dict[str, Any]) -> float:
        """Return the error of a result of Score. Raise ValueError if it exceeds the stated one."""
        expected = self.expected[row]
        error: float = abs(result["scores"]["1"] - expected)

        # XGBoost rounds its own probabilities to 32 bits.
        if not error <= result["statedErrors"]["1"] + np.finfo(np.float32).eps:
            raise ValueError(f"{expected} is outside the stated error of {result}")
        return error


def write_table(rows: pd.DataFrame, count: int, file: Path) -> None:
    """Write a table that repeats some rows."""
    rows.iloc[np.arange(count) % len(rows)].to_csv(file, index=False)


def compare(scores: Sequence[float], expected: Sequence[float], count: int) -> dict[str, float]:
    """Compare the probabilities of a table from `write_table` with the library's."""
    if len(scores) != count:
        raise ValueError(f"{count} rows have {len(scores)} scores")

    got, want = np.array(scores), np.resize(expected, count)
    if not np.isfinite(got).all():
        raise ValueError("a row has no score")

    same_labels = np.mean((got > 0.5) == (want > 0.5))
    return {"error_max": float(np.abs(got - want).max()), "same_labels": float(same_labels)}
