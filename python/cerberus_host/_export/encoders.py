"""Replace the steps that skl2onnx cannot convert with their tables, and write those as nodes."""

from dataclasses import dataclass
from typing import Any

import numpy as np
import onnx
import skl2onnx
from skl2onnx.common.data_types import FloatTensorType
from sklearn.base import BaseEstimator
from sklearn.compose import ColumnTransformer
from sklearn.pipeline import Pipeline, make_pipeline
from sklearn.preprocessing import TargetEncoder
from sklearn.utils import _safe_indexing

from cerberus_host._export.builder import FLOAT
from cerberus_host._export.libraries import OPSET, parts
from cerberus_host._export.nodes import append_node, sort_nodes, widen_inputs
from cerberus_host._export.rows import cells
from cerberus_host._export.steps import FUNCTIONS
from cerberus_host._export.tabulate import Axis, Line, NotTabulable, Tabulated


@dataclass(eq=False)
class Categories(BaseEstimator):  # type: ignore[misc]
    """The step with which a booster numbers the categories of some columns."""

    known_: dict[int, list[Any]]

    def transform(self, X: Any) -> np.ndarray:
        """Return a matrix in which an unknown category is NaN."""
        columns = [cells(X, position) for position in range(np.shape(X)[1])]
        for position, known in self.known_.items():
            codes = {category: code for code, category in enumerate(known)}
            columns[position] = list(map(codes.get, columns[position]))
        return np.array(columns, dtype=float).T


def is_foreign(step: Any) -> bool:
    """Report whether a step has a part that skl2onnx lacks, and that may be a table."""
    for part in parts(step) if hasattr(step, "get_params") else [step]:
        if getattr(part, "add_indicator", False) or type(part).__name__ == "MissingIndicator":
            return True
        if hasattr(part, "transform") and not type(part).__module__.startswith("sklearn."):
            try:
                skl2onnx.get_model_alias(type(part))
            except RuntimeError:
                return True
    return False


def tabulated(steps: list[Any], X: Any, names: list[str]) -> list[Any]:
    """Return steps that read X, with as few of them as possible replaced by a Tabulated.

    That is the steps up to the last foreign one, and on to the first whose output has only numbers.
    A first ColumnTransformer with such an output has its branches replaced instead.
    """
    needed = [
        i
        for i, step in enumerate(steps)
        if is_foreign(step) or any(isinstance(part, TargetEncoder) for part in parts(step))
    ]
    rows = X
    for end, step in enumerate(steps if needed else (), 1):
        rows = rows if step is None or step == "passthrough" else step.transform(rows)
        if end <= needed[-1] or not has_numbers(rows):
            continue
        if end == 1 and isinstance(step, Pipeline):
            return [*tabulated([own for _, own in step.steps], X, names), *steps[1:]]
        if end == 1 and isinstance(step, ColumnTransformer):
            step.transformers_ = [branch(entry, step, X, names) for entry in step.transformers_]
            step._sklearn_output_config = {"transform": "default"}
            return steps
        try:
            return [Tabulated(steps[:end], X, names), *steps[end:]]
        except NotTabulable:
            if any(map(is_foreign, steps)):  # skl2onnx converts a TargetEncoder without gaps.
                raise
            break
    return steps


def has_numbers(rows: Any) -> bool:
    """Report whether a step's output has no categories."""
    kinds = rows.dtypes if hasattr(rows, "iloc") and rows.ndim > 1 else []
    first = rows.head(100) if hasattr(rows, "head") else rows
    return not any(kind.name == "category" for kind in kinds) and not any(
        isinstance(value, str) for value in np.asarray(first).flat
    )


def branch(entry: Any, columns: Any, X: Any, names: list[str]) -> Any:
    """Return an entry of a ColumnTransformer with its foreign steps replaced."""
    name, step, selector = entry
    positions = columns._transformer_to_input_indices[name]
    if isinstance(step, str) or not len(positions):
        return entry
    own = [str(getattr(columns, "feature_names_in_", names)[i]) for i in positions]
    if hasattr(columns, "feature_names_in_") and not np.isscalar(selector):
        selector = own
    steps = tabulated([step], _safe_indexing(X, selector, axis=1), own)
    return name, steps[0] if len(steps) == 1 else make_pipeline(*steps), entry[2]


def declare(operator: Any) -> None:
    """Declare the features of a Tabulated."""
    operator.outputs[0].type = FloatTensorType([None, len(operator.raw_operator.base_)])


def reserve(scope: Any, operator: Any, container: Any) -> None:
    """Add the node that `write` replaces. skl2onnx cannot pass it mixed or 64-bit columns."""
    given, outputs = operator.inputs[0].full_name, operator.output_full_names
    container.add_node("Cast", given, outputs, to=FLOAT, op_version=OPSET)
    container.nodes[-1].doc_string = str(id(operator.raw_operator))


def write(made: Any, step: Tabulated, names: list[str]) -> None:
    """Compute a step's features from the file's inputs, which are the columns with the names."""
    graph, single = made.graph, np.float32
    if any(axis.edges for axis, _, _ in step.tables):
        widen_inputs(graph)
    inputs = {name: value.name for name, value in zip(names, graph.input, strict=True)}
    features = {i: line_nodes(graph, inputs[line.column], line) for i, line in step.lines.items()}
    for axis, own, table in step.tables:
        for feature, values in zip(own, table.T, strict=True):
            features[feature] = look_up(graph, inputs[axis.column], axis, values.astype(single))
    # A constant feature takes the number of rows from any input.
    shape = append_node(graph, "Shape", inputs[step.names[0]])
    for feature in set(range(len(step.base_))) - set(features):
        value = onnx.numpy_helper.from_array(single([step.base_[feature]]))
        features[feature] = append_node(graph, "ConstantOfShape", shape, value=value)
    joined = append_node(graph, "Concat", *map(features.get, sorted(features)), axis=1)
    [node] = (node for node in graph.node if node.doc_string == str(id(step)))
    node.input[0], node.doc_string = joined, ""
    kept = [(o.domain, o.version) for o in made.opset_import if o.domain != "ai.onnx.ml"]
    del made.opset_import[:]
    made.opset_import.extend(onnx.helper.make_opsetid(*o) for o in [*kept, ("ai.onnx.ml", 3)])
    sort_nodes(graph)


def look_up(graph: Any, column: str, axis: Axis, values: np.ndarray) -> str:
    """Add the nodes that give each cell of an axis its value."""
    if axis.keys:
        table = {"values_floats": values[1:].tolist(), "domain": "ai.onnx.ml"}
        if isinstance(axis.keys[0], str):
            table["keys_strings"] = axis.keys
        else:
            table["keys_floats"], column = axis.keys, append_node(graph, "Cast", column, to=FLOAT)
        if not axis.strict:  # Clients refuse an unknown category if there is no default.
            table["default_float"] = float(values[0])
        return append_node(graph, "LabelEncoder", column, **table)
    result: Any = values[-1:]
    for cell in reversed(range(1, len(axis.edges))):
        if values[cell] != values[cell + 1]:
            below = append_node(graph, "Less", column, [axis.edges[cell]])
            result = append_node(graph, "Where", below, values[[cell]], result)
    return filled(graph, column, np.float32(np.inf if axis.strict else values[0]), result)


def filled(graph: Any, column: str, fill: Any, result: Any) -> str:
    """Add the nodes that replace a result if a number is missing. Clients refuse infinity."""
    return append_node(graph, "Where", append_node(graph, "IsNaN", column), [fill], result)


def line_nodes(graph: Any, column: str, line: Line) -> str:
    """Add the nodes of a line."""
    result = append_node(graph, "Cast", column, to=FLOAT)
    steps = [("Mul", line.slope, 1), ("Add", line.offset, 0)]
    steps += [("Max", line.low, -np.inf), ("Min", line.high, np.inf)]
    needed = [(kind, value) for kind, value, neutral in steps if value != neutral]
    for kind, value in [*FUNCTIONS.get(line.curve, ()), *needed]:
        result = append_node(graph, kind, result, *([] if value is None else [np.float32([value])]))
    return result if np.isnan(line.fill) else filled(graph, column, np.float32(line.fill), result)
