"""The exceptions of the package, one for each kind of error that the program reports."""

import re
from collections.abc import Hashable, Mapping, Sequence
from typing import Any

from cerberus_host._results import Answer, Screening


class CerberusError(Exception):
    """A call failed. The message gives the cause and a fix.

    Attributes:
        kind: The class of the error, such as "usage" or "refused".
        code: The cause, such as "number_range". Later versions may add codes.
        values: The details of the cause, such as {"max": "120"}.
        partial: For a table, the answers that arrived before the error, by the row's position.
            They may have been paid for.
    """

    kind = "failure"

    def __init__(
        self, text: str = "", code: str = "", values: Mapping[str, str] | None = None
    ) -> None:
        """Create an error, whose code is by default its kind."""
        super().__init__(text)
        self.code = code or self.kind
        self.values = dict(values or {})
        self.partial: dict[int, Answer] = {}


class UsageError(CerberusError, ValueError):
    """A request or an option is invalid."""

    kind = "usage"


class RowError(UsageError):
    """A row of a table has no answer.

    Attributes:
        position: The number of the row, from 0.
        index: The row's label in a pandas index, and otherwise its position.
    """

    position: int
    index: Hashable


class NotAskedError(CerberusError):
    """A key of a list was not asked, so it may or may not be listed. `values` has the cause.

    Attributes:
        screening: The answers about all keys, of which some have the status "not asked".
    """

    screening: Screening


class RefusedError(CerberusError):
    """The cluster or a limit of this client refused the call."""

    kind = "refused"


class BudgetError(RefusedError):
    """The client's budget or the key's allowance does not cover the price."""


class VerificationError(CerberusError):
    """A proof is invalid, or a Brain, node or setup is not the trusted one."""

    kind = "verification"


class UnreachableError(CerberusError):
    """No node answered."""

    kind = "unreachable"


class ProcessError(CerberusError):
    """The program cannot be started, or it ended during a call."""


def read_error(data: Mapping[str, Any]) -> CerberusError:
    """Return the exception for an error of the pipe."""
    classes = (UsageError, RefusedError, VerificationError, UnreachableError)
    chosen = next((c for c in classes if c.kind == data["kind"]), CerberusError)
    if data["code"] in ("budget", "allowance"):
        chosen = BudgetError
    elif data["code"] == "key_not_asked":
        chosen = NotAskedError
    error = chosen(with_options(printable(data["text"])), data["code"], data.get("values"))
    error.kind = data["kind"]
    return error


def command_error(status: int, text: str) -> CerberusError:
    """Return the exception for a command that ended with a status and a message."""
    kind = {2: "usage", 3: "refused", 4: "verification", 5: "unreachable"}.get(status, "failure")
    return read_error({"kind": kind, "code": kind, "text": text.strip()})


def row_error(cause: CerberusError, position: int, index: Sequence[Hashable]) -> RowError:
    """Return an error that names the row which was refused for a cause."""
    # The program's own position and line refer to a table that the caller never sees.
    place = r"^(the row with index \d+ has no answer: )?(line \d+(, column \d+)?: )?"
    text = re.sub(place, "", str(cause))
    error = RowError(f"row {index[position]!r}: {text}", cause.code, cause.values)
    error.position, error.index = position, index[position]
    return error


def with_options(text: str) -> str:
    """Replace the program's flags with the options of Client, except in quoted commands."""
    flags = "budget|max-price|payer|attest|accept-new|allow-development-setup|node|home|key|wait"
    flags += "|one-node|outsource|author|signer|identity|keep-previous|withdraw-previous"
    text = re.sub(r"--garbled=(always|never)", r'garbled="\1"', text)
    text = re.sub(r"pass --(keep|withdraw)-previous", r"pass \1_previous=True", text)
    return re.sub(
        rf"`[^`]*`|--({flags})(?![\w-])=?",
        lambda match: match[1].replace("-", "_") + "=" if match[1] else match[0],
        text,
    )


def printable(text: str) -> str:
    """Escape control characters: a message can quote a node, and ends up in a terminal."""
    return "".join(c if c.isprintable() or c == "\n" else repr(c)[1:-1] for c in text)
