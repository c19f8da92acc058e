"""Add nodes to the graph that skl2onnx is building."""

from dataclasses import dataclass
from typing import Any

import numpy as np
import onnx

FLOAT, INT64 = onnx.TensorProto.FLOAT, onnx.TensorProto.INT64

# The operators of the domain ai.onnx.ml that converters add.
CLASSICAL = {"Imputer", "LabelEncoder", "TreeEnsembleRegressor", "ArrayFeatureExtractor"}


@dataclass(frozen=True)
class Builder:
    """The arguments of a converter."""

    scope: Any
    operator: Any
    container: Any

    def add(self, kind: str, *inputs: Any, **attributes: Any) -> str:
        """Add a node, and return its output. An input that is not a name is a constant."""
        output: str = self.scope.get_unique_variable_name(kind)
        if kind in CLASSICAL:
            version = {"LabelEncoder": 2, "TreeEnsembleRegressor": 3}.get(kind, 1)
            attributes |= {"op_domain": "ai.onnx.ml", "op_version": version}
        names = [value if isinstance(value, str) else self.constant(value) for value in inputs]
        name = self.scope.get_unique_operator_name(kind)
        self.container.add_node(kind, names, output, name=name, **attributes)
        return output

    def constant(self, value: Any) -> str:
        """Add a tensor of float32, int64 or strings."""
        array = np.asarray(value)
        name: str = self.scope.get_unique_variable_name("constant")
        if array.dtype.kind in "OU":
            kind, values = onnx.TensorProto.STRING, [str(v).encode() for v in array.flat]
        else:
            kind = FLOAT if array.dtype.kind == "f" else INT64
            values = array.astype(float if kind == FLOAT else int).ravel().tolist()
        self.container.add_initializer(name, kind, list(array.shape), values)
        return name

    def columns(self) -> list[tuple[str, Any]]:
        """Return a tensor of one column, and its type, for each of the operator's features."""
        found = []
        for given in self.operator.inputs:
            width, name = given.type.shape[1], given.full_name
            for i in range(width):
                column = name if width == 1 else self.add("Gather", name, [i], axis=1)
                found.append((column, given.type))
        return found

    def finish(self, *names: str) -> None:
        """Make tensors the operator's outputs."""
        for name, output in zip(names, self.operator.output_full_names, strict=True):
            self.container.add_node("Identity", name, output)
