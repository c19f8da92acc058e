"""Measure how the capacity of a vendor's service grows with its members, replicas and callers.

The script prints a Markdown table, and fails if a score is outside its stated error. It needs an
idle Linux machine, nginx, redis-server, openssl, and the packages that measure.py needs.
"""

import argparse
import itertools
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

import present
from callers import Call
from daemons import PATIENCE, Daemon, workspace
from deployment import ANSWERS, Cluster, Deployment
from garbled import Model
from present import duration
from service import Figures, compare
from serving import Buyer, Vendor, shared_keys

SPREAD_CALLS = 900
REPLICAS = 7
LINK_RATE = 10e6
CALLERS = 64


class Setting(NamedTuple):
    """A program to measure. A legacy program has no garbled rows."""

    program: str
    legacy: bool
    model: Callable[[str], Model]
    profile: Path | None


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


def caller(model: Model, replica: Daemon) -> Callable[[], None]:
    """Return a function that scores the next row at a replica, without a retry."""
    rows = itertools.cycle(range(len(model.rows)))

    def call() -> None:
        if not Call(model, [next(rows)]).attempt(replica, PATIENCE):
            raise RuntimeError(f"{replica.name} failed a call although no process was down")

    return call


def spread(setting: Setting) -> Figures:
    """Count the answers of each of three members, for one caller at each of two replicas."""
    model = setting.model("linear")
    with workspace() as directory, ExitStack() as stack:
        cluster = Cluster(stack, directory, setting.program, legacy=setting.legacy)
        callers = [
            caller(model, replica) for replica in Deployment(stack, cluster, [model]).replicas
        ]

        def repeat(call: Callable[[], None]) -> None:
            for _ in range(SPREAD_CALLS // len(callers)):
                call()

        with ThreadPoolExecutor(len(callers)) as pool:
            list(pool.map(repeat, callers))
        answers = sorted(node.metric(ANSWERS) for node in cluster.nodes)

    return {"answers of each member": "; ".join(f"{count:.0f}" for count in answers)}


def start_replicas(stack: ExitStack, vendor: Vendor, count: int, *flags: str) -> list[Buyer]:
    """Start replicas of one buyer, each with its own home and keys."""
    identity = f"--identity={vendor.sell()}/identity.key"
    homes = [tempfile.mkdtemp(dir=vendor.home) for _ in range(count)]
    return [Buyer(stack, vendor, home, flags=[identity, *flags]) for home in homes]


def replica_keys(setting: Setting) -> Figures:
    """Measure a node's CPU time for CKKS rows of one replica, and of replicas that take turns."""
    model = setting.model("small")
    with ExitStack() as stack:
        vendor = Vendor(stack, setting.program, model.module)
        flags = [] if setting.legacy else ["--garbled=never", *shared_keys(setting.program)]
        replicas = start_replicas(stack, vendor, REPLICAS, *flags)

        def cost(askers: list[Buyer]) -> float:
            for replica in askers:
                model.call(replica)

            vendor.wait_until_idle()
            before = vendor.cpu_seconds()
            turns = list(itertools.islice(itertools.cycle(askers), 2 * REPLICAS))
            for replica in turns:
                model.call(replica)

            vendor.wait_until_idle()
            return (vendor.cpu_seconds() - before) / len(turns)

        # The cases alternate, because a machine's speed drifts.
        rounds = [(cost(replicas[:1]), cost(replicas)) for _ in range(3)]
        one, many = map(statistics.median, zip(*rounds, strict=True))

    return {
        "node's CPU time a row, one replica": duration(one),
        f"the same, {REPLICAS} replicas": f"{duration(many)} ({many / one:.2f} times)",
    }


def limited_links(setting: Setting) -> Figures:
    """Measure the garbled rows of three and of six members, each behind a slow link."""
    if setting.legacy:
        return {}

    model = setting.model("xgb")
    loads = {}
    for size in (3, 6):
        with workspace() as directory, ExitStack() as stack:
            cluster = Cluster(
                stack, directory, setting.program, size=size, bits_per_second=LINK_RATE
            )
            deployment = Deployment(stack, cluster, [model])
            callers = [caller(model, replica) for replica in deployment.replicas]
            loads[size] = sustain(callers * 12, warm_up=20, seconds=60), deployment.losses(model)

    figures = {}
    for size, (load, losses) in loads.items():
        gain = load.per_second / loads[3][0].per_second
        rate = f"{load.per_second:.2f}" + (f" ({gain:.2f} times)" if size > 3 else "")
        figures[f"{size} members: rows a second"] = rate
        figures[f"{size} members: median and longest latency"] = "; ".join(
            duration(measure(load.latencies)) for measure in (statistics.median, max)
        )
        figures[f"{size} members: lost rows"] = str(sum(loss["rows"] for loss in losses))
    return figures


def many_callers(setting: Setting) -> Figures:
    """Measure one member under many callers of a small garbled model."""
    if setting.legacy:
        return {}

    model = setting.model("small")
    with ExitStack() as stack:
        vendor = Vendor(stack, setting.program, model.module)
        replicas = start_replicas(stack, vendor, CALLERS // 8, "--garbled=always")
        callers = [lambda replica=replica: model.call(replica) for replica in replicas]
        sustain(callers, warm_up=3, seconds=1)

        def totals() -> list[float]:
            names = ["cerberus_seal_questions_total", "cerberus_seal_commits_total"]
            clients = sum(replica.cpu_seconds() for replica in replicas)
            return [*map(vendor.metric, names), vendor.cpu_seconds(), clients]

        if setting.profile:
            setting.profile.unlink(missing_ok=True)
            profile = ["debug", "profile", "cpu", str(setting.profile), "--duration=15s"]
            profiling = stack.enter_context(ThreadPoolExecutor())
            stack.callback(profiling.submit(vendor.run, vendor.home, *profile).result)

        before = totals()
        load = sustain(callers * 8, warm_up=2, seconds=20)
        rows, commits, node, clients = (
            new - old for new, old in zip(totals(), before, strict=True)
        )

    return {
        "rows a second": f"{load.per_second:.0f}",
        "rows in a commit": f"{rows / commits:.1f}",
        "CPU time a row, node": duration(node / rows),
        "CPU time a row, replicas": duration(clients / rows),
    }


CASES: dict[str, tuple[str, Callable[[Setting], Figures]]] = {
    "spread": (f"{SPREAD_CALLS} calls", spread),
    "keys": ("replicas with CKKS keys", replica_keys),
    "links": (f"links of {LINK_RATE / 1e6:.0f} Mbit/s", limited_links),
    "callers": (f"{CALLERS} callers, one member", many_callers),
}


def parse_arguments() -> argparse.Namespace:
    """Parse the command line."""
    names = list(CASES)
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the cerberus to measure")
    parser.add_argument("data", help="a directory with spambase-train.csv")
    parser.add_argument("--reference", help="a cerberus without failover, to measure as well")
    parser.add_argument("--cases", nargs="+", choices=names, default=names, help="default: all")
    parser.add_argument("--models", type=Path, help="a directory that keeps the exported models")
    parser.add_argument("--profile", type=Path, help="a file for the node's CPU profile in callers")
    parser.add_argument("--page", type=Path, help="a page whose table is to be replaced")
    return parser.parse_args()


def main() -> None:
    """Run the chosen cases, and print their table."""
    options = parse_arguments()
    programs = {"reference": options.reference, "current": options.program}
    columns: dict[str, dict[str, Figures]] = {name: {} for name, path in programs.items() if path}

    with workspace() as directory:

        def model(name: str) -> Model:
            return Model(name, options.data, options.program, options.models or directory)

        for case in options.cases:
            title, run = CASES[case]
            for name, results in columns.items():
                setting = Setting(programs[name], name == "reference", model, options.profile)
                results[title] = run(setting)
                print(time.strftime("%X"), name, title, results[title], file=sys.stderr)

    table = compare(columns)
    print(table)
    if options.page:
        present.update(options.page, figures=table)


if __name__ == "__main__":
    main()
