"""Compare the ONNX file with the model on rows that the held-out rows may lack.

An exporter can ignore a setting that matters only for a zero, a missing value, a rare category, a
fractional code or an extreme number. Each probe is a held-out row with one such value. Nothing is
chosen at random.
"""

import tempfile
import warnings
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np

from cerberus_host._export import answers
from cerberus_host._export.libraries import parts
from cerberus_host._export.nodes import (
    attribute,
    is_short,
    is_wide,
    shortest,
    thresholds_of,
    tree_nodes,
)
from cerberus_host._export.problem import MismatchError
from cerberus_host._export.rows import cells, changed_rows
from cerberus_host._export.table import Table, gaps_of, is_text, read_table, text_of

# Bounds on the work: the columns of a wide model, the values of a column, and the cells of one
# comparison. Beyond them the probes are evenly spaced.
COLUMNS_MAX, VALUES_MAX, CELLS_MAX = 128, 1000, 2_000_000

# The number of rows that get a value. Whether trees test it depends on the rest of the row.
REPEATS = 16

# Probes are compared less strictly than held-out rows, since float32 is worse far from the data.
SLACK = 10

# LightGBM reads every smaller number as zero.
TINY = 1e-30

# The position of a column, and the values to try in it.
Change = tuple[int, list[Any]]


def check(model: Any, X: Any, table: Table, file: answers.File, exporter: str) -> None:
    """Raise ExportError if the model and the file both answer a probe, but differently."""
    if file.unchecked:
        return
    prober = Prober(model, X, table, file, exporter)
    with warnings.catch_warnings(), np.errstate(all="ignore"):
        warnings.simplefilter("ignore")
        for changes in prober.changes():
            if changes:
                prober.compare(changes)


def check_part(model: Any, X: Any, table: Table, made: Any) -> None:
    """Run `check` on a classifier that becomes part of a larger file."""
    with tempfile.TemporaryDirectory(prefix="cerberus-") as directory:
        path = Path(directory, "part.onnx")
        path.write_bytes(made.SerializeToString())
        check(model, X, table, answers.File(path, table), "cerberus_host")


@dataclass
class Prober:
    """A model, its held-out rows and its file."""

    model: Any
    X: Any
    table: Table
    file: answers.File
    exporter: str

    def __post_init__(self) -> None:
        """Find the columns that trees compare without arithmetic."""
        self.names = list(self.table.inputs)
        # XGBoost reads a category that it was not trained on as a neighbouring one. A Brain reads
        # it as missing, with a notice.
        boosters = (getattr(part, "_Booster", None) for part in parts(self.model))
        self.recodes = any("c" in (getattr(b, "feature_types", None) or ()) for b in boosters)
        # A missing text is None in Polars and Arrow, and elsewhere NaN unless X has a None.
        nones = "None" in gaps_of(self.X, self.table)
        self.gap = None if nones or not hasattr(self.X, "ndim") else np.nan
        self.direct = self.file.direct_features()
        self.scale = answers.of_model(self.model, self.X, self.table).scale()

    def changes(self) -> Iterator[list[Change]]:
        """Yield the changes of each kind, which a model tends to accept or reject together."""
        read = [i for i, name in enumerate(self.names) if name in self.file.table.inputs]
        columns = {i: self.table.inputs[self.names[i]] for i in self.sample(read, COLUMNS_MAX)}
        texts = [i for i, column in columns.items() if is_text(column)]
        numbers = {
            i: column[np.isfinite(column)].astype(float)
            for i, column in columns.items()
            if column.dtype.kind in "iuf" and np.isfinite(column).any()
        }
        yield [(i, [0.0]) for i in numbers]
        yield [(i, [np.nan]) for i in numbers]
        yield [(i, [self.gap]) for i in texts]
        yield [(i, self.sample(self.categories(i), VALUES_MAX)) for i in texts]
        yield [(i, ["unseen"]) for i in texts if not self.recodes]
        yield [(i, beyond(values.min(), values)) for i, values in numbers.items()]
        yield [(i, beyond(values.max(), values)) for i, values in numbers.items()]
        for known in self.known("cats_int64s", "keys_int64s", "keys_floats"):
            codes = shortest(known).tolist() if isinstance(known[0], float) else known
            yield [(i, codes) for i, values in numbers.items() if np.isin(values, codes).all()]
        yield [(i, self.sample(self.thresholds(i), VALUES_MAX)) for i in numbers]
        yield [(i, fractions(values)) for i, values in numbers.items()]

    def sample(self, values: list[Any], most: int) -> list[Any]:
        """Return the values, or the given number of evenly spaced ones."""
        count = min(most, len(values))
        return [values[i * len(values) // count] for i in range(count)]

    def known(self, *names: str) -> list[list[Any]]:
        """Return the lists of categories in the given attributes of the file's encoders."""
        found = (attribute(node, name) for node in self.file.graph.node for name in names)
        return [list(keys) for keys in dict.fromkeys(tuple(keys) for keys in found if keys)]

    def encoders(self) -> dict[str, set[str]]:
        """Return the texts that an encoder knows, by the input from which they are copied."""
        makers = {node.output[0]: node for node in self.file.graph.node}
        found = {}
        for node in self.file.graph.node:
            if keys := attribute(node, "keys_strings"):
                name = node.input[0]
                while name in makers:
                    name = makers[name].input[0]
                found[name] = {key.decode() for key in keys}
        return found

    def categories(self, position: int) -> list[Any]:
        """Return a column's categories: those of its rows, of its type, and of its encoders."""
        column = self.table.inputs[self.names[position]]
        found = [v for v, text in zip(cells(self.X, position), column, strict=True) if text]
        if hasattr(self.X, "iloc") and self.X.ndim > 1:
            found += list(getattr(self.X.dtypes.iloc[position], "categories", ()))
        found = [v for v in found if isinstance(v, str | int | float)]
        if self.recodes:  # Its only encoder lists the categories of training.
            trained = self.encoders().get(self.names[position], ())
            found = [v for v in found if str(v) in trained]
        elif all(isinstance(v, str) for v in found):
            seen = set(found)
            for keys in self.known("cats_strings", "keys_strings"):
                texts = [key.decode() for key in keys if key]
                found += texts if seen.intersection(texts) else []
        return list(dict.fromkeys(found))

    def thresholds(self, position: int) -> list[float]:
        """Return a column's 64-bit thresholds and the floats beside them, or its short decimals."""
        found: set[float] = set()
        for node, direct in zip(tree_nodes(self.file.graph), self.direct, strict=True):
            features, values = thresholds_of(node)
            own = [feature for feature, name in direct.items() if name == self.names[position]]
            values = values[np.isin(features, own) & np.isfinite(values) & (np.abs(values) > TINY)]
            if is_wide(node):
                beside = [np.nextafter(values, end) for end in (-np.inf, np.inf)]
                found.update(np.concatenate([values, *beside]).tolist())
            else:
                decimals = shortest(np.unique(values))
                found.update(decimals[is_short(decimals)].tolist())
        return sorted(found)

    def compare(self, changes: list[Change]) -> None:
        """Compare the answers to changed rows, without the columns whose change is rejected."""
        probes = [(position, value) for position, values in changes for value in values]
        most = max(1, CELLS_MAX // len(self.names))
        repeats = max(1, min(REPEATS, min(most, REPEATS * VALUES_MAX) // max(1, len(probes))))
        probes = self.sample(probes, most) * repeats
        if not probes:
            return
        try:
            want, got, wrong = self.differences(probes)
        except Exception:  # The model has no answer to compare with, or the Brain will refuse.
            for change in changes if len(changes) > 1 else []:
                self.compare([change])
            return
        if wrong.any() and probes[0][1] is self.gap and not gaps_of(self.X, self.table):
            # X has no gap that shows which of the two kinds the model was trained on.
            with suppress(Exception):
                wrong &= self.differences([(i, None) for i, _ in probes])[2]
        if wrong.any():
            row = int(wrong.argmax())
            position, value = probes[row]
            shown = repr(value) if text_of(value) else "a missing value"
            advice = answers.large_integers(self.table) or (
                "The file does not reproduce a step that reads this column. Replace that step, or "
                "compute its result before training and declare it with formulas=."
            )
            raise MismatchError(
                f"with {shown} in column {self.names[position]!r}, the model predicts "
                f"{want.show(row)}, but the file from {self.exporter} predicts {got.show(row)}\n"
                + advice.strip()
            )

    def differences(self, probes: list[tuple[int, Any]]) -> tuple[Any, Any, np.ndarray]:
        """Return the answers of the model and of the file, and the probes at which they differ."""
        rows = self.rows(probes)
        table = read_table(rows, None)
        want, got = answers.of_model(self.model, rows, table), self.file.answers(table)
        wrong = self.file.wrong(want, table, self.scale, SLACK, self.direct)
        return want, got, wrong & want.finite() & got.finite()

    def rows(self, probes: list[tuple[int, Any]]) -> Any:
        """Return a row of X for each probe, with the probe's value in its column."""
        # Multiples of the golden ratio spread evenly, also among the repetitions of one probe.
        index = (np.arange(len(probes)) * (5**0.5 - 1) / 2 % 1 * len(self.table)).astype(int)
        positions = np.array([position for position, _ in probes])
        # A model may split between a number and its rounding, which 32-bit trees cannot do.
        narrow = zip(tree_nodes(self.file.graph), self.direct, strict=True)
        names = (name for node, found in narrow if not is_wide(node) for name in found.values())
        direct = set(map(self.names.index, names))
        columns: dict[int, Any] = {}
        for position in direct | set(positions.tolist()):
            column = self.table.inputs[self.names[position]]
            if column.dtype.kind == "b":
                continue
            if is_text(column):
                values = np.fromiter(cells(self.X, position), dtype=object)
            else:
                values = shortest(column) if position in direct else column.astype(float)
            values = values[index]
            for row in np.flatnonzero(positions == position):
                values[row] = probes[row][1]
            columns[position] = values.tolist() if is_text(column) else values
        return changed_rows(self.X, index, columns)


def fractions(values: np.ndarray) -> list[float]:
    """Return numbers between the integers of a column, which may be the codes of categories."""
    codes = np.unique(values[(values == values.round()) & (np.abs(values) < 2**16)])
    return [-0.375, *(codes[:REPEATS] + 0.375).tolist()]


def beyond(end: float, values: np.ndarray) -> list[float]:
    """Return numbers beyond one end of a column's range. They are integers if its values are."""
    span = values.max() - values.min() or 1.0
    steps = np.array([0.1, 1, 3]) * span
    steps = np.ceil(steps) if (values == values.round()).all() else steps
    return [float(v) for v in (end - steps if end == values.min() else end + steps)]
