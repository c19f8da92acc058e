"""Recover the weight of the training rows in each cell of a scorecard's tables.

Reasons compare a row with the average row of training. optbinning counts the rows of each bin.
"""

import copy
import warnings
from collections.abc import Iterator
from typing import Any

import numpy as np
from sklearn.compose import ColumnTransformer
from sklearn.pipeline import Pipeline
from sklearn.utils import _safe_indexing

from cerberus_host._export import wrappers
from cerberus_host._export.libraries import libraries_of
from cerberus_host._export.rows import cells
from cerberus_host._export.tabulate import Tabulated


def recorded(front: Tabulated, steps: list[Any]) -> Iterator[np.ndarray | None]:
    """Yield the weights of the cells of each table, or None if the model records none."""
    for axis, features, values in front.tables:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            found = bin_counts(front, steps, front.names.index(axis.column), features)
        yield None if found is None else by_cell(values, *found)


def by_cell(values: np.ndarray, rows: np.ndarray, counts: np.ndarray) -> np.ndarray | None:
    """Add each row's count to the last cell with its features. Return None if a row has no cell.

    Only the mean of a table matters, so one of several equal cells can have all their weight.
    """
    cell_of = {tuple(row): cell for cell, row in enumerate(values.tolist())}
    distinct, inverse = np.unique(rows, axis=0, return_inverse=True)
    found = np.array([cell_of.get(tuple(row), -1) for row in distinct.tolist()])
    if (found < 0).any():
        return None
    return np.bincount(found[inverse.ravel()], counts, len(values))


def bin_counts(
    front: Tabulated, steps: list[Any], position: int, features: np.ndarray
) -> tuple[np.ndarray, np.ndarray] | None:
    """Return the features and the count of each bin that optbinning has for a column, or None."""
    rows = front.rows_with(position, front.candidates[position])
    outputs = front.transform(rows)[:, features]

    for binning, given in binnings(steps, rows):
        categorical = getattr(binning, "dtype", None) == "categorical"
        column = np.array(given, dtype=object if categorical else float)
        bins = binning.transform(
            column, metric="indices", metric_special="empirical", metric_missing="empirical"
        )
        if len(set(bins)) == 1:  # It reads another column.
            continue

        counts = copy.deepcopy(binning.binning_table).build(add_totals=False)["Count"].to_numpy()
        used = np.flatnonzero(counts)
        found = [np.unique(outputs[bins == i], axis=0) for i in used]
        if all(len(distinct) == 1 for distinct in found):
            return np.concatenate(found), counts[used].astype(float)
    return None


def binnings(steps: list[Any], X: Any) -> Iterator[tuple[Any, list[Any]]]:
    """Yield each binning of one variable among some steps, with the values that it gets for X."""
    for i, step in enumerate(steps):
        own = step._card.binning_process_ if hasattr(step, "_card") else step
        if not (isinstance(own, Pipeline | ColumnTransformer) or "optbinning" in libraries_of(own)):
            continue
        rows = wrappers.transform(steps[:i], X)

        if isinstance(own, Pipeline):
            yield from binnings([part for _, part in own.steps], rows)
        elif isinstance(own, ColumnTransformer):
            for name, part, selector in own.transformers_:
                if not isinstance(part, str) and len(own._transformer_to_input_indices[name]):
                    columns = selector(rows) if callable(selector) else selector
                    yield from binnings([part], _safe_indexing(rows, columns, axis=1))
        elif hasattr(own, "get_binned_variable"):
            names = list(getattr(rows, "columns", own.variable_names))
            for name in own.get_support(names=True):
                yield own.get_binned_variable(name), cells(rows, names.index(name))
        elif hasattr(own, "splits"):
            yield own, cells(rows, 0)
