"""Write a sum of step functions as exact trees: scorecards and explainable boosting machines."""

from dataclasses import dataclass
from itertools import count
from typing import Any

import numpy as np
import onnx
from sklearn.linear_model import LogisticRegression

from cerberus_host._export import encoders, wrappers
from cerberus_host._export.forests import Forest
from cerberus_host._export.libraries import OPSET, is_regressor, parts
from cerberus_host._export.nodes import PRODUCER, append_node
from cerberus_host._export.problem import ExportError
from cerberus_host._export.table import Table, is_text
from cerberus_host._export.tabulate import Axis, NotTabulable, Tabulated
from cerberus_host._export.weights import recorded

DOUBLE, STRING = onnx.TensorProto.DOUBLE, onnx.TensorProto.STRING

MACHINE_LINKS = {"identity": "Identity", "log": "Exp", "logit": "Sigmoid", "mlogit": "Softmax"}


@dataclass
class Term:
    """A table with a dimension for each axis, and a last one for the scores."""

    axes: list[Axis]
    values: np.ndarray
    # The weight of the training rows in each cell, if the model records it.
    covers: np.ndarray | None = None


def is_machine(model: Any) -> bool:
    """Report whether a model is an explainable boosting machine."""
    return hasattr(model, "term_scores_")


def convert(model: Any, X: Any, table: Table, binners: tuple[type, ...]) -> Any:
    """Return the ONNX model of a sum of step functions, or None for any other model.

    A linear model qualifies only if a step before it is foreign or is one of the binners.
    """
    steps, last = wrappers.split(model)
    if is_machine(last):
        if steps or last.link_ not in MACHINE_LINKS:
            raise ExportError(
                "an explainable boosting machine must read the columns itself, and have the link "
                f"{', '.join(MACHINE_LINKS)}; train it without a pipeline, with such an objective"
            )
        forest = Forest(last.intercept_, MACHINE_LINKS[last.link_], wide=True)
        return write(forest, machine_terms(last, table), last, table)
    binned = any(isinstance(part, binners) for part in parts(steps))
    if not (link := link_of(last)) or not (binned or any(map(encoders.is_foreign, steps))):
        return None
    try:
        front = Tabulated(steps, X, list(table.inputs))
    except NotTabulable:
        return None
    weights, terms = np.atleast_2d(last.coef_).T, []
    for axis, features, values in front.tables:
        terms.append(Term([axis], (values - front.base_[features]) @ weights[features]))
    if front.lines or not all(np.isfinite(term.values).all() for term in terms):
        return None

    if object in binners:  # The Brain gives reasons.
        for term, covers in zip(terms, recorded(front, steps), strict=True):
            term.covers = covers

    forest = Forest(front.base_ @ weights + last.intercept_, link, wide=True)
    return write(
        forest, terms, last, table, "points" if hasattr(steps[0], "additive") else "answer"
    )


def link_of(model: Any) -> str | None:
    """Return the operator that follows the scores of a linear model, or None for other models."""
    if isinstance(model, LogisticRegression):
        return "Sigmoid" if len(model.coef_) == 1 else "Softmax"
    if "linear_model" in type(model).__module__ and hasattr(model, "coef_") and is_regressor(model):
        link = getattr(getattr(model, "_base_loss", None), "link", None)
        return "Exp" if type(link).__name__ == "LogLink" else "Identity"
    return None


def machine_terms(model: Any, table: Table) -> list[Term]:
    """Return a machine's terms, whose first bins have missing values, and last ones unknown."""
    terms, names = [], list(table.inputs)
    if set(model.feature_names_in_) <= set(names):
        names = list(model.feature_names_in_)
    for features, values, covers in zip(
        model.term_features_, model.term_scores_, model.bin_weights_, strict=True
    ):
        axes, cells = [], []
        for feature in features:
            name, bins = names[feature], model.bins_[feature][: len(features)][-1]
            if not isinstance(bins, dict):
                axes.append(Axis(name, edges=[-np.inf, *bins]))
                cells.append(list(range(len(bins) + 2)))
                continue
            known: dict[Any, int] = dict(sorted((bins | {"": 0}).items()))
            if not is_text(table.inputs[name]):
                words = {"": np.nan, "False": 0, "True": 1}
                known = {float(words.get(key, key)): cell for key, cell in known.items()}
            axes.append(Axis(name, list(known)))
            cells.append([-1, *known.values()])
        at = np.ix_(*cells)
        terms.append(Term(axes, values[at].reshape(*covers[at].shape, -1), covers[at]))
    return terms


def add_tree(forest: Forest, tree: int, term: Term, features: list[int]) -> None:
    """Add a balanced tree, in which each branch halves the most numerous changes along an axis."""
    numbers = count(1)

    def add(node: int, box: tuple[slice, ...]) -> None:
        values, changes = term.values[box], []
        for k in range(len(box)):
            rows = np.moveaxis(values, k, 0).reshape(values.shape[k], -1)
            changes.append(box[k].start + 1 + np.flatnonzero((rows[1:] != rows[:-1]).any(axis=1)))
        k = int(np.argmax(list(map(len, changes))))
        if not len(changes[k]):
            cover = 1 if term.covers is None else term.covers[box].sum()
            forest.leaf((tree, node), values[(0,) * len(box)], cover=cover)
            return
        cell, axis, to = (
            changes[k][len(changes[k]) // 2],
            term.axes[k],
            (next(numbers), next(numbers)),
        )
        test = features[k], cell if axis.keys else axis.edges[cell - 1]
        forest.branch((tree, node), "BRANCH_LT", test, to, True)
        add(to[0], (*box[:k], slice(box[k].start, cell), *box[k + 1 :]))
        add(to[1], (*box[:k], slice(cell, box[k].stop), *box[k + 1 :]))

    add(0, tuple(slice(int(axis.strict), None) for axis in term.axes))


def write(
    forest: Forest, terms: list[Term], last: Any, table: Table, output: str = "answer"
) -> Any:
    """Return the file of some terms. Trees test a number itself, and a category by its cell."""
    helper = onnx.helper
    opsets = [helper.make_opsetid("", OPSET), helper.make_opsetid("ai.onnx.ml", 3)]
    empty = helper.make_graph([], "additive", [], [])
    made = helper.make_model(empty, opset_imports=opsets, ir_version=8, producer_name=PRODUCER)
    graph, axes = made.graph, {axis.column: axis for term in terms for axis in term.axes}
    names, features = [name for name in table.inputs if name in axes], []
    for name in names:
        axis, kind, feature = axes[name], STRING if is_text(table.inputs[name]) else DOUBLE, name
        graph.input.append(helper.make_tensor_value_info(name, kind, [None, 1]))
        if axis.keys:
            feature = encoders.look_up(graph, name, axis, np.arange(len(axis.keys) + 1.0))
        elif axis.strict:
            feature = encoders.filled(graph, name, np.inf, name)
        features.append(append_node(graph, "Cast", feature, to=DOUBLE))
    for tree, term in enumerate(terms):
        add_tree(forest, tree, term, [names.index(axis.column) for axis in term.axes])
    joined, attributes = append_node(graph, "Concat", *features, axis=1), forest.node_attributes()
    scores = append_node(graph, "TreeEnsembleRegressor", joined, domain="ai.onnx.ml", **attributes)
    numbers = append_node(graph, forest.link, scores)
    if is_regressor(last):
        wrappers.set_numbers(graph, numbers, output, np.size(forest.base))
    else:
        shares = wrappers.both(graph, numbers) if forest.link == "Sigmoid" else numbers
        wrappers.set_outputs(graph, shares, np.asarray(last.classes_))
    return made
