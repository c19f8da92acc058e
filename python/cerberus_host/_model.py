"""A Brain with the interface of a fitted scikit-learn estimator."""

import math
import re
from collections.abc import Iterable, Mapping, Sequence
from copy import copy
from dataclasses import replace
from decimal import Decimal
from typing import TYPE_CHECKING, Any, Literal, NoReturn, TypeAlias

from cerberus_host._answers import warn
from cerberus_host._controls import control_fields
from cerberus_host._errors import RowError, UsageError
from cerberus_host._labels import quote, unquote
from cerberus_host._options import amount, garbled_mode, shared_directory, switch
from cerberus_host._process import StrPath
from cerberus_host._results import Answer, Description, Estimate, flat_names, flat_numbers
from cerberus_host._scorer import Scorer
from cerberus_host._tables import Table, cell, native, read_table

if TYPE_CHECKING:
    from cerberus_host._client import Amount, Client

Errors: TypeAlias = Literal["raise", "coerce"]

# How far the probabilities of a row may be from a sum of 1.
SUM_TOLERANCE = 0.01


class Model:
    """A classifier or a regressor that predicts under encryption. `Client.model` returns it.

    X is a DataFrame, an array, or a list of dicts, lists or texts. Results are NumPy arrays, or
    lists if NumPy is not installed. A refused row raises RowError, unless errors is "coerce".
    The model stays with the version of the Brain that was active when it was created.
    """

    # Models that an earlier release has pickled lack these attributes.
    _controls: Mapping[str, str] = {}
    _lengths: Mapping[str, int] = {}
    _together: Mapping[str, bool] = {}
    _long_blocks = True
    _garbled: str | None = None
    _cache: str | None = None

    def __init__(
        self,
        client: "Client",
        description: Description,
        fixed: Mapping[str, Any],
        classes: Iterable[Any] | None,
    ) -> None:
        """Bind a client to a Brain."""
        if description.task not in ("classify", "regress"):
            raise UsageError(f"{description.name} is no classifier or regressor; use ask or chat")
        if unknown := [name for name in fixed if name not in description.columns]:
            raise UsageError(f"{description.name} has no field {unknown[0]!r}")
        self.client, self.description, self._fixed = client, description, dict(fixed)
        variant = choose_variant(description, fixed)
        self._columns = [c for c in variant.get("columns") or description.columns if c not in fixed]
        self._classes = typed_classes(variant.get("classes") or description.classes, classes)
        # The exporter calls the columns of an array x0, x1 and so on, and omits unused ones.
        self._numbered = all(re.fullmatch(r"x(0|[1-9][0-9]{0,5})", c) for c in self._columns)
        fields = description.schema.get("properties", {})
        self._lengths = {
            name: fields[name]["maxItems"]
            for name in self._columns
            if fields.get(name, {}).get("type") == "array"
        }
        self._numbered = self._numbered and not self._lengths

    def __repr__(self) -> str:
        """Show the Brain's name and shape."""
        classes = f", classes={list(self._classes.values())}" if self._classes else ""
        return f"Model({self.description.name!r}, features={self.n_features_in_}{classes})"

    @property
    def classes_(self) -> Any:
        """The labels, in the order of the columns of `predict_proba`."""
        if not self._classes:
            raise AttributeError(f"{self.description.name} is a regressor, and has no classes_")
        return array(list(self._classes.values()))

    @property
    def feature_names_in_(self) -> Any:
        """The columns that the Brain reads, which can be in another order than in training.

        A field x that is an array has the columns x[0], x[1] and so on.
        """
        if self._numbered:
            return array([f"x{i}" for i in range(self.n_features_in_)], object)
        return array(self._features(), object)

    @property
    def n_features_in_(self) -> int:
        """The number of columns of an array."""
        if self._numbered:
            return max((int(name[1:]) + 1 for name in self._columns), default=0)
        return len(self._features())

    def with_controls(self, X: Any, scores: Any) -> "Model":
        """Return a copy that hides known rows in every table, also in those of its scorers.

        scores is the DataFrame that `Client.ask` or a scorer has returned for X. A call raises
        VerificationError if a hidden row gets another score. Controls cost as much as other rows.
        """
        other = copy(self)
        other._controls = control_fields((X, scores), self._read)
        return other

    def estimate(self, X: Any) -> Estimate:
        """Return the cost of a table or of a number of rows, and the remaining quota.

        Nothing is sent or paid. The rows of a public Brain can cost less, because they share tasks.
        Controls count as rows.
        """
        rows = X if isinstance(X, int) else len(read_table(X, self._columns).index)
        if self._controls and rows:
            rows += max(32, math.ceil(rows / 31))
        now = self.client.describe(self.description.name)
        return Estimate(rows=rows, price=now.price, cost=rows * now.price, quota=now.quota)

    def answers(self, X: Any, *, errors: Errors = "raise") -> list[Answer | RowError]:
        """Return the whole answer to each row, with its numbers, proof and notices."""
        return self._answers(X, errors, quiet=True)

    def predict(self, X: Any, *, errors: Errors = "raise") -> Any:
        """Return the label or the targets of each row. A coerced row has None or NaN."""
        answers = self._ask(X, errors)
        if self._classes:
            labels = [a and self._classes.get(a.label or "", a.label) for a in answers]
            return array(labels, object if None in labels else None)
        names = flat_names(self.description)
        flat = (flat_numbers(a) if a else dict.fromkeys(names, math.nan) for a in answers)
        rows = [[numbers[name] for name in names] for numbers in flat]
        return array([row[0] for row in rows]) if len(names) == 1 else matrix(rows, len(names))

    def predict_proba(self, X: Any, *, errors: Errors = "raise") -> Any:
        """Return the probability of each class for each row. A coerced row has NaN."""
        if not self._classes:
            raise UsageError(f"{self.description.name} is a regressor; use predict")
        labels = list(self._classes)
        rows = [
            probabilities(answer, labels) if answer else [math.nan] * len(labels)
            for answer in self._ask(X, errors)
        ]
        return matrix(rows, len(labels))

    def scorer(
        self,
        *,
        keep: Sequence[str] = (),
        budget: "Amount | None" = None,
        long_blocks: bool = True,
        garbled: Literal["auto", "always", "never"] | None = None,
        cache: StrPath | None = None,
    ) -> Scorer:
        """Return a function for tables of any length, which Spark and Dask can send to workers.

        keep names columns to copy to the result, such as an identifier. With a budget, each process
        that uses the scorer starts one client, which may spend that many units at no more than the
        current price. Without one, only this process can pay, from the budget of its client.
        Long blocks are used unless long_blocks is false, here or in the client. garbled replaces
        the option of the client, but cannot lift its "always".

        cache is a directory that all workers mount at the same path. It keeps the scores of each
        batch, encrypted to the client's identity, so that a batch that is scored again is free.
        Its columns must keep their types: 22 and 22.0 make different batches.
        """
        limit = None if budget is None else amount("budget", budget)
        model = self
        if not switch("long_blocks", long_blocks):
            model = copy(self)
            model._long_blocks = False
        if garbled is not None:
            model = copy(model)
            model._garbled = garbled_mode(garbled)
        if cache is not None:
            model = copy(model)
            model._cache = str(shared_directory("cache", cache))
        return Scorer(model, [keep] if isinstance(keep, str) else keep, limit)

    def score(self, X: Any, y: Any, sample_weight: Any = None) -> float:
        """Return a classifier's accuracy or a regressor's R². This needs scikit-learn."""
        from sklearn.metrics import accuracy_score, r2_score

        metric = accuracy_score if self._classes else r2_score
        return float(metric(y, self.predict(X), sample_weight=sample_weight))

    def fit(self, X: Any, y: Any = None) -> NoReturn:
        """Raise UsageError. The method exists because scikit-learn's scorers check for it."""
        raise UsageError("a Brain cannot be trained; fit the original model, and export it again")

    def __sklearn_is_fitted__(self) -> bool:
        """Tell scikit-learn that the model can predict."""
        return True

    def __sklearn_tags__(self) -> Any:
        """Tell scikit-learn whether this is a classifier or a regressor."""
        from sklearn.utils import ClassifierTags, RegressorTags, Tags, TargetTags

        if self._classes:
            return Tags("classifier", TargetTags(required=True), classifier_tags=ClassifierTags())
        return Tags("regressor", TargetTags(required=True), regressor_tags=RegressorTags())

    def _fields(self) -> dict[str, Any]:
        """Return the fields that all calls of "rows" share."""
        fields: dict[str, Any] = {"module": self.description.module, **self._controls}
        fields |= self._together
        if self._garbled:
            fields["garbled"] = self._garbled
        if self._cache:
            fields["cache"] = self._cache
        return fields if self._long_blocks else fields | {"long_blocks": False}

    def _features(self) -> list[str]:
        """Return the Brain's columns, with one for each element of an array."""
        features: list[str] = []
        for name in self._columns:
            length = self._lengths.get(name)
            features += [f"{name}[{i}]" for i in range(length)] if length else [name]
        return features

    def _sources(self, name: str, columns: Iterable[str]) -> list[str]:
        """Return the columns that hold a field. The program checks the numbering of an array's."""
        if name in columns:
            return [name]
        element = re.compile(rf"{re.escape(name)}([ _.]?[0-9]+|\[[0-9]+\])")
        return [c for c in columns if element.fullmatch(c)] if name in self._lengths else []

    def _read(self, X: Any) -> Table:
        return self._select(read_table(X, self._columns))

    def _answers(self, X: Any, errors: Errors, *, quiet: bool) -> list[Answer | RowError]:
        name = self.description.name
        try:
            return self.client._rows(name, self._read(X), errors, quiet=quiet, **self._fields())
        finally:
            if (price := self.client._risen.get(name, 0)) > self.description.price:
                self.description = replace(self.description, price=Decimal(price))

    def _ask(self, X: Any, errors: Errors) -> list[Answer | None]:
        """Return an answer or None for each row, and warn of notices, which arrays cannot hold."""
        return [a if isinstance(a, Answer) else None for a in self._answers(X, errors, quiet=False)]

    def _select(self, table: Table) -> Table:
        """Return the columns that the Brain reads, under the Brain's names."""
        if not table.index:
            return table
        columns = table.columns
        by_name = table.named and (not self._numbered or set(self._columns) & set(columns))
        if by_name and self._lengths and all(name.isdigit() for name in columns):
            by_name = False  # pandas has numbered the columns of an array.
        if not by_name:
            if table.named and not all(name.isdigit() for name in columns):
                read = ", ".join(map(repr, list(columns)[: self.n_features_in_]))
                text = (
                    f"X has column names, but {self.description.name} was exported without any; "
                    f"it reads the columns {read} by position. Export it with a DataFrame to match "
                    "columns by name, or pass an array"
                )
                warn([text])
            columns = self._by_position(list(columns.values()))
        sources = {name: self._sources(name, columns) for name in self._columns}
        if missing := [name for name, found in sources.items() if not found]:
            raise UsageError(
                f"X lacks columns that {self.description.name} reads: {missing}; rename its "
                "columns, or add the missing ones",
                "input",
            )
        chosen = {name: columns[name] for found in sources.values() for name in found}
        chosen |= {name: [value] * len(table.index) for name, value in self._fixed.items()}
        return Table(chosen, table.index, named=True)

    def _by_position(self, columns: list[list[Any]]) -> dict[str, list[Any]]:
        name, width = self.description.name, self.n_features_in_
        fields = self.description.schema.get("properties", {})
        kinds = {field.get("type") for key, field in fields.items() if key not in self._fixed}
        # An import moves the numbers before the other columns, and does not record the old order.
        if not self._numbered and {"object", "string"} <= kinds:
            raise UsageError(
                f"X has no column names, and {name} does not record the order of training; pass a "
                f"DataFrame, such as pd.DataFrame(X, columns=...), that has {self._columns}",
                "input",
            )
        if len(columns) < width or (len(columns) > width and not self._numbered):
            raise UsageError(
                f"X has {len(columns)} features, but {name} expects {width}; pass a DataFrame, "
                "or rows in the order of feature_names_in_",
                "input",
            )
        if self._numbered:
            return {f"x{i}": column for i, column in enumerate(columns)}
        return dict(zip(self._features(), columns, strict=True))


def checked_errors(errors: Errors) -> Errors:
    """Return the option errors, if it is valid."""
    if errors not in ("raise", "coerce"):
        raise UsageError(f'errors must be "raise" or "coerce", not {errors!r}')
    return errors


def choose_variant(description: Description, fixed: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the columns and classes that a public field selects, if the Brain has such a field."""
    for variant in description.variants:
        if all(fixed.get(name) == value for name, value in variant["when"].items()):
            return variant
    if description.variants:
        choices = (
            ", ".join(f"{name}={value!r}" for name, value in variant["when"].items())
            for variant in description.variants
        )
        raise UsageError(f"{description.name} holds several models; pass {' or '.join(choices)}")
    return {}


def typed_classes(labels: Sequence[str], given: Iterable[Any] | None) -> dict[str, Any]:
    """Map a Brain's labels, which are texts, to the given classes or to the values they spell."""
    if given is not None:
        values = list(given)
        classes = {spelled(value, set(labels)): value for value in values}
        if len(values) != len(labels) or set(classes) != set(labels):
            raise UsageError(f"classes must have one value for each of the labels {list(labels)}")
        return classes
    if set(labels) == {"False", "True"}:
        return {label: label == "True" for label in labels}
    for kind in (int, float):
        try:
            if all(str(kind(label)) == label for label in labels):
                return {label: kind(label) for label in labels}
        except ValueError:
            continue
    return {label: unquote(label) for label in labels}


def spelled(value: Any, choices: set[str]) -> str:
    """Return the label that stands for a class, such as 1, 1.0 or True, or else its text."""
    value = native(value)
    number = int(value) if isinstance(value, bool) else cell(value)
    texts = [str(cell(value))]
    if not isinstance(number, str) and number == int(number):
        texts += [str(value), str(int(number)), str(float(number))]
        texts += [str(bool(number))] if number in (0, 1) else []
    texts += [quote(text) for text in texts]
    return next((text for text in texts if text in choices), texts[0])


def probabilities(answer: Answer, labels: Sequence[str]) -> list[float]:
    """Return the probability of each label, without the noise of encryption in their sum."""
    row, numbers = [], answer.numbers
    if all(label in numbers for label in labels):
        row = [numbers[label] for label in labels]
    elif len(labels) == 2 and "confidence" in numbers:
        sure = numbers["confidence"]
        row = [sure if label == answer.label else 1 - sure for label in labels]
    if abs(sum(row) - 1) > SUM_TOLERANCE or min(row) < -SUM_TOLERANCE:
        raise UsageError(
            f"{answer.brain} does not answer with probabilities; use predict, or Model.answers "
            "for its numbers",
            "no_probabilities",
        )
    row = [max(p, 0.0) for p in row]
    total = sum(row)
    return [p / total for p in row]


def array(values: list[Any], dtype: Any = None) -> Any:
    """Return a NumPy array, or the list itself if NumPy is not installed."""
    try:
        import numpy
    except ImportError:
        return values
    return numpy.array(values, dtype=dtype)


def matrix(rows: list[list[float]], width: int) -> Any:
    """Return rows as an array that has two dimensions even if it is empty."""
    values = array(rows)
    return values if isinstance(values, list) else values.reshape(len(rows), width)
