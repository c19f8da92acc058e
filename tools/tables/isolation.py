"""Measure what `cerberus serve` pays to keep its callers from exposing each other's rows.

The script prints a Markdown table that compares the default with --confidential-results. It needs
Linux.
"""

import argparse
import csv
import itertools
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from serving import Buyer, Vendor

HEADER = "model | callers | server | protocol | server's time | node's time | traffic"
MODES = {"default": [], "confidential": ["--confidential-results"]}
# The link is a proxy that only counts the bytes.
BITS_PER_SECOND = 1e11
TURNS = 2

Row = dict[str, Any]
Result = tuple[list[float], set[str]]


def settle(buyer: Buyer) -> list[float]:
    """Wait until both sides are idle, and return their CPU times and the traffic."""
    buyer.wait_until_idle()
    buyer.vendor.wait_until_idle()
    return [buyer.cpu_seconds(), buyer.vendor.cpu_seconds(), buyer.traffic()]


def load(buyer: Buyer, rows: list[Row], callers: int) -> Result:
    """Send each row in a call of its own, and return the costs and the protocols."""
    before = settle(buyer)
    with ThreadPoolExecutor(callers) as pool:
        protocols = list(pool.map(lambda row: buyer.score([row])[1], rows))

    costs = [new - old for old, new in zip(before, settle(buyer), strict=True)]
    return costs, set().union(*protocols)


def per_row(results: Sequence[Result], rows: int) -> list[str]:
    """Return the cells for the turns of one server."""
    costs, protocols = zip(*results, strict=True)
    server, node, traffic = (sum(turns) / rows for turns in zip(*costs, strict=True))
    names = ", ".join(sorted(set().union(*protocols)))
    return [names, f"{1e3 * server:.1f} ms", f"{1e3 * node:.1f} ms", f"{traffic / 1e3:,.0f} KB"]


def measure(options: argparse.Namespace, rows: list[Row]) -> None:
    """Print the table's lines. The two servers take turns, because a machine's speed drifts."""
    with ExitStack() as stack:
        vendor = Vendor(stack, options.program, options.module)
        buyers = {
            mode: Buyer(stack, vendor, vendor.sell(), BITS_PER_SECOND, flags)
            for mode, flags in MODES.items()
        }

        for callers, count in zip((1, 64), options.calls, strict=True):
            turn = list(itertools.islice(itertools.cycle(rows), count // TURNS))
            for buyer in buyers.values():
                load(buyer, turn[: 2 * callers], callers)

            turns = [[load(b, turn, callers) for b in buyers.values()] for _ in range(TURNS)]
            for mode, results in zip(buyers, zip(*turns, strict=True), strict=True):
                cells = [vendor.model, str(callers), mode, *per_row(results, TURNS * len(turn))]
                print("|", " | ".join(cells), "|", flush=True)


def main() -> None:
    """Measure one model."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the cerberus to measure")
    parser.add_argument("module", type=Path, help="a sealed module, with its model beside it")
    parser.add_argument("rows", type=Path, help="a CSV file with rows for it")
    parser.add_argument("--calls", type=int, nargs=2, default=[200, 640], help="of 1, of 64")
    options = parser.parse_args()

    with options.rows.open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))

    print(f"| {HEADER} |\n| --- | ---: | --- | --- | ---: | ---: | ---: |")
    measure(options, rows)


if __name__ == "__main__":
    main()
