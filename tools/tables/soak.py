"""Serve `loan` from three nodes with small disks, under bursts, hangups and a killed leader.

It needs root on Linux, because each disk is a tmpfs.
"""

import argparse
import random
import shutil
import signal
import subprocess
import threading
import time
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, suppress
from itertools import pairwise
from pathlib import Path

import present
from daemons import PATIENCE, workspace
from formulas import LOAN
from provers import Call, Provers, Server

NODES = 3

# Calls a second between the bursts, the calls of a burst, and the seconds between bursts.
RATE = 1.0
BURST = 60
BURST_INTERVAL = 90

# The share of the callers that hang up within two seconds.
HANGUPS = 0.1

# The seconds for which a killed leader stays down.
DOWNTIME = 60

# The service counts as stopped if it gives no answer for this many seconds.
SILENCE_MAX = 60


class Disks:
    """The nodes' disks, and a count of the blobs that have been written to them."""

    def __init__(self, stack: ExitStack, directory: Path, megabytes: int) -> None:
        """Mount the disks."""
        self.paths = [directory / f"node{i}" for i in range(1, NODES + 1)]
        self.written: dict[Path, int] = {}
        self.fullest = 0

        for path in self.paths:
            path.mkdir()
            options = f"size={megabytes}000000,mode=700"
            subprocess.run(["mount", "-t", "tmpfs", "-o", options, "tmpfs", path], check=True)
            stack.callback(subprocess.check_call, ["umount", str(path)])

    def written_bytes(self) -> int:
        """Return the size of all blobs that have been seen so far."""
        # The copy is atomic, whereas the watching thread could disturb an iteration.
        return sum(self.written.copy().values())

    def watch(self, stop: threading.Event) -> None:
        """Sample the disks until an event is set. Blobs that live for a shorter time are missed."""
        while not stop.wait(0.5):
            for path in self.paths:
                self.fullest = max(self.fullest, shutil.disk_usage(path).used)

                # Blobs are named by their digests, unlike the files of unfinished uploads.
                with suppress(FileNotFoundError):
                    for blob in (path / "data/blobs").rglob("[0-9a-f]" * 60 + "*"):
                        self.written[blob] = blob.stat().st_size


def kill_leader(provers: Provers, after: float) -> None:
    """Kill the leader after some seconds, and start it again later."""
    time.sleep(after)
    leader = provers.leader()
    leader.send_signal(signal.SIGKILL)

    time.sleep(DOWNTIME)
    leader.start()
    leader.wait_until_ready("/readyz")


def load(server: Server, seconds: float) -> list[Call]:
    """Make calls at random times, and in bursts."""
    source = random.Random(1)
    futures: list[Future[Call]] = []
    start = last_burst = time.monotonic()

    with ThreadPoolExecutor(8 * BURST) as pool:
        while time.monotonic() - start < seconds:
            time.sleep(source.expovariate(RATE))
            count = 1
            if time.monotonic() - last_burst > BURST_INTERVAL:
                count, last_burst = BURST, time.monotonic()

            for _ in range(count):
                patience = source.uniform(0.05, 2) if source.random() < HANGUPS else PATIENCE
                futures.append(pool.submit(server.score, [LOAN.draw(source)], patience))

    return [future.result() for future in futures]


def soak(options: argparse.Namespace, stack: ExitStack) -> tuple[list[Call], float, dict[str, str]]:
    """Run the service, and return its calls, its blobs in multiples of the disks, and its costs."""
    directory = stack.enter_context(workspace())
    disks = Disks(stack, directory, options.disk_mb)
    flags = [f"--disk-floor-bytes={options.disk_mb // 10}MB"]
    provers = Provers(stack, directory, options.program, NODES, flags)
    provers.register(LOAN)
    provers.admit("client")
    server = Server(provers, "client", LOAN)

    seconds = 60 * options.minutes
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        watching = pool.submit(disks.watch, stop)
        killing = pool.submit(kill_leader, provers, seconds / 4)
        try:
            calls = load(server, seconds / 2)
            killing.result()

            # Costs are counted in the second half, because a restart resets a node's counters.
            start, cpu, proofs = time.monotonic(), provers.cpu_seconds(), provers.proofs()
            served, written = server.cpu_seconds(), disks.written_bytes()
            later = load(server, seconds / 2)
        finally:
            stop.set()
        watching.result()

    elapsed, cpu = time.monotonic() - start, provers.cpu_seconds() - cpu
    proofs = provers.proofs() - proofs
    for daemon in (*provers.nodes, server):
        daemon.check_alive()

    fills = disks.written_bytes() / (NODES * options.disk_mb * 1e6)
    written = disks.written_bytes() - written
    costs = {
        "blobs written, in multiples of the disks": f"{fills:.1f}",
        "fullest disk": f"{disks.fullest / 1e6:.0f} of {options.disk_mb} MB",
        "calls a minute": present.rough(60 * len(later) / elapsed),
        "proofs a minute": present.rough(60 * proofs / elapsed),
        "blobs written for each proof": f"{present.rough(written / proofs / 1e6)} MB",
        "nodes' cores": present.rough(cpu / elapsed),
        "server's cores": present.rough((server.cpu_seconds() - served) / elapsed),
        "peak memory of a node": f"{max(n.peak_bytes() for n in provers.nodes) / 1e6:,.0f} MB",
        "peak memory of the server": f"{server.peak_bytes() / 1e6:,.0f} MB",
    }
    return calls + later, fills, costs


def main() -> None:
    """Print the figures, and fail for a wrong answer, a stopped service or too few blobs."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the cerberus to run")
    parser.add_argument("--minutes", type=float, default=20)
    parser.add_argument("--disk-mb", type=int, default=70, help="the size of each node's disk")
    parser.add_argument("--page", type=Path, help="a page whose table is to be replaced")
    options = parser.parse_args()

    with ExitStack() as stack:
        calls, fills, costs = soak(options, stack)

        statuses = Counter(call.status for call in calls)
        answers = sorted(call.end for call in calls if call.status == 200)
        silence = max(b - a for a, b in pairwise([calls[0].start, *answers, calls[-1].end]))
        failures = Counter(call.message for call in calls if call.status not in (0, 200, 429))

        figures = {
            "calls": f"{len(calls):,}",
            "answered": f"{statuses[200]:,}",
            "hung up": f"{statuses[0]:,}",
            "refused with 429": f"{statuses[429]:,}",
            "failed": f"{failures.total():,}",
            "largest share of a stated error": present.rough(max(call.error for call in calls)),
            "longest time without an answer": present.duration(silence),
        }
        table = present.table("figure | value", [list(row) for row in (figures | costs).items()])
        print(table)
        for message, count in failures.most_common(5):
            print(f"{count} failed with {message}")

        if silence > SILENCE_MAX:
            raise RuntimeError("the service stopped")

    if options.page:
        present.update(options.page, disks=table)

    if fills <= 1:
        raise SystemExit("all blobs would have fitted on the disks; raise --minutes")


if __name__ == "__main__":
    main()
