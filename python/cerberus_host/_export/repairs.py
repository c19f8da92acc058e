"""Wrap the converters of skl2onnx whose nodes do not compute what scikit-learn does."""

import re
from collections.abc import Callable
from numbers import Real
from typing import Any

import numpy as np
import onnx
from skl2onnx.common._registration import get_converter
from skl2onnx.common.data_types import StringTensorType
from skl2onnx.operator_converters.common import concatenate_variables
from sklearn import ensemble, tree
from sklearn.feature_extraction import text
from sklearn.impute import SimpleImputer
from sklearn.preprocessing import FunctionTransformer, MaxAbsScaler, OneHotEncoder, OrdinalEncoder

from cerberus_host._export import boosters, ensembles, steps
from cerberus_host._export.builder import Builder
from cerberus_host._export.nodes import attribute, set_attribute
from cerberus_host._export.problem import ExportError
from cerberus_host._export.steps import FUNCTIONS, Operators
from cerberus_host._export.table import text_of


def operators_of(function: Any) -> Operators:
    """Return the operators that compute a NumPy function."""
    if function not in FUNCTIONS:
        raise ExportError(
            f"the function {getattr(function, '__name__', function)} cannot be exported; apply it "
            "to X and export the steps after it, so that clients send its columns or compute them "
            f"with formulas=; or use NumPy's {', '.join(f.__name__ for f in FUNCTIONS)}"
        )
    return FUNCTIONS[function]


def convert(scope: Any, operator: Any, container: Any, kind: str = "") -> list[Any]:
    """Run skl2onnx's own converter, and return the added nodes whose type starts with kind."""
    first = len(container.nodes)
    get_converter(operator.type)(scope, operator, container)
    return [node for node in container.nodes[first:] if node.op_type.startswith(kind)]


def convert_trees(scope: Any, operator: Any, container: Any) -> None:
    """Record the branch that a missing value takes and the covers, which skl2onnx omits."""
    model = operator.raw_operator
    trees = [estimator.tree_ for estimator in getattr(model, "estimators_", [model])]
    # The import takes a cover of 1 in all leaves for none, but a fully grown tree has just that.
    covers = [2 * tree.weighted_n_node_samples for tree in trees]

    for node in convert(scope, operator, container, "TreeEnsemble"):
        ids = attribute(node, "nodes_treeids"), attribute(node, "nodes_nodeids")
        places = list(zip(*ids, strict=True))
        set_attribute(node, "nodes_hitrates", [float(covers[t][n]) for t, n in places])

        # Before version 1.3, scikit-learn's trees reject missing values.
        if hasattr(trees[0], "missing_go_to_left"):
            left = [tree.missing_go_to_left for tree in trees]
            gaps = [int(left[t][n]) for t, n in places]
            set_attribute(node, "nodes_missing_value_tracks_true", gaps)


def convert_imputer(scope: Any, operator: Any, container: Any) -> None:
    """State the missing value in the column's type. ONNX has no missing string but the empty."""
    model = operator.raw_operator
    missing = model.missing_values
    if isinstance(operator.inputs[0].type, StringTensorType):
        if getattr(model, "keeps_gaps_", False):
            builder = Builder(scope, operator, container)
            builder.finish(builder.add("Concat", *operator.input_full_names, axis=1))
            return
        model.missing_values = missing if isinstance(missing, str) else ""
        model.statistics_ = np.array([str(v) for v in model.statistics_], dtype=object)
    else:
        model.missing_values = float(missing) if isinstance(missing, Real) else np.nan
    model.fill_value = None  # It is in statistics_ too.
    convert(scope, operator, container)


def convert_one_hot(scope: Any, operator: Any, container: Any) -> None:
    """Make the category of missing strings the empty string; skl2onnx writes "nan" or "None"."""
    model = operator.raw_operator
    if not steps.is_plain(model):
        steps.convert_one_hot(scope, operator, container)
        return
    nodes = convert(scope, operator, container, "OneHotEncoder")
    for node, categories in zip(nodes, model.categories_, strict=True):
        if keys := attribute(node, "cats_strings"):
            gone = {str(c).encode() for c in categories if not text_of(c)}
            set_attribute(node, "cats_strings", [b"" if key in gone else key for key in keys])


def convert_ordinal(scope: Any, operator: Any, container: Any) -> None:
    """Give missing and unknown categories the codes that the encoder gives them."""
    model = operator.raw_operator
    nodes = convert(scope, operator, container, "LabelEncoder")
    rare = getattr(model, "infrequent_categories_", [None] * len(nodes))
    for node, categories, infrequent in zip(nodes, model.categories_, rare, strict=True):
        keys = [text_of(c) for c in categories]
        # skl2onnx applies the infrequent categories of an input's first column to all its columns.
        pooled = set() if infrequent is None else set(map(text_of, infrequent))
        frequent = {key: i for i, key in enumerate(k for k in keys if k not in pooled)}
        last = sum(1 for key in frequent if key)
        codes = [frequent.get(key, last) for key in keys]
        missing = model.encoded_missing_value
        values = [float(code if key else missing) for key, code in zip(keys, codes, strict=True)]
        if attribute(node, "keys_strings"):
            set_attribute(node, "keys_strings", keys)
        set_attribute(node, "values_int64s", None)
        set_attribute(node, "default_int64", None)
        set_attribute(node, "values_floats", values)
        unknown = np.nan if model.unknown_value is None else model.unknown_value
        set_attribute(node, "default_float", float(unknown))


def convert_function(scope: Any, operator: Any, container: Any) -> None:
    """Apply the operators of a FunctionTransformer; skl2onnx converts only the identity."""
    if not hasattr(operator.raw_operator, "operators_"):
        convert(scope, operator, container)
        return
    name = concatenate_variables(scope, operator.inputs, container)
    for kind, constant in operator.raw_operator.operators_:
        inputs, name = [name], scope.get_unique_variable_name(kind)
        if constant is not None:
            inputs.append(scope.get_unique_variable_name("constant"))
            container.add_initializer(inputs[1], onnx.TensorProto.FLOAT, [1], [constant])
        container.add_node(kind, inputs, name, name=scope.get_unique_operator_name(kind))
    container.add_node("Identity", name, operator.output_full_names)


def convert_text(scope: Any, operator: Any, container: Any) -> None:
    """Convert one stage of a vectorizer. skl2onnx splits a TfidfVectorizer into both."""
    stages = {"SklearnCountVectorizer": convert_counts, "SklearnTfidfTransformer": convert_tfidf}
    stages.get(operator.type, convert)(scope, operator, container)


def convert_counts(scope: Any, operator: Any, container: Any) -> None:
    r"""Find words in every script. In ONNX's regular expressions, \w matches only ASCII."""
    model = operator.raw_operator
    stop_words = model.get_stop_words() or ()
    model.stop_words_, model.stop_words = set(), None  # They are not in the vocabulary.
    (tokenizer,) = convert(scope, operator, container, "Tokenizer")
    if model.analyzer == "word" and model.ngram_range[1] > 1:
        # An n-gram spans stop words, which no operator removes. The importer infers them.
        tokenizer.doc_string = " ".join(sorted(stop_words))
    words = WORDS.fullmatch(model.token_pattern or "")
    if words and model.analyzer == "word":
        least = len(words["run"]) // len(r"\w") - 1 + int(words["least"] or 1)
        set_attribute(tokenizer, "tokenexp", rf"[\pL\pN_]{{{least},}}")
    elif model.token_pattern == "[a-zA-Z0-9_]+" and model.analyzer == "word":
        # The importer takes this spelling for skl2onnx's replacement of the default pattern.
        set_attribute(tokenizer, "tokenexp", "[0-9A-Za-z_]+")


def convert_tfidf(scope: Any, operator: Any, container: Any) -> None:
    """Compute sublinear_tf as 1 + ln(n), which is ln(max(e n, 1)); skl2onnx writes ln(n + 1)."""
    for node in convert(scope, operator, container, "Add"):
        e, product = scope.get_unique_variable_name("e"), scope.get_unique_variable_name("product")
        container.add_initializer(e, onnx.TensorProto.FLOAT, [1], [np.e])
        container.add_node("Mul", [node.input[0], e], product)
        node.op_type, node.input[0] = "Max", product


# The token patterns that match whole words with a minimum length, such as the default.
WORDS = re.compile(r"(\(\?u\))?(\\b)?(?P<run>(\\w)+)(\+|\{(?P<least>\d+),\})(\\b)?")

# The converters that replace those of skl2onnx.
CONVERTERS: dict[type, Callable[[Any, Any, Any], None]] = {
    FunctionTransformer: convert_function,
    SimpleImputer: convert_imputer,
    MaxAbsScaler: steps.convert_max_abs,
    OneHotEncoder: convert_one_hot,
    OrdinalEncoder: convert_ordinal,
    text.CountVectorizer: convert_text,
    text.TfidfTransformer: convert_text,
    text.TfidfVectorizer: convert_text,
    tree.DecisionTreeClassifier: convert_trees,
    tree.DecisionTreeRegressor: convert_trees,
    tree.ExtraTreeClassifier: convert_trees,
    tree.ExtraTreeRegressor: convert_trees,
    ensemble.ExtraTreesClassifier: convert_trees,
    ensemble.ExtraTreesRegressor: convert_trees,
    ensemble.RandomForestClassifier: convert_trees,
    ensemble.RandomForestRegressor: convert_trees,
    **dict.fromkeys((*ensembles.HISTOGRAMS, *ensembles.GRADIENTS), boosters.convert),
}
