"""Export scikit-learn models and pipelines, including those that end in XGBoost or LightGBM."""

import copy
import re
from functools import partial
from typing import Any

import numpy as np
import onnx
import skl2onnx
from skl2onnx.common._registration import get_converter
from skl2onnx.common.data_types import FloatTensorType, StringTensorType
from skl2onnx.common.exceptions import MissingShapeCalculator
from sklearn.compose import ColumnTransformer, TransformedTargetRegressor
from sklearn.impute import SimpleImputer
from sklearn.pipeline import Pipeline
from sklearn.preprocessing import (
    FunctionTransformer,
    KBinsDiscretizer,
    OneHotEncoder,
    SplineTransformer,
    StandardScaler,
)
from sklearn.tree import BaseDecisionTree

from cerberus_host._export import (
    adapters,
    additive,
    boosters,
    encoders,
    endings,
    ensembles,
    glms,
    offsets,
    probes,
    repairs,
    steps,
    thresholds,
    wrappers,
)
from cerberus_host._export.libraries import OPSET, is_regressor, last_step, parts
from cerberus_host._export.nodes import PRODUCER, attribute
from cerberus_host._export.problem import ExportError
from cerberus_host._export.table import Table, gaps_of, is_text, text_of
from cerberus_host._export.tabulate import Tabulated


def convert(
    model: Any, X: Any, table: Table, by_name: bool = False, binners: tuple[type, ...] = ()
) -> Any:
    """Return the ONNX model. Its inputs are one matrix, or the columns that it reads, by name.

    binners is as in `additive.convert`.
    """
    model = getattr(model, "best_estimator_", model)
    inner = partial(convert, X=X, table=table, by_name=by_name, binners=binners)
    if isinstance(model, offsets.WithOffset):
        named = by_name or isinstance(model.offset, str)
        made = convert(model.model, model.features(X), model.table(X, table), named)
        model.add_to(made.graph)
    elif isinstance(model, glms.GLM):
        made = inner(model.pipeline)
        if model.operator:
            append_operators(made, [(model.operator, None)])
            wrappers.set_numbers(made.graph, made.graph.output[0].name, "mean")
    elif isinstance(model, adapters.WithPoints):
        made = with_operators(inner(model.model))
        probes.check_part(model.model, X, table, made)  # The whole file may be too imprecise.
        endings.to_points(made.graph, model)
    elif isinstance(model, wrappers.Fold):
        made = with_operators(inner(model.model))
        if hasattr(model.calibrator, "X_thresholds_"):  # onnxruntime cannot check the whole file.
            probes.check_part(model.model, X, table, made)
        endings.calibrate(made.graph, model)
    elif found := wrappers.without_threshold(model):
        made = inner(found[0])
        classes = np.asarray(found[0].classes_)
        wrappers.set_outputs(made.graph, made.graph.output[1].name, classes, found[1])
    elif members := wrappers.members(model):
        files = [inner(member) for member, _ in members]
        if len({file.graph.input[0].name in table.inputs for file in files}) > 1:
            files = [inner(member, by_name=True) for member, _ in members]
        weights, classes = [w for _, w in members], getattr(model, "classes_", None)
        made = wrappers.average(files, weights, classes) if len(files) > 1 else files[0]
    else:
        made = additive.convert(model, X, table, binners)
    # The converters need changes to the estimators, which the caller must not see.
    return made or convert_pipeline(copy.deepcopy(model), X, table, by_name)


def with_operators(made: Any) -> Any:
    """Let a file have the standard operators of opset 13, if skl2onnx has declared fewer."""
    versions = {"": 13} | {
        o.domain: o.version for o in made.opset_import if o.domain or o.version > 13
    }
    del made.opset_import[:]
    made.opset_import.extend(onnx.helper.make_opsetid(*item) for item in versions.items())
    return made


def convert_pipeline(model: Any, X: Any, table: Table, by_name: bool) -> Any:
    """Return the ONNX model of a pipeline that skl2onnx converts as a whole, and may change."""
    targets = np.asarray(model.predict(X)).size // len(table) if is_regressor(model) else 1
    inverse: steps.Operators = []
    if isinstance(model, TransformedTargetRegressor):
        model, inverse = model.regressor_, inverse_of(model.transformer_)
    model = boosters.with_encoder(boosters.prepare(model, X, table))
    before, last = wrappers.split(model)
    before = encoders.tabulated(before, X, list(table.inputs))
    model = wrappers.joined(before, last)
    names = column_order(model, table)
    tables = [part for part in parts(before) if isinstance(part, Tabulated)]
    skl2onnx.update_registered_converter(Tabulated, "Tabulated", encoders.declare, encoders.reserve)
    # The converters change estimators, after which they cannot transform rows.
    front = thresholds.Front(copy.deepcopy(before), X, table, names)
    by_name |= bool(tables) or any(map(is_text, table.inputs.values()))
    nones = (gaps_of(X, table) or encoded_gaps(model)) == {"None"}
    for part in parts(model):
        boosters.register(part)
        check_supported(part)
        if isinstance(part, SimpleImputer):  # By default it takes None for a category.
            part.keeps_gaps_ = nones and str(part.missing_values) == "nan"
        if isinstance(part, KBinsDiscretizer) and hasattr(part, "bin_edges_"):
            steps.prepare_bins(part, follows_scaler(part, model))
        if isinstance(part, SplineTransformer):
            skl2onnx.update_registered_converter(
                SplineTransformer, "Splines", steps.declare_width, steps.convert_splines
            )
        if isinstance(part, FunctionTransformer) and part.func is not None:
            # skl2onnx computes the shape only for the identity.
            part.operators_, part.func = repairs.operators_of(part.func), None
        if isinstance(part, ColumnTransformer) and hasattr(part, "transformers_"):
            select_by_position(part)
            by_name = True
    if any(isinstance(p, BaseDecisionTree) or ensembles.reader_of(p) for p in parts(last)):
        skl2onnx.update_registered_converter(
            thresholds.Front, "Front", thresholds.declare_front, thresholds.convert_front
        )
        model = Pipeline([(f"step{i}", step) for i, step in enumerate([*before, front, last])])
    inputs = [(f"column{i}_", type_of(table.inputs.get(name))) for i, name in enumerate(names)]
    try:
        made = skl2onnx.convert_sklearn(
            model,
            initial_types=inputs if by_name else [("x", FloatTensorType([None, len(names)]))],
            target_opset={"": OPSET, "ai.onnx.ml": 3},
            options=without_zipmap(last_step(model)),
            custom_conversion_functions=repairs.CONVERTERS,
            custom_shape_calculators={OneHotEncoder: steps.declare_one_hot},
        )
    except MissingShapeCalculator as err:
        found = re.search(r"(\w+)'>", str(err))
        raise ExportError(
            f"{found[1] if found else 'a step'} cannot be exported, because skl2onnx has no "
            "converter for it; replace it, or if it has no secrets, apply it to X and export the "
            "steps after it"
        ) from err
    widen_codes(made.graph)
    for step in tables:
        encoders.write(made, step, names)
    if not front.width or thresholds.fold(made, front):
        made.producer_name = PRODUCER
    boosters.truncate_codes(made.graph, last, front.width)
    if by_name:
        name_inputs(made.graph, names)
    if targets > 1:
        widen_output(made.graph, targets)
    append_operators(made, inverse)
    return made


def bin_widths(model: Any, X: Any, table: Table) -> dict[str, float]:
    """Return the width of the bins of each column that a pipeline bins on round edges."""
    model = getattr(model, "best_estimator_", model)
    if not any(isinstance(part, KBinsDiscretizer) for part in parts(model)):
        return {}
    front = thresholds.Front(wrappers.split(model)[0], X, table, column_order(model, table))
    return {source.column: source.width for source in front.sources().values() if source.width}


def encoded_gaps(model: Any) -> set[str]:
    """Return the missing values that a model's encoders know as categories, as texts."""
    known = (categories for part in parts(model) for categories in getattr(part, "categories_", ()))
    return {str(c) for categories in known for c in categories if not text_of(c)}


def without_zipmap(last: Any) -> dict[int, dict[str, bool]]:
    """Return the options that make a classifier's probabilities a matrix instead of maps."""
    try:
        allowed = get_converter(skl2onnx.get_model_alias(type(last))).get_allowed_options()
    except RuntimeError:  # The conversion reports an unknown estimator.
        return {}
    return {id(last): {"zipmap": False} if "zipmap" in (allowed or {}) else {}}


def follows_scaler(step: Any, model: Any) -> bool:
    """Report whether a scaler precedes a step in one of a model's pipelines."""
    for pipeline in (part for part in parts(model) if isinstance(part, Pipeline)):
        scaled = False
        for _, own in pipeline.steps:
            if scaled and any(part is step for part in parts(own)):
                return True
            scaled |= type(own).__name__.endswith("Scaler")
    return False


def check_supported(part: Any) -> None:
    """Reject the steps and the settings that no file expresses."""
    name, setting, advice = type(part).__name__, None, None
    if name.startswith(("KNeighbors", "RadiusNeighbors", "KNNImputer")):
        other = "a SimpleImputer" if name == "KNNImputer" else "trees or a linear model"
        raise ExportError(
            f"{name} cannot be exported, because it consists of the training rows, and a Brain "
            f"contains none; use {other}"
        )
    if getattr(part, "stop_words", None) not in (None, "english") and part.ngram_range[1] > 1:
        setting, advice = "n-grams and a list of stop_words", "use max_df in place of the list"
    elif isinstance(part, SplineTransformer) and part.extrapolation != "constant":
        setting, advice = f"extrapolation={part.extrapolation!r}", 'train it with "constant"'
    if setting:
        raise ExportError(f"skl2onnx cannot export {name} with {setting}; {advice}")


def select_by_position(columns: ColumnTransformer) -> None:
    """Replace names, masks and slices of columns with positions, which skl2onnx always reads."""
    positions = columns._transformer_to_input_indices
    for i, (name, step, _) in enumerate(columns.transformers_):
        # A Tabulated reads the inputs itself, which skl2onnx would try to join.
        alone = isinstance(step[0] if isinstance(step, Pipeline) else step, Tabulated)
        columns.transformers_[i] = (
            name,
            step,
            list(map(int, positions[name]))[: 1 if alone else None],
        )


def column_order(model: Any, table: Table) -> list[str]:
    """Return the columns in training order. A ColumnTransformer accepts them in any order."""
    while isinstance(model, Pipeline):
        model = model[0]
    if not isinstance(model, ColumnTransformer):
        return list(table.inputs)
    trained = list(getattr(model, "feature_names_in_", []))
    return trained if set(trained) & set(table.inputs) else list(table.inputs)


def type_of(column: np.ndarray | None) -> Any:
    """Return the ONNX type of a column. X may lack a column that the model drops."""
    numbers = column is not None and not is_text(column)
    return FloatTensorType([None, 1]) if numbers else StringTensorType([None, 1])


def name_inputs(graph: Any, names: list[str]) -> None:
    """Give the inputs the names of their columns, and remove those that no node reads."""
    # A column may have the name of another tensor, such as "label".
    onnx.compose.add_prefix_graph(graph, "model/", rename_nodes=False, inplace=True)
    original = {value.name: name for value, name in zip(graph.input, names, strict=True)}
    used = {name for node in graph.node for name in node.input}
    for value in list(graph.input):
        if value.name in used:
            value.name = original[value.name]
        else:
            graph.input.remove(value)
    for node in graph.node:
        node.input[:] = [original.get(name, name) for name in node.input]


def widen_codes(graph: Any) -> None:
    """Make the inputs that only hold codes float64, if float32 cannot represent all codes."""
    names = "cats_int64s", "keys_int64s"
    codes = [code for node in graph.node for name in names for code in attribute(node, name) or ()]
    if all(abs(code) <= 2**24 for code in codes):
        return

    def only_cast(tensor: str) -> bool:
        return all(
            only_cast(node.output[0])
            if node.op_type == "Gather"
            else node.op_type == "Cast" and attribute(node, "to") == onnx.TensorProto.INT64
            for node in graph.node
            if tensor in node.input
        )

    for value in graph.input:
        if value.type.tensor_type.elem_type == onnx.TensorProto.FLOAT and only_cast(value.name):
            value.type.tensor_type.elem_type = onnx.TensorProto.DOUBLE


def widen_output(graph: Any, targets: int) -> None:
    """Give a regression one column for each target. skl2onnx often declares a single column."""
    output = graph.output[0]
    output.type.tensor_type.shape.dim[-1].dim_value = targets
    last = next(node for node in graph.node if output.name in node.output)
    if last.op_type == "Reshape":
        last.input[1] = f"{output.name}/shape"
        graph.initializer.append(
            onnx.numpy_helper.from_array(np.array([-1, targets], np.int64), last.input[1])
        )


def inverse_of(transformer: Any) -> steps.Operators:
    """Return the operators that undo the transformation of a target."""
    if isinstance(transformer, FunctionTransformer):
        return repairs.operators_of(transformer.inverse_func)
    if isinstance(transformer, StandardScaler) and transformer.with_mean and transformer.with_std:
        return [("Mul", transformer.scale_), ("Add", transformer.mean_)]
    raise ExportError(
        f"a target that is transformed by {type(transformer).__name__} cannot be exported; "
        "use func=np.log1p or a StandardScaler, or export regressor_ and transform its answers"
    )


def append_operators(made: Any, operators: steps.Operators) -> None:
    """Apply element-wise operators to the output of a regression."""
    output = made.graph.output[0]
    for operator, constant in operators:
        inputs, output.name = [output.name], f"{output.name}/{operator}"
        if constant is not None:
            inputs.append(f"{output.name}/constant")
            value = np.array(constant, np.float32, ndmin=1)
            made.graph.initializer.append(onnx.numpy_helper.from_array(value, inputs[1]))
        made.graph.node.append(onnx.helper.make_node(operator, inputs, [output.name]))
    if operators and all(opset.domain for opset in made.opset_import):
        made.opset_import.append(onnx.helper.make_opsetid("", OPSET))
