"""Measure how the capacity of a vendor's service grows with its members.

The script prints a Markdown table, and fails if a score is outside its stated error. It needs an
idle Linux machine, nginx, redis-server, openssl, and the packages that measure.py needs.
"""

import argparse
import itertools
import statistics
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

import present
from callers import Call
from daemons import PATIENCE, Daemon, workspace
from deployment import Cluster, Deployment
from samples import Sample

SIZES = (3, 6)
LINK_RATE = 10e6
CALLERS_PER_REPLICA = 12


class Load(NamedTuple):
    """The calls that have ended during a period."""

    per_second: float
    latencies: list[float]


def sustain(callers: Sequence[Callable[[], object]], warm_up: float, seconds: float) -> Load:
    """Let each caller repeat its call, and measure the period after the warm-up."""
    start = time.monotonic() + warm_up
    end = start + seconds
    latencies = []

    def repeat(call: Callable[[], object]) -> None:
        while (began := time.monotonic()) < end:
            call()
            if start <= (ended := time.monotonic()) < end:
                latencies.append(ended - began)

    with ThreadPoolExecutor(len(callers)) as pool:
        list(pool.map(repeat, callers))
    return Load(len(latencies) / seconds, latencies)


def caller(model: Sample, replica: Daemon) -> Callable[[], None]:
    """Return a function that scores the next row at a replica, without a retry."""
    rows = itertools.cycle(range(len(model.rows)))

    def call() -> None:
        if not Call(model, [next(rows)]).attempt(replica, PATIENCE):
            raise RuntimeError(f"{replica.name} failed a call although no process was down")

    return call


def measure(program: str, model: Sample, size: int, seconds: float) -> list[str]:
    """Return the figures of garbled rows at some members, each behind a slow link."""
    with workspace() as directory, ExitStack() as stack:
        cluster = Cluster(stack, directory, program, size=size, bits_per_second=LINK_RATE)
        deployment = Deployment(stack, cluster, [model])
        callers = [caller(model, replica) for replica in deployment.replicas]

        load = sustain(callers * CALLERS_PER_REPLICA, seconds / 2, seconds)
        lost = sum(loss["rows"] for loss in deployment.losses(model))

    latencies = [statistics.median(load.latencies), max(load.latencies)]
    return [str(size), present.rough(load.per_second), *map(present.duration, latencies), str(lost)]


def main() -> None:
    """Measure each size, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the cerberus to measure")
    parser.add_argument("data", help="a directory with spambase-train.csv")
    parser.add_argument("--seconds", type=float, default=40, help="the length of each load")
    parser.add_argument("--models", type=Path, help="a directory that keeps the exported model")
    parser.add_argument("--page", type=Path, help="a page whose table is to be replaced")
    options = parser.parse_args()

    with workspace() as directory:
        model = Sample("xgb", options.data, options.program, options.models or directory)
        rows = [measure(options.program, model, size, options.seconds) for size in SIZES]

    header = "members | rows a second | median latency | longest latency | lost rows"
    table = present.table(header, rows)
    print(table)
    if options.page:
        present.update(options.page, members=table)


if __name__ == "__main__":
    main()
