"""Compare long blocks of five models of the survey with an earlier release, on Linux.

usage: long_blocks.py CHECKOUT REFERENCE DATA OUTPUT [MODEL...]

CHECKOUT and REFERENCE are directories with the source of each release and its bin/cerberus. DATA
has the tables of survey.py. The script adds its results to the JSON file OUTPUT, and exits with 1
if a score is outside its stated error. It needs 20 GB of free memory and 10 GB of disk space, and
takes about an hour of CPU time.
"""

import contextlib
import json
import os
import pickle
import re
import subprocess
import sys
import tempfile
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import cerberus_host as cerberus
import measure
import numpy as np
import pandas as pd
import survey

MODELS = [
    "spambase-xgboost",
    "ratios-lightgbm",
    "floats30-lightgbm",
    "floats100-xgboost",
    "spambase-forest",
]

# The short blocks of the random forest need this much.
MEMORY_FLAG = "--seal-memory-bytes=12GB"

EXPORT = """
import pickle, sys, cerberus_host
model, x, y = pickle.load(sys.stdin.buffer)
cerberus_host.export(model, x, y, "m", sealed=True, program=sys.argv[1], out=sys.argv[2])
"""


def splits(model: Any, columns: pd.Index) -> pd.DataFrame:
    """Return the column and the threshold of every branch, as the model's library lists them."""
    if hasattr(model, "get_booster"):
        found = model.get_booster().trees_to_dataframe()[["Feature", "Split"]]
    elif hasattr(model, "booster_"):
        found = model.booster_.trees_to_dataframe()[["split_feature", "threshold"]]
    else:
        trees = [estimator.tree_ for estimator in model.estimators_]
        found = pd.DataFrame(
            (columns[feature], threshold)
            for tree in trees
            for feature, threshold in zip(tree.feature, tree.threshold, strict=True)
            if feature >= 0
        )

    found = found.dropna().set_axis(["column", "threshold"], axis=1)
    return found[found.threshold.abs() < 1e30]


def hard_table(trained: survey.Trained, count: int) -> pd.DataFrame:
    """Repeat the unseen rows. In every other one, half of the values are on or beside a split."""
    random = np.random.default_rng(0)
    rows = trained.unseen.iloc[np.arange(count) % len(trained.unseen)].reset_index(drop=True)
    float_type = np.float64 if hasattr(trained.model, "booster_") else np.float32

    for column, own in splits(trained.model, rows.columns).groupby("column"):
        values = random.choice(own.threshold.to_numpy(float_type), count)
        sides = values + random.choice(np.array([-1e9, 0, 1e9], float_type), count)

        chosen = (random.random(count) < 0.5) & (rows.index % 2 == 1)
        rows.loc[chosen, column] = np.nextafter(values, sides)[chosen].astype(float)
    return rows


def peak_bytes(command: str) -> int:
    """Return the largest resident memory of the child process that runs a command of cerberus."""
    status = Path(f"/proc/{measure.child(command)}/status").read_text()
    return 1024 * int(re.findall(r"VmHWM:\s*(\d+)", status)[0])


def reset_peak(command: str) -> int:
    """Lower the result of `peak_bytes` to the current resident memory, and return that."""
    Path(f"/proc/{measure.child(command)}/clear_refs").write_text("5")
    return peak_bytes(command)


@contextlib.contextmanager
def sealed(
    checkout: Path, trained: survey.Trained, **environment: str
) -> Iterator[tuple[Any, dict[str, Any]]]:
    """Import a model and seal it on a node of its own. Yield the model and the import's report.

    Only the node gets the variables in environment.
    """
    program = checkout.resolve() / "bin" / "cerberus"
    with tempfile.TemporaryDirectory() as out:
        # A release's program imports only the files of its own Python package.
        subprocess.run(
            [sys.executable, "-W", "ignore", "-c", EXPORT, program, out],
            input=pickle.dumps(trained[:3]),
            env=os.environ | {"PYTHONPATH": str(checkout / "python")},
            stdout=subprocess.DEVNULL,
            check=True,
        )
        report = json.loads(Path(out, "m", "report.json").read_text())

        with mock.patch.dict(os.environ, environment):
            node = cerberus.LocalNode(proofs=False, program=program, options=[MEMORY_FLAG])
        with node, node.client() as client:
            client.publish_seal(Path(out, "m.wasm"))
            yield client.model("m"), report


def score(model: Any, trained: survey.Trained, rows: int) -> dict[str, Any]:
    """Score a hard table, and return the costs of one row and the errors."""
    x = pd.concat([trained.known, hard_table(trained, rows)])
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # Some rows are outside the ranges of the export's rows.
        warnings.filterwarnings("error", ".*using short blocks")
        figures = measure.score(model, trained.model, measure.Data(x, np.zeros(len(x)), 0), rows)

    for unknown in ("accuracy", "bytes"):  # The rows have no targets, and the face has the upload.
        del figures[unknown]
    return figures


def measure_largest(checkout: Path, trained: survey.Trained) -> dict[str, Any]:
    """Score one block of the largest kind that the import gives the model."""
    with sealed(checkout, trained) as (model, report):
        kind = report["plans"][-1]
        costs = report[kind]

        # A member prepares the Plan for one row at the first call. The few rows of a short block
        # must not bear the compilation of theirs either.
        score(model, trained, 1 if kind == "long" else costs["rows"])

        figures = score(model, trained, costs["rows"])
        predicted = report["sealed"]["estimates"][-1]
        return figures | {
            "plan": kind,
            "upload_bytes": round(costs["upload_bytes"] / costs["rows"]),
            "predicted_node_s": predicted["run_us"] / 1e6 / predicted["rows"],
            "predicted_client_s": predicted["encrypt_us"] / 1e6 / predicted["rows"],
            "stated_node_bytes": costs["memory_bytes"],
            "node_bytes": peak_bytes("dev"),
            "client_bytes": peak_bytes("pipe"),
        }


def main(checkout: str, reference: str, data: str, output: str, *names: str) -> int:
    """Measure the models with both programs, and return the exit status."""
    file = Path(output)
    record = json.loads(file.read_text()) if file.exists() else {"models": {}}
    record |= measure.circumstances()

    for name in names or MODELS:
        trained = survey.train(Path(data), name)
        sides = {"current": checkout, "reference": reference}
        result = {side: measure_largest(Path(path), trained) for side, path in sides.items()}

        record["models"][name] = result
        file.write_text(json.dumps(record, indent=2) + "\n")
        print(name, json.dumps(result), flush=True)

    return measure.exit_status({name: r.values() for name, r in record["models"].items()})


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) >= 5 else __doc__)
