"""Writes the files in this directory with the reference implementation of the format.

Run it here with a Python that has torch and safetensors.
"""

import json

import torch
from safetensors.torch import save_file

# Both zeros, subnormal and extreme halves, and numbers that each type rounds differently.
numbers = torch.tensor([[0.0, -0.0, 1.0, -2.5], [2.0**-24, -1023 * 2.0**-24, 2.0**-14, 65504.0],
                        [0.1, -1 / 3, 3.14159, 1e-3]])
shards = {
    "a.safetensors": {"f32": numbers, "f16": numbers.half(), "positions": torch.arange(3)},
    "b.safetensors": {"bf16": numbers.bfloat16(), "scalar": torch.tensor(7.0),
                      "empty": torch.zeros(0, 2)},
}
for name, tensors in shards.items():
    save_file(tensors, name, metadata={"format": "pt"})
with open("model.safetensors.index.json", "w") as file:
    json.dump({"weight_map": {key: name for name in shards for key in shards[name]}}, file)
with open("want.json", "w") as file:
    json.dump({key: {"shape": list(t.shape), "numbers": t.double().flatten().tolist()}
               for tensors in shards.values() for key, t in tensors.items()
               if t.is_floating_point()}, file)
