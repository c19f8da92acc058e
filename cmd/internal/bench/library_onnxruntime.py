"""Prints the median processor time that onnxruntime takes to embed a text, and the embedding."""

import json
import statistics
import sys
import time
from pathlib import Path

import numpy
import onnxruntime
from huggingface_hub import hf_hub_download
from tokenizers import Tokenizer

model, runs, text = sys.argv[1:]
settings = json.loads(Path(hf_hub_download(model, "tokenizer.json")).read_bytes())
tokenizer = Tokenizer.from_str(json.dumps(settings | {"padding": None, "truncation": None}))
if hasattr(tokenizer, "compile"):  # Since tokenizers 1.0, only a compiled tokenizer encodes.
    tokenizer = tokenizer.compile()
options = onnxruntime.SessionOptions()
options.intra_op_num_threads = options.inter_op_num_threads = 1
session = onnxruntime.InferenceSession(
    hf_hub_download(model, "onnx/model.onnx"), options, providers=["CPUExecutionProvider"]
)
times = []
for _ in range(int(runs)):
    start = time.process_time()
    ids = numpy.array([tokenizer.encode(text).ids], dtype=numpy.int64)
    inputs = {"input_ids": ids, "attention_mask": numpy.ones_like(ids), "token_type_ids": 0 * ids}
    vector = session.run(None, inputs)[0][0].mean(axis=0)
    times.append(1000 * (time.process_time() - start))
result = {"version": onnxruntime.__version__, "ms": statistics.median(times), "tokens": ids.size}
json.dump(result | {"vector": vector.tolist()}, sys.stdout)
