"""Read and change the nodes of an ONNX graph."""

import copy
from graphlib import TopologicalSorter
from itertools import count
from typing import Any

import numpy as np

from cerberus_host._export.problem import need

# The constant that a classifier with a threshold adds to its probabilities to choose the label.
LABEL_BIAS = "label/bias"

# The description of a graph whose last steps lose too many digits in onnxruntime.
IMPRECISE = "odds from probabilities"

# The producer of a file whose trees round their features only if the trained model does. The import
# warns of 32-bit thresholds in all other files.
PRODUCER = "cerberus_host"

# The numbers of appended nodes, which stay distinct when other nodes are removed.
NUMBERS = count()


def attribute(node: Any, name: str) -> Any:
    """Return the value of a node's attribute, or None."""
    found = [a for a in node.attribute if a.name == name]
    return need("onnx").helper.get_attribute_value(found[0]) if found else None


def set_attribute(node: Any, name: str, value: Any) -> None:
    """Replace a node's attribute, or remove it if the value is None."""
    for old in [a for a in node.attribute if a.name == name]:
        node.attribute.remove(old)
    if value is not None:
        node.attribute.append(need("onnx").helper.make_attribute(name, value))


def tree_nodes(graph: Any) -> list[Any]:
    """Return the nodes that evaluate decision trees."""
    return [node for node in graph.node if attribute(node, "nodes_featureids")]


def thresholds_of(node: Any) -> tuple[np.ndarray, np.ndarray]:
    """Return the feature and the threshold of each tree node.

    The feature is -1 for a leaf and for a test of equality.
    """
    ordered = np.isin(attribute(node, "nodes_modes"), [b"BRANCH_LEQ", b"BRANCH_LT"])
    features = np.where(ordered, attribute(node, "nodes_featureids"), -1)
    if is_wide(node):
        tensor = attribute(node, "nodes_values_as_tensor")
        return features, need("onnx").numpy_helper.to_array(tensor).copy()
    return features, np.array(attribute(node, "nodes_values"))


def is_wide(node: Any) -> bool:
    """Report whether a node of trees has 64-bit thresholds."""
    return any(a.name == "nodes_values_as_tensor" for a in node.attribute)


def set_thresholds(node: Any, values: np.ndarray) -> None:
    """Replace the thresholds of a node of trees. They keep their type, float32 or float64."""
    wide = values.dtype == np.float64
    tensor = need("onnx").numpy_helper.from_array(values) if wide else None
    set_attribute(node, "nodes_values_as_tensor", tensor)
    set_attribute(node, "nodes_values", None if wide else values.tolist())


def widen_inputs(graph: Any) -> list[str]:
    """Make a graph's numbers 64-bit inputs, which its present nodes read rounded. Return all."""
    types = need("onnx").TensorProto
    for value in graph.input:
        if value.type.tensor_type.elem_type == types.FLOAT:
            value.type.tensor_type.elem_type = types.DOUBLE
            readers = [node for node in graph.node if value.name in node.input]
            rounded = append_node(graph, "Cast", value.name, to=types.FLOAT)
            for node in readers:
                node.input[:] = [rounded if name == value.name else name for name in node.input]
    return [value.name for value in graph.input]


def sort_nodes(graph: Any) -> None:
    """Put each node after those that it reads, and remove the nodes that no output needs."""
    makers = {name: i for i, node in enumerate(graph.node) for name in node.output}
    needs: dict[int, list[int]] = {}
    waiting = [makers[output.name] for output in graph.output]
    for i in waiting:
        if i not in needs:
            needs[i] = [makers[name] for name in graph.node[i].input if name in makers]
            waiting += needs[i]
    order = TopologicalSorter(dict(sorted(needs.items()))).static_order()
    nodes = [copy.deepcopy(graph.node[i]) for i in order]
    del graph.node[:]
    graph.node.extend(nodes)


def append_node(graph: Any, kind: str, *inputs: Any, **attributes: Any) -> str:
    """Append a node, and return its output. An input that is not a name is a constant."""
    onnx, names = need("onnx"), []
    output = f"appended/{next(NUMBERS)}/{kind}"
    for i, value in enumerate(inputs):
        names.append(value if isinstance(value, str) else f"{output}/{i}")
        if not isinstance(value, str):
            graph.initializer.append(onnx.numpy_helper.from_array(np.asarray(value), names[-1]))
    graph.node.append(onnx.helper.make_node(kind, names, [output], **attributes))
    return output


def shortest(values: Any) -> np.ndarray:
    """Return the shortest decimals that have the same float32 as some numbers."""
    return np.asarray(values, dtype=np.float32).astype(str).astype(float)


def is_short(values: np.ndarray, digits: int = 5) -> np.ndarray:
    """Report for each number whether it has few significant digits, apart from its last bits."""
    rounded = np.array([float(f"{value:.{digits}g}") for value in values])
    return np.isclose(rounded, values, rtol=4e-15, atol=0)


def at_most(thresholds: np.ndarray) -> np.ndarray:
    """Round thresholds to float32, so that "at most" is the same test for short decimals.

    A threshold with many digits is rounded to nearest, because the only likely value so close to
    it is the threshold itself, such as an imputed median.
    """
    with np.errstate(over="ignore"):
        single = thresholds.astype(np.float32)
    decimals = shortest(single)
    lower = (decimals > thresholds) & (is_short(decimals) | is_short(thresholds, 9))
    return np.where(lower, np.nextafter(single, -np.inf), single)
