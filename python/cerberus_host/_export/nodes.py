"""Read and change the nodes of an ONNX graph."""

from typing import Any

import numpy as np

from cerberus_host._export.problem import need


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
