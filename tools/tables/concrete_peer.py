"""Measure Concrete ML for compare.py, which runs this script with that package's interpreter.

usage: concrete_peer.py ROWS.npz RESULTS.json MODEL...
"""

import json
import sys
import time
from importlib.metadata import version
from pathlib import Path
from typing import Any

import numpy as np
from concrete.ml import sklearn as private
from sklearn.linear_model import LogisticRegression
from sklearn.preprocessing import StandardScaler
from xgboost import XGBClassifier


def measure(model: Any, plain: Any, x: Any, rest: Any, rows: int) -> dict[str, Any]:
    """Time some encrypted rows, and compare the quantised model with plain on all rows."""
    circuit = model.compile(x)
    circuit.keygen()
    seconds = 0.0
    for row in rest[:rows]:
        encrypted = circuit.encrypt(model.quantize_input(row[None]))
        start = time.process_time()
        circuit.run(encrypted)
        seconds += time.process_time() - start
    labels = model.predict(rest)
    return {
        "version": version("concrete-ml"),
        "rows": rows,
        "node_s": round(seconds / rows, 4),
        "same_labels": round(float(np.mean(labels == plain.predict(rest))), 4),
    }


def linear(x: Any, y: Any, rest: Any) -> dict[str, Any]:
    """Convert a logistic regression."""
    scale = StandardScaler().fit(x).transform
    plain = LogisticRegression(max_iter=500).fit(scale(x), y)
    model = private.LogisticRegression.from_sklearn_model(plain, scale(x))
    return measure(model, plain, scale(x), scale(rest), 200)


def small_trees(x: Any, y: Any, rest: Any) -> dict[str, Any]:
    """Train small trees on quantised inputs."""
    settings = {"n_estimators": 20, "max_depth": 3, "n_jobs": 1}
    model = private.XGBClassifier(n_bits=6, **settings).fit(x, y)
    return measure(model, XGBClassifier(**settings).fit(x, y), x, rest, 3)


def default_trees(x: Any, y: Any, rest: Any) -> dict[str, Any]:
    """Convert a default XGBoost."""
    plain = XGBClassifier(n_jobs=1, random_state=3).fit(x, y)
    return measure(private.XGBClassifier.from_sklearn_model(plain, x), plain, x, rest, 1)


def main(source: str, output: str, *names: str) -> None:
    """Train the named models on the rows in source, and write their results."""
    models = {"logistic regression": linear, "small XGBoost": small_trees, "XGBoost": default_trees}
    rows = list(np.load(source).values())
    Path(output).write_text(json.dumps({name: models[name](*rows) for name in names}))


if __name__ == "__main__":
    main(*sys.argv[1:])
