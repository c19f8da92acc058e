"""Sealed models of spambase, with rows and their libraries' own probabilities."""

import json
from pathlib import Path
from typing import Any

import cerberus_host as cerberus
import measure
import numpy as np
import pandas as pd

SCORED_ROWS = 200
MODELS = {
    "linear": "logistic regression",
    "small": "small XGBoost",
    "xgb": "XGBoost",
    "cat": "CatBoost",
}


class Sample:
    """A sealed model, with rows and the library's probabilities for them."""

    def __init__(self, name: str, data: str, program: str, directory: Path, **flags: bool) -> None:
        """Train and export the model with some further flags, unless the directory has it."""
        self.name = name
        self.garbled = name != "linear"
        self.module = (directory / f"{name}.wasm").resolve()

        x, y, training = measure.spambase(data)
        known = slice(training, training + measure.EXPORT_ROWS)
        scored = x[known.stop : known.stop + SCORED_ROWS]

        expected = directory / f"{name}-expected.csv"
        if not expected.exists():
            model = measure.models()[MODELS[name]].fit(x[:training], y[:training])
            options: dict[str, Any] = {"out": directory, "program": program, "sealed": True}
            options |= flags
            cerberus.export(model, x[known], y[known], name, garbled=self.garbled, **options)
            pd.DataFrame(model.predict_proba(scored)).to_csv(expected, index=False)

        self.rows: list[dict[str, float]] = scored.to_dict("records")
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
