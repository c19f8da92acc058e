"""Compare the cost of a sealed row with an earlier release, and a linear table with TenSEAL.

The script prints Markdown tables, and fails if a score is wrong. It needs an idle Linux machine,
and the packages that measure.py needs.
"""

import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

import garbled
import measure
import numpy as np
import pandas as pd
import present
from samples import MODELS, Sample
from serving import Buyer, Vendor, loopback_bytes

CASES = ["tables", "tenfold", "imported", "first", "garbled"]
MODEL_CASES = {
    "linear": {"tables", "first"},
    "xgb": {"tables", "first", "garbled"},
    "cat": {"garbled"},
}
HEADERS = {
    "rows": "table | rows | client | node | traffic | client's peak | node's peak | largest error",
    "first": "first answer | client | elapsed",
    "garbled": "garbled row | client | node | median latency",
}

# `ask --out` does not write the stated errors. Those of these models are below this one.
ERROR_MAX = 0.003

# The table that precedes a measured one. The first also compiles the guest and the Plan.
CALIBRATION_ROWS = 2048
# The processes that are timed for each program and kind of home.
STARTS = 15
# The calls of one turn with garbled rows.
GARBLED_CALLS = {"xgb": 100, "cat": 40}

Lines = list[list[str]]


class Costs(NamedTuple):
    """The costs of one run of `cerberus ask`, in seconds and bytes."""

    client: float
    node: float
    traffic: float
    client_peak: float
    node_peak: float
    elapsed: float
    error: float


def peak_bytes(pid: int) -> int:
    """Return the largest resident memory of a process so far, or 0 if it has ended."""
    match = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())
    return 1024 * int(match[1]) if match else 0


def run_to_end(command: list[str]) -> tuple[float, int]:
    """Run a command, and return its CPU time with that of its children, and its peak memory."""
    with (
        subprocess.Popen(command, stdout=subprocess.DEVNULL) as child,
        ThreadPoolExecutor() as pool,
    ):
        # The peak in the child's rusage would begin at the size of this interpreter.
        peak = 0
        end = pool.submit(os.waitid, os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
        while not wait([end], timeout=0.05).done:
            peak = max(peak, peak_bytes(child.pid))

        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)

    if child.returncode:
        raise subprocess.CalledProcessError(child.returncode, command)
    return usage.ru_utime + usage.ru_stime, peak


def write_rows(model: Sample, count: int, file: Path) -> None:
    """Write a table that repeats a model's rows."""
    rows = pd.DataFrame(model.rows)
    rows.iloc[np.arange(count) % len(rows)].to_csv(file, index=False)


def largest_error(model: Sample, scores: Sequence[float], count: int) -> float:
    """Compare the scores of a table from `write_rows` with the library's."""
    if len(scores) != count:
        raise ValueError(f"{count} rows have {len(scores)} scores")

    error = float(np.max(np.abs(np.array(scores) - np.resize(model.expected, count))))
    if not error <= ERROR_MAX:
        raise ValueError(f"a score of {model.name} is off by {error}")
    return error


class Side:
    """One program's node, and a buyer who asks it with the same program."""

    def __init__(self, stack: ExitStack, program: str, model: Sample) -> None:
        self.model = model
        self.vendor = Vendor(stack, program, model.module)
        self.home = self.vendor.sell()

    def ask_recalibrated(self, rows: int, calibration_rows: int) -> Costs:
        """Score a table after the client has calibrated its padding on another one.

        A home keeps its budgets for a day, and doubles one that was overrun. Repeated runs in the
        same home would therefore all share the luck of a single calibration.
        """
        cache = Path(self.home, "cache")
        for pattern in ("plans/*.pace", "plans/*.table", "padding/*"):
            for file in cache.glob(pattern):
                file.unlink()

        self.ask(calibration_rows)
        return self.ask(rows)

    def ask(self, rows: int, home: str = "") -> Costs:
        """Score a table with `ask --out`, from the buyer's home or from another one."""
        vendor = self.vendor
        with tempfile.TemporaryDirectory() as directory:
            table, scores = Path(directory, "rows.csv"), Path(directory, "scores.csv")
            write_rows(self.model, rows, table)
            command = [vendor.program, "ask", vendor.model, f"@{table}", f"--out={scores}"]
            command += [f"--node={vendor.url}", f"--home={home or self.home}", "--quiet"]

            vendor.wait_until_idle()
            Path(f"/proc/{vendor.child.pid}/clear_refs").write_text("5")  # This resets the peak.
            node, traffic, start = vendor.cpu_seconds(), loopback_bytes(), time.monotonic()
            client, client_peak = run_to_end(command)
            elapsed = time.monotonic() - start

            vendor.wait_until_idle()
            node, traffic = vendor.cpu_seconds() - node, loopback_bytes() - traffic
            error = largest_error(self.model, pd.read_csv(scores)["1"].tolist(), rows)

        node_peak = peak_bytes(vendor.child.pid)
        return Costs(client, node, traffic, client_peak, node_peak, elapsed, error)


def in_turns(sides: Sequence[Side], turns: int, run: Callable[[Side], Costs]) -> list[Costs]:
    """Return each side's median costs. The sides take turns, because a machine's speed drifts."""
    samples = [[run(side) for side in sides] for _ in range(turns)]
    return [Costs(*medians) for medians in np.median(samples, axis=0)]


def milliseconds(seconds: float) -> str:
    """Format a time with three significant digits."""
    return f"{float(f'{1e3 * seconds:.3g}'):,g} ms"


def ratios(new: Sequence[float], old: Sequence[float]) -> list[str]:
    """Format the quotients of some figures."""
    return [f"**{a / b:.2f}**" if b else "" for a, b in zip(new, old, strict=True)]


def table_line(title: str, rows: int, costs: Costs) -> list[str]:
    """Return the line for a table, with the times and the traffic of one row."""
    times = [milliseconds(seconds / rows) for seconds in (costs.client, costs.node)]
    peaks = [f"{peak / 1e6:,.0f} MB" if peak else "" for peak in costs[3:5]]
    traffic = f"{present.rough(costs.traffic / rows / 1e3)} KB"
    return [title, f"{rows:,}", *times, traffic, *peaks, present.rough(costs.error)]


def ratio_line(title: str, new: Costs, old: Costs, factor: int = 1) -> list[str]:
    """Return the line that compares two tables, of which the new one has factor times the rows."""
    per_row = [cost / factor for cost in new[:3]]
    return [title, "", *ratios([*per_row, *new[3:5]], old[:5]), ""]


def measure_tables(sides: Sequence[Side], options: argparse.Namespace) -> Lines:
    """Measure the reference, the current program, and any module that the latter has imported."""
    rows, title = options.rows, MODELS[sides[0].model.name]
    short = min(rows, CALIBRATION_ROWS)
    old, new, *imported = in_turns(
        sides, options.turns, lambda side: side.ask_recalibrated(rows, short)
    )
    lines = [table_line(f"{title}, reference", rows, old), table_line("current", rows, new)]
    lines.append(ratio_line("÷ reference", new, old))

    if "tenfold" in options.cases:
        longer = sides[1].ask_recalibrated(10 * rows, short)
        lines.append(table_line("current, ten times the rows", 10 * rows, longer))
        lines.append(ratio_line("÷ current", longer, new, 10))

    for costs in imported:
        lines.append(table_line("current, with `--short-answers`", rows, costs))
        lines.append(ratio_line("÷ reference", costs, old))
    return lines


def measure_tenseal(model: Sample, options: argparse.Namespace) -> list[str]:
    """Return the line for TenSEAL, whose weights include the model's scaler."""
    x, y, training = measure.spambase(options.data)
    scaler, linear = measure.models()[MODELS[model.name]].fit(x[:training], y[:training])
    weights = linear.coef_[0] / scaler.scale_
    intercept = linear.intercept_[0] - weights @ scaler.mean_

    with tempfile.TemporaryDirectory() as directory:
        files = [Path(directory, name) for name in ("model.json", "rows.csv", "scores.csv")]
        files[0].write_text(json.dumps({"weights": weights.tolist(), "intercept": intercept}))
        write_rows(model, options.rows, files[1])

        script = Path(__file__).with_name("tenseal_peer.py")
        peer = json.loads(subprocess.check_output([options.tenseal, script, *files]))
        error = largest_error(model, np.loadtxt(files[2], ndmin=1).tolist(), options.rows)

    costs = Costs(peer["client"], peer["node"], peer["traffic"], 0, 0, 0, error)
    return table_line(f"TenSEAL {peer['version']}", options.rows, costs)


def measure_first(sides: Sequence[Side]) -> Lines:
    """Measure a process that asks one row of a node that has answered before."""
    homes = {
        "warm": in_turns(sides, STARTS, lambda side: side.ask_recalibrated(1, 1)),
        "empty": in_turns(sides, STARTS, lambda side: side.ask(1, side.vendor.sell())),
    }

    lines = []
    for home, costs in homes.items():
        old, new = ((side.client, side.elapsed) for side in costs)
        title = f"{MODELS[sides[0].model.name]}, {home} home, reference"
        lines += [[title, *map(milliseconds, old)], ["current", *map(milliseconds, new)]]
        lines.append(["÷ reference", *ratios(new, old)])
    return lines


def measure_garbled(sides: Sequence[Side], model: garbled.Model, turns: int) -> Lines:
    """Measure one caller of `cerberus serve`."""
    case, count = garbled.CASES["row"], GARBLED_CALLS[model.name]
    with ExitStack() as stack:
        buyers = [
            Buyer(stack, side.vendor, side.home, flags=["--garbled=always"]) for side in sides
        ]
        for buyer in buyers:
            garbled.load(model, buyer, case, 5)
        samples = [
            [garbled.load(model, buyer, case, count) for buyer in buyers] for _ in range(turns)
        ]

    def summary(figures: Sequence[garbled.Figures]) -> list[float]:
        latency = statistics.median(call.seconds for f in figures for call in f.calls)
        client = statistics.mean(f.client for f in figures)
        return [client, statistics.mean(f.node for f in figures), latency]

    old, new = map(summary, zip(*samples, strict=True))
    return [
        [f"{MODELS[model.name]}, reference", *map(milliseconds, old)],
        ["current", *map(milliseconds, new)],
        ["saved", *(f"**{milliseconds(a - b)}**" for a, b in zip(old, new, strict=True))],
    ]


def measure_model(name: str, options: argparse.Namespace, directory: Path) -> dict[str, Lines]:
    """Run the chosen cases that apply to a model, and return the lines of each table."""
    cases = MODEL_CASES[name] & set(options.cases)
    if not cases:
        return {}

    model = garbled.Model(name, options.data, options.reference, directory)
    results = {}
    with ExitStack() as stack:
        sides = [Side(stack, program, model) for program in (options.reference, options.program)]
        if "tables" in cases:
            others = []
            if name == "linear" and "imported" in options.cases:
                fresh = Path(stack.enter_context(tempfile.TemporaryDirectory()))
                imported = Sample(name, options.data, options.program, fresh, short_answers=True)
                others.append(Side(stack, options.program, imported))

            results["rows"] = measure_tables(sides + others, options)
            if name == "linear" and options.tenseal:
                results["rows"].append(measure_tenseal(model, options))

        if "first" in cases:
            results["first"] = measure_first(sides)
        if "garbled" in cases:
            results["garbled"] = measure_garbled(sides, model, options.turns)
    return results


def parse_arguments() -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the cerberus to measure")
    parser.add_argument("data", help="a directory with spambase-train.csv")
    parser.add_argument("--reference", required=True, help="the cerberus of an earlier release")
    parser.add_argument("--tenseal", metavar="PYTHON", help="an interpreter with TenSEAL")
    parser.add_argument("--cases", nargs="+", choices=CASES, default=CASES, help="default: all")
    parser.add_argument("--rows", type=int, default=measure.LONG_ROWS, help="default: %(default)s")
    parser.add_argument("--turns", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--models", type=Path, help="a directory that keeps the exported models")
    parser.add_argument("--page", type=Path, help="a page whose tables are to be replaced")

    options = parser.parse_args()
    needs_tables = options.tenseal or {"tenfold", "imported"} & set(options.cases)
    if needs_tables and "tables" not in options.cases:
        parser.error("--tenseal and the cases tenfold and imported need the case tables")
    return options


def main() -> None:
    """Run the chosen cases, and print their tables."""
    options = parse_arguments()
    lines: dict[str, Lines] = {}
    with ExitStack() as stack:
        directory = options.models or Path(stack.enter_context(tempfile.TemporaryDirectory()))
        for name in MODEL_CASES:
            for key, added in measure_model(name, options, directory).items():
                lines.setdefault(key, []).extend(added)
                print(*map(" | ".join, added), sep="\n", file=sys.stderr)

    tables = {key: present.table(HEADERS[key], lines[key]) for key in lines}
    print(*tables.values(), sep="\n")
    if options.page:
        present.update(options.page, **tables)


if __name__ == "__main__":
    main()
