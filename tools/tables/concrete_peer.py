"""Measure Concrete ML for measure.py, which runs this script with that package's interpreter.

usage: concrete_peer.py ROWS.npz RESULTS.json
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


def measure(model: Any, plain: Any, x: Any, rest: Any, truth: Any, rows: int) -> dict[str, Any]:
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
        "accuracy": round(float(np.mean(labels == truth)), 4),
    }


def main(source: str, output: str) -> None:
    """Train the models on the rows in source, and write their results."""
    x, y, rest, truth = np.load(source).values()
    scale = StandardScaler().fit(x).transform
    linear = LogisticRegression(max_iter=500).fit(scale(x), y)
    model = private.LogisticRegression.from_sklearn_model(linear, scale(x))
    results = {"logistic regression": measure(model, linear, scale(x), scale(rest), truth, 200)}

    small = {"n_estimators": 20, "max_depth": 3, "n_jobs": 1}
    model = private.XGBClassifier(n_bits=6, **small).fit(x, y)
    results["small XGBoost"] = measure(model, XGBClassifier(**small).fit(x, y), x, rest, truth, 5)

    trees = XGBClassifier(n_jobs=1, random_state=3).fit(x, y)
    model = private.XGBClassifier.from_sklearn_model(trees, x)
    results["XGBoost"] = measure(model, trees, x, rest, truth, 1)
    Path(output).write_text(json.dumps(results))


if __name__ == "__main__":
    main(*sys.argv[1:])
