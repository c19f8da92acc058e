"""Convert the preprocessing steps for which skl2onnx has no converter, or an incomplete one."""

from typing import Any

import numpy as np
from skl2onnx.common._registration import get_converter, get_shape_calculator
from skl2onnx.common.data_types import FloatTensorType, StringTensorType

from cerberus_host._export.builder import FLOAT, INT64, Builder
from cerberus_host._export.nodes import at_most
from cerberus_host._export.table import likeness, text_of

# Element-wise ONNX operators, each with its constant second operand or None.
Operators = list[tuple[str, Any]]

FUNCTIONS: dict[Any, Operators] = {
    np.abs: [("Abs", None)],
    np.exp: [("Exp", None)],
    np.expm1: [("Exp", None), ("Add", -1)],
    np.log: [("Log", None)],
    np.log1p: [("Add", 1), ("Log", None)],
    np.sqrt: [("Sqrt", None)],
    np.square: [("Pow", 2)],
}

# A bound on the error of scaling in float32, relative to the largest scaled value.
SCALING_ERROR = 2.0**-19


def declare_width(operator: Any) -> None:
    """Declare that a step outputs a number for each of its features' names."""
    width = len(operator.raw_operator.get_feature_names_out())
    operator.outputs[0].type = FloatTensorType([operator.inputs[0].get_first_dimension(), width])


def declare_one_hot(operator: Any) -> None:
    """Declare the output of a OneHotEncoder; skl2onnx counts infrequent categories singly."""
    (get_shape_calculator(operator.type) if is_plain(operator.raw_operator) else declare_width)(
        operator
    )


def is_plain(encoder: Any) -> bool:
    """Report whether skl2onnx can convert a OneHotEncoder."""
    rare = getattr(encoder, "infrequent_categories_", ())
    return (
        encoder.handle_unknown in ("error", "ignore")
        and all(categories is None for categories in rare)
        and all(c.dtype.kind not in "iuf" or is_large(c) for c in encoder.categories_)
    )


def is_large(codes: np.ndarray) -> bool:
    """Report whether categories are integers that float32 cannot all represent.

    Only those are looked up as integers, which would make a known category of 1.4.
    """
    return all(float(c).is_integer() for c in codes) and max(map(abs, map(float, codes))) > 2**24


def convert_one_hot(scope: Any, operator: Any, container: Any) -> None:
    """Look up each output of a OneHotEncoder in a table of its own."""
    encoder, builder = operator.raw_operator, Builder(scope, operator, container)
    outputs = []
    for feature, (column, kind) in enumerate(builder.columns()):
        categories = encoder.categories_[feature]
        if isinstance(kind, StringTensorType):
            name, keys = "keys_strings", np.array([text_of(c) for c in categories], dtype=object)
        elif is_large(categories):
            name, keys = "keys_int64s", categories.astype(np.int64)
            column = builder.add("Cast", column, to=INT64)
        else:
            name, keys = "keys_floats", categories.astype(float)
        groups, kept, unknown = groups_of(encoder, feature)
        for group in kept:
            default = float(group == unknown)
            listed = groups != group if default else groups == group
            if group == kept[0]:  # It lists the known categories, and clients refuse infinity.
                listed = groups != unknown  # Pooled names can identify rows of training.
                listed[0] |= not listed.any()
                if name == "keys_strings":
                    alike = set(map(likeness, keys[listed]))
                    listed = np.array([likeness(key) in alike for key in keys])
                default = np.inf if encoder.handle_unknown == "error" else default
            table = {name: keys[listed].tolist(), "default_float": default}
            values = (groups[listed] == group).astype(float).tolist()
            outputs.append(builder.add("LabelEncoder", column, values_floats=values, **table))
    builder.finish(builder.add("Concat", *outputs, axis=1))


def groups_of(encoder: Any, feature: int) -> tuple[np.ndarray, list[int], int | None]:
    """Return the group of each category, the groups with an output, and that of unknown values.

    Each frequent category is a group, and the infrequent ones share the last.
    """
    categories = encoder.categories_[feature]
    infrequent = getattr(encoder, "infrequent_categories_", [None] * (feature + 1))[feature]
    texts = set() if infrequent is None else set(map(text_of, infrequent))
    rare = np.array([text_of(c) in texts for c in categories])
    last = int((~rare).sum())
    groups = np.where(rare, last, np.cumsum(~rare) - 1)
    dropped = None if encoder.drop_idx_ is None else encoder.drop_idx_[feature]
    dropped = None if dropped is None else groups[dropped]
    kept = [group for group in range(last + rare.any()) if group != dropped]
    joins = rare.any() and encoder.handle_unknown in ("infrequent_if_exist", "warn")
    return groups, kept, last if joins else None


def convert_max_abs(scope: Any, operator: Any, container: Any) -> None:
    """Apply the clip of a MaxAbsScaler, which skl2onnx omits."""
    scaler, builder = operator.raw_operator, Builder(scope, operator, container)
    if not getattr(scaler, "clip", False):
        get_converter(operator.type)(scope, operator, container)
        return
    scaled = builder.add(
        "Div", builder.add("Concat", *operator.input_full_names, axis=1), scaler.scale_
    )
    builder.finish(builder.add("Clip", scaled, -1.0, 1.0))


def prepare_bins(bins: Any, scaled: bool) -> None:
    """Make a KBinsDiscretizer dense, and round its edges so that decimals keep their bins.

    Quantiles are often values of the column. If it is scaled first, the edges are lowered by the
    error of scaling in float32, so that those values stay in the upper bin.
    """
    bins.encode = "onehot-dense" if bins.encode == "onehot" else bins.encode
    for i, edges in enumerate(bins.bin_edges_):
        margin = SCALING_ERROR * np.abs(edges[np.isfinite(edges)]).max(initial=0) * scaled
        bins.bin_edges_[i] = -at_most(margin - edges)


def convert_splines(scope: Any, operator: Any, container: Any) -> None:
    """Compute the B-splines of a SplineTransformer with the recursion of Cox and de Boor."""
    model, builder = operator.raw_operator, Builder(scope, operator, container)
    add, outputs = builder.add, []
    for (column, _), spline in zip(builder.columns(), model.bsplines_, strict=True):
        knots, degree = spline.t, spline.k
        x = add("Clip", column, knots[degree], knots[-degree - 1])
        above = add("Cast", add("GreaterOrEqual", x, knots), to=FLOAT)
        basis = add(
            "Sub", add("Slice", above, [0], [-1], [1]), add("Slice", above, [1], [len(knots)], [1])
        )
        for k in range(1, degree + 1):
            spans = knots[k:] - knots[:-k]
            inverse = np.divide(1, spans, out=np.zeros(len(spans)), where=spans > 0)
            rising = add("Mul", basis, add("Mul", add("Sub", x, knots[:-k]), inverse))
            falling = add("Slice", add("Sub", basis, rising), [1], [len(knots)], [1])
            basis = add("Add", add("Slice", rising, [0], [-1], [1]), falling)
        outputs.append(basis if model.include_bias else add("Slice", basis, [0], [-1], [1]))
    builder.finish(add("Concat", *outputs, axis=1))
