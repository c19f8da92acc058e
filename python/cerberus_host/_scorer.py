"""Score the batches or partitions of a table, in this process or in those of Spark and Dask."""

import os
import threading
import uuid
import weakref
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from copy import copy
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from cerberus_host._answers import REASONS, answered, main_reasons, unused
from cerberus_host._errors import CerberusError, RowError, UsageError
from cerberus_host._frames import column_names, is_arrow
from cerberus_host._results import Answer, flat_names, flat_numbers
from cerberus_host._tables import Table, join, reject_lazy

if TYPE_CHECKING:
    from cerberus_host._client import Client
    from cerberus_host._model import Model

# The number of batches or long blocks that are asked about at once. The second keeps the members
# busy while the caller works on the answers to the first.
BATCHES_AT_ONCE = 2

# The client of each scorer with a budget, by process and scorer. It outlives the copies of the
# scorer that Spark and Dask make for their tasks.
clients: dict[tuple[int, str], "Client"] = {}
clients_lock = threading.Lock()


def stop_scorers(tokens: set[str]) -> None:
    """End the programs of some scorers. One that is used again has the rest of its budget."""
    for token in tokens.copy():
        if client := clients.get((os.getpid(), token)):
            client._session().stop()


def release_scorer(token: str, tokens: set[str]) -> None:
    """End and forget a scorer's client. The garbage collector calls this, so it takes no lock."""
    stop_scorers({token})
    clients.pop((os.getpid(), token), None)
    tokens.discard(token)


class Scorer:
    """A function from a table to its scores, whose columns depend only on the model and on `keep`.

    `Model.scorer` returns it. It takes DataFrames of pandas and Polars, and Arrow batches and
    tables. A refused row has a text in the column "error", and raises no exception.
    """

    def __init__(self, model: "Model", keep: Sequence[str], budget: Decimal | None) -> None:
        """Choose the columns of the result."""
        self._model, self._keep, self._budget = model, list(keep), budget
        self._token = uuid.uuid4().hex
        if budget is not None:
            tokens = model.client._session().scorers
            tokens.add(self._token)
            self._finalizer = weakref.finalize(self, release_scorer, self._token, tokens)
        about = model.description
        self._numbers = tuple(flat_names(about)) or (*about.classes, "confidence")
        # A column's source is the name of a number or of an attribute, and says which.
        sources = [("label", False)] * bool(about.classes) + [(n, True) for n in self._numbers]
        sources += [(name, False) for name in REASONS if about.reasons]
        sources += [(name, False) for name in ("proof", "error", "notices", "stated error")]
        sources += [("version", False), ("module", False)] * about.sealed
        names: dict[tuple[str, bool], str] = {}
        taken = set(self._keep)
        for source in sorted(sources, key=lambda source: source[1]):
            names[source] = unused(source[0], taken)
            taken.add(names[source])
        self._columns = [(names[s], s, s[1] or s[0] == "stated error") for s in sources]

    def __repr__(self) -> str:
        """Show the Brain's name."""
        return f"Scorer({self._model.description.name!r})"

    def __getstate__(self) -> dict[str, Any]:
        """Keep the client after this scorer is collected, because its copies share the budget."""
        if finalizer := vars(self).pop("_finalizer", None):
            finalizer.detach()
        return vars(self)

    @property
    def schema(self) -> str:
        """The columns after the kept ones, as Spark's DDL."""
        return ", ".join(
            f"`{name.replace('`', '``')}` {'double' if numeric else 'string'}"
            for name, _, numeric in self._columns
        )

    def meta(self, frame: Any) -> Any:
        """Return the empty result for a Dask frame. Without it, Dask would score sample rows."""
        return self._frame(getattr(frame, "_meta", frame).iloc[:0], [])

    def __call__(self, frame: Any) -> Any:
        """Return the kept columns of a table and its scores, as a table of the same library."""
        return self._frame(frame, self._ask(self._read(frame)))

    def batches(self, source: Iterable[Any]) -> Iterator[Any]:
        """Yield the result for each table of an iterable, in order, in constant memory.

        The next table is scored while the caller has the last one. If a call fails, the error's
        `partial` has the answers that were not yielded, by their position among all rows.

        For a model with long blocks, the rows of consecutive tables are gathered into full blocks.
        The source is then read up to three blocks ahead of the results.
        """
        running: deque[tuple[int, Future[list[Answer | RowError]]]] = deque()
        # These tables were read but not yielded, and their first rows have these answers.
        frames: deque[Any] = deque()
        answers: deque[Answer | RowError] = deque()
        parts, position = self._parts(source, frames), 0
        failure: Exception | None = None

        def fill() -> None:
            nonlocal failure
            while not failure and len(running) < BATCHES_AT_ONCE:
                try:
                    part = next(parts)
                except Exception as error:  # The batches before it may have been paid for.
                    failure = error
                else:
                    running.append((len(part.index), pool.submit(self._ask, part)))

        with ThreadPoolExecutor(BATCHES_AT_ONCE, "cerberus batches") as pool:
            fill()
            while running:
                try:
                    answers += running[0][1].result()
                except CerberusError as error:
                    held = {position + i: a for i, a in answered(answers).items()}
                    error.partial = held | remaining_answers(running, position + len(answers))
                    raise
                running.popleft()
                fill()
                while frames and (rows := len(frames[0])) <= len(answers):
                    position += rows
                    yield self._frame(frames.popleft(), [answers.popleft() for _ in range(rows)])
        if failure and not isinstance(failure, StopIteration):
            raise failure

    def _parts(self, source: Iterable[Any], frames: deque[Any]) -> Iterator[Table]:
        """Yield the rows of each call, and append the tables that they come from to `frames`."""
        about = self._model.description
        block = None if about.sealed else 0
        held: list[Table] = []
        count = 0
        try:
            for frame in source:
                table = self._read(frame)
                if block is None and table.index:
                    block = self._client()._long_block(about.name, self._model._fields())
                frames.append(frame)
                if not block:
                    yield table
                    continue
                start, end = 0, len(table.index)
                for stop in range(block - count, end + 1, block):
                    yield join([*held, table.part(start, stop)])
                    held, start = [], stop
                held.append(table.part(start, end))
                count = (count + end) % block
        except Exception:
            yield join(held)  # The tables before the error still get their results.
            raise
        yield join(held)

    def _read(self, frame: Any) -> Table:
        reject_lazy(frame)
        if not hasattr(frame, "columns"):
            raise UsageError(f"expected a DataFrame or an Arrow batch, not {type(frame).__name__}")
        if missing := [name for name in self._keep if name not in column_names(frame)]:
            raise UsageError(f"the table lacks the columns {missing} of keep", "input")
        return self._model._read(frame)

    def _client(self) -> "Client":
        model, key = self._model, (os.getpid(), self._token)
        if self._budget is None:
            return model.client
        with clients_lock:
            if key not in clients:
                clients[key] = model.client._copy(self._budget, model.description.price)
            return clients[key]

    def _ask(self, table: Table) -> list[Answer | RowError]:
        model = copy(self._model)
        model.client = self._client()
        return model.answers(table, errors="coerce")

    def _value(self, answer: Answer | RowError, name: str) -> str | float | None:
        if not isinstance(answer, Answer):
            return str(answer) if name == "error" else None
        if name in REASONS:
            return main_reasons(answer).get(name)
        if name == "notices":
            others = [f"{n} = {v}" for n, v in answer.numbers.items() if n not in self._numbers]
            return "; ".join([*answer.notices, *others]) or None
        if name == "stated error":
            return max(answer.stated_errors.values(), default=None)
        model = {"version": answer.version, "module": answer.module}
        return {"label": answer.label, "proof": answer.proof.state, **model}.get(name)

    def _frame(self, like: Any, answers: Sequence[Answer | RowError]) -> Any:
        rows = [flat_numbers(a) if isinstance(a, Answer) else {} for a in answers]

        def cells(name: str, is_number: bool) -> list[str | float | None]:
            if is_number:
                return [row.get(name) for row in rows]
            return [self._value(answer, name) for answer in answers]

        columns = [(name, cells(*source), numeric) for name, source, numeric in self._columns]
        if is_arrow(like):
            import pyarrow as pa

            result = like.select(self._keep)
            for name, values, numeric in columns:
                result = result.append_column(
                    name, pa.array(values, pa.float64() if numeric else pa.string())
                )
            return result
        if hasattr(like, "iloc"):
            import pandas

            arrays = {
                name: pandas.array(values, dtype="float64" if numeric else "string")
                for name, values, numeric in columns
            }
            if not self._model.description.lengths:
                return like[self._keep].assign(**arrays)
            # pandas warns if a hundred columns are assigned one by one.
            return pandas.concat([like[self._keep], pandas.DataFrame(arrays, like.index)], axis=1)
        data = {name: like[name] for name in self._keep} | {name: v for name, v, _ in columns}
        types = {name: float if numeric else str for name, _, numeric in columns}
        return type(like)(data, schema_overrides=types)


def remaining_answers(
    running: Iterable[tuple[int, Future[list[Answer | RowError]]]], position: int
) -> dict[int, Answer]:
    """Wait for some calls, and return their answers by position, counted from `position`."""
    found: dict[int, Answer] = {}
    for rows, call in running:
        error = call.exception()
        answers = getattr(error, "partial", {}) if error else dict(enumerate(call.result()))
        found |= {position + i: a for i, a in answers.items() if isinstance(a, Answer)}
        position += rows
    return found
