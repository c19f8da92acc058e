#!/usr/bin/env bash
# Checks that default models get long blocks, for `make test-survey`.
set -euo pipefail

if [[ ! -f "$DATA/tables/ames.csv" ]] || ! "$PYTHON" -c 'import catboost, lightgbm, skl2onnx, xgboost'; then
  echo 'test-survey: skipped: it needs "make python-env", and the tables of docs/benchmarks/sealed.md in DATA'
  exit 0
fi
go build -o bin/cerberus ./cmd/cerberus
export CERBERUS_BINARY="$PWD/bin/cerberus" PYTHONPATH=python:tools/tables
DATA="$DATA" OMP_NUM_THREADS=1 \
  "$PYTHON" -B -W ignore -m unittest discover --start-directory python/tests/survey
