"""Sealed trees on a node of their own, asked about rows on and beside their thresholds."""

import contextlib
import io
import json
import os
import tempfile
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import numpy as np
import pandas as pd
import serving

import cerberus_host as cerberus
import survey

MEMORY_FLAG = "--seal-memory-bytes=12GB"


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


def child(command: str) -> int:
    """Return the ID of the child process that runs a command of cerberus."""
    for children in Path("/proc/self/task").glob("*/children"):
        for pid in children.read_text().split():
            if Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:2] == [command]:
                return int(pid)
    raise LookupError(f"no child runs cerberus {command}")


def peak_bytes(command: str) -> int:
    """Return the largest resident memory of that process."""
    return serving.peak_bytes(child(command))


def reset_peak(command: str) -> int:
    """Lower the result of `peak_bytes` to the current resident memory, and return that."""
    Path(f"/proc/{child(command)}/clear_refs").write_text("5")
    return peak_bytes(command)


@contextlib.contextmanager
def sealed(trained: survey.Trained, **environment: str) -> Iterator[tuple[Any, dict[str, Any]]]:
    """Import a model and seal it on a node of its own. Yield the model and the import's report.

    Only the node gets the variables in environment.
    """
    with tempfile.TemporaryDirectory() as out:
        with contextlib.redirect_stdout(io.StringIO()):
            module = cerberus.export(*trained[:3], "m", sealed=True, out=out)
        report = json.loads(Path(out, "m", "report.json").read_text())

        with mock.patch.dict(os.environ, environment):
            node = cerberus.LocalNode(proofs=False, options=[MEMORY_FLAG])
        with node, node.client() as client:
            client.publish_seal(module)
            yield client.model("m"), report


def score(model: Any, trained: survey.Trained, rows: int) -> dict[str, Any]:
    """Score a hard table, and compare the answers with the library's."""
    table = hard_table(trained, rows)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # Some rows are outside the ranges of the export's rows.
        warnings.filterwarnings("error", ".*using short blocks")
        answers = list(model.answers(table))

    names = list(map(str, trained.model.classes_))
    scores = [[answer.numbers[name] for name in names] for answer in answers]
    errors = np.abs(scores - trained.model.predict_proba(table))

    # XGBoost rounds its own probabilities to 32 bits, which near 1 can exceed the stated error.
    stated = np.array([[answer.stated_errors[name] for name in names] for answer in answers])
    stated += np.finfo(np.float32).eps

    labels = [int(answer.label) for answer in answers]
    same_labels = np.mean(labels == trained.model.predict(table))
    return {"outside_stated_error": int(np.sum(errors > stated)), "same_labels": same_labels}
