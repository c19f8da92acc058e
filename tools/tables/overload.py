"""Measure `cerberus serve` beyond its capacity.

The script prints a Markdown table, and fails if a score is outside its stated error. It needs
Linux and the packages that measure.py needs. Without --mbit, the machine must be idle.
"""

import argparse
import os
import random
import signal
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import present
from callers import Call, burst
from daemons import PATIENCE, Daemon, workspace
from deployment import API_KEY, Cluster
from samples import MODELS, Sample
from serving import QUOTA, SHARED_KEYS

# The seconds for which a caller waits.
TIMEOUT = 10

# The first seconds of a load fill the queues, and do not count towards its throughput.
RAMP = 5

# The load, as a share of the capacity, at which nothing should wait.
LIGHT = 0.4

# Figures maps the name of each figure to its formatted value.
Figures = dict[str, str]


class Bench:
    """A vendor's nodes with one model, for which it starts servers."""

    def __init__(self, cluster: Cluster, model: Sample, options: argparse.Namespace) -> None:
        self.cluster = cluster
        self.model = model
        self.options = options
        self.source = random.Random(1)
        cluster.sell(model)

    def new_call(self) -> Call:
        """Return a call of random rows, without a key."""
        rows = self.source.choices(range(len(self.model.rows)), k=self.options.rows)
        return Call(self.model, rows, keyed=False)

    def serve(self, stack: ExitStack, *flags: str) -> Daemon:
        """Start a server, and score enough rows for each member to have loaded the model."""
        cluster = self.cluster
        server = Daemon(stack, cluster.directory, "server", tls=False)
        server.variables = {"CERBERUS_API_KEY": API_KEY}
        server.command = [
            str(Path(self.options.program).resolve()),
            "serve",
            self.model.name,
            *flags,
        ]
        server.command += [f"--listen={server.address}", f"--node={cluster.urls}"]
        server.command += [f"--home=server{server.port}", "--identity=buyer/identity.key"]
        server.command += ["--max-price=1", f"--budget={QUOTA}", SHARED_KEYS]
        if self.model.garbled:
            server.command.append(f"--garbled={self.options.garbled}")

        server.start()
        server.wait_until_ready("/readyz")
        for _ in range(12):
            self.new_call().attempt(server, PATIENCE)
        return server

    def capacity(self) -> float:
        """Return the calls a second that patient callers get, who each ask again at once."""
        with ExitStack() as stack:
            server = self.serve(stack)
            start = time.monotonic() + RAMP
            end: float = start + self.options.seconds
            calls: list[Call] = []

            def ask_until_end() -> None:
                while time.monotonic() < end:
                    calls.append(call := self.new_call())
                    call.attempt(server, PATIENCE)

            with ThreadPoolExecutor(self.options.callers) as pool:
                for caller in [pool.submit(ask_until_end) for _ in range(self.options.callers)]:
                    caller.result()
            server.send_signal(signal.SIGTERM)
        return sum(start < call.finished <= end for call in calls) / (end - start)

    def overload(self, capacity: float, factor: float) -> Figures:
        """Measure a lasting overload, and then the recovery under a light load."""
        seconds = self.options.seconds
        with ExitStack() as stack:
            server = self.serve(stack, "--queue-timeout=2s")
            counted = self.cluster.counted(self.model)

            start = time.monotonic()
            end = start + RAMP + seconds
            with ThreadPoolExecutor(1) as pool:
                rate = factor * capacity
                own_time = time.process_time()
                heavy = pool.submit(burst, server, self.new_call, rate, RAMP + seconds, TIMEOUT)
                time.sleep(RAMP + seconds)
                own_time = time.process_time() - own_time
                light = burst(server, self.new_call, LIGHT * capacity, 12, TIMEOUT)
                calls = heavy.result()

            server.send_signal(signal.SIGTERM)
            paid = self.cluster.counted(self.model) - counted

        in_time = sum(start + RAMP < call.finished <= end for call in calls) / seconds
        wasted = paid - sum(len(call.answers) for call in calls + light)
        refusals = [call.refused_after for call in calls if call.refused_after is not None]
        answered = [call.seconds for call in calls if call.answers]

        own_share = own_time / (RAMP + seconds) / len(os.sched_getaffinity(0))

        # A call has recovered if it is answered within the queue timeout of a usual one.
        usual = min(call.seconds for call in light)
        troubled = [call.started for call in light if not call.seconds < usual + 2]
        return {
            "load": f"{factor:g} \N{MULTIPLICATION SIGN} {capacity * self.options.rows:.1f} rows/s",
            "capacity that arrives in time": f"{100 * in_time / capacity:.0f} %",
            "paid rows that do not": f"{wasted} of {paid}",
            "median latency": f"{statistics.median(answered or [0]):.1f} s",
            "refusals within 0.5 s": f"{sum(after < 0.5 for after in refusals)} of {len(refusals)}",
            "recovery": f"{max([end, *troubled]) - end:.1f} s",
            "callers' share of the CPUs": f"{100 * own_share:.0f} %",
        }


def parse_arguments() -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("program", help="the cerberus to measure")
    add("data", help="a directory with spambase-train.csv")
    add("--model", choices=list(MODELS), default="small")
    add("--garbled", choices=["always", "auto", "never"], default="always")
    add("--mbit", type=float, default=0, help="the rate of each node's link; default: no limit")
    add("--rows", type=int, default=1, help="the rows of a call")
    add("--callers", type=int, default=32, help="the callers that measure the capacity")
    add("--loads", type=float, nargs="+", default=[2, 5], help="multiples of the capacity")
    add("--seconds", type=float, default=25, help="the duration of each measurement")
    add("--models", type=Path, help="a directory that keeps the exported models")
    add("--page", type=Path, help="a page whose table for limited links is to be replaced")
    return parser.parse_args()


def main() -> None:
    """Run each load, and print their table."""
    options = parse_arguments()
    loads = []
    with workspace() as directory, ExitStack() as stack:
        model = Sample(options.model, options.data, options.program, options.models or directory)

        # The nodes copy the module over the same links, so those are fast at first.
        cluster = Cluster(stack, directory, options.program, bits_per_second=options.mbit and 1e10)
        bench = Bench(cluster, model, options)
        cluster.limit(1e6 * options.mbit)

        capacity = bench.capacity()
        for load in options.loads:
            loads.append(bench.overload(capacity, load))
            print(time.strftime("%X"), loads[-1], file=sys.stderr)

    table = present.table(" | ".join(loads[0]), [list(figures.values()) for figures in loads])
    print(table)
    if options.page:
        present.update(options.page, links=table)


if __name__ == "__main__":
    main()
