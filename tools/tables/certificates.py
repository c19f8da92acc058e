"""Measure the certificates of the default XGBoost, with the requirements of measure.py.

The script fails if a certified row does not match its score.
"""

import argparse
import contextlib
import tempfile
import time
from pathlib import Path

import pandas as pd
import present
from present import duration, rough
from samples import Sample, write_table
from serving import Vendor, run_to_end

HEADER = "rows | `seal challenge` | request | `seal prove` | certificate | `verify`"


def timed(command: list[str]) -> str:
    """Run a command, and return its wall time and peak memory."""
    start = time.monotonic()
    _, peak = run_to_end(command)
    return f"{duration(time.monotonic() - start)}, {rough(peak / 1e6)} MB"


def size(file: str) -> str:
    """Return the size of a file."""
    return f"{rough(Path(file).stat().st_size / 1e6)} MB"


def certify(vendor: Vendor, model: Sample, rows: int) -> list[str]:
    """Have a new buyer score and challenge some rows, and return the table's line."""
    home = vendor.sell()
    write_table(pd.DataFrame(model.rows), rows, Path("rows.csv"))
    vendor.run(home, "ask", model.name, "@rows.csv", "--out=scores.csv")

    challenge = ["seal", "challenge", model.name, "rows.csv", "scores.csv", "--all", "--yes"]
    request, certificate = f"{model.name}.request", f"{model.name}.certificate"
    prove = ["seal", "prove", request, f"--requester={vendor.address(home)}", "--yes"]
    verify = ["verify", certificate, "--rows=rows.csv", "--scores=scores.csv"]

    cells = [str(rows), timed(vendor.command(home, *challenge)), size(request)]
    cells += [timed(vendor.command(vendor.home, *prove)), size(certificate)]
    return [*cells, timed(vendor.command(home, *verify))]


def main() -> None:
    """Certify each number of rows, and print their table."""
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("program", type=Path, help="the cerberus to measure")
    add("data", help="a directory with spambase-train.csv")
    add("--rows", type=int, nargs="+", default=[1, 16], help="default: %(default)s")
    add("--models", type=Path, help="a directory that keeps the exported models")
    add("--page", type=Path, help="a page whose table is to be replaced")
    options = parser.parse_args()

    program = str(options.program.resolve())
    lines = []
    with tempfile.TemporaryDirectory() as temporary, contextlib.ExitStack() as stack:
        model = Sample("xgb", options.data, program, options.models or Path(temporary))
        vendor = Vendor(stack, program, model.module)
        for rows in options.rows:
            with contextlib.chdir(tempfile.mkdtemp(dir=temporary)):
                lines.append(certify(vendor, model, rows))

    table = present.table(HEADER, lines)
    print(table)
    if options.page:
        present.update(options.page, certificates=table)


if __name__ == "__main__":
    main()
