"""Measure a peer on the models and rows of measure.py, whose requirements this script has.

It adds its figures to tables.json, and writes them into sealed.md. It then exits with 1 if a score
of TenSEAL was wrong.
"""

import argparse
import json
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import numpy as np
import present
import survey
from measure import ERROR_MAX, LONG_ROWS
from samples import MODELS, compare, train, write_table


def tenseal(command: list[Path], data: Path, directory: Path) -> Any:
    """Score a long table with the logistic regression, whose scaler goes into the weights."""
    training, _, scored = survey.split(data, "spambase")
    model = train(MODELS["linear"], *training)
    scaler, linear = model
    weights = linear.coef_[0] / scaler.scale_
    intercept = linear.intercept_[0] - weights @ scaler.mean_

    files = [directory / name for name in ("model.json", "rows.csv", "scores.csv")]
    files[0].write_text(json.dumps({"weights": weights.tolist(), "intercept": intercept}))
    write_table(scored.x, LONG_ROWS, files[1])

    costs = json.loads(subprocess.check_output([*command, *files]))
    scores = np.loadtxt(files[2]).tolist()
    return costs | compare(scores, model.predict_proba(scored.x)[:, 1], LONG_ROWS)


def trained_by_peer(command: list[Path], data: Path, directory: Path, titles: list[str]) -> Any:
    """Run a script that trains its own models, because its packages require other versions."""
    training, _, scored = survey.split(data, "spambase")
    np.savez(directory / "rows.npz", *training, scored.x)

    subprocess.run([*command, "rows.npz", "results.json", *titles], cwd=directory, check=True)
    return json.loads((directory / "results.json").read_text())


def main() -> None:
    """Measure one peer."""
    names = ["linear", "small", "xgb"]
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("peer", choices=["tenseal", "spu", "concrete"])
    add("python", type=Path, help="an interpreter with the peer's packages")
    add("data", type=Path, help="a directory with spambase-train.csv")
    add("output", type=Path, help="the directory of sealed.md")
    add("--cases", nargs="+", choices=names, help="the models of Concrete ML; default: all")
    options = parser.parse_args()
    if options.cases and options.peer != "concrete":
        parser.error("only concrete has --cases")

    script = Path(__file__).resolve().with_name(f"{options.peer}_peer.py")
    command = [options.python.absolute(), script]
    titles = [MODELS[name].title for name in options.cases or names if options.peer == "concrete"]

    with tempfile.TemporaryDirectory() as directory:
        if options.peer == "tenseal":
            results = tenseal(command, options.data, Path(directory))
        else:
            results = trained_by_peer(command, options.data, Path(directory), titles)

    present.record(options.output, options.peer, results)

    if options.peer == "tenseal" and results["error_max"] > ERROR_MAX:
        raise SystemExit(f"TenSEAL: a probability is off by more than {ERROR_MAX}")


if __name__ == "__main__":
    main()
