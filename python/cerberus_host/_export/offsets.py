"""Restore the settings of training that a boosted model does not store: offsets and sentinels."""

import copy
from typing import Any

import numpy as np
import onnx
from sklearn.base import BaseEstimator

from cerberus_host._export import additive, ensembles, wrappers
from cerberus_host._export.columns import select, trained_names
from cerberus_host._export.forests import Forest
from cerberus_host._export.libraries import booster_library, is_regressor, last_step, libraries_of
from cerberus_host._export.nodes import (
    append_node,
    attribute,
    set_attribute,
    sort_nodes,
    tree_nodes,
)
from cerberus_host._export.problem import ExportError
from cerberus_host._export.saved import catboost_link
from cerberus_host._export.table import Table, is_text, read_table
from cerberus_host._frames import column_names

# An offset is at most REACH in magnitude. After its integer part come DIGITS digits of BITS bits.
REACH, DIGITS, BITS = 16, 6, 3

LINKS = {
    "Identity": lambda x: x,
    "Exp": np.exp,
    "Sigmoid": lambda x: 1 / (1 + np.exp(-x)),
    "Softplus": lambda x: np.logaddexp(0, x),
}


def with_missing(model: Any, missing: float) -> Any:
    """Return a copy of an XGBoost model that reads a number as a missing value."""
    if booster_library(last_step(model)) != "xgboost":
        raise ExportError(
            "missing= restores a setting of XGBoost's DMatrix; omit it for this model"
        )
    model = copy.deepcopy(model)
    last_step(model).missing = float(missing)
    return model


def outline(last: Any) -> Forest:
    """Return the link and the intercepts of a sum of trees, or no intercepts for other models."""
    if additive.is_machine(last):
        return Forest(last.intercept_, additive.MACHINE_LINKS.get(last.link_, ""))
    if "catboost" in libraries_of(last):  # Its trees can be read only together with rows.
        leaves = sum(last.get_tree_leaf_counts())
        return Forest(np.zeros(len(last.get_leaf_values()) // leaves), catboost_link(last))
    reader = ensembles.reader_of(last)
    return reader(last) if reader else Forest([])


def raw_scores(last: Any, rows: Any) -> Any:
    """Return the scores before the link, of any sum of trees but XGBoost."""
    if booster_library(last):
        return last.booster_.predict(rows, raw_score=True)
    if "catboost" in libraries_of(last):
        return last.predict(rows, prediction_type="RawFormulaVal")
    if additive.is_machine(last):
        return last.intercept_ + last.eval_terms(rows).sum(axis=1)
    if not is_regressor(last):
        return last.decision_function(rows)
    return last._loss.link.link(last.predict(rows))


class WithOffset(BaseEstimator):  # type: ignore[misc]
    """A boosted model whose score has a column or a constant added to it."""

    def __init__(self, model: Any, offset: str | float) -> None:
        """Hold a sum of trees with one score, or a pipeline that ends in one."""
        self.model, self.offset = model, offset
        last = last_step(model)
        self.forest = outline(last)
        if np.size(self.forest.base) != 1 or self.forest.link not in LINKS:
            raise ExportError(
                "offset= needs boosted trees or a boosting machine with one target or two classes, "
                "or a GLM of statsmodels"
            )
        if not is_regressor(model):
            self.classes_ = np.asarray(last.classes_)

    def features(self, X: Any) -> Any:
        """Return X without the offset, unless the model also reads that column."""
        if not isinstance(self.offset, str):
            return X
        if not hasattr(X, "columns") or self.offset not in column_names(X):
            raise ExportError(f"X must be a DataFrame with the offset's column {self.offset!r}")
        if {self.offset, self.offset.replace(" ", "_")} & set(trained_names(self.model)):
            return X
        return select(X, [name for name in column_names(X) if name != self.offset])

    def offsets(self, X: Any) -> np.ndarray:
        """Return the offset of each row, or NaN if a Brain refuses it."""
        if not isinstance(self.offset, str):
            return np.full(len(X), float(self.offset))
        column = read_table(select(X, [self.offset]), None).inputs[self.offset]
        values = np.full(len(X), np.nan) if is_text(column) else column.astype(float)
        return np.where(np.abs(values) <= REACH, values, np.nan)

    def numbers(self, X: Any) -> Any:
        """Return the predictions of a regression, or the probabilities of the second class."""
        steps, last = wrappers.split(self.model)
        rows, offsets = wrappers.transform(steps, self.features(X)), self.offsets(X)
        if booster_library(last) == "xgboost":
            predict = last.predict if is_regressor(last) else last.predict_proba
            return predict(rows, base_margin=offsets).reshape(len(offsets), -1)[:, -1]
        scores = raw_scores(last, rows) + offsets
        return LINKS[self.forest.link](self.forest.scale * scores)

    def predict(self, X: Any) -> Any:
        """Return numbers or classes."""
        numbers = self.numbers(X)
        return numbers if is_regressor(self.model) else self.classes_[(numbers > 0.5).astype(int)]

    def predict_proba(self, X: Any) -> Any:
        """Return a column for each class."""
        second = self.numbers(X)
        return np.stack([1 - second, second], axis=1)

    def check(self, X: Any) -> None:
        """Raise ExportError unless each row has a valid offset."""
        self.features(X)
        if not np.isfinite(self.offsets(X)).all():
            raise ExportError(
                f"an offset must be a number from -{REACH} to {REACH}, such as the logarithm of an "
                "exposure; for larger ones, pass offset=0 and apply them to the answers"
            )

    def table(self, X: Any, table: Table) -> Table:
        """Return the columns of a table that the model's trees read."""
        return table.only(column_names(self.features(X))) if isinstance(self.offset, str) else table

    def add_to(self, graph: Any) -> None:
        """Add the offset to the model's file. In XGBoost it replaces the intercept."""
        [trees] = tree_nodes(graph)
        [intercept] = attribute(trees, "base_values")
        if booster_library(last_step(self.model)) == "xgboost":
            intercept = 0.0
        if not isinstance(self.offset, str):
            set_attribute(trees, "base_values", [intercept + float(self.offset)])
            return

        set_attribute(trees, "base_values", [intercept])
        if self.offset not in [value.name for value in graph.input]:
            describe = onnx.helper.make_tensor_value_info
            graph.input.append(describe(self.offset, onnx.TensorProto.FLOAT, [None, 1]))
        total, trees.output[0] = trees.output[0], f"{trees.output[0]}/trees"
        terms = [trees.output[0], as_trees(graph, self.offset)]
        graph.node.append(onnx.helper.make_node("Add", terms, [total]))
        sort_nodes(graph)


def as_trees(graph: Any, column: str) -> str:
    """Add trees whose sum is a column's number to within 2^-19, and return their output.

    A node that holds sealed trees can only compare numbers and add up leaves. So the client splits
    the number into its nearest integer and signed digits of base 8, and one stump for each step of
    each digit adds that step's value. The digits come from doubling and from subtracting the
    nearest integer, which are exact in floating point.
    """
    rest, digits = append_node(graph, "Cast", column, to=onnx.TensorProto.FLOAT), []
    for _ in range(1 + DIGITS):
        digits.append(append_node(graph, "Round", rest))
        rest = append_node(graph, "Sub", rest, digits[-1])
        for _ in range(BITS):
            rest = append_node(graph, "Add", rest, rest)
    # Clients refuse infinity, and so an offset that is missing or out of reach.
    keys = np.arange(-REACH, REACH + 1.0)
    table = {"keys_floats": keys, "values_floats": np.zeros_like(keys), "default_float": np.inf}
    guard = append_node(graph, "LabelEncoder", digits[0], domain="ai.onnx.ml", **table)
    valid = append_node(graph, "Equal", guard, np.zeros(1, np.float32))
    digits[0], forest, tree = append_node(graph, "Where", valid, digits[0], guard), Forest(0), 0
    for place in range(len(digits)):
        most, half = 2 ** (BITS - 1) if place else REACH, 2.0 ** (-BITS * place - 1)
        for step in range(-most, most):
            forest.branch((tree, 0), "BRANCH_LT", (place, step + 1), (1, 2), False)
            forest.leaf((tree, 1), [-half])
            forest.leaf((tree, 2), [half])
            tree += 1
    features, attributes = append_node(graph, "Concat", *digits, axis=1), forest.attributes
    return append_node(
        graph, "TreeEnsembleRegressor", features, domain="ai.onnx.ml", n_targets=1, **attributes
    )
