"""Compare garbled rows with CKKS, through `cerberus serve` and a node.

The script prints Markdown tables, and fails if a score is outside its stated error. It needs an
idle Linux machine, and the packages that measure.py needs.
"""

import argparse
import itertools
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
import present
from present import duration, rough
from samples import Sample
from serving import SHARED_KEYS, Buyer, Vendor, loopback_bytes

HEADER = "case | protocol | node | client | latency | 99th percentile | traffic | largest error"

# The fewest calls for which a 99th percentile is shown.
TAIL_CALLS = 100
# The calls with --record, and those without it.
RECORDED_CALLS = 300
# The calls for each number of callers, with and without their isolation.
ISOLATED_CALLS = {1: 200, 64: 640}


class Case(NamedTuple):
    """Callers that each send their next call when the last one returns."""

    title: str
    # The number of calls with CKKS, and with garbled rows.
    calls: tuple[int, int]
    callers: int = 1
    model: str = "xgb"
    bits_per_second: float = 0


CASES = {
    "row": Case("XGBoost, 1 caller", (100, 300)),
    "link": Case("XGBoost, 1 caller at 100 Mbit/s", (7, 21), bits_per_second=100e6),
    "first": Case("XGBoost, a new client's first row", (1, 1)),
    "callers100": Case("XGBoost, 100 callers", (300, 500), callers=100),
    "catboost": Case("CatBoost, 1 caller", (3, 30), model="cat"),
}


class Call(NamedTuple):
    """The outcome of one call."""

    seconds: float
    error: float
    protocols: set[str]


class Figures(NamedTuple):
    """The costs of one call: mean CPU times, median latency and mean traffic."""

    node: float
    client: float
    latency: float
    traffic: float
    calls: list[Call]


class Model(Sample):
    """A model whose rows are scored in turn."""

    def __init__(self, name: str, data: str, program: str, directory: Path) -> None:
        super().__init__(name, data, program, directory)
        self._indices = itertools.cycle(range(len(self.rows)))

    def call(self, buyer: Buyer, rows: int = 1) -> Call:
        """Score the next rows, and compare them with the library."""
        indices = list(itertools.islice(self._indices, rows))
        start = time.monotonic()
        results, protocols = buyer.score([self.rows[i] for i in indices])
        seconds = time.monotonic() - start

        errors = [self.check(i, result) for i, result in zip(indices, results, strict=True)]
        return Call(seconds, max(errors), protocols)


def settle(buyer: Buyer) -> Any:
    """Wait until both sides are idle, and return their CPU times and the traffic."""
    buyer.wait_until_idle()
    buyer.vendor.wait_until_idle()
    return np.array([buyer.vendor.cpu_seconds(), buyer.cpu_seconds(), buyer.traffic()])


def load(model: Model, buyer: Buyer, callers: int, count: int) -> Figures:
    """Measure a number of calls."""
    before = settle(buyer)
    with ThreadPoolExecutor(callers) as pool:
        calls = list(pool.map(lambda _: model.call(buyer), range(count)))

    node, client, traffic = (settle(buyer) - before) / count
    return Figures(node, client, statistics.median(call.seconds for call in calls), traffic, calls)


def first_answer(model: Model, vendor: Vendor, flags: list[str]) -> Figures:
    """Measure a new client from its start to its first score, at a node that has served others."""
    home = vendor.sell()
    vendor.wait_until_idle()
    before = np.array([vendor.cpu_seconds(), 0, loopback_bytes()])

    with ExitStack() as stack:
        start = time.monotonic()
        buyer = Buyer(stack, vendor, home, flags=flags)
        call = model.call(buyer)
        seconds = time.monotonic() - start

        node, client, traffic = settle(buyer) - before
        return Figures(node, client, seconds, traffic, [call])


class Side:
    """One protocol's node and client, whose Plans and keys are ready before a case is measured."""

    def __init__(self, stack: ExitStack, program: str, model: Model, garbled: str) -> None:
        self.model = model
        self.flags = [f"--garbled={garbled}", SHARED_KEYS]
        self.vendor = Vendor(stack, program, model.module)
        self.buyer = Buyer(stack, self.vendor, self.vendor.sell(), flags=self.flags)
        model.call(self.buyer)
        settle(self.buyer)

    def run(self, case: Case, count: int) -> Figures:
        """Measure a case."""
        if case is CASES["first"]:
            return first_answer(self.model, self.vendor, self.flags)

        if case.bits_per_second:
            with ExitStack() as stack:
                home = self.vendor.sell()
                remote = Buyer(stack, self.vendor, home, case.bits_per_second, self.flags)
                self.model.call(remote)
                return load(self.model, remote, case.callers, count)

        if case.callers > 1:
            self.model.call(self.buyer, case.callers)  # This prepares the Plan for blocks.
        return load(self.model, self.buyer, case.callers, count)


def protocols(figures: Figures) -> str:
    """Return the protocols that have answered."""
    return ", ".join(sorted(set().union(*(call.protocols for call in figures.calls))))


def cells(figures: Figures) -> list[str]:
    """Return the cells for one protocol in a case."""
    times = map(duration, (figures.node, figures.client, figures.latency))
    error = max(call.error for call in figures.calls)
    shown = rough(error) if error >= 1e-6 else "< 0.000001"

    seconds = [call.seconds for call in figures.calls]
    tail = duration(float(np.quantile(seconds, 0.99))) if len(seconds) >= TAIL_CALLS else ""
    return [protocols(figures), *times, tail, f"{rough(figures.traffic / 1e6)} MB", shown]


def measure_model(name: str, options: argparse.Namespace, directory: Path) -> list[list[str]]:
    """Run a model's cases. The protocols take turns, because a machine's speed drifts."""
    cases = [case for key, case in CASES.items() if key in options.cases and case.model == name]
    if not cases:
        return []

    model = Model(name, options.data, options.program, directory)
    lines = []
    with ExitStack() as stack:
        sides = [Side(stack, options.program, model, mode) for mode in ("never", "always")]
        for case in cases:
            for side, count in zip(sides, case.calls, strict=True):
                lines.append(
                    [case.title if side is sides[0] else "", *cells(side.run(case, count))]
                )
                print(" | ".join(lines[-1]), file=sys.stderr)
    return lines


def measure_isolation(options: argparse.Namespace, directory: Path) -> str:
    """Return a table of the default server, and of one whose callers share keys and blocks."""
    lines = []
    for name in ("linear", "small"):
        model = Model(name, options.data, options.program, directory)
        with ExitStack() as stack:
            vendor = Vendor(stack, options.program, model.module)
            buyers = {
                server: Buyer(stack, vendor, vendor.sell(), flags=flags)
                for server, flags in (("default", []), ("confidential", [SHARED_KEYS]))
            }

            for callers, count in ISOLATED_CALLS.items():
                for server, buyer in buyers.items():
                    load(model, buyer, callers, 2 * callers)
                    figures = load(model, buyer, callers, count)
                    case = [model.title, str(callers), server, protocols(figures)]
                    times = map(duration, (figures.node, figures.client))
                    lines.append([*case, *times, f"{rough(figures.traffic / 1e3)} KB"])

    return present.table("model | callers | server | protocol | node | client | traffic", lines)


def measure_recording(options: argparse.Namespace, directory: Path) -> str:
    """Return a table of the latency with --record. Calls alternate, so that drift cancels."""
    model = Model("xgb", options.data, options.program, directory)
    with ExitStack() as stack:
        vendor = Vendor(stack, options.program, model.module)
        record = stack.enter_context(tempfile.TemporaryDirectory(dir=directory))
        buyers = [
            Buyer(stack, vendor, vendor.sell(), flags=["--garbled=always", *flags])
            for flags in ([], [f"--record={record}"])
        ]
        for buyer in buyers:
            model.call(buyer)
            settle(buyer)

        seconds = [[model.call(buyer).seconds for buyer in buyers] for _ in range(RECORDED_CALLS)]
        sizes = [file.stat().st_size for file in Path(record).glob("*/*.quote")]

    if len(sizes) != 1 + RECORDED_CALLS:
        raise RuntimeError(f"{1 + RECORDED_CALLS} calls have left {len(sizes)} quotes")

    plain, recorded = np.median(seconds, axis=0)
    costs = [duration(recorded - plain), f"{recorded / plain:.2f}", f"{rough(max(sizes) / 1e6)} MB"]
    return present.table("case | added latency | ratio | file", [[CASES["row"].title, *costs]])


def parse_arguments() -> argparse.Namespace:
    """Parse the command line."""
    names = [*CASES, "isolation", "record"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the cerberus to measure")
    parser.add_argument("data", help="a directory with spambase-train.csv")
    parser.add_argument("--cases", nargs="+", choices=names, default=names, help="default: all")
    parser.add_argument("--models", type=Path, help="a directory that keeps the exported models")
    parser.add_argument("--page", type=Path, help="a page whose tables are to be replaced")
    return parser.parse_args()


def main() -> None:
    """Run the chosen cases, and print their tables."""
    options = parse_arguments()
    tables = {}
    with ExitStack() as stack:
        directory = options.models or Path(stack.enter_context(tempfile.TemporaryDirectory()))
        names = dict.fromkeys(case.model for case in CASES.values())
        lines = [line for name in names for line in measure_model(name, options, directory)]
        if lines:
            tables["costs"] = present.table(HEADER, lines)

        if "isolation" in options.cases:
            tables["isolation"] = measure_isolation(options, directory)

        if "record" in options.cases:
            tables["record"] = measure_recording(options, directory)

    print(*tables.values(), sep="\n")
    if options.page:
        present.update(options.page, **tables)


if __name__ == "__main__":
    main()
