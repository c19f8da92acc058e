"""Write a sum of decision trees, and the function that follows it, as ONNX nodes."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import count, groupby
from operator import itemgetter
from typing import Any

import numpy as np
import onnx

from cerberus_host._export.builder import Builder

# A node's tree, and its number in that tree. Node 0 is the root, and is added first.
Place = tuple[int, int]


@dataclass
class Forest:
    """The trees of any library. The model's answer is link(scale * (base + the leaves' values))."""

    base: Any
    # The ONNX operator that follows the sum, or "Margin" for the scores of a label alone.
    link: str = "Identity"
    scale: float = 1.0
    # Whether the library compares 64-bit numbers. The others round each feature to 32 bits.
    wide: bool = False
    # A number that counts as missing, and the features in which it does; None means all.
    sentinel: float = np.nan
    sentinel_features: Sequence[bool] | None = None
    attributes: dict[str, list[Any]] = field(default_factory=lambda: defaultdict(list))
    # The numbers of the nodes that the library's own trees do not have.
    spare: Any = field(default_factory=lambda: count(1 << 28))

    def branch(
        self, at: Place, mode: str, test: tuple[int, float], to: tuple[int, int], gap: bool
    ) -> None:
        """Add a test of a feature against a number, with the nodes for true and for false.

        gap is the outcome for a missing value.
        """
        values = *at, mode, int(test[0]), float(test[1]), *map(int, to), int(gap)
        names = "treeids nodeids modes featureids values truenodeids falsenodeids"
        for name, value in zip([*names.split(), "missing_value_tracks_true"], values, strict=True):
            self.attributes[f"nodes_{name}"].append(value)
        self.attributes["nodes_hitrates"].append(1.0)

    def choice(
        self, at: Place, feature: int, codes: Sequence[int], to: tuple[int, int], gap: bool
    ) -> None:
        """Add a test whether a feature is among some codes, as a chain of tests for equality."""
        chain = [at[1], *(next(self.spare) for _ in codes[1:]), to[1]]
        for k, code in enumerate(codes or [-1]):
            targets = to[0], chain[k + 1]
            self.branch((at[0], chain[k]), "BRANCH_EQ", (feature, code), targets, gap and k == 0)

    def leaf(self, at: Place, values: Any, first: int = 0, cover: float = 1) -> None:
        """Add a leaf with a value for each score, from the score `first` on.

        cover is the weight of its training rows, with which the import computes TreeSHAP.
        """
        self.branch(at, "LEAF", (0, 0), (0, 0), False)
        self.attributes["nodes_hitrates"][-1] = float(cover)
        for score, value in enumerate(values, first):
            for name, item in ("treeids", at[0]), ("nodeids", at[1]), ("ids", score):
                self.attributes[f"target_{name}"].append(item)
            self.attributes["target_weights"].append(float(value))

    def write(self, builder: Builder) -> None:
        """Add the nodes that compute the outputs of a regressor or a classifier."""
        model, scores = builder.operator.raw_operator, self.sum(builder)
        regressor, single = len(builder.operator.outputs) == 1, np.size(self.base) == 1
        if regressor or not (self.link == "Margin" or wants_logits(builder)):
            scores = scores if self.scale == 1 else builder.add("Mul", scores, float(self.scale))
            scores = builder.add(self.link, scores)
            if regressor:
                builder.finish(scores)
                return
            first = builder.add("Sub", 1.0, scores) if single else None
        else:
            first = builder.add("Neg", scores) if single else None
        shares = builder.add("Concat", first, scores, axis=1) if first else scores
        best = builder.add("ArgMax", shares, axis=1, keepdims=0)
        classes = np.asarray(model.classes_)
        classes = classes if classes.dtype.kind in "OU" else classes.astype(np.int64)
        builder.finish(builder.add("Gather", classes, best), shares)

    def sum(self, builder: Builder) -> str:
        """Add the node that sums the trees. Module thresholds gives wide ones a 64-bit input."""
        features = builder.operator.inputs[0].full_name
        if not np.isnan(self.sentinel):
            fills = [np.nan if on else self.sentinel for on in self.sentinel_features or [True]]
            features = builder.add(
                "Imputer", features, replaced_value_float=self.sentinel, imputed_value_floats=fills
            )
        return builder.add("TreeEnsembleRegressor", features, **self.node_attributes())

    def node_attributes(self) -> dict[str, Any]:
        """Return the attributes of that node."""
        attributes: dict[str, Any] = dict(self.attributes)
        # onnxruntime needs numbers without holes, which pruning and `spare` leave.
        places = zip(attributes["nodes_treeids"], attributes["nodes_nodeids"], strict=True)
        numbers = {
            place: i for _, tree in groupby(places, itemgetter(0)) for i, place in enumerate(tree)
        }
        for name in "nodes_nodeids", "nodes_truenodeids", "nodes_falsenodeids", "target_nodeids":
            trees = attributes[f"{name.partition('_')[0]}_treeids"]
            attributes[name] = [numbers[at] for at in zip(trees, attributes[name], strict=True)]
        exact = np.array(attributes.pop("nodes_values"))
        if self.wide:
            attributes["nodes_values_as_tensor"] = onnx.numpy_helper.from_array(exact)
        else:
            with np.errstate(over="ignore"):
                single = exact.astype(np.float32)
            single = np.where(single > exact, np.nextafter(single, -np.inf), single)
            attributes["nodes_values"] = single.tolist()
        base = np.ravel(self.base).astype(float).tolist()
        return attributes | {"base_values": base, "n_targets": len(base)}


def wants_logits(builder: Builder) -> bool:
    """Report whether a calibration reads the classifier's decision_function."""
    model = builder.operator.raw_operator
    if not hasattr(model, "decision_function"):
        return False
    return bool(builder.container.get_options(model, {"raw_scores": False})["raw_scores"])
