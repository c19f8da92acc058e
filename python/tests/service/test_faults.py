"""Live scoring outlasts overload, and the death and the freezing of each of its processes.

`make test-service` runs this test, and docs/benchmarks/service.md lists its variables. The seed
fixes the calls, and the order and length of the faults, but not the scheduling of the processes.
"""

import collections
import functools
import itertools
import logging
import os
import random
import signal
import time
import unittest
from contextlib import ExitStack
from decimal import Decimal
from pathlib import Path

import present
from callers import Call, Callers, burst
from daemons import poll, wait_for, workspace
from deployment import PRICE, Cluster, Deployment
from samples import Sample

from cerberus_host._process import find_program

SEED = int(os.environ.get("START") or 1)
MINUTES = float(os.environ.get("MINUTES") or 20)

# The new calls a second, for each model.
RATE = float(os.environ.get("RATE") or 1)

TARGETS = ["answerer", "leader", "follower", "replica1", "replica2", "redis", "nginx"]

# The signal of each fault, and the range of its seconds. Most freezes outlast a claim in Redis.
FAULTS = {"killed": (signal.SIGKILL, 1, 15), "frozen": (signal.SIGSTOP, 8, 18)}

# A burst has so many calls a second, of so many rows, for a range of seconds. Its callers have no
# keys, and hang up after ten seconds.
BURST_RATE = float(os.environ.get("BURST_RATE") or 40)
BURST_ROWS, BURST_SECONDS, BURST_TIMEOUT = 16, (8, 20), 10

# A member books the sessions of a killed replica after 30 seconds.
BOOKING_SECONDS = 40

log = logging.getLogger(__name__)


def schedule(source, models):
    """Yield targets and their faults for MINUTES, and at least every pair once.

    A cycle has six faults of members, and restarts both replicas, which refills their buckets of
    16 losses. A replica thus sees at most twelve such faults, and must never reach its limit.
    """
    deadline = time.monotonic() + 60 * MINUTES
    victims = os.environ.get("VICTIMS", "").split() or [*TARGETS, "linear", "xgb"]
    pairs = list(itertools.product([v for v in victims if v in TARGETS], FAULTS))
    pairs += [(model.name, "overloaded") for model in models if model.name in victims]

    for cycle in itertools.count():
        source.shuffle(pairs)
        for pair in pairs:
            if cycle > 0 and time.monotonic() > deadline:
                return
            yield pair


class FaultTest(unittest.TestCase):
    """Three nodes, two replicas behind nginx, and Redis, with a model for each protocol."""

    def test_faults(self):
        """Every key gets one right answer, and reported losses explain the rest of the invoice."""
        with workspace() as directory, ExitStack() as stack:
            print(f"seed {SEED}, logs in {directory}", flush=True)
            self.deploy(stack, directory)
            self.start_callers(stack)

            source = random.Random(SEED)
            figures = collections.defaultdict(list)
            for target, fault in schedule(source, self.models):
                cause = self.inject if fault in FAULTS else self.overload
                figures[f"{target} {fault}"].append(cause(target, fault, source))
            print_figures(figures)

            self.finish_calls()
            for replica in self.deployment.replicas:
                replica.send_signal(signal.SIGTERM)
            time.sleep(BOOKING_SECONDS)
            for model in self.models:
                self.check_invoice(model)

    def deploy(self, stack, directory):
        """Export the models, and start all servers."""
        logging.basicConfig(
            filename=directory / "callers.log", level=logging.INFO, format="%(asctime)s %(message)s"
        )
        program = find_program()
        data = os.environ["DATA"]
        cache = Path(os.environ.get("MODELS") or directory)

        released = os.environ.get("RELEASED")
        names = ["linear"] if released else ["linear", "xgb"]
        self.models = [Sample(name, data, program, cache) for name in names]
        self.cluster = Cluster(stack, directory, released or program, legacy=bool(released))
        flags = ["--queue-timeout=2s"]
        self.deployment = Deployment(stack, self.cluster, self.models, program, flags)
        self.bursts = collections.defaultdict(list)

    def start_callers(self, stack):
        """Start the paced calls, and wait for the first answers."""
        self.callers = stack.enter_context(Callers(self.deployment.nginx))
        for model in self.models:
            source = random.Random(f"{SEED} {model.name}")
            self.callers.pace(RATE, functools.partial(self.call, model, source, []))
            time.sleep(1 / RATE / len(self.models))
        self.catch_up(10)

    def call(self, model, source, history):
        """Start a new call. Sometimes also race it with a duplicate, or replay a recent key."""
        call = self.callers.call(model, source, source.choice([1, 1, 1, 1, 2, 3]))
        history.append(call)

        if source.random() < 0.1:
            self.callers.send(call)
        if source.random() < 0.3:
            self.callers.send(source.choice(history[-100:]))

    def catch_up(self, seconds):
        """Wait for the answers to all calls so far and to those of the next seconds."""
        moment = time.monotonic() + seconds
        wait_for("the callers' answers", lambda: self.callers.answered_up_to(moment))
        return moment

    def find(self, target):
        """Return the process that now has a role."""
        if target == "answerer":
            return self.cluster.answering_member()
        if target == "leader":
            return self.cluster.leader()
        if target == "follower":
            busy = [self.cluster.answering_member(), self.cluster.leader()]
            return next(node for node in self.cluster.nodes if node not in busy)

        servers = [*self.deployment.replicas, self.deployment.redis, self.deployment.nginx]
        return {server.name: server for server in servers}[target]

    def inject(self, target, fault, source):
        """Cause and repair a fault. Return its length, the longest pause and the longest call."""
        number, shortest, longest = FAULTS[fault]
        length = source.uniform(shortest, longest)
        victim = self.find(target)
        lost_before = self.lost_rows()

        # Most processes are idle most of the time, so aim at a random moment of a paid call.
        time.sleep(source.uniform(0, 2 / RATE))
        nodes = self.cluster.nodes
        self.cluster.wait_for_count([victim] if victim in nodes else nodes)
        time.sleep(source.uniform(0, 0.03))

        start = time.monotonic()
        victim.send_signal(number)
        log.info("%s (%s) is %s", target, victim.name, fault)
        time.sleep(length)

        log.info("%s returns", victim.name)
        self.deployment.restore()
        end = self.catch_up(5)

        pause, call = self.delays(start, end)
        print(
            f"{time.strftime('%X')} {target} ({victim.name}) {fault} for {length:.1f} s: "
            f"pause {pause:.1f} s, call {call:.1f} s, {self.lost_rows() - lost_before} rows lost",
            flush=True,
        )
        return length, pause, call

    def overload(self, target, fault, source):
        """Send a burst of calls to a model, beside the paced ones. Return the same as inject."""
        model = next(model for model in self.models if model.name == target)
        length = source.uniform(*BURST_SECONDS)
        lost_before = self.lost_rows()

        def new_call():
            return Call(model, source.choices(range(len(model.rows)), k=BURST_ROWS), keyed=False)

        start = time.monotonic()
        log.info("%s is %s", target, fault)
        calls = burst(self.deployment.nginx, new_call, BURST_RATE, length, BURST_TIMEOUT)
        self.bursts[model] += calls
        end = self.catch_up(5)

        pause, longest = self.delays(start, end)
        print(
            f"{time.strftime('%X')} {target} {fault} for {length:.1f} s: pause {pause:.1f} s, "
            f"call {longest:.1f} s, {self.lost_rows() - lost_before} rows lost; "
            f"{sum(bool(call.answers) for call in calls)} of {len(calls)} calls answered, "
            f"{sum(call.refused_after is not None for call in calls)} refused",
            flush=True,
        )
        return length, pause, longest

    def delays(self, start, end):
        """Return the longest pause and the longest paced call of a period."""
        pause = max(self.callers.longest_pause(model, start, end) for model in self.models)
        call = max(self.callers.longest_call(model, start, end) for model in self.models)
        return pause, call

    def lost_rows(self):
        """Return the rows of all reported losses."""
        return sum(loss["rows"] for model in self.models for loss in self.deployment.losses(model))

    def finish_calls(self):
        """Wait for all answers, and then replay the keys that are well within their hour."""
        self.callers.stop()
        wait_for("the last answers", self.callers.idle)

        for call in self.callers.calls:
            if time.monotonic() - call.started < 45 * 60:
                self.callers.send(call)
        wait_for("the replays", self.callers.idle)

    def check_invoice(self, model):
        """Check that a model's invoice lies between its answered rows and those plus its losses."""
        calls = [call for call in self.callers.calls if call.model is model]
        answers = [answer for call in calls for answer in call.answers.values()]
        protocols = collections.Counter(answer["protocol"] for answer in answers)
        answered = len(answers)

        # A refused call must cost nothing. One whose caller has hung up may have been paid for.
        started = [call for call in self.bursts[model] if call.refused_after is None]
        received = answered + sum(len(call.answers) for call in started)
        abandoned = sum(len(call.rows) - len(call.answers) for call in started)

        losses = self.deployment.losses(model)
        lost_rows = sum(loss["rows"] for loss in losses)
        lost_units = sum(Decimal(str(loss["units"])) for loss in losses)

        # A crash can leave a counted row unbilled, so the invoice need not reach the count.
        counted = self.cluster.counted(model)
        poll(lambda: self.cluster.invoice(model).rows >= counted, 30, interval=3)
        invoice = self.cluster.invoice(model)

        print(
            f"{model.name}: {len(calls)} keys, {answered} rows answered {dict(protocols)}, "
            f"{received - answered} more in bursts, {abandoned} abandoned, "
            f"{counted} counted, {invoice.rows} invoiced, {lost_rows} reported lost; "
            f"largest error {max(call.largest_error for call in calls):.2g}",
            flush=True,
        )
        self.assertEqual(answered, sum(len(call.rows) for call in calls))
        self.assertGreater(protocols["garbled" if model.garbled else "ckks"], answered / 2)
        self.assertGreaterEqual(counted, received)
        self.assertGreaterEqual(invoice.rows, received)
        self.assertLessEqual(invoice.rows, received + abandoned + lost_rows)
        self.assertEqual(invoice.units, invoice.rows * PRICE)
        self.assertEqual(lost_units, lost_rows * PRICE)


def print_figures(figures):
    """Print a table with the worst figures of each kind of fault."""
    lines = []
    for kind, runs in sorted(figures.items()):
        worst = [f"{max(column):.1f} s" for column in zip(*runs, strict=True)]
        lines.append([kind, str(len(runs)), *worst])

    header = "fault | times | longest fault | longest pause | longest call"
    print(present.table(header, lines), flush=True)
