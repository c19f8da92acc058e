"""Make trees compare the original columns, exactly as the trained pipeline does.

skl2onnx computes all steps with 32-bit floats, whereas scalers, LightGBM and HistGradientBoosting
use 64 bits. A date such as 20261205, or a scaled value on a threshold, can then take the wrong
branch. If a feature is a rising function of one column, however, its test equals a test of that
column against one 64-bit number. Bisection with the fitted steps finds that number, and the trees
then read the column itself.
"""

from dataclasses import dataclass, replace
from typing import Any

import numpy as np
import onnx
from scipy.sparse import issparse
from skl2onnx.common.data_types import FloatTensorType
from sklearn import preprocessing
from sklearn.base import BaseEstimator
from sklearn.compose import ColumnTransformer
from sklearn.feature_selection import SelectorMixin
from sklearn.impute import SimpleImputer
from sklearn.pipeline import Pipeline

from cerberus_host._export import wrappers
from cerberus_host._export.builder import Builder
from cerberus_host._export.nodes import (
    append_node,
    at_most,
    attribute,
    is_wide,
    set_attribute,
    set_thresholds,
    sort_nodes,
    thresholds_of,
    tree_nodes,
    widen_inputs,
)
from cerberus_host._export.rows import changed_rows
from cerberus_host._export.table import Table, is_text
from cerberus_host._export.tabulate import Tabulated

SCALERS = (
    preprocessing.MaxAbsScaler,
    preprocessing.MinMaxScaler,
    preprocessing.RobustScaler,
    preprocessing.StandardScaler,
)

# Thresholds lie within the training data. Bisection looks this many times beyond the held-out rows.
REACH = 1e12

# The description of the node that outputs the features.
MARK = "features"


class Rejected(Exception):
    """A step does not accept the numbers that it was given."""


@dataclass(frozen=True)
class Source:
    """The column of which a feature is a rising function, and the kinds of steps on the way."""

    column: str
    scaled: bool = False
    imputed: bool = False
    # The result of round_width, if a step bins the column itself.
    width: float = 0.0


def round_width(edges: np.ndarray) -> float:
    """Return the width of bins whose edges are successive multiples of a round number, or else 0.

    The width becomes public, so edges that show the extremes of training rows must not pass.
    """
    inner = edges[1:-1].astype(float)
    if len(inner) < 2:
        return 0.0
    step = inner[1] - inner[0]
    for width in (float(f"{step:.2g}"), float(2 ** np.round(np.log2(step)))):
        multiples = np.round(inner[0] / width) + np.arange(len(inner))
        if np.allclose(inner / width, multiples, rtol=0, atol=1e-9):
            return width
    return 0.0


def trace(step: Any, given: dict[int, Source]) -> dict[int, Source]:
    """Return the sources of a step's outputs, given those of its inputs. Others have no entry."""
    kept: Any = None
    if isinstance(step, Pipeline | list):
        for part in step if isinstance(step, list) else [own for _, own in step.steps]:
            given = trace(part, given)
        return given
    if isinstance(step, ColumnTransformer) and not step.transformer_weights:
        found: dict[int, Source] = {}
        for name, part, _ in step.transformers_:
            inputs, outputs = step._transformer_to_input_indices[name], step.output_indices_[name]
            own = {i: given[at] for i, at in enumerate(inputs) if at in given}
            if outputs.stop > outputs.start:
                found |= {outputs.start + i: source for i, source in trace(part, own).items()}
        return found
    if isinstance(step, Tabulated):
        return {
            i: Source(line.column, scaled=not line.copies, imputed=not np.isnan(line.fill))
            for i, line in step.lines.items()
            if line.curve is None and line.slope > 0
        }
    if isinstance(step, SCALERS):
        return {i: replace(source, scaled=True) for i, source in given.items()}
    if isinstance(step, preprocessing.KBinsDiscretizer) and step.encode == "ordinal":
        widths = [round_width(e) if step.strategy == "uniform" else 0.0 for e in step.bin_edges_]
        return {
            i: replace(source, scaled=True, width=source.width if source.scaled else widths[i])
            for i, source in given.items()
        }
    if isinstance(step, SelectorMixin):
        kept = step.get_support()
    elif given and isinstance(step, SimpleImputer) and str(step.missing_values) == "nan":
        kept = (step.statistics_ == step.statistics_) | step.keep_empty_features
        given = {i: replace(source, imputed=True) for i, source in given.items()}
    if kept is not None:
        return {i: given[at] for i, at in enumerate(np.flatnonzero(kept)) if at in given}
    identity = isinstance(step, preprocessing.FunctionTransformer) and step.func is None
    return given if identity or step is None or step == "passthrough" else {}


@dataclass(eq=False)
class Front(BaseEstimator):  # type: ignore[misc]
    """The fitted steps before the trees, with held-out rows and the columns in training order.

    It is also inserted after those steps, to learn which tensor holds their result.
    """

    steps: list[Any]
    X: Any
    table: Table
    names: list[str]
    # The number of features, which the conversion sets.
    width: int = 0

    def sources(self) -> dict[int, Source]:
        """Return the source of each feature that has one."""
        numbers = {name for name, column in self.table.inputs.items() if not is_text(column)}
        return trace(self.steps, {i: Source(n) for i, n in enumerate(self.names) if n in numbers})

    def evaluate(self, features: np.ndarray, columns: list[str], values: np.ndarray) -> np.ndarray:
        """Return each of some features for a value of its column. The columns share rows."""
        names, rows, changes = np.array(columns), np.zeros(len(values), dtype=int), {}
        counts = {name: int((names == name).sum()) for name in dict.fromkeys(columns)}
        for name, count in counts.items():
            rows[names == name] = np.arange(count)
            position = list(self.table.inputs).index(name)
            changes[position] = np.resize(values[names == name], max(counts.values()))
        result = changed_rows(self.X, np.zeros(max(counts.values()), dtype=int), changes)
        try:
            result = wrappers.transform(self.steps, result)
        except ValueError as err:
            raise Rejected from err
        result = result.tocsr() if issparse(result) else np.asarray(result)
        return np.asarray(result[rows, features]).ravel().astype(float)

    def bisect(self, features: np.ndarray, limits: np.ndarray, dtype: Any) -> np.ndarray:
        """Return the largest value of each feature's column that keeps it within a limit."""
        sources = self.sources()
        tests, inverse = np.unique(np.stack([features, limits]), axis=1, return_inverse=True)
        features, limits = tests[0].astype(int), tests[1]
        columns = [sources[feature].column for feature in features]
        given = {name: self.table.inputs[name].astype(float) for name in set(columns)}
        sizes = {name: np.abs(c[np.isfinite(c)]).max(initial=1) for name, c in given.items()}
        reach = REACH * np.array([sizes[name] for name in columns])

        def number(ranks: np.ndarray) -> Any:
            """Return the floats at some places in the order of all floats, with zero at 0."""
            return np.copysign(np.abs(ranks).view(float), ranks)

        def within(ranks: np.ndarray) -> Any:
            return self.evaluate(features, columns, number(ranks)).astype(dtype) <= limits

        low, high = -reach.view(np.int64), reach.view(np.int64)
        never, always = ~within(low), within(high)
        for _ in range(64):
            middle = (low >> 1) + (high >> 1) + (low & high & 1)
            inside = within(middle)
            low, high = np.where(inside, middle, low), np.where(inside, high, middle)
        return np.asarray(
            np.select([never, always], [-np.inf, np.inf], number(low))[inverse.ravel()]
        )


def convert_front(scope: Any, operator: Any, container: Any) -> None:
    """Join the features into one tensor, and mark it. A Cast outlasts skl2onnx's optimiser."""
    joined = Builder(scope, operator, container).add("Concat", *operator.input_full_names, axis=1)
    container.add_node("Cast", joined, operator.output_full_names, to=onnx.TensorProto.FLOAT)
    container.nodes[-1].doc_string = MARK
    operator.raw_operator.width = operator.outputs[0].type.shape[1]


def declare_front(operator: Any) -> None:
    """Declare the tensor of the features."""
    width = sum(given.type.shape[1] for given in operator.inputs)
    operator.outputs[0].type = FloatTensorType([None, width])


def fold(made: Any, front: Front) -> bool:
    """Rewrite the trees that read the front's features, and report whether all are exact."""
    graph, exact, sources = made.graph, True, front.sources()
    [features] = (node.output[0] for node in graph.node if node.doc_string == MARK)
    makers = {node.output[0]: node for node in graph.node}
    for node in tree_nodes(graph):
        entry = makers.get(node.input[0])
        entry = (
            entry if entry and entry.op_type == "Imputer" and entry.input[0] == features else node
        )
        modes, ids = np.array(attribute(node, "nodes_modes")), attribute(node, "nodes_featureids")
        # A scaler would also have to be undone for codes, and for a number that counts as missing.
        coded = set(np.array(ids)[modes == b"BRANCH_EQ"].tolist())
        own = {
            feature: source
            for feature, source in sources.items()
            if entry.input[0] == features
            and not (source.scaled and (feature in coded or entry is not node))
        }
        if own and (is_wide(node) or any(source.scaled for source in own.values())):
            try:
                fold_node(node, entry, own, front)
            except Rejected:  # An encoder of the same column rejects other numbers.
                pass
            else:
                entry.input[0] = wide_features(graph, features, own, front)
                continue
        if is_wide(node):
            set_thresholds(node, at_most(thresholds_of(node)[1]))
            exact = exact and not sources
    for opset in made.opset_import:
        if opset.domain == "ai.onnx.ml" and any(map(is_wide, tree_nodes(graph))):
            opset.version = max(opset.version, 3)
    sort_nodes(graph)
    return exact


def fold_node(node: Any, entry: Any, own: dict[int, Source], front: Front) -> None:
    """Express the tests of some features, and the branches of their gaps, in their columns."""
    ordered, values = thresholds_of(node)
    modes, ids = (np.array(attribute(node, f"nodes_{name}")) for name in ("modes", "featureids"))
    strict = modes == b"BRANCH_LT"
    limits = np.where(strict, np.nextafter(values, -np.inf), values)
    dtype = np.float64 if is_wide(node) else np.float32
    gaps = np.array(attribute(node, "nodes_missing_value_tracks_true") or [0] * len(ids))
    if imputed := [feature for feature, source in own.items() if source.imputed]:
        columns = [own[feature].column for feature in imputed]
        fills = front.evaluate(np.array(imputed), columns, np.full(len(imputed), np.nan))
        for feature, fill in zip(imputed, fills.astype(dtype), strict=True):
            missing = entry is not node and fill == attribute(entry, "replaced_value_float")
            if not (missing and np.isnan(attribute(entry, "imputed_value_floats")[feature])):
                at, code = ids == feature, np.trunc(fill)  # Boosters truncate a category's code.
                gaps[at] = np.where(ordered[at] < 0, code == values[at], fill <= limits[at])
        # ONNX Runtime merges a chain of tests for equality, and keeps the gap of its first test.
        trees, targets = (attribute(node, f"nodes_{name}") for name in ("treeids", "truenodeids"))
        chains = np.unique([trees, targets], axis=1, return_inverse=True)[1].ravel()
        equal = modes == b"BRANCH_EQ"
        gaps |= equal & np.isin(chains, chains[equal & (gaps > 0)])
    folded = np.isin(ordered, list(own))
    if folded.any() and any(source.scaled for source in own.values()):
        cuts = front.bisect(ordered[folded], limits[folded], dtype)
        values[folded] = np.where(strict[folded], np.nextafter(cuts, np.inf), cuts)
    # The other features have 32 bits in the file. Their thresholds move between two such numbers.
    rest = (ordered >= 0) & ~folded & np.isfinite(values)
    single = at_most(values[rest]) if is_wide(node) else values[rest].astype(np.float32)
    beside = np.nextafter(single, np.where(strict[rest], -np.inf, np.inf).astype(np.float32))
    values[rest] = (single.astype(float) + beside) / 2
    set_attribute(node, "nodes_missing_value_tracks_true", gaps.tolist())
    set_thresholds(node, values)


def wide_features(graph: Any, features: str, own: dict[int, Source], front: Front) -> str:
    """Return a 64-bit copy of the features, in which some are replaced with their columns."""
    inputs = widen_inputs(graph)
    pieces = []
    if rest := [feature for feature in range(front.width) if feature not in own]:
        others = append_node(graph, "Gather", features, rest, axis=1)
        pieces.append(append_node(graph, "Cast", others, to=onnx.TensorProto.DOUBLE))
    positions = [front.names.index(source.column) for source in own.values()]
    if len(inputs) > 1:
        pieces += [inputs[position] for position in positions]
    else:
        pieces.append(append_node(graph, "Gather", inputs[0], positions, axis=1))
    joined = append_node(graph, "Concat", *pieces, axis=1)
    return append_node(graph, "Gather", joined, np.argsort([*rest, *own]), axis=1)
