"""Measure the cost and the error of a row in the tables of sealed models.

The script needs an idle Linux machine with 16 GB of free memory, and the packages of `make
python-env`. It adds its figures to tables.json, and writes them into sealed.md. It then exits
with 1 if a score was wrong.
"""

import argparse
import json
import statistics
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

import pandas as pd
import present
from samples import MODELS, Sample, compare, write_table
from serving import Vendor, loopback_bytes, peak_bytes, run_to_end

LONG_ROWS, SHORT_ROWS = 16_384, 1000

# These models are cheap enough to score each table three times.
REPEATED = {"linear", "small", "xgb"}

# A probability with a larger error is wrong. The network approximates its activations.
ERROR_MAX, NETWORK_ERROR_MAX = 0.003, 0.02

Costs = dict[str, float]


def forget_padding(home: str) -> None:
    """Make the client calibrate its padding again.

    A home keeps its budgets for a day, and doubles one that was overrun. Repeated runs in the same
    home would therefore all share the luck of a single calibration.
    """
    for pattern in ("plans/*.pace", "plans/*.table", "padding/*"):
        for file in Path(home, "cache").glob(pattern):
            file.unlink()


def ask(vendor: Vendor, home: str, model: Sample, rows: int) -> Costs:
    """Score a table with `ask --out`, and return the costs of one row, the peaks and the errors."""
    with tempfile.TemporaryDirectory() as directory:
        table, scores = Path(directory, "rows.csv"), Path(directory, "scores.csv")
        write_table(pd.DataFrame(model.rows), rows, table)
        arguments = ["ask", vendor.model, f"@{table}", f"--out={scores}", "--garbled=never"]

        forget_padding(home)
        vendor.wait_until_idle()
        Path(f"/proc/{vendor.child.pid}/clear_refs").write_text("5")  # This resets the peak.

        node, traffic, start = vendor.cpu_seconds(), loopback_bytes(), time.monotonic()
        client, client_peak = run_to_end(vendor.command(home, *arguments))
        elapsed = time.monotonic() - start

        vendor.wait_until_idle()
        errors = compare(pd.read_csv(scores)["1"].tolist(), model.expected, rows)

    return errors | {
        "rows": rows,
        "node_s": (vendor.cpu_seconds() - node) / rows,
        "client_s": client / rows,
        "wall_s": elapsed / rows,
        "bytes": (loopback_bytes() - traffic) / rows,
        "node_peak_bytes": peak_bytes(vendor.child.pid),
        "client_peak_bytes": client_peak,
    }


def summary(turns: list[Costs]) -> Costs:
    """Return the median costs, and the worst errors."""
    worst = {"error_max": max, "same_labels": min}
    return {key: worst.get(key, statistics.median)([t[key] for t in turns]) for key in turns[0]}


def measure(program: str, model: Sample, long_rows: int) -> list[Costs]:
    """Score a model's tables on a node of its own."""
    sizes = [long_rows, min(long_rows, SHORT_ROWS)] if model.name == "xgb" else [long_rows]
    turns = 3 if model.name in REPEATED else 1

    with ExitStack() as stack:
        vendor = Vendor(stack, program, model.module, "--seal-memory-bytes=12GB")
        home = vendor.sell()
        ask(vendor, home, model, 1)  # This compiles the guest.
        return [summary([ask(vendor, home, model, rows) for _ in range(turns)]) for rows in sizes]


def main() -> None:
    """Measure the chosen models, and record each one as soon as it is done."""
    names = list(MODELS)
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("program", help="the cerberus to measure")
    add("data", help="a directory with spambase-train.csv and tables/credit.csv")
    add("output", type=Path, help="the directory of sealed.md")
    add("--cases", nargs="+", choices=names, default=names, help="default: all")
    add("--rows", type=int, default=LONG_ROWS, help="default: %(default)s")
    add("--models", type=Path, help="a directory that keeps the exported models")
    options = parser.parse_args()

    wrong = []
    with tempfile.TemporaryDirectory() as temporary:
        directory = options.models or Path(temporary)
        for name in options.cases:
            model = Sample(name, options.data, options.program, directory)
            tables = measure(options.program, model, options.rows)
            present.record(options.output, "cerberus", {model.title: tables})

            limit = NETWORK_ERROR_MAX if name == "network" else ERROR_MAX
            if any(table["error_max"] > limit for table in tables):
                wrong.append(f"{model.title}: a probability is off by more than {limit}")

            if name == "reasons":
                report = json.loads((directory / name / "report.json").read_text())
                present.record(options.output, "reasons", report["sealed"]["reasons"])

    if wrong:
        raise SystemExit("\n".join(wrong))


if __name__ == "__main__":
    main()
