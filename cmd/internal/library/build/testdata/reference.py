"""Reads a JSON list of texts, and prints their embeddings by the transformers library in float32.

Like package encoder, it averages a long text over windows of equal size.
"""

import json
import sys

import torch
from huggingface_hub import hf_hub_download
from transformers import AutoModel, AutoTokenizer


def setting(file):
    with open(hf_hub_download(name, file), encoding="utf-8") as f:
        return json.load(f)


name = sys.argv[1]
room = setting("sentence_bert_config.json")["max_seq_length"] - 2
normalise = any(module["type"].endswith("Normalize") for module in setting("modules.json"))
tokenizer, model = AutoTokenizer.from_pretrained(name), AutoModel.from_pretrained(name).eval()
torch.set_num_threads(1)
torch.set_grad_enabled(False)
vectors = []
for text in json.load(sys.stdin):
    ids = tokenizer(text, add_special_tokens=False, verbose=False)["input_ids"]
    total = 0
    for left in range(max(-(-len(ids) // room), 1), 0, -1):
        size = len(ids) // left
        window, ids = [tokenizer.cls_token_id, *ids[:size], tokenizer.sep_token_id], ids[size:]
        mean = model(torch.tensor([window])).last_hidden_state[0].mean(0)
        total += mean / mean.norm() if normalise else mean
    vectors.append((total / total.norm()).tolist())
json.dump(vectors, sys.stdout)
