"""Measure `cerberus serve` under faults and mixed load.

The script prints a Markdown table, and fails if a score is outside its stated error. It needs an
idle Linux machine, nginx, redis-server, openssl, and the packages that measure.py needs.
"""

import argparse
import math
import random
import signal
import statistics
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import present
from callers import Call, Callers
from daemons import PATIENCE, Daemon, poll, wait_for, workspace
from deployment import Cluster, Deployment
from present import duration, rough
from samples import Sample
from serving import SHARED_KEYS

# The seconds after which the benchmark stops waiting for the end of an outage.
OUTAGE_LIMIT = 20

# The seconds for which new calls keep arriving after a fault.
FAULT_WINDOW = 4

TABLE_ROWS = 4000

# Figures maps the name of each figure of a case to its formatted value.
Figures = dict[str, str]


def outage(seconds: float) -> str:
    """Format the duration of a call that may have been abandoned."""
    return duration(seconds) if seconds < OUTAGE_LIMIT else f"> {OUTAGE_LIMIT} s"


class Side:
    """A deployment. Calls go straight to a replica, so nginx hides no delay."""

    def __init__(self, deployment: Deployment) -> None:
        self.deployment = deployment
        self.cluster = deployment.cluster
        self.replica, self.other_replica = deployment.replicas
        self.linear = deployment.models[0]
        self.source = random.Random(1)

    def score(self, replica: Daemon, model: Sample, rows: int = 1) -> float:
        """Score random rows without a retry, and return the latency."""
        call = Call(model, self.source.choices(range(len(model.rows)), k=rows))
        if not call.attempt(replica, PATIENCE):
            raise RuntimeError(f"{replica.name} failed a call although no process was down")
        return call.seconds

    def warm_up(self, model: Sample) -> None:
        """Score enough rows for each member to have loaded the model."""
        for _ in range(8):
            self.score(self.replica, model)

    def await_recovery(self, callers: Callers) -> None:
        """Let calls arrive after a fault, and wait for their answers or for the limit."""
        time.sleep(FAULT_WINDOW)
        callers.stop()

        def overdue() -> bool:
            waiting = [call.started for call in callers.calls if math.isinf(call.finished)]
            return time.monotonic() - min(waiting, default=math.inf) > OUTAGE_LIMIT + 1

        wait_for("the end of the outage", lambda: callers.idle() or overdue())

    def member_fault(self, number: signal.Signals, *, leads: bool) -> Figures:
        """Cause a fault during the calls of each model in turn."""
        return {
            f"slowest row, {model.title}": outage(self.interrupt(model, number, leads=leads))
            for model in self.deployment.models
        }

    def interrupt(self, model: Sample, number: signal.Signals, *, leads: bool) -> float:
        """Signal a member during a paid call, and return the longest latency."""
        self.warm_up(model)
        with Callers(self.replica, PATIENCE) as callers:
            callers.pace(2, partial(callers.call, model, self.source))
            victim = self.cluster.answering_member()
            if leads != (self.cluster.leader() is victim):
                other = next(node for node in self.cluster.nodes if node is not victim)
                self.cluster.transfer_leadership(victim if leads else other)
            wait_for("the calls so far", partial(callers.answered_up_to, time.monotonic()))
            if not self.cluster.wait_for_count([victim], OUTAGE_LIMIT):
                raise RuntimeError(f"{victim.name} no longer gets calls")

            # The member needs a moment to sync the count that it has begun to write.
            time.sleep(0.01)
            start = time.monotonic()
            victim.send_signal(number)
            self.await_recovery(callers)
            slowest = callers.longest_call(model, start)

            self.deployment.restore()
            wait_for("the delayed answers", callers.idle)
        return slowest

    def replica_fault(self) -> Figures:
        """Kill a replica during a large call, at a price at which its blocks need much credit."""
        self.cluster.run("seal", "set", self.linear.name, "--price=1", "--allow-copy")
        for replica in self.deployment.replicas:
            self.score(replica, self.linear)

        with Callers(self.other_replica, PATIENCE) as doomed:
            doomed.call(self.linear, self.source, TABLE_ROWS)
            self.cluster.answering_member()
            self.freeze_at_worst_moment()
            self.other_replica.send_signal(signal.SIGKILL)

        with Callers(self.replica, OUTAGE_LIMIT) as callers:
            callers.pace(2, partial(callers.call, self.linear, self.source))
            self.await_recovery(callers)
            slowest = callers.longest_call(self.linear, 0)
            self.replica.send_signal(signal.SIGKILL)
        return {"slowest row at the other": outage(slowest)}

    def freeze_at_worst_moment(self) -> None:
        """Freeze the other replica at random moments, until one delays a row at the first.

        A replica can block others only while it holds unused credit, which a single try may miss.
        """
        for _ in range(50):
            self.other_replica.send_signal(signal.SIGCONT)
            time.sleep(self.source.uniform(0, 0.06))
            self.other_replica.send_signal(signal.SIGSTOP)
            if not Call(self.linear, [0]).attempt(self.replica, timeout=2):
                return

    def behind_table(self) -> Figures:
        """Score single rows one after another, first alone and then during a large call."""
        self.score(self.replica, self.linear, 300)
        usual = statistics.median(self.score(self.replica, self.linear) for _ in range(21))

        latencies = []
        with Callers(self.replica, PATIENCE) as callers:
            table = callers.call(self.linear, self.source, TABLE_ROWS)
            while not poll(callers.idle, 0.1, interval=0.1):
                latencies.append(self.score(self.replica, self.linear))

        def relative(seconds: float) -> str:
            return f"{duration(seconds)} ({rough(seconds / usual)} times)"

        return {
            "median row alone": duration(usual),
            "median row meanwhile": relative(statistics.median(latencies)),
            "slowest row meanwhile": relative(max(latencies)),
            "the large call": duration(table.seconds),
        }


# The cases run in this order. The last one changes the price, and stops the replicas.
CASES: dict[str, tuple[str, Callable[[Side], Figures]]] = {
    "table": (f"a row behind {TABLE_ROWS:,}", Side.behind_table),
    "freeze": ("a member freezes", lambda s: s.member_fault(signal.SIGSTOP, leads=False)),
    "freeze-leader": ("the leader freezes", lambda s: s.member_fault(signal.SIGSTOP, leads=True)),
    "kill": ("a member is killed", lambda s: s.member_fault(signal.SIGKILL, leads=False)),
    "kill-leader": ("the leader is killed", lambda s: s.member_fault(signal.SIGKILL, leads=True)),
    "replica": ("a replica is killed", Side.replica_fault),
}


def measure(program: str, models: list[Sample], cases: list[str]) -> str:
    """Run the chosen cases on a new deployment, and return their table."""
    lines = []
    with workspace() as directory, ExitStack() as stack:
        cluster = Cluster(stack, directory, program)
        side = Side(Deployment(stack, cluster, models, flags=[SHARED_KEYS]))
        side.warm_up(side.linear)
        for name, (title, run) in CASES.items():
            if name in cases:
                figures = run(side)
                print(time.strftime("%X"), title, figures, file=sys.stderr)
                lines += [["" if i else title, *item] for i, item in enumerate(figures.items())]
    return present.table("case | figure | time", lines)


def parse_arguments() -> argparse.Namespace:
    """Parse the command line."""
    names = list(CASES)
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the cerberus to measure")
    parser.add_argument("data", help="a directory with spambase-train.csv")
    parser.add_argument("--cases", nargs="+", choices=names, default=names, help="default: all")
    parser.add_argument("--models", type=Path, help="a directory that keeps the exported models")
    parser.add_argument("--page", type=Path, help="a page whose table is to be replaced")
    return parser.parse_args()


def main() -> None:
    """Run the chosen cases, and print their table."""
    options = parse_arguments()
    with workspace() as directory:
        cache = options.models or directory
        models = [Sample(name, options.data, options.program, cache) for name in ("linear", "xgb")]
        table = measure(options.program, models, options.cases)

    print(table)
    if options.page:
        present.update(options.page, figures=table)


if __name__ == "__main__":
    main()
