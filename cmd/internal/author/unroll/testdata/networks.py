"""Write small networks with random weights, each with rows and onnxruntime's outputs for them."""

import numpy as np
import onnxruntime
from onnx import TensorProto, helper, numpy_helper

random = np.random.default_rng(1)
nodes, constants = [], []


def op(kind, *inputs, outputs=1, **attributes):
    """Add a node. Inputs other than names become constants."""
    names = []
    for value in inputs:
        if not isinstance(value, str):
            constants.append(numpy_helper.from_array(np.array(value), f"c{len(constants)}"))
        names.append(value if isinstance(value, str) else constants[-1].name)
    made = [f"t{len(nodes)}.{i}" for i in range(outputs)]
    nodes.append(helper.make_node(kind, names, made, **attributes))
    return made[0] if outputs == 1 else made


def weights(*shape, size=0.4):
    """Return random weights."""
    return random.normal(0, size, shape).astype("f")


def conv(x, *shape, **attributes):
    """Add a convolution."""
    size = np.prod(shape[1:]) ** -0.5
    return op("Conv", x, weights(*shape, size=size), weights(shape[0], size=0.1), **attributes)


def recurrent(kind, x, width, directions=1, **attributes):
    """Add a recurrent node with three units and initial states."""
    rows, states = {"RNN": (3, 1), "GRU": (9, 1), "LSTM": (12, 2)}[kind]
    inputs = [weights(directions, rows, n) for n in (width, 3)] + [weights(directions, 2 * rows)]
    inputs += ["", *(weights(directions, 1, 3) for _ in range(states))]
    return op(kind, x, *inputs, outputs=1 + states, hidden_size=3, **attributes)


def evaluate(y, shape, rows):
    """Return the model with the output y, and its results."""
    x = helper.make_tensor_value_info("x", TensorProto.FLOAT, [1, *shape])
    y = helper.make_tensor_value_info(y, TensorProto.FLOAT, [1, None])
    graph = helper.make_graph(nodes, "g", [x], [y], constants)
    model = helper.make_model(graph, ir_version=9, opset_imports=[helper.make_opsetid("", 19)])
    session = onnxruntime.InferenceSession(model.SerializeToString())
    return model, np.array([session.run(None, {"x": r.reshape(1, *shape)})[0][0] for r in rows])


def write(name, shape, *tensors):
    """Finish a network with a dense layer over the tensors, and write its files."""
    rows = random.integers(-2, 3, (36, np.prod(shape))).astype("f")
    y = op("Concat", *(op("Reshape", t, [1, -1]) for t in tensors), axis=1)
    width = evaluate(y, shape, rows)[1].shape[1]
    model, results = evaluate(op("Gemm", y, weights(1, width), weights(1), transB=1), shape, rows)
    with open(f"{name}.onnx", "wb") as file:
        file.write(model.SerializeToString())
    header = ",".join([*(f"x{i}" for i in range(rows.shape[1])), "y"])
    np.savetxt(f"{name}.csv", np.hstack([rows, results]), "%.7g", ",", header=header, comments="")
    nodes.clear()
    constants.clear()


def images():
    """Write the convolutional networks."""
    same = {"pads": [1] * 4}
    x = op("Relu", conv("x", 2, 1, 3, 3, **same))
    y = conv(op("Relu", conv(x, 4, 2, 3, 3, strides=[2, 2], **same)), 4, 4, 3, 3, **same)
    x = op("Pad", op("Slice", x, [0, 0], [9, 9], [2, 3], [2, 2]), [0, 1, 0, 0] * 2)
    x = op("Relu", op("Add", y, x))
    y = conv(op("Relu", conv(x, 6, 4, 3, 3, strides=[2, 2], **same)), 6, 6, 3, 3, **same)
    x = op("Relu", op("Add", y, conv(x, 6, 4, 1, 1, strides=[2, 2])))
    write("residual", [1, 7, 6], op("GlobalAveragePool", x))

    x = op("Transpose", "x", perm=[0, 3, 1, 2])
    x = conv(x, 6, 1, 2, 3, group=2, dilations=[2, 1], strides=[1, 3], pads=[2, 0, 1, 2])
    x = op("BatchNormalization", x, *(1 + weights(6, size=0.2) for _ in range(4)), epsilon=0.3)
    x = op("Pad", op("PRelu", x, weights(6, 1, 1)), [0, 0, 1, 0, 0, 0, 0, 1], np.float32(0.5))
    x = conv(x, 3, 2, 2, 2, group=3, auto_pad="SAME_LOWER")
    x = op("Mul", x, op("Sigmoid", x))
    x = op("Mul", x, op("Sigmoid", op("ReduceMean", x, [-1, 2])))
    window = {"kernel_shape": [3, 3], "strides": [2, 2], "ceil_mode": 1, **same}
    pools = [op("AveragePool", x, count_include_pad=i, **window) for i in (0, 1)]
    write("uneven", [5, 7, 2], *pools)

    x = op("MaxPool", conv("x", 2, 1, 2, 2), **window)
    x = op("MaxPool", conv(x, 3, 2, 1, 1), kernel_shape=[2, 1], dilations=[2, 1], pads=[1, 0, 0, 0])
    write("maxpool", [1, 7, 6], x, op("GlobalMaxPool", x))

    x = conv(op("Pad", "x", [0, 0, 2, 0, 0, 1], mode="reflect"), 3, 2, 3, strides=[2])
    for _ in range(2):
        x = op("Add", x, conv(op("LeakyRelu", x, alpha=0.2), 3, 3, 3, pads=[2, 0]))
    mixed = op("Tanh", op("MatMul", weights(2, 3), x))
    write("series", [2, 9], op("ReduceMin", x, [1]), op("ReduceSum", mixed, [2], keepdims=0))


def vectors():
    """Write the recurrent and dense networks."""
    both = {"directions": 2, "direction": "bidirectional"}
    for name, kind, attributes in [
        ("gru", "GRU", {"linear_before_reset": 1}),
        ("gru-both", "GRU", both),
        ("lstm", "LSTM", {"direction": "reverse"}),
        ("rnn", "RNN", {"activations": ["Relu", "Tanh"], **both}),
    ]:
        x = op("Transpose", "x", perm=[1, 0, 2])
        write(name, [3, 2], *recurrent(kind, x, 2, **attributes))

    x = "x"
    for kind in ["Tanh", "Elu", "Relu", "Softplus", "Abs"] * 2:
        x = op(kind, op("Gemm", x, weights(6, 6), weights(6, size=0.1), alpha=1.5))
    a, b = op("Split", op("Div", x, 2 + weights(6)), [3, 3], axis=1, outputs=2)
    write("dense", [6], op("Max", a, b), op("Min", a, b), op("Mean", a, op("Sub", op("Neg", b), a)))


if __name__ == "__main__":
    images()
    vectors()
    write("overlap", [2, 6], op("MaxPool", "x", kernel_shape=[4], pads=[2, 1]))
