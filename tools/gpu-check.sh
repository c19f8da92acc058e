#!/usr/bin/env bash
# Builds bin/gpu-check, and runs it with the arguments if this machine has a GPU.
set -euo pipefail

mkdir -p bin/gpu-check
echo "Building bin/gpu-check."
go test -c -trimpath -ldflags '-s -w' -o bin/gpu-check/conformance ./fhe/cuda/driver
cp fhe/cuda/gpu-check.sh bin/gpu-check/run
git describe --always --dirty >bin/gpu-check/version 2>/dev/null || echo unknown >bin/gpu-check/version
if [[ -n ${CERBERUS_CUDA_LIBRARY-} ]] || command -v nvidia-smi >/dev/null; then
  bin/gpu-check/run "${@}"
else
  echo 'gpu-check: nothing was checked, because this machine has no NVIDIA driver (nvidia-smi).'
  echo 'Copy the directory bin/gpu-check to a machine with a GPU, and start ./run in it.'
fi
