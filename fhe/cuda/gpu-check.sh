#!/bin/sh
# Checks and measures the engine for GPUs on this machine, which needs the GPU's driver and nothing
# else. `make gpu-check` puts this file beside the program that it runs. It ends with an error if the
# engine differs from the reference in a bit. With cerberus, cerberus-gpu and brains of `make build`
# in the same folder it also measures what a node does, and writes gpu.json.
set -eu
cd "$(dirname "$0")"
export CERBERUS_CUDA_LIBRARY=libcuda.so.1
nvidia-smi || true
./conformance -test.run 'TestConformance|TestEvery|TestCommit|TestMemory|TestBatch$' -test.timeout 20m
./conformance -test.run '^$' -test.bench . -test.benchtime 1s
if [ -x cerberus ]; then
    ./cerberus bench gpu --brains brains --json | tee gpu.json
fi
