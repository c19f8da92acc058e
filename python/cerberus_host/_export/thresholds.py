"""Move the thresholds of scikit-learn's trees off the values that a scaled column can take.

A threshold is the midpoint of two training values. In a column of integers or short decimals that
is often a third value, whose branch then depends on the last bit of the scaler's float64 result.
The file scales in float32, so the threshold must be clearly on one side of that value.
"""

from typing import Any

import numpy as np
from scipy.sparse import issparse
from sklearn import ensemble, tree
from sklearn.calibration import CalibratedClassifierCV
from sklearn.pipeline import Pipeline

from cerberus_host._export.nodes import set_attribute, thresholds_of, tree_nodes
from cerberus_host._export.rows import changed_rows
from cerberus_host._export.table import Table, is_text

# A bound on the relative error of scaling in float32.
ROUNDING = 2.0**-22

# In a column with more possible values than this, rows rarely lie on a threshold.
VALUES_MAX = 10_000

# The models that compare float32 features with midpoints.
TREES = (
    tree.BaseDecisionTree,
    ensemble.GradientBoostingClassifier,
    ensemble.GradientBoostingRegressor,
    ensemble.RandomForestClassifier,
    ensemble.RandomForestRegressor,
)

# The index of a feature, its possible values in ascending order, and the size of its offset.
Scaled = tuple[int, np.ndarray, float]


def separate(graph: Any, scaled: list[Scaled]) -> None:
    """Move each threshold that coincides with a value, so that the value keeps its branch."""
    for node in tree_nodes(graph):
        features, thresholds = thresholds_of(node)
        for feature, values, offset in scaled:
            at = np.flatnonzero(features == feature)
            old = thresholds[at]
            error = ROUNDING * (np.abs(old) + offset)
            nearest = values[np.searchsorted(values, old - error).clip(max=len(values) - 1)]
            step = np.where(nearest.astype(np.float32) <= old, 3 * error, -3 * error)
            thresholds[at] = np.where(np.abs(nearest - old) <= error, old + step, old)
        set_attribute(node, "nodes_values", thresholds.tolist())


def scaled_features(model: Any, X: Any, table: Table) -> list[Scaled]:
    """Return the features of a pipeline's trees that are scaled discrete columns."""
    if not (isinstance(model, Pipeline) and len(model) > 1):
        return []
    last = model[-1].estimator if isinstance(model[-1], CalibratedClassifierCV) else model[-1]
    if not isinstance(last, TREES):
        return []
    found = []
    for position, column in enumerate(table.inputs.values()):
        values = None if is_text(column) else possible_values(column)
        if values is None:
            continue
        rows = changed_rows(X, np.zeros(len(values), dtype=int), {position: values})
        try:
            features = model[:-1].transform(rows)
        except ValueError:  # An encoder rejects the values that it does not know.
            continue
        features = np.asarray(features.toarray() if issparse(features) else features, dtype=float)
        for feature in np.flatnonzero(features[0] < features[-1]):
            scaled = features[:, feature]
            factor = (scaled[-1] - scaled[0]) / (values[-1] - values[0])
            if (np.diff(scaled) > 0).all() and (scaled != values).any():
                found.append((int(feature), scaled, abs(scaled[0] - factor * values[0])))
    return found


def possible_values(column: np.ndarray) -> np.ndarray | None:
    """Return all numbers with a column's decimals in and around its range, if they are few."""
    given = column[np.isfinite(column)]
    if column.dtype.kind == "b" or len(given) == 0:
        return None
    for decimals in range(4):
        if (given.round(decimals) == given).all():
            low, high = (round(float(end) * 10**decimals) for end in (given.min(), given.max()))
            margin = (high - low) // 2 + 1
            if high - low + 2 * margin > VALUES_MAX:
                return None
            values = np.arange(low - margin, high + margin + 1) / 10**decimals
            return values.astype(column.dtype) if column.dtype.kind == "f" else values
    return None
