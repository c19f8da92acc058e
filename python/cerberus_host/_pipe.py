"""Calls to `cerberus pipe`, whose protocol is described in docs/internals/pipe.md."""

import itertools
import json
import logging
import math
import os
import queue
import sys
import threading
import time
import weakref
from collections.abc import Generator, Mapping, Sequence
from contextlib import suppress
from decimal import Decimal
from typing import Any, TypeAlias

from cerberus_host._errors import CerberusError, ProcessError, UsageError, with_options
from cerberus_host._process import POLL, Child, find_program
from cerberus_host._progress import is_watched
from cerberus_host._results import read_partial

Message: TypeAlias = dict[str, Any]

# The longest call for a table, and for anything else.
CALL_BYTES_MAX, REQUEST_BYTES_MAX = 256 << 20, 64 << 20
EXIT_USAGE = 2
# Seconds to wait for the reply to a canceled call.
CANCEL_WAIT = 2
FINISHING = "\nfinishing the current rows, which count once they are sent; interrupt again to stop"


def encode(call: Mapping[str, Any]) -> bytes:
    """Return a call as a line."""
    try:
        line = json.dumps(call, ensure_ascii=False, allow_nan=False).encode() + b"\n"
    except (TypeError, ValueError) as err:
        raise UsageError(f"the request cannot be written as JSON: {err}", "request") from err
    limit = CALL_BYTES_MAX if call.get("do") == "rows" else REQUEST_BYTES_MAX
    if len(line) > limit:
        raise UsageError(f"the request exceeds {limit >> 20} MiB; split it", "too_large")
    return line


class Pipe:
    """One running program, which any number of threads can call.

    One thread reads and another one writes. So Ctrl-C, which Python raises in the main thread,
    never leaves half a line in either direction.
    """

    def __init__(self, command: Sequence[str], budget: Decimal) -> None:
        """Start the program."""
        # The rest of the budget that the program reported last. It is final after `ended`.
        self.left = budget
        self.ended = threading.Event()
        self.child = Child([*command, f"--budget={budget:f}"])
        self._pid = os.getpid()
        self._closing = False
        self._failure = CerberusError()
        self._ids = itertools.count(1)
        self._open: dict[int, queue.SimpleQueue[Message | None]] = {}
        self._lines: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        self._writer = threading.Thread(target=self._write, name="cerberus writer", daemon=True)
        self._reader = threading.Thread(target=self._read, name="cerberus reader", daemon=True)
        self._writer.start()
        self._reader.start()

    def call(
        self, call: Mapping[str, Any], timeout: float | None
    ) -> Generator[Message, None, None]:
        """Yield a call's events and then its reply. Leaving early cancels the call."""
        number, replied = next(self._ids), False
        line = encode({**call, "id": number})
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        try:
            inbox = self._open[number] = queue.SimpleQueue()
            self._lines.put(line)
            while not replied:
                try:
                    message = self._receive(inbox, deadline)
                except (KeyboardInterrupt, CerberusError) as err:
                    # The reply to a canceled table has the rows that may have been paid for.
                    reply: Message = {}
                    if isinstance(err, KeyboardInterrupt) and call["do"] == "rows":
                        reply = self._finish(number, inbox, deadline)
                    if not reply:
                        self._cancel(number)
                        reply = self._last_reply(inbox, time.monotonic() + CANCEL_WAIT)
                    vars(err)["partial"] = read_partial(reply)
                    raise
                replied = "event" not in message
                if message.get("event") in ("wait", "notice"):
                    logging.getLogger("cerberus_host").warning("%s", message["text"])
                    continue
                yield message
        finally:
            self._open.pop(number, None)
            if not replied:
                self._cancel(number)

    def _cancel(self, number: int, **fields: Any) -> None:
        self._lines.put(encode({"id": next(self._ids), "do": "cancel", "call": number, **fields}))

    def _finish(
        self, number: int, inbox: queue.SimpleQueue[Message | None], deadline: float
    ) -> Message:
        """End a table after its current task or block. The reply is empty after another Ctrl-C."""
        with suppress(KeyboardInterrupt):
            self._cancel(number, finish=True)
            if is_watched():
                print(FINISHING, file=sys.stderr, flush=True)
            return self._last_reply(inbox, deadline)
        return {}

    def _last_reply(self, inbox: queue.SimpleQueue[Message | None], deadline: float) -> Message:
        """Return the reply to a canceled call, or an empty one if it does not come in time."""
        with suppress(CerberusError):
            while "event" in (message := self._receive(inbox, deadline)):
                pass
            return message
        return {}

    def _receive(self, inbox: queue.SimpleQueue[Message | None], deadline: float) -> Message:
        while not (self.ended.is_set() and inbox.empty()):
            if self._pid != os.getpid():
                raise UsageError("the call was started before a fork; make it again", "closed")
            if (rest := deadline - time.monotonic()) <= 0:
                raise CerberusError(
                    "the call timed out and was canceled; raise timeout=... "
                    "A question that was already sent stays paid.",
                    "timeout",
                )
            with suppress(queue.Empty):
                if message := inbox.get(timeout=min(rest, POLL)):
                    return message
        # Each thread needs an exception of its own, because raising one changes it.
        raise type(self._failure)(str(self._failure), self._failure.code, self._failure.values)

    def _write(self) -> None:
        with suppress(OSError), self.child.input:  # The reader reports a dead child.
            while line := self._lines.get():
                self.child.write(line)

    def _read(self) -> None:
        fault = ""
        try:
            for line in self.child.lines():
                self._deliver(json.loads(line))
        except (OSError, ValueError, LookupError, TypeError, ArithmeticError):
            fault, self.left = "its output is not that of `cerberus pipe`", Decimal(0)
            self.child.process.kill()
        self._lines.put(None)
        self._failure = self._explain(self.child.wait(), fault or self.child.last_words())
        self._writer.join()
        self.child.close_files()
        self.ended.set()
        for inbox in self._open.copy().values():
            inbox.put(None)

    def _deliver(self, message: Message) -> None:
        if "budget" in message:
            self.left = Decimal(message["budget"]["left"])
        if inbox := self._open.get(message["id"]):
            inbox.put(message)

    def _explain(self, status: int, log: str) -> CerberusError:
        if self._closing:
            return CerberusError("the client was closed during the call", "canceled")
        if status == EXIT_USAGE and log.startswith("cerberus:"):  # A Go panic has this status too.
            return UsageError(f"an option of the client is invalid: {with_options(log)}")
        return ProcessError(
            f"the program cerberus ended with status {status}{log and ': '}{log}\n"
            "The next call starts it again. This call is not repeated, as it may have been paid.",
            "process_ended",
            {"status": str(status)},
        )

    def close(self) -> None:
        """End the program, which cancels its open calls, and wait for it."""
        if self._pid != os.getpid():
            return
        self._closing = True
        self._lines.put(None)
        # The garbage collector can call this in any thread.
        if threading.current_thread() not in (self._reader, self._writer):
            self.child.wait()
            self.ended.wait()


class Session:
    """The pipe of one client in one process. It is started on demand, and again if it dies."""

    def __init__(self, program: str | None, flags: Sequence[str], budget: Decimal) -> None:
        """Prepare a session without starting anything."""
        self.pid = os.getpid()
        self.budget = budget
        self.closed = False
        self.scorers: set[str] = set()  # The tokens of the client's scorers that have a budget.
        self._program, self._flags = program, flags
        self._lock = threading.Lock()
        self._pipe: Pipe | None = None
        self._finalizer: weakref.finalize[[], Session] | None = None

    def pipe(self) -> Pipe:
        """Return the running pipe. A new one gets only the budget that the last one had left."""
        with self._lock:
            if self.closed:
                raise UsageError("the client is closed; create a new one", "closed")
            budget = self.budget
            if self._pipe:
                if self._pipe.child.process.poll() is None:
                    return self._pipe
                self._pipe.ended.wait()
                budget = self._pipe.left
            self._pipe = Pipe([find_program(self._program), "pipe", *self._flags], budget)
            if self._finalizer:
                self._finalizer.detach()
            self._finalizer = weakref.finalize(self, self._pipe.close)
            return self._pipe

    def close(self) -> None:
        """End the pipe for good."""
        with self._lock:
            self.closed = True
        self.stop()

    def stop(self) -> None:
        """End the pipe until the next call."""
        if self._pipe:
            self._pipe.close()
