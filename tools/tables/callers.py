"""Callers of `cerberus serve` that check every answer. Those with idempotency keys retry."""

import itertools
import json
import logging
import math
import random
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Self

from daemons import Daemon
from deployment import API_KEY
from samples import Sample

SCORE = "/cerberus.score.v1.ScoreService/Score"

# The statuses that an outage may cause. A failed connection has the status 0.
TRANSIENT = {0, 502, 503, 504}
RETRY_SECONDS = 0.5

# The texts of the refusals that overload may cause.
BUSY = ("--queue-timeout", "the server is at its limit")

log = logging.getLogger(__name__)
_serials = itertools.count(1)


class Call:
    """Rows that may have an idempotency key, with the first answer that each of them got."""

    def __init__(self, model: Sample, rows: list[int], *, keyed: bool = True) -> None:
        self.model = model
        self.rows = rows
        self.key = f"{model.name}-{next(_serials)}"
        self.keyed = keyed
        self.answers: dict[int, dict[str, Any]] = {}
        self.largest_error = 0.0
        self.started = time.monotonic()
        self.finished = math.inf
        self.refused_after: float | None = None
        self._lock = threading.Lock()

    @property
    def seconds(self) -> float:
        """The time to the first complete reply, including retries. Until then it is infinite."""
        return self.finished - self.started

    def attempt(self, server: Daemon, timeout: float) -> bool:
        """Send the call once, and report whether all rows were answered.

        Raise ValueError for a wrong answer, a second answer, or an error that no outage explains.
        """
        rows = ",".join(self.model.json_rows[i] for i in self.rows)
        request = f'{{"model":{json.dumps(self.model.name)},"rows":[{rows}]}}'
        headers = {"Authorization": f"Bearer {API_KEY}", "Content-Type": "application/json"}
        if self.keyed:
            headers["Idempotency-Key"] = self.key

        status, text = server.request(SCORE, request.encode(), headers, timeout)
        if status == 429 and any(phrase in text for phrase in BUSY):
            self.refused_after = time.monotonic() - self.started
            return False
        if status in TRANSIENT:
            log.info("%s: status %d: %r", self.key, status, text)
            return False
        if status != 200:
            raise ValueError(f"status {status}: {text}")

        results = json.loads(text)["results"]
        if len(results) != len(self.rows):
            raise ValueError(f"{len(self.rows)} rows got {len(results)} results")

        with self._lock:
            answered = [self._record(position, result) for position, result in enumerate(results)]
            if all(answered):
                self.finished = min(self.finished, time.monotonic())
        return all(answered)

    def _record(self, position: int, result: dict[str, Any]) -> bool:
        if "error" in result:
            if not result["error"].get("retryable"):
                raise ValueError(f"row {position} failed: {result}")
            log.info("%s: row %d: %s", self.key, position, result)
            return False

        error = self.model.check(self.rows[position], result)
        self.largest_error = max(self.largest_error, error)

        first = self.answers.setdefault(position, result)
        if result != first:
            raise ValueError(f"row {position} got two answers: {first} and {result}")
        return True


def burst(
    server: Daemon, new_call: Callable[[], Call], rate: float, seconds: float, timeout: float
) -> list[Call]:
    """Send calls at a fixed rate, whatever their replies. Each caller hangs up after a timeout."""
    calls, attempts = [], []
    start = time.monotonic()
    with ThreadPoolExecutor(math.ceil(rate * timeout) + 1) as pool:
        for i in range(round(rate * seconds)):
            time.sleep(max(0, start + i / rate - time.monotonic()))
            calls.append(new_call())
            attempts.append(pool.submit(calls[-1].attempt, server, timeout))

    for attempt in attempts:
        attempt.result()
    return calls


class Callers:
    """Concurrent callers of one server. Leaving the context abandons their unanswered calls."""

    def __init__(self, server: Daemon, timeout: float = 15) -> None:
        self.calls: list[Call] = []
        self.failures: list[str] = []
        self._server = server
        self._timeout = timeout
        self._pool = ThreadPoolExecutor(64)
        self._pending: set[object] = set()
        self._pacers: list[threading.Thread] = []
        self._stopped = threading.Event()
        self._closed = threading.Event()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        self._closed.set()
        self._pool.shutdown(cancel_futures=True)

    def call(self, model: Sample, source: random.Random, rows: int = 1) -> Call:
        """Start a call of random rows with a new key."""
        call = Call(model, source.choices(range(len(model.rows)), k=rows))
        self.calls.append(call)
        self.send(call)
        return call

    def send(self, call: Call) -> None:
        """Send a new or an earlier call in the background, until it gets a complete reply."""
        future = self._pool.submit(self._retry, call)
        self._pending.add(future)
        future.add_done_callback(self._pending.discard)

    def _retry(self, call: Call) -> None:
        try:
            while not call.attempt(self._server, self._timeout):
                if self._closed.wait(RETRY_SECONDS):
                    return
        except Exception as error:
            log.exception("%s failed", call.key)
            self.failures.append(f"{call.key}: {error!r}")

    def pace(self, rate: float, action: Callable[[], object]) -> None:
        """Run an action so many times a second, whether or not earlier calls have returned."""

        def run() -> None:
            for due in itertools.count(time.monotonic(), 1 / rate):
                if self._stopped.wait(due - time.monotonic()):
                    return
                action()

        self._pacers.append(threading.Thread(target=run))
        self._pacers[-1].start()

    def stop(self) -> None:
        """End the paced actions. Calls in progress continue."""
        self._stopped.set()
        for pacer in self._pacers:
            pacer.join()

    def check(self) -> None:
        """Raise an error if a call has failed."""
        if self.failures:
            raise AssertionError("\n".join(self.failures[:10]))

    def idle(self) -> bool:
        """Report whether every call and replay has its reply. Raise an error if one has failed."""
        idle = not self._pending
        self.check()
        return idle

    def answered_up_to(self, moment: float) -> bool:
        """Like idle, for the first replies to the calls that start before a moment."""
        self.check()
        waiting = any(call.started < moment and math.isinf(call.finished) for call in self.calls)
        return time.monotonic() > moment and not waiting

    def longest_call(self, model: Sample, start: float, end: float = math.inf) -> float:
        """Return the longest duration of a model's calls that overlap a period."""
        calls = [call for call in self.calls if call.started < end and call.finished > start]
        return max(call.seconds for call in calls if call.model is model)

    def longest_pause(self, model: Sample, start: float, end: float) -> float:
        """Return the longest part of a period in which no new call to a model was answered."""
        moments = [call.finished for call in self.calls if call.model is model]
        inside = sorted(moment for moment in moments if start < moment < end)
        return max(later - earlier for earlier, later in itertools.pairwise([start, *inside, end]))
