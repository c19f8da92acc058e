"""Read and change the nodes of an ONNX graph."""

from typing import Any

import numpy as np

from cerberus_host._export.problem import need

# The constant that a classifier with a threshold adds to its probabilities to choose the label.
LABEL_BIAS = "label/bias"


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
    return features, np.array(attribute(node, "nodes_values"))


def append_node(graph: Any, kind: str, *inputs: Any, **attributes: Any) -> str:
    """Append a node, and return its output. An input that is not a name is a constant."""
    onnx, names = need("onnx"), []
    output = f"appended/{len(graph.node)}/{kind}"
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
    single = thresholds.astype(np.float32)
    decimals = shortest(single)
    lower = (decimals > thresholds) & (is_short(decimals) | is_short(thresholds, 9))
    return np.where(lower, np.nextafter(single, -np.inf), single)
