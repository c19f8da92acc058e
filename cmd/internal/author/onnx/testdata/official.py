"""Writes the node cases of the installed onnx package: python official.py DIRECTORY

Each case is a directory with model.onnx, input_N.pb and output_N.pb. Cases with sequences or
optional values are left out. The exit status is 3 if the package is not installed.
"""

import pathlib
import sys

try:
    import numpy as np
    import onnx
    from onnx.backend.test.loader import load_model_tests
except ImportError:
    sys.exit(3)

for case in load_model_tests(kind="node"):
    model = case.model
    if model is None or not case.data_sets:
        sys.exit(3)  # versions that store the cases as files are too old
    if not all(v.type.HasField("tensor_type") for v in [*model.graph.input, *model.graph.output]):
        continue
    directory = pathlib.Path(sys.argv[1], case.name)
    directory.mkdir(parents=True)
    onnx.save(model, directory / "model.onnx")
    for side, values in zip(("input", "output"), case.data_sets[0]):
        for i, value in enumerate(values):
            if not isinstance(value, onnx.TensorProto):
                value = onnx.numpy_helper.from_array(np.asarray(value))
            onnx.save_tensor(value, directory / f"{side}_{i}.pb")
print(onnx.__version__)
