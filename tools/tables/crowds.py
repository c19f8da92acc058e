"""Measure proven tables and crowds of callers on Linux."""

import argparse
import csv
import json
import os
import signal
import statistics
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import present
from daemons import workspace
from formulas import FORMULAS, FRAMINGHAM, LOAN, Formula
from provers import Provers, Server, at_rate, in_turns

CALLERS = 64

# The rows of a call that fills more than half a task of loan.
FULL_TASK = 1500

# A caller hangs up after this many times the time of a lone answer.
PATIENCE_FACTOR = 3

# The offered load, in multiples of a lone caller's rate.
OVERLOAD = 5


def score_table(provers: Provers, formula: Formula, count: int) -> list[str]:
    """Score a table in a new process, check every answer, and return the costs."""
    rows = formula.rows(count)
    table = provers.directory / "rows.jsonl"
    table.write_text("".join(json.dumps(row) + "\n" for row in rows))
    out = provers.directory / f"{formula.name}-{count}.csv"
    arguments = ["ask", formula.name, f"@{table}", f"--out={out}", "--quiet"]

    provers.wait_until_idle()
    node, proofs, start = provers.cpu_seconds(), provers.proofs(), time.monotonic()
    child = subprocess.Popen(provers.command(*arguments, home="client"), cwd=provers.directory)
    _, status, usage = os.wait4(child.pid, 0)
    elapsed = time.monotonic() - start
    if status:
        raise RuntimeError(f"the table of {formula.name} failed")
    provers.wait_until_idle()

    with out.open(encoding="utf-8-sig") as file:
        for row, line in zip(rows, csv.DictReader(file), strict=True):
            formula.check(row, float(line[formula.number]), float(line["stated error"]))

    times = (elapsed, provers.cpu_seconds() - node, usage.ru_utime + usage.ru_stime)
    memory = f"{usage.ru_maxrss * 1024 / 1e6:,.0f} MB"
    return [str(provers.proofs() - proofs), *map(present.duration, times), memory]


def tables(provers: Provers, options: argparse.Namespace) -> str:
    """Return the costs of a table for each Brain."""
    rows = []
    for formula in FORMULAS.values():
        provers.register(formula)
        score_table(provers, formula, 100)  # This compiles the module.
        rows.append([f"`{formula.name}`", *score_table(provers, formula, options.rows)])

    header = "Brain | proofs | wall time | node's CPU time | client's CPU time | client's memory"
    return present.table(header, rows)


def lone_seconds(provers: Provers, server: Server, size: int = 1) -> float:
    """Return the wall time of a lone call with a number of rows."""
    rows = server.formula.rows(size)
    for _ in range(2):  # The node commits to the keys after their second proof.
        server.score(rows)
    provers.wait_until_idle()

    calls = [server.score(rows) for _ in range(3)]
    provers.wait_until_idle()
    return statistics.median(call.end - call.start for call in calls)


def shared_seconds(provers: Provers, seconds: float) -> float:
    """Return the node's CPU time for a row when many callers ask one row after the other."""
    server = Server(provers, "client", LOAN)
    lone_seconds(provers, server)

    cpu, end = provers.cpu_seconds(), time.monotonic() + seconds
    calls = in_turns(server, CALLERS, lambda: time.monotonic() < end)
    provers.wait_until_idle()
    server.send_signal(signal.SIGTERM)

    return (provers.cpu_seconds() - cpu) / sum(call.status == 200 for call in calls)


def overload(provers: Provers, seconds: float, size: int, *flags: str) -> str:
    """Offer a multiple of a lone caller's rate, and describe the answers that arrive in time."""
    server = Server(provers, "client", LOAN, *flags)
    alone = lone_seconds(provers, server, size)
    rows = LOAN.rows(size)

    rate = OVERLOAD / alone
    calls = at_rate(
        rate, round(rate * seconds), lambda: server.score(rows, PATIENCE_FACTOR * alone)
    )
    provers.wait_until_idle()
    server.send_signal(signal.SIGTERM)

    answers = [call.end for call in calls if call.status == 200]
    elapsed = max([calls[-1].start, *answers]) - calls[0].start
    share = 100 * len(answers) * alone / elapsed
    return f"{len(answers)} of {len(calls)}, {share:.0f} % of the capacity"


def slowdown(provers: Provers) -> float:
    """Return the factor by which another client's flood delays the slowest of four questions."""
    provers.register(FRAMINGHAM)
    provers.admit("neighbour")
    neighbour = Server(provers, "neighbour", FRAMINGHAM, "--proofs")
    alone = lone_seconds(provers, neighbour)
    flooder = Server(provers, "client", LOAN, "--proofs")
    proof = lone_seconds(provers, flooder)

    stop = threading.Event()
    calls = []
    with ThreadPoolExecutor() as pool:
        flood = pool.submit(in_turns, flooder, 16, lambda: not stop.is_set())
        try:
            for row in FRAMINGHAM.rows(4):
                time.sleep(3 * proof)
                calls.append(neighbour.score([row]))
        finally:
            stop.set()
    flood.result()

    for call in calls:
        if call.status != 200:
            raise RuntimeError(f"a question beside the flood got no answer: {call.message}")
    return max(call.end - call.start for call in calls) / alone


def crowds(provers: Provers, options: argparse.Namespace) -> str:
    """Return the figures of a server with many callers."""
    provers.register(LOAN)
    seconds = options.seconds

    shared = present.duration(shared_seconds(provers, seconds))
    answered = f"answered in time at {OVERLOAD} times the capacity"
    rows = [
        [f"node's CPU time for a row, with {CALLERS} callers", shared],
        [f"{answered}, calls of one row", overload(provers, seconds, 1)],
        ["the same with `--proofs`", overload(provers, seconds, 1, "--proofs")],
        [f"the same, calls of {FULL_TASK:,} rows", overload(provers, seconds, FULL_TASK)],
        ["a neighbour's slowest question", f"{present.rough(slowdown(provers))} times as long"],
    ]
    return present.table("figure | value", rows)


def main() -> None:
    """Run one measurement against a new node, and print its table."""
    parts = {"tables": tables, "crowds": crowds}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the cerberus to measure")
    parser.add_argument("part", choices=parts)
    parser.add_argument("--rows", type=int, default=10_000, help="the length of each table")
    parser.add_argument("--seconds", type=float, default=20, help="the length of each load")
    parser.add_argument("--page", type=Path, help="a page whose table is to be replaced")
    options = parser.parse_args()

    with workspace() as directory, ExitStack() as stack:
        provers = Provers(stack, directory, options.program, 1)
        provers.admit("client")
        table = parts[options.part](provers, options)

    print(table)
    if options.page:
        present.update(options.page, **{options.part: table})


if __name__ == "__main__":
    main()
