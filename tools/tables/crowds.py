"""Measure proven tables and crowds of callers, alone or beside another release, on Linux."""

import argparse
import csv
import json
import os
import signal
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

import present
from daemons import workspace
from formulas import FORMULAS, FRAMINGHAM, LOAN, ROOT, Formula
from provers import Provers, Server, at_rate, in_turns

Figures = Iterator[tuple[str, str]]

CALLERS = 64

# The rows of a call that fills more than half a task of loan.
FULL_TASK = 1500

# A caller hangs up after this many times the time of a lone answer.
PATIENCE_FACTOR = 3

PYTHON_CLIENT = """
import json, sys
import cerberus_host

node, home, name, number, rows, out = sys.argv[1:]
with cerberus_host.Client(node, home=home) as client, open(rows) as file:
    answers = client.rows(name, [json.loads(line) for line in file])

with open(out, "w") as file:
    print(f"{number},stated error", file=file)
    for answer in answers:
        print(f"{answer.numbers[number]},{answer.raw['precision']['numbers'][number]}", file=file)
"""


class Release(NamedTuple):
    """A program, its source tree, and the flags with which its tables share tasks."""

    program: Path
    source: Path
    sharing: tuple[str, ...] = ()


class Run:
    """One node of a release, with a client."""

    def __init__(self, stack: ExitStack, release: Release, options: argparse.Namespace) -> None:
        """Start the node, and register the Brains."""
        self.release = release
        self.options = options
        self.formulas = [FORMULAS[name] for name in options.brains]

        self.provers = Provers(stack, stack.enter_context(workspace()), release.program, 1)
        self.provers.admit("client")
        for formula in self.formulas:
            self.provers.register(formula, release.source)

    def table(self, formula: Formula, count: int, interface: str) -> Figures:
        """Score a table in a new process, and check every answer."""
        provers = self.provers
        rows = formula.rows(count)
        table = provers.directory / "rows.jsonl"
        table.write_text("".join(json.dumps(row) + "\n" for row in rows))
        out = provers.directory / f"{formula.name}-{count}-{interface}.csv"

        arguments = [formula.name, f"@{table}", f"--out={out}", "--quiet", *self.release.sharing]
        command = provers.command("ask", *arguments, home="client")
        if interface == "Python":
            command = [sys.executable, "-c", PYTHON_CLIENT, provers.urls, "client", formula.name]
            command += [formula.number, str(table), str(out)]
        variables = {"PYTHONPATH": str(self.release.source.resolve() / "python")}
        variables["CERBERUS_BINARY"] = provers.program

        provers.wait_until_idle()
        node, proofs, start = provers.cpu_seconds(), provers.proofs(), time.monotonic()
        child = subprocess.Popen(command, cwd=provers.directory, env=os.environ | variables)
        _, status, usage = os.wait4(child.pid, 0)
        elapsed = time.monotonic() - start
        if status:
            raise RuntimeError(f"the table of {formula.name} failed through {interface}")
        provers.wait_until_idle()

        with out.open(encoding="utf-8-sig") as file:
            for row, line in zip(rows, csv.DictReader(file), strict=True):
                formula.check(row, float(line[formula.number]), float(line["stated error"]))

        times = (usage.ru_utime + usage.ru_stime, provers.cpu_seconds() - node, elapsed)
        figures = [*map(present.duration, times), f"{provers.proofs() - proofs} proofs"]
        figures.append(f"{usage.ru_maxrss * 1024 / 1e6:,.0f} MB")
        yield f"`{formula.name}`, {count:,} rows, {interface}", "; ".join(figures)

    def tables(self) -> Figures:
        """Yield the client's and the node's CPU time, wall time, proofs and the client's memory."""
        for formula in self.formulas:
            list(self.table(formula, 100, "command line"))  # This compiles the module.
            for count in self.options.rows:
                for interface in self.options.interfaces:
                    yield from self.table(formula, count, interface)

    def lone_seconds(self, server: Server, size: int = 1) -> tuple[float, float]:
        """Return the wall time of a lone call with a number of rows, and the node's CPU time."""
        rows = server.formula.rows(size)
        for _ in range(2):  # The node commits to the keys after their second proof.
            server.score(rows)
        self.provers.wait_until_idle()

        cpu = self.provers.cpu_seconds()
        calls = [server.score(rows) for _ in range(3)]
        self.provers.wait_until_idle()

        elapsed = statistics.median(call.end - call.start for call in calls)
        return elapsed, (self.provers.cpu_seconds() - cpu) / len(calls)

    def for_a_while(self) -> Callable[[], bool]:
        """Return a function that reports whether a measurement that begins now goes on."""
        end = time.monotonic() + float(self.options.seconds)
        return lambda: time.monotonic() < end

    def callers(self) -> Figures:
        """Yield the node's CPU time for a row of a lone caller and of many."""
        for formula in self.formulas:
            server = Server(self.provers, "client", formula)
            _, alone = self.lone_seconds(server)

            cpu = self.provers.cpu_seconds()
            calls = in_turns(server, CALLERS, self.for_a_while())
            self.provers.wait_until_idle()
            server.send_signal(signal.SIGTERM)

            answered = sum(call.status == 200 for call in calls)
            crowded = (self.provers.cpu_seconds() - cpu) / answered
            figures = f"{present.duration(alone)}; {present.duration(crowded)}"
            yield f"`{formula.name}`, 1 and {CALLERS} callers", figures

    def overload(self) -> Figures:
        """Yield the answers that arrive in time, and the proofs that are made, under overload.

        The capacity is the rate of a lone caller who asks without a pause. Single rows exceed it
        by far if they share tasks, so another load has calls that fill a task each.
        """
        for size, flags in ((1, ()), (FULL_TASK, ()), (1, ("--proofs",))):
            for factor in (2, 5):
                server = Server(self.provers, "client", LOAN, *flags)
                title = f"{factor} times the capacity, {size:,} rows a call {' '.join(flags)}"
                yield title.strip(), self.offer(server, size, factor)
                server.send_signal(signal.SIGTERM)

    def offer(self, server: Server, size: int, factor: int) -> str:
        """Offer a multiple of the capacity to a server, in calls with a number of rows."""
        alone, _ = self.lone_seconds(server, size)
        rows = LOAN.rows(size)
        count = round(factor * self.options.seconds / alone)

        proofs = self.provers.proofs()
        calls = at_rate(factor / alone, count, lambda: server.score(rows, PATIENCE_FACTOR * alone))
        self.provers.wait_until_idle()

        answers = [call.end for call in calls if call.status == 200]
        elapsed = max([calls[-1].start, *answers]) - calls[0].start
        figures = [
            f"{len(answers)} of {len(calls)} in time, {len(answers) * alone / elapsed:.0%}",
            f"{sum(call.status == 0 for call in calls)} hung up",
            f"{self.provers.proofs() - proofs} proofs",
        ]
        return "; ".join(figures)

    def neighbour(self) -> Figures:
        """Yield the wall time of a question, alone and beside another client's flood."""
        self.provers.admit("neighbour")
        neighbour = Server(self.provers, "neighbour", FRAMINGHAM, "--proofs")
        alone, _ = self.lone_seconds(neighbour)
        flooder = Server(self.provers, "client", LOAN, "--proofs")
        proof, _ = self.lone_seconds(flooder)

        stop = threading.Event()
        calls = []
        with ThreadPoolExecutor() as pool:
            pool.submit(in_turns, flooder, 16, lambda: not stop.is_set())
            try:
                for row in FRAMINGHAM.rows(4):
                    time.sleep(3 * proof)
                    calls.append(neighbour.score([row]))
            finally:
                stop.set()

        longest = max(call.end - call.start for call in calls if call.status == 200)
        figures = map(present.duration, (alone, longest, proof))
        yield "a question alone; at worst beside a flood; a row of the flooder", "; ".join(figures)


def main() -> None:
    """Run the chosen measurements with each release, and print their table."""
    parts = ["tables", "callers", "overload", "neighbour"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the cerberus to measure")
    parser.add_argument("--reference", type=Path, nargs=2, metavar=("PROGRAM", "SOURCE"))
    parser.add_argument("--parts", nargs="+", choices=parts, default=parts)
    parser.add_argument("--brains", nargs="+", choices=FORMULAS, default=list(FORMULAS))
    parser.add_argument("--rows", nargs="+", type=int, default=[10_000])
    parser.add_argument("--interfaces", nargs="+", default=["command line", "Python"])
    parser.add_argument("--seconds", type=float, default=40, help="the length of each load")
    options = parser.parse_args()

    releases = {"this program": Release(options.program, ROOT)}
    if options.reference:
        program, source = options.reference
        releases["reference"] = Release(program, source, ("--together",))

    table: dict[str, list[str]] = {}
    for name, release in releases.items():
        with ExitStack() as stack:
            run = Run(stack, release, options)
            for part in options.parts:
                for title, figures in getattr(run, part)():
                    print(f"{name}: {title}: {figures}", file=sys.stderr)
                    table.setdefault(title, []).append(figures)

    rows = [[title, *figures] for title, figures in table.items()]
    print(present.table(" | ".join(["job", *releases]), rows))


if __name__ == "__main__":
    main()
