"""Writes a tiny Gemma with random weights, its manifest, and the logits that transformers computes.

Run it in this directory with a Python that has torch and transformers.
"""

import json
from typing import Any

import torch
from safetensors.torch import save_file
from transformers import GemmaConfig, GemmaForCausalLM

# Tokens 0 to 255 are bytes.
BOS, START, END, VOCABULARY = 256, 257, 258, 259
LAYERS = 2

torch.manual_seed(1)
model = GemmaForCausalLM(GemmaConfig(
    vocab_size=VOCABULARY, hidden_size=32, intermediate_size=48, num_hidden_layers=LAYERS,
    num_attention_heads=4, num_key_value_heads=2, head_dim=16, pad_token_id=None)).eval()
with torch.no_grad():
    # These weights are larger than the default, so that every operation affects the logits.
    for parameter in model.parameters():
        parameter.copy_((0.2 * torch.randn_like(parameter)).bfloat16())
save_file({name: p.bfloat16() for name, p in model.named_parameters()}, "model.safetensors")

with open("texts.bin", "wb") as texts:
    texts.write(b"".join(bytes([1, byte]) for byte in range(256)) + bytes(VOCABULARY - 256))


def tensor(name: str, kind: str, prefix: str, *sources: str) -> dict[str, Any]:
    return {"name": name, "type": kind, "from": [f"{prefix}{s}.weight" for s in sources]}


tensors = [{"name": "texts", "type": "i8", "shape": [1]},
           tensor("embedding", "rows8", "model.", "embed_tokens"),
           tensor("norm", "i32", "model.", "norm")]
for i in range(LAYERS):
    layer = f"model.layers.{i}."
    tensors += [tensor(f"{i}.norm1", "i32", layer, "input_layernorm"),
                tensor(f"{i}.qkv", "rows8", layer + "self_attn.", "q_proj", "k_proj", "v_proj"),
                tensor(f"{i}.out", "rows8", layer + "self_attn.", "o_proj"),
                tensor(f"{i}.norm2", "i32", layer, "post_attention_layernorm"),
                tensor(f"{i}.up", "rows8", layer + "mlp.", "gate_proj", "up_proj"),
                tensor(f"{i}.down", "rows8", layer + "mlp.", "down_proj")]
TENSORS = ",\n    ".join(json.dumps(t) for t in tensors)
with open("manifest.json", "w") as manifest:
    manifest.write(f"""{{
  "manifest": 1, "name": "gemma", "version": "1.0.0", "task": "chat", "params": "masked-11",
  "request": [{{"name": "text", "type": "text", "max_bytes": 1024}}],
  "inputs": [{{"name": "tokens", "packing": "tokens", "length": 256, "bound": {VOCABULARY}}}],
  "outputs": [{{"name": "logits", "length": {VOCABULARY}, "bound": 1024}}],
  "chat": {{"end": [{END}], "texts": "texts"}},
  "model": {{"file": "model.safetensors", "tensors": [
    {TENSORS}
  ]}},
  "intended_use": "An example of an architecture. Its weights are random."
}}
""")


def logits(tokens: list[int]) -> list[float]:
    return [round(x, 4) for x in model(torch.tensor([tokens])).logits[0, -1].tolist()]


cases: list[dict[str, Any]] = []
for text in ["Hi", "Why is the sky blue?", "This prompt is longer than a block of 64 slots. " * 2]:
    tokens = [BOS, START, *f"user\n{text}".encode(), END, *b"\n", START, *b"model\n"]
    cases.append({"text": text, "tokens": tokens, "logits": logits(tokens)})

# The same model with its matrices rounded to bytes allows a much tighter comparison.
with torch.no_grad():
    for matrix in (p for p in model.parameters() if p.dim() == 2):
        scale = matrix.abs().amax(1, keepdim=True) / 127
        matrix.copy_((matrix / scale).round() * scale)
for case in cases:
    case["quantised"] = logits(case["tokens"])
with open("want.json", "w") as want:
    json.dump(cases, want, separators=(",", ":"))
