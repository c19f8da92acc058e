"""Measure the cost and the error of sealed models on a long table, and plot them.

usage: tables.py CERBERUS SPAMBASE OUTPUT [ROWS]

SPAMBASE is the UCI table as CSV without a header. The script writes tables.json and tables.svg to
the directory OUTPUT, and exits with 1 if a score is outside its stated error. It needs Linux,
XGBoost, LightGBM and the package cerberus_host with its extra "export".
"""

import json
import math
import os
import sys
import tempfile
import time
import warnings
from pathlib import Path
from typing import Any

import cerberus_host as cerberus
import numpy as np
import pandas as pd
from lightgbm import LGBMClassifier
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from xgboost import XGBClassifier

TRAINING_ROWS, EXPORT_ROWS = 2400, 600

# The server's CPU seconds for a row and the share of equal labels of Concrete ML 1.9.0, as
# docs/benchmarks/README.md records them. It takes ten minutes for a row, so it is not run again.
CONCRETE_ML = {"logistic regression": (0.0092, 0.991), "XGBoost": (611, 0.925)}


def models() -> dict[str, Any]:
    """Return the models, with their libraries' default settings."""
    return {
        "logistic regression": make_pipeline(StandardScaler(), LogisticRegression(max_iter=500)),
        "XGBoost": XGBClassifier(n_jobs=1, random_state=3),
        "LightGBM": LGBMClassifier(n_jobs=1, random_state=3, verbose=-1),
    }


def cpu_seconds(command: str) -> float:
    """Return the CPU time of the child process that runs a command of cerberus."""
    for children in Path("/proc/self/task").glob("*/children"):
        for pid in children.read_text().split():
            if Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:2] == [command]:
                fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
                return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
    raise LookupError(f"no child runs cerberus {command}")


def measure(program: str, model: Any, data: pd.DataFrame, rows: int) -> dict[str, Any]:
    """Train and seal a model, and score the remaining rows, repeated to fill a table."""
    x, y = data.iloc[:, :-1], data.iloc[:, -1]
    training, held_out = slice(TRAINING_ROWS), slice(TRAINING_ROWS, TRAINING_ROWS + EXPORT_ROWS)
    model.fit(x[training], y[training])
    rest = x[held_out.stop :]
    table = rest.iloc[np.arange(rows) % len(rest)]
    with (
        tempfile.TemporaryDirectory() as out,
        cerberus.LocalNode(proofs=False, program=program) as node,
        node.client() as client,
    ):
        module = cerberus.export(
            model, x[held_out], y[held_out], "spam", sealed=True, out=out, program=program
        )
        client.publish_seal(module)
        sealed = client.model("spam")
        sealed.answers(rest)  # The first block also compiles the model and uploads the keys.
        before = np.array([cpu_seconds("dev"), cpu_seconds("pipe"), time.monotonic()])
        answers = [a for a in sealed.answers(table) if isinstance(a, cerberus.Answer)]
        after = np.array([cpu_seconds("dev"), cpu_seconds("pipe"), time.monotonic()])
    node_s, client_s, wall_s = ((after - before) / rows).tolist()
    errors = np.abs([a.numbers["1"] for a in answers] - model.predict_proba(table)[:, 1])
    # XGBoost rounds its own probabilities to 32 bits, which near 1 can exceed the stated error.
    stated = np.array([a.stated_errors["1"] for a in answers]) + np.finfo(np.float32).eps
    labels = np.array([int(a.label or "") for a in answers])
    return {
        "rows": rows,
        "node_s": round(node_s, 6),
        "client_s": round(client_s, 6),
        "wall_s": round(wall_s, 6),
        "same_labels": float(np.mean(labels == model.predict(table))),
        "error_max": round(float(errors.max()), 6),
        "outside_stated_error": int(np.sum(errors > stated)),
    }


def plot(results: dict[str, dict[str, Any]]) -> str:
    """Return an SVG of the server's time against the share of changed labels."""
    left, right, top, bottom = 70, 730, 50, 290
    shapes = []

    def at(seconds: float, changed: float) -> tuple[float, float]:
        x = left + (math.log10(seconds) + 4) / 7 * (right - left)
        return round(x, 1), round(bottom - changed / 0.08 * (bottom - top), 1)

    def text(x: float, y: float, words: str, style: str = "") -> None:
        shapes.append(f'<text x="{x}" y="{y}"{style}>{words}</text>')

    for power, name in enumerate(["0.1 ms", "1 ms", "10 ms", "0.1 s", "1 s", "10 s", "100 s"], -4):
        x, _ = at(10.0**power, 0)
        shapes.append(f'<path d="M{x} {top}V{bottom}" stroke="#e3e7ed"/>')
        text(x, bottom + 44, name)
    for percent in range(0, 9, 2):
        _, y = at(1, percent / 100)
        shapes.append(f'<path d="M{left} {y}H{right}" stroke="#e3e7ed"/>')
        text(left - 24, y + 5, f"{percent} %")
    ours = {name: (r["node_s"], r["same_labels"]) for name, r in results.items()}
    for row, (tool, colour, points, offset) in enumerate(
        [("cerberus, sealed", "#1f5fbf", ours, 22), ("Concrete ML", "#b3541e", CONCRETE_ML, -12)]
    ):
        text(right - 190 + 140 * row, 26, tool, f' fill="{colour}" font-weight="bold"')
        for name in CONCRETE_ML:
            x, y = at(points[name][0], 1 - points[name][1])
            shapes.append(f'<circle cx="{x}" cy="{y}" r="6" fill="{colour}"/>')
            text(x, y + offset, name, f' fill="{colour}"')
    text(left - 44, 26, "Labels that differ from the trained model's", ' text-anchor="start"')
    text((left + right) / 2, bottom + 68, "Server CPU time for one row of a table (log scale)")
    return (
        '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 780 372" font-family="sans-serif"'
        ' font-size="14" text-anchor="middle" fill="#1c2430">\n'
        "<title>Speed and error on spambase</title>\n"
        '<rect width="780" height="372" fill="#fff"/>\n' + "\n".join(shapes) + "\n</svg>\n"
    )


def main(program: str, spambase: str, output: str, rows: str = "4096") -> int:
    """Measure every model, write the files, and return the exit status."""
    warnings.simplefilter("ignore")  # Some rows are outside the ranges of the export's rows.
    data = pd.read_csv(spambase, header=None).sample(frac=1, random_state=1).add_prefix("c")
    results = {}
    for name, model in models().items():
        results[name] = measure(program, model, data, int(rows))
        print(name, results[name], flush=True)
    Path(output, "tables.json").write_text(json.dumps(results, indent=2) + "\n")
    Path(output, "tables.svg").write_text(plot(results), encoding="utf-8")
    return int(any(r["outside_stated_error"] for r in results.values()))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) in (4, 5) else __doc__)
