"""The results of calls. `raw` has all fields that the program returned, including later ones."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, fields
from decimal import Decimal
from typing import Any, Literal, NoReturn, Self


@dataclass(frozen=True, kw_only=True)
class Result:
    """A result whose attributes are fields of a JSON object."""

    raw: Mapping[str, Any] = field(default_factory=dict, repr=False, compare=False)

    @classmethod
    def _read(cls, data: Mapping[str, Any], /, **converted: Any) -> Self:
        """Copy the known fields, with tuples for arrays and Decimals for amounts."""
        known: dict[str, Any] = {}
        for f in fields(cls):
            if (value := data.get(f.name)) is not None:
                value = Decimal(value or 0) if f.type is Decimal else value
                known[f.name] = tuple(value) if isinstance(value, list) else value
        return cls(**known | converted | {"raw": data})


@dataclass(frozen=True, kw_only=True)
class Proof(Result):
    """How an answer was checked: a state such as "proven" or "none", and a sentence for people."""

    state: str = "none"
    text: str = field(default="", repr=False)


@dataclass(frozen=True, kw_only=True)
class Entry(Result):
    """An entry of a sealed list. Under a tolerant rule it has its `name` and a `similarity`."""

    name: str = ""
    similarity: int | None = field(default=None, compare=False)
    date: str = ""
    values: Mapping[str, str] = field(default_factory=dict)


def read_entries(answer: Mapping[str, Any]) -> tuple[Entry, ...]:
    """Return the entries of a list's answer."""
    return tuple(map(Entry._read, answer.get("entries") or ()))


@dataclass(frozen=True, kw_only=True)
class Reason(Result):
    """The effect of an input, or of a word in it, on a score. `error` is its standard error.

    `value` and `reference` are texts, which are empty for a word and for a missing input.
    """

    input: str
    word: str = ""
    value: str = ""
    reference: str = ""
    effect: float
    error: float = field(default=0.0, repr=False)


@dataclass(frozen=True, kw_only=True)
class Explanation(Result):
    """The reasons, largest first, that move the score of `target` from `baseline` to `score`.

    Those of a sealed Brain are `grouped`, and `main` names up to four adverse groups in order.
    """

    target: str
    scale: str
    score: float
    baseline: float
    reasons: tuple[Reason, ...]
    sampled: bool = False
    refused: int = 0
    unexplained: tuple[str, ...] = ()
    grouped: bool = False
    main: tuple[str, ...] = ()


@dataclass(frozen=True, kw_only=True)
class ClientOnly(Result):
    """The parts of an answer that the client computes alone, so that no proof covers them."""

    numbers: tuple[str, ...] = ()
    label: bool = False


def read_client_only(data: Mapping[str, Any]) -> ClientOnly | None:
    """Return the parts that the client computes alone, of an answer or a description."""
    parts = data.get("client_only")
    return ClientOnly._read(parts) if parts else None


@dataclass(frozen=True, kw_only=True)
class Answer(Result):
    """A decrypted answer. Nodes could read only the `public_arguments` of its request.

    A sealed list answers the label "listed", "alike" or "not listed", and its `entries`.
    `controls` is the number of controls that were checked in the answer's table, of which at least
    `distinct_controls` were different rows. `renews_keys` is as in `Match`. `protocol` is "ckks" or
    "garbled" for a sealed Brain, and otherwise empty. `proof` does not cover `client_only`.
    `vectors` has the parts of the answer with several elements, which are not among `numbers`.
    """

    label: str | None = None
    numbers: Mapping[str, float]
    vectors: Mapping[str, tuple[float, ...]] = field(default_factory=dict, repr=False)
    entries: tuple[Entry, ...] = field(default=(), repr=False)
    proof: Proof
    price: Decimal = Decimal(0)
    label_name: str = field(default="", repr=False)
    vector: tuple[float, ...] = field(default=(), repr=False)
    notices: tuple[str, ...] = field(default=(), repr=False)
    not_for: str = field(default="", repr=False)
    public_arguments: Mapping[str, str] = field(default_factory=dict, repr=False)
    brain: str = field(default="", repr=False)
    version: str = field(default="", repr=False)
    module: str = field(default="", repr=False)
    task: str = field(default="", repr=False)
    why: Explanation | None = field(default=None, repr=False)
    why_error: str = field(default="", repr=False)
    controls: int = field(default=0, repr=False)
    distinct_controls: int = field(default=0, repr=False)
    renews_keys: bool | None = field(default=None, repr=False)
    protocol: str = field(default="", repr=False)
    client_only: ClientOnly | None = field(default=None, repr=False)

    def __repr__(self) -> str:
        """Show the main attributes, and of each vector only the length."""
        shown = [f"{f.name}={getattr(self, f.name)!r}" for f in fields(self) if f.repr]
        lengths = [f"{name!r}: <{len(v)} numbers>" for name, v in self.vectors.items()]
        if lengths:
            shown.append(f"vectors={{{', '.join(lengths)}}}")
        return f"Answer({', '.join(shown)})"

    @property
    def stated_errors(self) -> Mapping[str, float]:
        """The largest error of each number and vector, in its unit, as far as it is known."""
        return dict((self.raw.get("precision") or {}).get("numbers") or {})


def read_answer(data: Mapping[str, Any]) -> Answer:
    """Return the answer in a result of `ask`, or in a row of `rows`."""
    numbers = dict(data.get("answer") or {})
    label = numbers.pop("label", None) or None  # A regression has the empty label.
    vectors = {name: tuple(v) for name, v in numbers.items() if isinstance(v, list)}
    numbers = {name: v for name, v in numbers.items() if name not in vectors}
    extra: dict[str, Any] = {"vectors": vectors}
    if "list" in data:
        extra |= {"entries": read_entries(data["answers"][0]), "price": read_cost(data)}
    if why := data.get("why"):
        extra["why"] = Explanation._read(why, reasons=tuple(map(Reason._read, why["reasons"])))
    extra["client_only"] = read_client_only(data)
    return Answer._read(data, label=label, numbers=numbers, proof=read_proof(data), **extra)


def read_cost(screening: Mapping[str, Any]) -> Decimal:
    """Return the price of all questions to a list."""
    return Decimal((screening.get("cost") or {}).get("price") or 0)


def read_partial(reply: Mapping[str, Any]) -> dict[int, Answer]:
    """Return the answered rows in any reply of the pipe, by their position."""
    table = reply.get("partial") or reply.get("result")
    rows = table.get("rows") if isinstance(table, dict) else None
    return {row["index"]: read_answer(row) for row in rows or () if row.get("answer")}


def read_proof(data: Mapping[str, Any]) -> Proof:
    """Return the proof of an answer or a reply."""
    return Proof._read(data.get("proof") or {})


@dataclass(frozen=True, kw_only=True)
class Listing(Result):
    """A sealed list's answer about one key. If the key was not asked, `cause` says why.

    `caveat` is a reason to doubt "not listed", such as "near_match".
    """

    key: tuple[str, ...]
    status: Literal["listed", "alike", "not listed", "not asked"]
    entries: tuple[Entry, ...] = ()
    more: bool = field(default=False, repr=False)
    caveat: str = ""
    cause: str = ""
    reason: str = field(default="", repr=False)

    def __bool__(self) -> NoReturn:
        """Raise TypeError, because "not asked" must not pass for either truth value."""
        raise TypeError('a Listing is neither true nor false; compare its status, as to "listed"')


@dataclass(frozen=True, kw_only=True)
class Screening(Result):
    """A sealed list's answers, in the order of the keys. `questions` were taken from the quota."""

    list: str
    edition: int
    answers: tuple[Listing, ...] = field(repr=False)
    not_asked: int = 0
    questions: int = 0
    proof: Proof
    price: Decimal = Decimal(0)
    date: str = field(default="", repr=False)
    author: str = field(default="", repr=False)

    def __iter__(self) -> Iterator[Listing]:
        """Iterate over the answers."""
        return iter(self.answers)

    def __len__(self) -> int:
        """Return the number of keys."""
        return len(self.answers)

    def __getitem__(self, position: int) -> Listing:
        """Return the answer about the key at a position."""
        return self.answers[position]


def read_screening(data: Mapping[str, Any]) -> Screening:
    """Return the result of `screen`."""
    answers = tuple(Listing._read(a, entries=read_entries(a)) for a in data["answers"] or ())
    return Screening._read(data, answers=answers, proof=read_proof(data), price=read_cost(data))


@dataclass(frozen=True, kw_only=True)
class Match(Result):
    """An entry of the cluster, as its author describes it. `kind` is brain, library or list.

    `renews_keys` says whether the keys for a sealed Brain are renewed. Unless it is True, hide all
    results from the nodes, even yes-or-no decisions.
    """

    name: str
    kind: str
    sealed: bool = field(default=False, repr=False)
    renews_keys: bool | None = field(default=None, repr=False)
    title: str = ""
    price: Decimal = Decimal(0)
    task: str = field(default="", repr=False)
    summary: str = field(default="", repr=False)
    not_for: str = field(default="", repr=False)
    module: str = field(default="", repr=False)


@dataclass(frozen=True, kw_only=True)
class Description(Match):
    """A Brain's inputs and outputs. `schema` is the JSON Schema of a request.

    A seal has an `author` and a `last_day`. `quota` is the number of questions that the client had
    left when it was described; it is None for the author, and if no member responded.
    `garbled_bytes` is the download for one garbled row, or 0 if the Brain offers none.
    """

    version: str = ""
    quota: int | None = field(default=None, compare=False)
    author: str = field(default="", repr=False)
    last_day: str = field(default="", repr=False, compare=False)
    classes: tuple[str, ...] = ()
    numbers: tuple[str, ...] = field(default=(), repr=False)
    columns: tuple[str, ...] = field(default=(), repr=False)
    reasons: tuple[str, ...] = field(default=(), repr=False)
    garbled_bytes: int = field(default=0, repr=False)
    public_fields: tuple[str, ...] = field(default=(), repr=False)
    variants: tuple[Mapping[str, Any], ...] = field(default=(), repr=False)
    schema: Mapping[str, Any] = field(default_factory=dict, repr=False)
    example: Mapping[str, Any] | None = field(default=None, repr=False)
    client_only: ClientOnly | None = field(default=None, repr=False)

    @property
    def lengths(self) -> Mapping[str, int]:
        """The length of those among `numbers` that are vectors."""
        return dict(self.raw.get("lengths") or {})


def flat_names(description: Description) -> list[str]:
    """Return the names of a Brain's numbers, with x[0], x[1] and so on in place of a vector x."""
    lengths = description.lengths
    names: list[str] = []
    for name in description.numbers:
        names += [f"{name}[{i}]" for i in range(lengths[name])] if name in lengths else [name]
    return names


def flat_numbers(answer: Answer) -> dict[str, float]:
    """Return an answer's numbers, followed by the elements of its vectors, by their flat names."""
    flat = dict(answer.numbers)
    for name, vector in answer.vectors.items():
        flat |= {f"{name}[{i}]": element for i, element in enumerate(vector)}
    return flat


@dataclass(frozen=True, kw_only=True)
class Estimate:
    """The most that a table costs at the current price, and the `quota` of its `Description`."""

    rows: int
    price: Decimal
    cost: Decimal
    quota: int | None


@dataclass(frozen=True, kw_only=True)
class Passage(Result):
    """A passage of a library. `source` is its file, and `place` its heading or page."""

    title: str = ""
    source: str = ""
    place: str = ""
    score: float = 0.0
    text: str = ""


@dataclass(frozen=True, kw_only=True)
class Found(Result):
    """The passages of a search, best first. `no_fit` is true if none seems to answer."""

    library: str
    passages: tuple[Passage, ...]
    no_fit: bool = False
    nodes_learned: str = field(default="", repr=False)

    def __iter__(self) -> Iterator[Passage]:
        """Iterate over the passages."""
        return iter(self.passages)

    def __len__(self) -> int:
        """Return the number of passages."""
        return len(self.passages)

    def __getitem__(self, rank: int) -> Passage:
        """Return a passage by its rank, from 0."""
        return self.passages[rank]


@dataclass(frozen=True, kw_only=True)
class Reply(Result):
    """A language model's reply. `cut` is true if it ended at the limit of tokens."""

    text: str = ""
    cut: bool = False
    tokens: int = 0
    proof: Proof
    price: Decimal = Decimal(0)


@dataclass(frozen=True, kw_only=True)
class Registration(Result):
    """A registered and active version of a Brain. `brain` is its number."""

    name: str
    brain: int
    module: str


@dataclass(frozen=True, kw_only=True)
class Budget:
    """The units that a client may spend in total, has spent, and has left."""

    limit: Decimal
    spent: Decimal
    left: Decimal


@dataclass(frozen=True, kw_only=True)
class CertifiedRow(Result):
    """Both answers to a row. `index` is its label in a DataFrame, or its number in a file.

    In a `near_tie`, the labels of a matching row can differ. `not_compared` is as in `Verdict`.
    """

    index: Any
    match: bool
    recorded: Mapping[str, float]
    certified: Mapping[str, float]
    tolerance: Mapping[str, float]
    difference: str = ""
    undecided: bool = False
    recorded_label: str | None = None
    certified_label: str | None = None
    near_tie: bool = False
    recorded_reasons: tuple[str, ...] | None = None
    certified_reasons: tuple[str, ...] | None = None
    not_compared: tuple[str, ...] = ()


@dataclass(frozen=True, kw_only=True)
class Verdict(Result):
    """The comparison of recorded scores with a valid certificate. It is true if all rows match.

    `unnoticed_share` is the share of wrong rows that a matching sample misses once in 20 times.
    `not_compared` names the parts that were not compared in some row: "scores", "labels",
    "reasons" or "identifiers".
    """

    brain: str
    version: str
    module: str
    author: str
    requester: str
    matches: int
    tolerance: float
    unnoticed_share: float | None = None
    not_compared: tuple[str, ...] = ()
    rows: tuple[CertifiedRow, ...] = field(repr=False)

    def __bool__(self) -> bool:
        """Report whether all rows match."""
        return not self.mismatches

    @property
    def mismatches(self) -> tuple[CertifiedRow, ...]:
        """The rows that do not match."""
        return tuple(row for row in self.rows if not row.match)
