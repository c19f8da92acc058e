#!/usr/bin/env bash
# Imports models from Python, for `make test-python`.
set -euo pipefail

if ! "$PYTHON" -c 'import catboost, lightgbm, mlflow, onnxmltools, onnxruntime, onnxscript, polars, pyarrow, skl2onnx, torch, xgboost'; then
  echo 'test-python needs the packages in python/requirements.txt:' >&2
  echo "run 'make python-env', or set PYTHON to an interpreter that has them" >&2
  exit 1
fi
go build -o bin/ ./cmd/cerberus ./test/answers
CERBERUS_PYTHON=$(command -v "$PYTHON") go test -count=1 -v -run WithPython \
  ./cmd/internal/author/onnx ./internal/recipe/follow
# The models are so small that threads only cost time.
export PATH="$PWD/bin:$PATH" PYTHONPATH=python OMP_NUM_THREADS=1
KERAS_BACKEND=torch PIPELINES=$PIPELINES START=$START \
  "$PYTHON" -W ignore -m unittest discover --start-directory python/tests
if "$PYTHON" -c 'import tensorflow, tf2onnx' 2>/dev/null; then
  KERAS_BACKEND=tensorflow "$PYTHON" -W ignore python/tests/test_keras.py
else
  echo 'test-python: skipped: Keras on TensorFlow (tensorflow and tf2onnx)'
fi
