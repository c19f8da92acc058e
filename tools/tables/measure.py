"""Measure the cost and the error of sealed models, and of two peers, on an idle Linux machine.

usage: measure.py CERBERUS DATA CONCRETE_PYTHON SPU_PYTHON OUTPUT

DATA has spambase-train.csv, the UCI table without a header, tables/credit.csv from the R package
modeldata, and for each digit D the file mnist/train10k-D.json.gz with the pixels of its images.
CONCRETE_PYTHON is an interpreter with concrete-ml, and SPU_PYTHON one with spu, scikit-learn and
XGBoost. The script updates tables.json, tables.svg and main-job.md in the directory OUTPUT, and
exits with 1 if a score is outside its stated error. It needs 16 GB of free memory, XGBoost,
LightGBM, CatBoost and the package cerberus_host with its extra "export".
"""

import gzip
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import warnings
from pathlib import Path
from typing import Any, NamedTuple

import cerberus_host as cerberus
import numpy as np
import pandas as pd
import present
import survey
from catboost import CatBoostClassifier
from lightgbm import LGBMClassifier
from sklearn.base import is_classifier
from sklearn.decomposition import PCA
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from xgboost import XGBClassifier

EXPORT_ROWS, LONG_ROWS, SINGLE_ROWS = 600, 16_384, 3


class Data(NamedTuple):
    """Shuffled rows: first those for training, then those for the export, then those to score."""

    x: pd.DataFrame
    y: Any
    training: int


def spambase(directory: str) -> Data:
    """Read the table with 57 columns."""
    table = pd.read_csv(Path(directory, "spambase-train.csv"), header=None)
    table = table.sample(frac=1, random_state=1).add_prefix("c")
    return Data(table.iloc[:, :-1], table.iloc[:, -1].to_numpy(), 2400)


def wide(directory: str) -> Data:
    """Return 200 principal components of MNIST, with noisy labels that keep the trees growing."""
    images, labels = [], []
    for digit in range(10):
        with gzip.open(Path(directory, f"mnist/train10k-{digit}.json.gz")) as file:
            images.append(np.reshape(json.load(file)["data"], (-1, 28 * 28)))
        labels += [digit >= 5] * len(images[-1])
    x = pd.DataFrame(PCA(200, random_state=0).fit_transform(np.concatenate(images)))
    x = x.sample(frac=1, random_state=1).add_prefix("c")
    flipped = np.random.default_rng(0).random(len(x)) < 0.1
    return Data(x, (np.array(labels)[x.index] != flipped).astype(int), 6000)


def ratios(directory: str) -> Data:
    """Read the credit scores, with four unrounded quotients of their columns."""
    table = survey.read(Path(directory), "ratios").sample(frac=1, random_state=1)
    return Data(table.iloc[:, :-1].astype(float), table.iloc[:, -1].to_numpy(), len(table) * 3 // 5)


def models() -> dict[str, Any]:
    """Return the untrained models."""
    return {
        "logistic regression": make_pipeline(StandardScaler(), LogisticRegression(max_iter=500)),
        "small XGBoost": XGBClassifier(n_estimators=20, max_depth=3, n_jobs=1),
        "XGBoost": XGBClassifier(n_jobs=1, random_state=3),
        "LightGBM": LGBMClassifier(n_jobs=1, random_state=3, verbose=-1),
        "unrounded LightGBM": LGBMClassifier(n_jobs=1, random_state=3, verbose=-1),
        "CatBoost": CatBoostClassifier(verbose=0, allow_writing_files=False),
        "wide LightGBM": LGBMClassifier(n_estimators=1000, learning_rate=0.03, verbose=-1),
    }


def child(command: str) -> str:
    """Return the ID of the child process that runs a command of cerberus."""
    for children in Path("/proc/self/task").glob("*/children"):
        for pid in children.read_text().split():
            if Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:2] == [command]:
                return pid
    raise LookupError(f"no child runs cerberus {command}")


def cpu_seconds(command: str) -> float:
    """Return the CPU time of the child process that runs a command of cerberus."""
    fields = Path(f"/proc/{child(command)}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def counters() -> Any:
    """Return the CPU times of node and client, the wall time and the bytes sent on loopback."""
    sent = int(Path("/sys/class/net/lo/statistics/tx_bytes").read_text())
    return np.array([cpu_seconds("dev"), cpu_seconds("pipe"), time.monotonic(), sent])


def score(sealed: Any, model: Any, data: Data, rows: int, calls: int = 1) -> dict[str, Any]:
    """Score tables of so many rows, and return the costs of one row and the errors."""
    first = data.training + EXPORT_ROWS
    chosen = first + np.arange(rows * calls) % (len(data.x) - first)
    table, before = data.x.iloc[chosen], counters()
    answers = [a for i in range(calls) for a in sealed.answers(table[i * rows : (i + 1) * rows])]
    costs = (counters() - before) / len(table)
    figures = dict(zip(("node_s", "client_s", "wall_s", "bytes"), costs, strict=True))
    if is_classifier(model):
        names, expected = list(map(str, model.classes_)), model.predict_proba(table)
        labels = np.array([int(a.label) for a in answers])
        figures["same_labels"] = np.mean(labels == model.predict(table))
        figures["accuracy"] = np.mean(labels == data.y[chosen])
    else:
        names, expected = list(answers[0].numbers), model.predict(table)[:, None]
    errors = np.abs([[a.numbers[name] for name in names] for a in answers] - expected)
    stated = np.array([[a.stated_errors[name] for name in names] for a in answers])
    # XGBoost rounds its own probabilities to 32 bits, which near 1 can exceed the stated error.
    stated += np.finfo(np.float32).eps
    figures |= {"error_max": errors.max(), "stated_max": stated.max()}
    result = {"rows": rows, "outside_stated_error": int(np.sum(errors > stated))}
    return result | {key: float(f"{value:.4g}") for key, value in figures.items()}


def measure(
    program: str, model: Any, data: Data, *, public_cuts: bool, tenfold: bool = False
) -> list[dict[str, Any]]:
    """Train and seal a model, and score single rows, two tables and optionally a tenfold one."""
    x, y, n = data
    model.fit(x[:n], y[:n])
    with (
        tempfile.TemporaryDirectory() as out,
        cerberus.LocalNode(proofs=False, program=program) as node,
        node.client() as client,
    ):
        known = slice(n, n + EXPORT_ROWS)
        options: dict[str, Any] = {"out": out, "program": program, "public_cuts": public_cuts}
        client.publish_seal(cerberus.export(model, x[known], y[known], "m", sealed=True, **options))
        sealed = client.model("m")
        score(sealed, model, data, 1)  # This compiles the Plan and uploads the keys.
        slow = score(sealed, model, data, 1)["node_s"] > 3
        single = score(sealed, model, data, 1, SINGLE_ROWS if slow else 10 * SINGLE_ROWS)
        tables = [1000, LONG_ROWS] + [10 * LONG_ROWS] * tenfold
        return [single] + [score(sealed, model, data, rows) for rows in tables]


def measure_peer(python: str, name: str, data: Data) -> Any:
    """Return the results of a peer's script for the same rows."""
    x, y, n = data
    with tempfile.TemporaryDirectory() as out:
        np.savez(Path(out, "rows.npz"), x[:n], y[:n], x[n + EXPORT_ROWS :], y[n + EXPORT_ROWS :])
        script = Path(__file__).resolve().with_name(name)
        command = [os.path.abspath(python), str(script), "rows.npz", "results.json"]
        subprocess.run(command, cwd=out, check=True)
        return json.loads(Path(out, "results.json").read_text())


def circumstances() -> dict[str, Any]:
    """Return the date and the machine."""
    cpus = re.findall(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return {"date": time.strftime("%Y-%m-%d"), "machine": f"{len(cpus)} x {cpus[0]}"}


def exit_status(results: dict[str, Any]) -> int:
    """Return 1 if a score was outside its stated error, and 0 otherwise."""
    return int(any(run["outside_stated_error"] for runs in results.values() for run in runs))


def main(program: str, directory: str, concrete_python: str, spu_python: str, output: str) -> int:
    """Measure every model, write the files, and return the exit status."""
    warnings.simplefilter("ignore")  # Some rows are outside the ranges of the export's rows.
    results: dict[str, Any] = {}
    record = circumstances() | {
        "concrete_ml": measure_peer(concrete_python, "concrete_peer.py", spambase(directory)),
        "spu": measure_peer(spu_python, "spu_peer.py", spambase(directory)),
        "cerberus": results,
    }
    readers = {"unrounded LightGBM": ratios, "wide LightGBM": wide}
    for name, model in models().items():
        data = readers.get(name, spambase)(directory)
        results[name] = measure(
            program, model, data, public_cuts="wide" in name, tenfold=name == "XGBoost"
        )
        print(name, *results[name], sep="\n", flush=True)
        Path(output, "tables.json").write_text(json.dumps(record, indent=2) + "\n")
    present.write(Path(output))
    return exit_status(results)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 6 else __doc__)
