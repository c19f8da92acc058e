"""Export a GLM or a linear pipeline as an additive model, which the import converts to trees."""

import json
import math
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np

from cerberus_host._export import adapters, additive, glms, wrappers
from cerberus_host._export.problem import ExportError
from cerberus_host._export.rows import cells, changed_rows
from cerberus_host._export.shapes import Tree
from cerberus_host._export.summands import UNDEFINED, Examiner, Summand, above
from cerberus_host._export.table import is_text, read_table, text_of
from cerberus_host._export.tabulate import FORMULAS, NotTabulable, Tabulated, differ
from cerberus_host._frames import column_names
from cerberus_host._labels import quote

# The number of rows on which the import compares the file with the model's own predictions.
CHECKS = 3000
# The most distinct training rows that are passed on. More are replaced with a sample.
TRAINING_MAX = 20_000


def is_wanted(model: Any, X: Any, settings: Mapping[str, Any]) -> bool:
    """Report whether a model is exported in this way.

    Unless its author asks, a GLM stays linear if each of its terms reads one column and some are
    lines. A public one keeps that way of export even without lines.
    """
    inner = model.model if isinstance(model, adapters.WithPoints) else model
    if settings["additive"] or not isinstance(inner, glms.GLM):
        return bool(settings["additive"])
    if settings["needs_onnx"] and inner.operator is not None:
        return False
    if inner.operator is None or (settings["sealed"] and settings["reasons"]) or settings["ranges"]:
        return True

    try:
        found = Tabulated([inner.pipeline[0]], X, column_names(X))
    except NotTabulable:
        return True
    return bool(settings["sealed"]) and not found.lines


def write(model: Any, X: Any, path: Path, ranges: Mapping[str, Sequence[float]]) -> list[str]:
    """Write a model to a file, and return the columns that it reads."""
    inner = model.model if isinstance(model, adapters.WithPoints) else model
    if not hasattr(X, "iloc") or X.ndim < 2:
        raise ExportError("additive=True needs X as a pandas DataFrame")
    source = inner if isinstance(inner, glms.GLM) else Linear(inner, X)

    intercept, summands = source.summands(column_names(X))
    read = [name for name in column_names(X) if any(name in s.columns for s in summands)]
    training = source.training(read)
    examiner = Examiner(summands, source.steps(), X, numbers_in(read, X, training), ranges)

    examiner.check_cancellation()
    intercept += examiner.divide()
    fields = [name for name in read if examiner.reading(name)]
    if not fields:
        raise ExportError("the model gives every row the same result; check its terms")
    trees = [Tree(examiner, summand, fields) for summand in examiner.summands]

    file = {
        "additive": 1,
        "source": source.description,
        "parameters": source.parameters,
        "intercept": intercept,
        "terms": [{"name": tree.summand.name, "root": tree.root()} for tree in trees],
        "fields": [describe(examiner, name, name == source.exposure) for name in fields],
        "link": source.link,
        "exponent": source.exponent,
        "target": "mean" if source is inner else "answer",
        "training": [] if training is None else sample(training, fields),
        "checks": checks(model, examiner, trees, fields),
    }
    if isinstance(model, adapters.WithPoints):
        factor = -model.factor if model.adverse else model.factor
        scale = {"factor": factor, "constant": model.offset}
        file |= {"points": scale | {"low": model.points.low, "high": model.points.high}}
        file |= {"target": "points"}
    elif hasattr(model, "classes_"):
        file |= {"labels": [label(name) for name in model.classes_.tolist()]}

    path.write_text(json.dumps(file, allow_nan=False), encoding="utf-8")
    return fields


def label(name: Any) -> str:
    """Return a class as the label of a Brain."""
    return quote(name) if isinstance(name, str) else str(int(name))


class Linear:
    """A pipeline of scikit-learn that ends in a linear model, with the interface of `glms.GLM`."""

    exposure, exponent = None, 0

    def __init__(self, model: Any, X: Any) -> None:
        """Hold a model with one score."""
        self.before, self.last = wrappers.split(getattr(model, "best_estimator_", model))
        links = {"Identity": "identity", "Exp": "log", "Sigmoid": "logit"}
        self.link = links.get(additive.link_of(self.last) or "")
        if not self.link or np.size(self.last.intercept_) != 1:
            raise ExportError(
                "additive=True needs a model of statsmodels, or a pipeline that ends in a linear "
                "model of scikit-learn with one target or two classes; omit it for other models"
            )

        self.X, self.weights = X, np.ravel(self.last.coef_)
        self.description, self.parameters = type(self.last).__name__, 1 + len(self.weights)

    def steps(self) -> Any:
        """Return the objects whose constants may be categories or edges."""
        return self.before

    def training(self, _: list[str]) -> None:
        """Return None, because the model does not keep its rows."""

    def features(self, rows: Any) -> np.ndarray:
        """Return the inputs of the linear model."""
        rows = wrappers.transform(self.before, rows)
        return np.asarray(rows.toarray() if hasattr(rows, "toarray") else rows, dtype=float)

    def summands(self, names: list[str]) -> tuple[float, list[Summand]]:
        """Return the intercept, and for each column a summand of lines and one of steps.

        Each has the change from the first row, whose own score is the intercept.
        """
        features = self.features(self.X)
        owners: dict[int, str] = {}
        summands = []

        for position, (name, column) in enumerate(read_table(self.X, None).inputs.items()):
            if column.dtype.kind in "mM":
                continue
            values = cells(self.X, position)
            moved: Any = [values[-1], *values[:-1]]
            if column.dtype.kind in "iuf":
                moved = np.array(moved, float)
            own = differ(self.changed(position, moved), features).any(axis=0)
            for feature in np.flatnonzero(own).tolist():
                if owners.setdefault(feature, name) != name:
                    raise ExportError(
                        f"a step combines {owners[feature]!r} and {name!r}; {FORMULAS}"
                    )

            # A feature that is constant in these rows may still mark a category or a missing value.
            smooth = self.continuous(position, column, features)
            summands += [self.summand(name, m, features[0]) for m in (smooth, ~smooth) if m.any()]

        return float(np.ravel(self.last.intercept_)[0] + features[0] @ self.weights), summands

    def changed(self, position: int, values: Any) -> np.ndarray:
        """Return the features of X with other values in one column."""
        return self.features(changed_rows(self.X, np.arange(len(self.X)), {position: values}))

    def continuous(self, position: int, column: np.ndarray, features: np.ndarray) -> np.ndarray:
        """Report for each feature whether it follows small changes of a column both ways."""
        smooth = np.zeros(features.shape[1], bool)
        if column.dtype.kind in "iuf":
            step = 1e-4 * (np.nanmax(column) - np.nanmin(column))
            try:
                up, further = (self.changed(position, column + k * step) for k in (1, 2))
            except ValueError:  # An encoder knows only its codes.
                return smooth
            smooth = (differ(up, features) & differ(up, further)).any(axis=0)
        return smooth

    def summand(self, name: str, mask: np.ndarray, base: np.ndarray) -> Summand:
        """Return the summand of some features of one column."""
        position = column_names(self.X).index(name)

        def features(rows: Any) -> np.ndarray:
            alone = changed_rows(self.X, np.zeros(len(rows), int), {})
            alone.isetitem(position, rows.iloc[:, position].array)
            return np.asarray((self.features(alone) - base)[:, mask])

        return Summand(f"of {name!r}", [name], features, self.weights[mask])


def numbers_in(fields: list[str], X: Any, training: Any) -> dict[str, np.ndarray]:
    """Return the finite numbers of each numeric column, in X and in the training rows."""
    found = {}
    for name, column in read_table(X, None).inputs.items():
        if name in fields and column.dtype.kind in "iuf":
            more = [] if training is None else training[0][name].to_numpy(float, na_value=np.nan)
            values = np.concatenate([column, more])
            found[name] = values[np.isfinite(values)] if np.isfinite(values).any() else np.zeros(1)
    return found


def describe(examiner: Examiner, name: str, exposure: bool) -> dict[str, Any]:
    """Return the field of a column."""
    own = examiner.cells.get(name)
    if own and own.categories is not None:
        return {"name": name, "categories": own.categories}
    return {"name": name, "codes": own and own.codes, "exposure": exposure}


def in_json(value: Any, categorical: bool) -> Any:
    """Return a cell of a row in the file."""
    if not text_of(value):
        return None
    return text_of(value) if categorical else float(value)


def sample(training: tuple[Any, np.ndarray], fields: list[str]) -> list[list[Any]]:
    """Return the distinct training rows with their weights, or an even sample of them."""
    rows, weights = training
    table = read_table(rows[fields], None).inputs
    columns = [[in_json(v, is_text(c)) for v in c.tolist()] for c in table.values()]

    totals: dict[tuple[Any, ...], float] = {}
    for row, weight in zip(zip(*columns, strict=True), weights.tolist(), strict=True):
        totals[row] = totals.get(row, 0) + weight
    if len(totals) <= TRAINING_MAX:
        return [[*row, weight] for row, weight in totals.items()]

    distinct, ends = list(totals), np.cumsum(list(totals.values()))
    marks = (np.arange(TRAINING_MAX) + 0.5) * ends[-1] / TRAINING_MAX
    return [[*distinct[at], 1] for at in np.searchsorted(ends, marks)]


def candidates(examiner: Examiner, trees: list[Tree], name: str) -> list[Any]:
    """Return values of a column: one from each cell, both sides of each edge, and known numbers."""
    own = examiner.cells.get(name)
    values = [] if own is None else [v for v in [own.missing, *own.values] if v is not UNDEFINED]
    if examiner.domain(name) is None:
        return values

    known = np.unique(examiner.seen[name])
    low, high = examiner.ranges.get(name, (-math.inf, math.inf))
    edges = [x for cut in (own.cuts if own else []) for x in (cut, above(cut))]
    if any(name in tree.continuous for tree in trees):
        low, high = max(low, known[0]), min(high, known[-1])
    else:
        first, last = examiner.domain(name) or (0, 0)
        low, high = max(low, first), min(high, last)

    if examiner.acceptor(name)(math.nan):
        edges.append(math.nan)

    random = np.random.default_rng(0)
    count = max(len(edges), 50)
    numbers = [*edges, *random.choice(known, count), *random.uniform(known[0], known[-1], count)]
    return [x for x in numbers if not (x < low or x > high)]


def checks(model: Any, examiner: Examiner, trees: list[Tree], fields: list[str]) -> list[Any]:
    """Return random combinations of candidates, each with the model's own prediction."""
    random, columns = np.random.default_rng(0), {}
    for name in fields:
        values = candidates(examiner, trees, name)
        if not values:
            raise ExportError(f"no row has a number within the range of {name!r}; widen ranges=")
        columns[name] = [values[at] for at in random.integers(len(values), size=CHECKS)]

    rows = examiner.rows(columns)
    with np.errstate(all="ignore"):
        has_classes = hasattr(model, "classes_")
        wanted = model.predict_proba(rows)[:, 1] if has_classes else np.ravel(model.predict(rows))

    table = read_table(rows[fields], None).inputs
    cells = [[in_json(v, is_text(c)) for v in c.tolist()] for c in table.values()]
    return [
        list(row) for row in zip(*cells, wanted.tolist(), strict=True) if math.isfinite(row[-1])
    ]
