"""The client: one child process that serves all calls."""

import json
import os
import warnings
from collections.abc import Generator, Iterable, Mapping, Sequence
from contextlib import closing
from copy import copy
from decimal import Decimal
from typing import Any, Literal, Protocol, Self, TypeAlias, TypedDict, Unpack, overload

from cerberus_host._advice import ANSWERED_ROWS, BUDGET_OF_COPY, PARTIAL_ROWS, call_error
from cerberus_host._answers import answered, frame_of, warn
from cerberus_host._certificates import CertificateCalls
from cerberus_host._controls import Controls, control_fields, with_control_counts
from cerberus_host._errors import (
    CerberusError,
    NotAskedError,
    RowError,
    UsageError,
    printable,
    row_error,
)
from cerberus_host._lists import frame_of_screening, has_time, read_key, read_keys
from cerberus_host._model import Errors, Model, checked_errors
from cerberus_host._options import (
    addresses,
    amount,
    garbled_mode,
    path,
    seconds,
    switch,
    together_field,
)
from cerberus_host._pipe import Message, Session
from cerberus_host._process import StrPath, find_program, run_command
from cerberus_host._progress import Bar, is_watched
from cerberus_host._results import (
    Answer,
    Budget,
    Description,
    Found,
    Match,
    Passage,
    Registration,
    Reply,
    Screening,
    read_answer,
    read_client_only,
    read_partial,
    read_proof,
    read_screening,
)
from cerberus_host._scorer import stop_scorers
from cerberus_host._tables import LONG_BLOCK_ROWS, Table, plain, read_table, reject_lazy

Amount: TypeAlias = str | int | float | Decimal
Request: TypeAlias = str | Mapping[str, Any]
Messages: TypeAlias = str | Sequence[Mapping[str, str]]


class Frame(Protocol):
    """A DataFrame of pandas or Polars, or an Arrow table."""

    @property
    def columns(self) -> Any:
        """The names of the columns."""


class Series(Protocol):
    """A Series of pandas or Polars."""

    def to_frame(self, name: Any, /) -> Any:
        """Return a DataFrame with one column."""


class ChatOptions(TypedDict, total=False):
    """The options of `cerberus chat`. The defaults are the model's."""

    max_tokens: int
    temperature: float
    top_p: float
    top_k: int
    seed: int
    stop: Sequence[str]
    strict: bool
    prompt_tokens: int


class ScreenOptions(TypedDict, total=False):
    """The options of `Client.screen`.

    columns maps the list's key columns to yours; "first+last" joins two. record is a directory that
    keeps the answers for `cerberus verify`, and saves the quota when the same keys are screened
    again. threshold is the least similarity of a match, from 1 to 100.
    """

    columns: Mapping[str, str]
    record: StrPath
    threshold: int
    errors: Errors


class Client(CertificateCalls):
    """A connection to a cluster. It is safe for threads, and starts its program at the first call.

    A copy that is made by fork or pickle starts a program of its own and has no budget, so that
    all copies together cannot spend more than the original.
    """

    def __init__(
        self,
        node: str | None = None,
        *,
        home: StrPath | None = None,
        identity: StrPath | None = None,
        budget: Amount = 0,
        max_price: Amount | None = None,
        payer: str | None = None,
        attest: Literal["wait", "later", "rerun", "none"] | None = None,
        outsource: bool = False,
        key: str | None = None,
        regions: Sequence[str] = (),
        language: str | None = None,
        allow_development_setup: bool = False,
        accept_new: bool = False,
        one_node: bool = False,
        long_blocks: bool = True,
        limit_key_use: bool = False,
        garbled: Literal["auto", "always", "never"] = "auto",
        author: str | None = None,
        signer: str | Sequence[str] | None = None,
        wait: float | None = None,
        timeout: float | None = None,
        program: StrPath | None = None,
    ) -> None:
        """Create a client.

        Args:
            node: A node's URL, or several with commas; by default $CERBERUS_NODE or the local one.
            home: The directory of keys and pins; by default that of the command line.
            identity: A read-only file with the signing key; by default $CERBERUS_IDENTITY, or else
                the key in home. A copy of the client in another process reads the same path.
            budget: The units that this client may spend in total.
            max_price: The price limit per question; by default that of the key's allowance.
            payer: The account that pays, if it gave the key an allowance.
            attest: How answers are checked; by default a proof, or a rerun if the cluster has none.
            outsource: Let strangers' bonded pools work on priced questions. They can keep the
                ciphertexts, evaluation keys, public arguments and your address. Their results must
                be checked, so attest cannot be "later" or "none".
            key: The name of the secret key.
            regions: The declared regions in which tasks must stay.
            language: A tag such as "de", for titles and the names of labels.
            allow_development_setup: Accept proofs under an insecure development setup.
            accept_new: Accept a Brain, node or cluster that changed since its first use.
            one_node: Accept the word of one member of a seal, where a second one is absent.
            long_blocks: Let sealed trees answer a table in long blocks, which are much faster.
            limit_key_use: Decrypt at most 4,096 sealed scores with each key. Set it if the vendor
                sees your decisions. A long block then has a quarter of its rows.
            garbled: When to ask sealed trees for garbled rows; by default if they are faster.
                "always" generates no CKKS key, and refuses Brains without garbled rows.
            author: Ask only Brains and lists that this address has sealed. By default the author
                of each seal is pinned at first use.
            signer: The address of a seal's member that must sign every answer, or several of which
                one must. Without it, the author chooses both signers. Public Brains, lists and
                libraries are then refused.
            wait: The seconds that a call waits for a node that is starting or has no leader.
            timeout: The seconds after which a call is canceled; by default there is no limit.
            program: The path of the program cerberus; by default the one of this package.
        """
        flags = {
            "node": node,
            "home": None if home is None else path("home", home),
            "identity": None if identity is None else path("identity", identity),
            "max-price": None if max_price is None else f"{amount('max_price', max_price):f}",
            "payer": payer,
            "attest": attest,
            "outsource": "true" if switch("outsource", outsource) else None,
            "key": key,
            "region": (regions if isinstance(regions, str) else ",".join(regions)) or None,
            "allow-development-setup": "true" if allow_development_setup else None,
            "accept-new": "true" if accept_new else None,
            "one-node": "true" if one_node else None,
            "no-long-blocks": None if switch("long_blocks", long_blocks) else "true",
            "limit-key-use": "true" if switch("limit_key_use", limit_key_use) else None,
            "garbled": None if garbled == "auto" else garbled_mode(garbled),
            "author": author,
            "signer": None if signer is None else addresses("signer", signer),
            "wait": None if wait is None else f"{seconds('wait', wait):f}s",
        }
        self._flags = [f"--{name}={value}" for name, value in flags.items() if value is not None]
        self._program = None if program is None else os.fspath(program)
        self._node, self._language, self._timeout = node, language, seconds("timeout", timeout)
        self._limit = amount("budget", budget)
        self._risen: dict[str, Decimal] = {}  # The last price that was warned of, by name.
        self._owner: object = None  # Keeps a LocalNode running as long as its client is in use.
        self._own = Session(self._program, self._flags, self._limit)

    def __repr__(self) -> str:
        """Show the node."""
        return f"Client({self._node!r})" if self._node else "Client()"

    def __enter__(self) -> Self:
        """Return the client, which is closed at the end of the block."""
        return self

    def __exit__(self, *_: object) -> None:
        """Close the client."""
        self.close()

    def __getstate__(self) -> dict[str, Any]:
        """Pickle the options only."""
        return vars(self) | {"_own": None, "_owner": None}

    def __setstate__(self, state: dict[str, Any]) -> None:
        """Restore the options, without a budget."""
        vars(self).update({"_risen": {}} | state)
        self._own = Session(self._program, self._flags, Decimal(0))

    def __deepcopy__(self, _: object) -> Self:
        """Share the client and its budget, such as between copies of a Model."""
        return self

    def close(self) -> None:
        """Cancel open calls and end the program, and those of the client's scorers.

        Garbage collection and exit do the same.
        """
        self._session().close()
        stop_scorers(self._session().scorers)

    @overload
    def ask(self, name: str, request: Request, *, why: bool = False) -> Answer: ...
    @overload
    def ask(
        self,
        name: str,
        request: Frame | Series,
        *,
        errors: Errors = "raise",
        why: bool = False,
        controls: Controls | None = None,
    ) -> Any: ...
    def ask(
        self,
        name: str,
        request: Any,
        *,
        errors: Errors = "raise",
        why: bool = False,
        controls: Controls | None = None,
    ) -> Any:
        """Ask a Brain or a sealed list about a text or a dict, or about each row of a DataFrame.

        A DataFrame is answered with a DataFrame that has the same index, and so is a Series of
        values for a Brain with one input. Any other Series is one row.

        Absent columns, unknown categories and unusual values cause a warning. A DataFrame then has
        the column "notices".

        With why=True, the answer to one request has an Explanation. A sealed Brain refuses that
        unless it gives reasons, which a DataFrame then has in the columns "reason 1" to "reason 4".

        controls is a pair of known rows and the DataFrame of their earlier scores. Some are hidden
        in each block of a sealed Brain, and VerificationError is raised if their scores change.
        """
        reject_lazy(request)
        options: dict[str, Any] = {"name": name, "language": self._language}
        if why:
            options["why"] = True
        if hasattr(request, "to_frame"):
            request = self._row_or_frame(name, request)
        if controls is not None:
            if why or not hasattr(request, "columns") or hasattr(request, "to_frame"):
                raise UsageError("controls take a DataFrame, and cannot be combined with why")
            answers = self.rows(name, request, errors=errors, controls=controls)
            return frame_of(answers, request, coerced=errors == "coerce")
        if isinstance(request, str):
            return self._answer(text=request, **options)
        if hasattr(request, "columns") and not hasattr(request, "to_frame"):
            if why and not self.describe(name).reasons:
                raise UsageError("why=True takes one request, or a sealed Brain that gives reasons")
            try:
                answers = self.rows(name, request, errors=errors)
                return frame_of(answers, request, coerced=errors == "coerce")
            except UsageError as error:
                if error.code != "is_list":
                    raise
            return self.screen(name, request, errors=errors)
        if not hasattr(request, "items"):
            raise UsageError("a request is a text, a dict or a DataFrame; pass a list to rows")
        is_key = has_time(request) and self.describe(name).kind == "list"
        fields = read_key(request) if is_key else plain(request)
        return self._answer(request=fields, **options)

    def rows(
        self,
        name: str,
        table: Any,
        *,
        errors: Errors = "raise",
        together: bool | None = None,
        controls: Controls | None = None,
    ) -> list[Answer | RowError]:
        """Ask about each row of a DataFrame or a list of dicts, as `cerberus ask NAME @FILE` does.

        With errors="coerce", a refused row has a RowError in place of its answer. Rows share
        tasks, proofs and prices unless together is false. If it is true, a free Brain's tasks are
        filled even if that more than doubles the stated error. The rows of a sealed Brain share
        blocks, and each has the price of a question. controls is as in `ask`.
        """
        read = read_table(table)
        if read.index and not read.named:
            raise UsageError("the rows have no column names; pass dicts, or use model(name)")
        fields: dict[str, Any] = {**together_field(together), **control_fields(controls)}
        return self._rows(name, read, errors, quiet=False, **fields)

    @overload
    def screen(self, name: str, keys: Frame, **options: Unpack[ScreenOptions]) -> Any: ...
    @overload
    def screen(
        self, name: str, keys: Iterable[Any], **options: Unpack[ScreenOptions]
    ) -> Screening: ...
    def screen(self, name: str, keys: Any, **options: Unpack[ScreenOptions]) -> Any:
        """Look up many keys in a sealed list (experimental). No node sees them or the answers.

        A key is a text, or a tuple or dict if the list has several key columns. A DataFrame is
        answered with a DataFrame that has the same index. If a key was not asked, the call raises
        NotAskedError, or with errors="coerce" gives that key the status "not asked".
        """
        errors = checked_errors(options.pop("errors", "raise"))
        if record := options.get("record"):
            options["record"] = str(path("record", record))
        try:
            found = read_screening(self._call("screen", name=name, keys=read_keys(keys), **options))
        except NotAskedError as error:
            if errors == "raise":
                raise
            found = error.screening
        is_frame = hasattr(keys, "columns") and not hasattr(keys, "to_frame")
        return frame_of_screening(found, keys) if is_frame else found

    def model(
        self,
        name: str,
        /,
        *,
        classes: Iterable[Any] | None = None,
        together: bool | None = None,
        **fixed: Any,
    ) -> Model:
        """Return a Brain as a fitted scikit-learn estimator.

        Labels that spell numbers are returned as numbers; pass the trained model's classes_ as
        classes for any other type. together is as in `rows`. Further arguments are fields that all
        rows share, such as exam="heart".
        """
        model = Model(self, self.describe(name), fixed, classes)
        model._together = together_field(together)
        return model

    def find(self, words: str = "", *, limit: int = 5) -> list[Match]:
        """Return the Brains, libraries and lists nearest to some words, which no node sees."""
        matches = self._call("find", words=words, limit=limit, language=self._language)
        return [Match._read(match) for match in matches]

    def describe(self, name: str) -> Description:
        """Return a Brain's texts, price, inputs and outputs, or a list's key columns."""
        described = self._call("describe", name=name, language=self._language)
        return Description._read(described, client_only=read_client_only(described))

    def search(self, library: str, question: str) -> Found:
        """Return the passages of a library that fit a question, which no node sees."""
        found = self._call("search", name=library, text=question)
        return Found._read(found, passages=tuple(map(Passage._read, found["passages"] or ())))

    def chat(self, name: str, messages: Messages, **options: Unpack[ChatOptions]) -> Reply:
        """Return a language model's reply to a text, or to dicts with "role" and "content"."""
        with self.chat_stream(name, messages, **options) as stream:
            return stream.reply()

    def chat_stream(
        self, name: str, messages: Messages, **options: Unpack[ChatOptions]
    ) -> "ChatStream":
        """Return the reply of `chat` in pieces, as the model writes them."""
        if isinstance(messages, str):
            messages = [{"role": "user", "content": messages}]
        call = {**options, "do": "chat", "name": name, "messages": plain(messages)}
        if options.get("seed") is not None:
            call["seed"] = str(options["seed"])
        if isinstance(options.get("stop"), str):
            call["stop"] = [options["stop"]]
        return ChatStream(self, call)

    def register(
        self,
        module: StrPath,
        *,
        model: StrPath | None = None,
        brain: int | None = None,
        keep_previous: bool = False,
        withdraw_previous: bool = False,
    ) -> Registration:
        """Upload the module that `export` returned, and activate it. This needs the author role.

        model is the file of weights, by default the one beside the module. brain is its number, by
        default that of the Brain with the same name, or else the first free one.

        If the active version has recent tasks, this raises `RefusedError` unless you choose:
        keep_previous goes on offering it to the clients that pinned it, and withdraw_previous
        stops them.
        """
        file = str(path("module", module, "; pass the result of export(model, X, y, name)"))
        weights = None if model is None else str(path("model", model))
        choice = {"keep_previous": keep_previous, "withdraw_previous": withdraw_previous}
        result = self._call("register", file=file, model=weights, brain=brain, **choice)
        return Registration._read(result)

    def publish_seal(
        self,
        file: StrPath,
        *,
        members: Sequence[str] = (),
        allow: Mapping[str, int] | None = None,
        options: Sequence[str] = (),
    ) -> Mapping[str, Any]:
        """Run `cerberus seal publish` (experimental) for a sealed module or a list.

        members are the addresses of the nodes that get the secret. allow maps addresses, or
        "anybody", to numbers of questions. options are further flags. This needs the author role.
        """
        flags = [f for f in self._flags if f.startswith(("--node=", "--home=", "--identity="))]
        flags += [f"--member={member}" for member in members]
        flags += [f"--allow={account}={count}" for account, count in (allow or {}).items()]
        command = ["seal", "publish", str(path("file", file)), "--json", *flags, *options]
        status = dict(json.loads(run_command(find_program(self._program), *command)))
        if "warning" in status:
            warnings.warn(status["warning"], stacklevel=2)
        return status

    def address(self) -> str:
        """Return this client's account, which the author of a seal needs to give it a quota."""
        flags = [flag for flag in self._flags if flag.startswith(("--home=", "--identity="))]
        output = run_command(find_program(self._program), "role", "whoami", "--json", *flags)
        return str(json.loads(output)["address"])

    def budget(self) -> Budget:
        """Return the state of the budget."""
        limit, left = self._session().budget, Decimal(self._call("budget")["left"])
        return Budget(limit=limit, spent=limit - left, left=left)

    def _row_or_frame(self, name: str, series: Any) -> Any:
        """Return a Series itself if it is one row, and a DataFrame if it is a column."""
        columns, labels = self.describe(name).columns, list(getattr(series, "index", ()))
        if len(columns) == 1 and columns[0] not in labels:
            return series.to_frame(columns[0])
        if not any(isinstance(label, str) for label in labels):
            raise UsageError(f"{name} reads several columns; pass a DataFrame", "input")
        return series

    def _session(self) -> Session:
        if self._own.pid != os.getpid():
            forked = Session(self._program, self._flags, Decimal(0))
            forked.closed = self._own.closed
            self._own = forked
        return self._own

    def _exchange(self, call: Mapping[str, Any]) -> Generator[Message, None, None]:
        """Yield the events and the result of a call, or raise its error."""
        session = self._session()
        with closing(session.pipe().call(call, self._timeout)) as messages:
            for message in messages:
                if message.get("event") == "warning":
                    if message["code"] == "price_rose":
                        self._risen[message["values"]["name"]] = Decimal(message["values"]["new"])
                    warn([printable(message["text"])])
                if "error" in message:
                    error = call_error(message["error"])
                    error.partial = read_partial(message)
                    if isinstance(error, NotAskedError):
                        error.screening = read_screening(message["partial"])
                    if error.code == "budget" and session.budget < self._limit:
                        error.args = (BUDGET_OF_COPY,)
                    raise error
                yield message

    def _call(self, do: str, /, **fields: Any) -> Any:
        with closing(self._exchange({"do": do, **fields})) as messages:
            return next(m["result"] for m in messages if "event" not in m)

    def _answer(self, **fields: Any) -> Answer:
        """Call "ask", and warn of the answer's notices."""
        answer = read_answer(self._call("ask", **fields))
        warn(answer.notices)
        return answer

    def _sheet(self, name: str, fields: Mapping[str, Any]) -> Any:
        """Call "rows", with a progress bar if a person may be watching."""
        call = {"do": "rows", "name": name, **fields} | ({"progress": True} if is_watched() else {})
        with closing(self._exchange(call)) as messages, Bar(name) as bar:
            while "event" in (message := next(messages)):
                if message["event"] in ("progress", "blocks"):
                    bar.show(message.get("done", 0), message["total"], message.get("text", ""))
            return message["result"]

    def _long_block(self, name: str, fields: Mapping[str, Any]) -> int:
        """Return the rows that fill a long block in a call of "rows", or 0 if it can have none."""
        if not (fields.get("long_blocks", True) and fields.get("together", True)):
            return 0
        if fields.get("garbled") == "always":
            return 0
        rows: int = self._call("blocks", name=name, module=fields.get("module"))["rows"]
        shortened = rows > 1 and "--limit-key-use=true" in self._flags
        if rows < LONG_BLOCK_ROWS and not shortened:
            return 0
        return rows - rows // 32 if "controls" in fields else rows

    def _rows(
        self, name: str, table: Table, errors: Errors, *, quiet: bool = False, **fields: Any
    ) -> list[Answer | RowError]:
        checked_errors(errors)
        if not table.index:
            return []
        if table.exceeds_call():
            size = table.part_rows(self._long_block(name, fields))
            if size < len(table.index):
                return self._long_rows(name, table, size, errors, quiet=quiet, **fields)
        call = {"table": table.text(), "strict": errors == "raise", "language": self._language}
        try:
            sheet = self._sheet(name, fields | call)
        except CerberusError as error:
            cause = error.values.get("kind") if error.code == "input" else error.code
            if cause == "too_large" and len(table.index) > 1:
                size = table.part_rows(self._long_block(name, fields), refused=True)
                return self._long_rows(name, table, size, errors, quiet=quiet, **fields)
            if error.code != "row_refused":
                if error.partial:
                    text = str(error).rstrip(".")
                    error.args = (f"{text}. {PARTIAL_ROWS.format(len(error.partial))}",)
                raise
            error.code = error.values.get("cause", error.code)
            refused = row_error(error, int(error.values["index"]), table.index)
            refused.partial = error.partial
            if error.partial:
                refused.args = (f"{refused}. {ANSWERED_ROWS.format(len(error.partial))}",)
            raise refused from None
        warn(() if quiet else sheet.get("warnings", ()))
        shared = {key: sheet.get(key) for key in ("not_for", "controls", "distinct_controls")}
        return [
            row_error(call_error(row["error"]), row["index"], table.index)
            if row.get("error")
            else read_answer(shared | row)
            for row in sheet["rows"]
        ]

    def _long_rows(
        self, name: str, table: Table, size: int, errors: Errors, **options: Any
    ) -> list[Answer | RowError]:
        """Ask about a table that exceeds one call, in parts. A refused row ends none of them."""
        answers: list[Answer | RowError] = []
        checked = 0
        try:
            for start in range(0, len(table.index), size):
                part = self._rows(name, table.part(start, start + size), "coerce", **options)
                for answer in part:
                    if isinstance(answer, RowError):
                        answer.position += start
                answers += part
                checked += next((a.controls for a in part if isinstance(a, Answer)), 0)
        except (CerberusError, KeyboardInterrupt, Warning) as error:
            later = {len(answers) + i: a for i, a in getattr(error, "partial", {}).items()}
            vars(error)["partial"] = answered(answers) | later
            raise
        if checked:
            answers = with_control_counts(answers, checked)
        refused = next((a for a in answers if isinstance(a, RowError)), None)
        if refused and errors == "raise":
            refused.partial = answered(answers)
            raise refused
        return answers

    def _copy(self, budget: Decimal, price: Decimal) -> "Client":
        """Return a client with the same options, its own budget, and by default a price limit."""
        other = copy(self)
        if not any(flag.startswith("--max-price=") for flag in self._flags):
            other._flags = [*self._flags, f"--max-price={price:f}"]
        other._limit, other._own = budget, Session(self._program, other._flags, budget)
        return other


class ChatStream:
    """An iterator over the pieces of a reply. Closing it early cancels the call."""

    def __init__(self, client: Client, call: Mapping[str, Any]) -> None:
        """Prepare the call, which is sent when the first piece is requested."""
        self._messages = client._exchange(call)
        self._reply: Reply | None = None

    def __enter__(self) -> Self:
        """Return the stream, which is closed at the end of the block."""
        return self

    def __exit__(self, *_: object) -> None:
        """Close the stream."""
        self.close()

    def __iter__(self) -> Self:
        """Return the stream."""
        return self

    def __next__(self) -> str:
        """Return the next piece of text."""
        for message in self._messages:
            if message.get("event") == "text":
                return str(message["text"])
            if "event" not in message:
                self._reply = Reply._read(message["result"], proof=read_proof(message["result"]))
        raise StopIteration

    def reply(self) -> Reply:
        """Wait for the end of the stream, and return the whole reply."""
        for _ in self:
            pass
        if self._reply is None:
            raise UsageError("the stream ended before the reply; call chat again", "closed")
        return self._reply

    def close(self) -> None:
        """Cancel the call if it is still open."""
        self._messages.close()


default = Client()


@overload
def ask(name: str, request: Request, *, why: bool = False) -> Answer: ...
@overload
def ask(
    name: str, request: Frame | Series, *, errors: Errors = "raise", why: bool = False
) -> Any: ...
def ask(name: str, request: Any, *, errors: Errors = "raise", why: bool = False) -> Any:
    """Call `Client.ask` on one shared client, which has the default node and no budget."""
    return default.ask(name, request, errors=errors, why=why)
