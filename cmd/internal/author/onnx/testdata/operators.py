"""Writes operators.jsonl: one small model a line, with inputs and the answers of onnxruntime.

Needs the packages onnx and onnxruntime. Call it as: python operators.py > operators.jsonl
"""

import json
import math
from typing import Any

import numpy as np
import onnx
import onnxruntime
from onnx import TensorProto, helper

Array = np.ndarray[Any, Any]
RANDOM = np.random.default_rng(7)


def numbers(*shape: int, low: float = -2, high: float = 2) -> Array:
    """Numbers with few digits, so that the file stays short."""
    return np.round(RANDOM.uniform(low, high, shape), 2).astype(np.float32)


def whole(*values: int) -> Array:
    """A list of integers, such as axes."""
    return np.array(values, np.int64)


def texts(*values: str) -> Array:
    """A column of texts."""
    return np.array(values, object).reshape(-1, 1)


def plain(value: Array) -> dict[str, Any]:
    """A tensor as JSON."""
    value = np.asarray(value)
    if value.dtype == object or value.dtype.kind in "US":
        return {"type": TensorProto.STRING, "shape": value.shape, "texts": value.flatten().tolist()}
    kind = helper.np_dtype_to_tensor_dtype(value.dtype)
    values = [short(v) for v in value.flatten().tolist()]
    return {"type": kind, "shape": value.shape, "values": values}


def short(value: float) -> float | int | None:
    """Seven digits of a number; null for NaN."""
    if isinstance(value, (bool, int)):
        return int(value)
    if math.isnan(value):
        return None
    return float(f"{value:.7g}")


def case(op: str, *inputs: Array | None, version: int = 18, domain: str = "", outputs: int = 1,
         fixed: int = 99, **attributes: Any) -> None:
    """Prints one model. Inputs from number `fixed` on are constants of the file."""
    names = ["" if x is None else f"i{k}" for k, x in enumerate(inputs)]
    outs = [f"o{k}" for k in range(outputs)]
    node = helper.make_node(op, names, outs, domain=domain, **attributes)
    given = {n: np.asarray(x) for n, x in zip(names, inputs) if x is not None}
    graph = helper.make_graph(
        [node], "g",
        [helper.make_tensor_value_info(n, plain(x)["type"], x.shape) for n, x in given.items()],
        [helper.make_empty_tensor_value_info(o) for o in outs])
    sets = [helper.make_opsetid("", version), helper.make_opsetid("ai.onnx.ml", 3)]
    if domain == "com.microsoft":
        sets.append(helper.make_opsetid(domain, 1))
    if domain == "ai.onnx.ml" and version > 18:
        sets[1] = helper.make_opsetid(domain, 5)
    model = helper.make_model(graph, opset_imports=sets, ir_version=9)
    session = onnxruntime.InferenceSession(model.SerializeToString(), providers=["CPUExecutionProvider"])
    answer = session.run(None, given)
    print(json.dumps({
        "op": op, "domain": domain, "version": version, "fixed": fixed,
        "attributes": {k: attribute(v) for k, v in attributes.items()},
        "inputs": [None if x is None else plain(x) for x in inputs],
        "outputs": [plain(y) for y in answer],
    }, separators=(",", ":")))


def attribute(value: Any) -> Any:
    """An attribute as JSON; a tensor with its type, and null for NaN."""
    if isinstance(value, float) and math.isnan(value):
        return None
    if isinstance(value, onnx.TensorProto):
        return plain(onnx.numpy_helper.to_array(value))
    return value


def curves() -> None:
    """Functions of each element."""
    x = numbers(2, 4, high=3)
    for op in ("Relu Sigmoid Tanh Erf Exp Abs Neg Floor Ceil Sign Softplus Softsign Elu Selu Celu "
               "LeakyRelu HardSigmoid HardSwish Mish ThresholdedRelu Sin Cos Tan Atan Sinh Cosh Asinh "
               "Identity Reciprocal Round IsNaN IsInf Shrink").split():
        case(op, x)
    for op in ("Log", "Sqrt", "Acosh"):
        case(op, numbers(5, low=1, high=4))
    for op in ("Acos", "Asin", "Atanh"):
        case(op, numbers(5, low=-0.9, high=0.9))
    case("Elu", x, alpha=0.5)
    case("LeakyRelu", x, alpha=0.3)
    case("HardSigmoid", x, alpha=0.3, beta=0.4)
    case("Shrink", x, lambd=0.6, bias=0.1)
    case("Gelu", x, version=20)
    case("Gelu", x, version=20, approximate="tanh")
    case("Gelu", x, domain="com.microsoft")
    case("PRelu", numbers(2, 3, 2), numbers(3, 1))
    case("Clip", x, np.float32(-1), np.float32(0.5))
    case("Clip", x, None, np.float32(0.5))
    case("Clip", x, version=6, min=-0.5, max=1.0)
    case("Cast", x, to=TensorProto.INT64)
    case("Cast", x, to=TensorProto.BOOL)
    case("Cast", whole(3, -4, 0), to=TensorProto.FLOAT)
    case("Cast", whole(3, -4, 0), to=TensorProto.STRING)
    case("Cast", texts("1.5", "-2"), to=TensorProto.FLOAT)
    case("Not", np.array([True, False]))


def pairs() -> None:
    """Operators of two and more inputs, with shapes that are stretched."""
    shapes = [((2, 3), (2, 3)), ((2, 3), (3,)), ((2, 3), (2, 1)), ((2, 1, 3), (4, 1)), ((), (2, 2)),
              ((2, 3, 2, 2), (3, 1, 1)), ((1, 2), (3, 1))]
    for a, b in shapes:
        for op in ("Add", "Sub", "Mul", "Div"):
            case(op, numbers(*a), numbers(*b, low=0.5))
    a, b = numbers(2, 3), numbers(3)
    for op in ("Less", "LessOrEqual", "Greater", "GreaterOrEqual", "Equal"):
        case(op, a, np.array([a[0, 0], 0, 1], np.float32))
    case("Equal", texts("a", "b"), texts("a", "c"), version=19)
    for op in ("And", "Or", "Xor"):
        case(op, a > 0, b > 0)
    case("Pow", a, np.float32(2))
    case("Pow", numbers(4, low=0.1), numbers(4))
    case("Mod", a, numbers(2, 3, low=0.5), fmod=1)
    case("Mod", whole(5, -5, 5, -5), whole(3, 3, -3, -3))
    case("Div", whole(7, -7, 9), whole(2, 2, 3))
    case("Where", a > 0, a, b)
    case("Where", np.array([[True], [False]]), texts("a", "b"), texts("c", "d"))
    for op in ("Sum", "Mean", "Max", "Min"):
        case(op, a, b, numbers(2, 1))


def products() -> None:
    """Matrices and convolutions."""
    for a, b in [((2, 3), (3, 4)), ((5, 9), (9, 11)), ((3,), (3, 2)), ((2, 3), (3,)), ((2, 4, 3), (3, 9)),
                 ((2, 1, 4, 3), (5, 3, 2)), ((2, 4, 3), (2, 3, 2)), ((3,), (3,))]:
        case("MatMul", numbers(*a), numbers(*b))
    case("Gemm", numbers(2, 3), numbers(4, 3), numbers(4), transB=1, fixed=1)
    case("Gemm", numbers(3, 2), numbers(3, 4), numbers(1, 4), transA=1, alpha=0.5, beta=2.0)
    case("Gemm", numbers(2, 3), numbers(3, 4))
    x = numbers(2, 4, 6, 5)
    case("Conv", x, numbers(3, 4, 3, 2), numbers(3))
    case("Conv", x, numbers(3, 4, 3, 3), pads=[1, 0, 2, 1], strides=[2, 1], dilations=[1, 2])
    case("Conv", x, numbers(8, 1, 3, 3), numbers(8), group=4, auto_pad="SAME_UPPER", strides=[2, 2])
    case("Conv", numbers(2, 3, 7), numbers(2, 3, 3), pads=[1, 1])
    case("Conv", numbers(1, 2, 4, 3, 3), numbers(2, 2, 2, 2, 2))
    case("AveragePool", x, kernel_shape=[2, 2], strides=[2, 2])
    case("AveragePool", x, kernel_shape=[3, 3], pads=[1, 1, 1, 1])
    case("AveragePool", x, kernel_shape=[3, 3], pads=[1, 1, 1, 1], count_include_pad=1)
    case("AveragePool", x, kernel_shape=[3, 3], strides=[2, 2], ceil_mode=1, version=19)
    case("AveragePool", x, kernel_shape=[3, 3], strides=[2, 2], pads=[1, 1, 1, 1], ceil_mode=1,
         count_include_pad=1, version=19)
    case("MaxPool", x, kernel_shape=[2, 3], strides=[2, 1], pads=[0, 1, 0, 1])
    case("MaxPool", x, kernel_shape=[3, 3], strides=[2, 2], ceil_mode=1)
    case("GlobalAveragePool", x)
    case("GlobalMaxPool", x)
    case("BatchNormalization", x, numbers(4), numbers(4), numbers(4), numbers(4, low=0.5))
    case("BatchNormalization", numbers(3, 4), numbers(4), numbers(4), numbers(4), numbers(4, low=0.5),
         epsilon=0.1)
    case("InstanceNormalization", x, numbers(4), numbers(4), epsilon=0.01)
    case("LayerNormalization", numbers(2, 3, 4), numbers(4), numbers(4))


def reductions() -> None:
    """Operators along an axis."""
    x = numbers(2, 3, 4)
    for op in "Sum Mean Max Min Prod SumSquare L1 L2 LogSumExp".split():
        case("Reduce" + op, x, axes=[1], version=11)
        case("Reduce" + op, x, whole(0, -1), keepdims=0, fixed=1)
        case("Reduce" + op, x)
    case("ReduceLogSum", numbers(2, 3, low=0.1), whole(1), fixed=1)
    case("ReduceSum", x, noop_with_empty_axes=1)
    for op in ("Softmax", "LogSoftmax", "Hardmax"):
        case(op, x)
        case(op, x, axis=1)
        case(op, x, axis=1, version=11)
        case(op, x, version=11)
    for op in ("ArgMax", "ArgMin"):
        case(op, x, axis=2)
        case(op, x, keepdims=0)
    case("ArgMax", np.array([[1, 2, 2], [3, 3, 1]], np.float32), axis=1, select_last_index=1)
    case("TopK", x, whole(2), outputs=2, fixed=1)
    case("TopK", x, whole(1), outputs=2, fixed=1, axis=1, largest=0)
    case("CumSum", x, np.array(1))
    case("CumSum", x, np.array(-1), exclusive=1, reverse=1)
    case("LpNormalization", x, axis=1, p=1)


def layouts() -> None:
    """Operators that move elements."""
    x = numbers(2, 3, 4)
    case("Reshape", x, whole(0, -1), fixed=1)
    case("Reshape", x, whole(4, 3, 2), fixed=1)
    case("Flatten", x)
    case("Flatten", x, axis=2)
    case("Flatten", x, axis=-1)
    case("Transpose", x)
    case("Transpose", x, perm=[1, 0, 2])
    case("Squeeze", numbers(2, 1, 3, 1))
    case("Squeeze", numbers(2, 1, 3, 1), whole(-1), fixed=1)
    case("Squeeze", numbers(2, 1, 3, 1), axes=[1], version=11)
    case("Unsqueeze", x, whole(0, 4), fixed=1)
    case("Unsqueeze", x, axes=[1], version=11)
    case("Concat", x, numbers(2, 1, 4), axis=1)
    case("Concat", texts("a", "b"), texts("c", "d"), axis=-1)
    case("Split", x, whole(1, 3), axis=2, outputs=2, fixed=1)
    case("Split", x, axis=2, outputs=2, num_outputs=2)
    case("Split", x, axis=2, outputs=2, split=[3, 1], version=11)
    case("Slice", x, whole(1), whole(2**62), whole(2), whole(2), fixed=1)
    case("Slice", x, whole(-1, 0), whole(-100, -1), whole(1, 2), whole(-1, 1), fixed=1)
    case("Slice", x, whole(0, 1), whole(1, 2), fixed=1)
    case("Slice", x, starts=[1], ends=[3], axes=[2], version=9)
    case("Gather", x, np.array(1), axis=1)
    case("Gather", x, np.array([[0, -1], [2, 1]]), axis=2)
    case("GatherElements", x, np.array([[[0, -1], [2, 1]]]), axis=2)
    case("Expand", numbers(3, 1), whole(2, 1, 4), fixed=1)
    case("Tile", numbers(2, 3), whole(2, 2), fixed=1)
    case("Pad", x, whole(0, 1, 0, 0, 0, 2), np.float32(7), fixed=1)
    case("Pad", x, whole(0, 1, 2, 0, 1, 1), mode="reflect", fixed=1)
    case("Pad", x, whole(0, 1, 2, 0, 1, 1), mode="edge", fixed=1)
    case("Pad", x, whole(0, -1, 0, 0, 0, 0), fixed=1)
    case("Pad", x, whole(1, 2), None, whole(-1), fixed=1)
    case("Pad", x, pads=[0, 1, 0, 0, 0, 2], value=1.5, version=10)
    case("Shape", x)
    case("Shape", x, start=1)
    case("Size", x)
    case("ConstantOfShape", whole(2, 2), value=helper.make_tensor("v", TensorProto.FLOAT, [1], [3]))
    case("Range", np.float32(1), np.float32(2.6), np.float32(0.5))
    case("Range", np.array(5), np.array(0), np.array(-2))


def recurrents() -> None:
    """Layers with a state, over 3 steps of 2 rows."""
    for op, gates in (("RNN", 1), ("GRU", 3), ("LSTM", 4)):
        for directions, name in ((1, "forward"), (1, "reverse"), (2, "bidirectional")):
            case(op, numbers(3, 2, 4), numbers(directions, gates * 3, 4), numbers(directions, gates * 3, 3),
                 numbers(directions, gates * 6), None, numbers(directions, 2, 3), hidden_size=3,
                 direction=name, outputs=2)
    case("GRU", numbers(3, 2, 4), numbers(1, 9, 4), numbers(1, 9, 3), numbers(1, 18), hidden_size=3,
         linear_before_reset=1, outputs=2)
    case("RNN", numbers(3, 2, 4), numbers(1, 3, 4), numbers(1, 3, 3), hidden_size=3, activations=["Relu"],
         outputs=2)


def classics() -> None:
    """Operators of ai.onnx.ml."""
    ml = "ai.onnx.ml"
    x = numbers(4, 3)
    case("Scaler", x, domain=ml, offset=[0.5, 1.0, 2.0], scale=[2.0, 1.0, 0.5])
    case("Scaler", x, domain=ml, offset=[0.5], scale=[2.0])
    case("Binarizer", x, domain=ml, threshold=0.5)
    for norm in ("L1", "L2", "MAX"):
        case("Normalizer", np.abs(x), domain=ml, norm=norm)
    case("Imputer", np.array([[1, np.nan], [np.nan, 2]], np.float32), domain=ml,
         imputed_value_floats=[5.0, 6.0], replaced_value_float=float("nan"))
    case("Imputer", np.array([[1, 0], [0, 2]], np.float32), domain=ml, imputed_value_floats=[5.0],
         replaced_value_float=0.0)
    case("ArrayFeatureExtractor", x, whole(2, 0), domain=ml)
    case("LabelEncoder", texts("a", "b", "x"), domain=ml, keys_strings=["a", "b"], values_int64s=[4, 5],
         default_int64=9)
    case("LabelEncoder", whole(1, 2, 3), domain=ml, keys_int64s=[1, 2], values_strings=["a", "b"])
    case("LabelEncoder", whole(1, 2, 3), domain=ml, keys_int64s=[1, 2], values_floats=[0.5, 2.5],
         default_float=-1.0)
    case("OneHotEncoder", texts("a", "b", "x"), domain=ml, cats_strings=["b", "a"])
    case("OneHotEncoder", whole(1, 2, 3), domain=ml, cats_int64s=[3, 1])
    case("FeatureVectorizer", x, numbers(4, 2), domain=ml, inputdimensions=[3, 2])
    for post in ("NONE", "LOGISTIC", "SOFTMAX"):
        case("LinearClassifier", x, domain=ml, outputs=2, coefficients=numbers(9).tolist(),
             intercepts=[0.1, 0.2, 0.3], classlabels_strings=["a", "b", "c"], post_transform=post)
        case("LinearRegressor", x, domain=ml, coefficients=numbers(6).tolist(), intercepts=[0.1, 0.2],
             targets=2)
    for post in ("NONE", "LOGISTIC"):
        case("LinearClassifier", x, domain=ml, outputs=2, coefficients=numbers(3).tolist(), intercepts=[0.1],
             classlabels_ints=[3, 4], post_transform=post)
    for kernel in ("LINEAR", "RBF", "POLY", "SIGMOID"):
        case("SVMRegressor", x, domain=ml, coefficients=[0.5, -1.0, 0.7, 0.2], kernel_type=kernel,
             kernel_params=[0.3, 0.2, 2.0], n_supports=4, rho=[0.4], support_vectors=numbers(12).tolist())
        case("SVMClassifier", x, domain=ml, outputs=2, classlabels_ints=[0, 1, 2], kernel_type=kernel,
             coefficients=numbers(10).tolist(), kernel_params=[0.3, 0.2, 2.0], rho=[0.1, 0.2, -0.1],
             support_vectors=numbers(15).tolist(), vectors_per_class=[2, 1, 2], prob_a=[-1.0, -2.0, -1.5],
             prob_b=[0.1, 0.0, -0.1])


def text() -> None:
    """Operators for texts."""
    lines = np.array(["The cat, the dog", "A dog", ""], object)
    case("StringNormalizer", lines, case_change_action="UPPER", locale="C")
    case("StringNormalizer", np.array(["The", "cat"], object), case_change_action="LOWER", locale="C",
         stopwords=["the"])
    case("Tokenizer", lines, domain="com.microsoft", tokenexp="[a-zA-Z]+", mark=0, mincharnum=1, pad_value="#")
    case("Tokenizer", lines, domain="com.microsoft", separators=[" "], mark=1, mincharnum=2, pad_value="#")
    words = np.array([["a", "b", "a", "c"], ["b", "c", "#", "#"]], object)
    for mode in ("TF", "IDF", "TFIDF"):
        case("TfIdfVectorizer", words, mode=mode, min_gram_length=1, max_gram_length=2, max_skip_count=0,
             ngram_counts=[0, 3], ngram_indexes=[0, 2, 1, 3, 4], pool_strings=["a", "b", "c", "a", "b", "b", "c"],
             weights=[1.0, 2.0, 3.0, 4.0, 5.0])
    case("TfIdfVectorizer", words, mode="TF", min_gram_length=2, max_gram_length=2, max_skip_count=1,
         ngram_counts=[0, 3], ngram_indexes=[0, 2, 1, 3, 4], pool_strings=["a", "b", "c", "a", "b", "b", "c"])


def rare() -> None:
    """Forms that few exporters write."""
    ml = "ai.onnx.ml"
    x = numbers(2, 5)
    case("CategoryMapper", texts("a", "b", "x"), domain=ml, cats_strings=["b", "a"], cats_int64s=[7, 3],
         default_int64=9)
    case("CategoryMapper", whole(3, 7, 0), domain=ml, cats_strings=["b", "a"], cats_int64s=[7, 3],
         default_string="none")
    case("FeatureVectorizer", x, numbers(2, 2), domain=ml, inputdimensions=[3, 4])
    case("LabelEncoder", whole(1, 2), domain=ml, keys_int64s=[1, 1], values_int64s=[4, 5])
    case("OneHotEncoder", np.array([1.7, -0.5], np.float32), domain=ml, cats_int64s=[0, 1])
    for mode in ("wrap", "reflect", "edge"):
        case("Pad", x, whole(0, -1, 0, 2), mode=mode, fixed=1, version=19)
    case("Cast", texts("1.7", "-2"), to=TensorProto.INT64)
    case("Pow", whole(2, 3), np.float32(0.5))
    case("ReduceMean", whole(1, 2, 2))
    case("Tokenizer", np.array(["abc"], object), domain="com.microsoft", tokenexp="a|ab", mark=0,
         mincharnum=1, pad_value="#")
    case("SVMClassifier", x, domain=ml, outputs=2, classlabels_ints=[0, 1], kernel_type="LINEAR",
         coefficients=[1.0, -1.0], kernel_params=[0.3, 0.2, 2.0], rho=[0.1],
         support_vectors=numbers(10).tolist(), vectors_per_class=[1, 1])


if __name__ == "__main__":
    for group in (curves, pairs, products, reductions, layouts, recurrents, classics, text, rare):
        group()
