#!/usr/bin/env bash
# Kills, freezes and overloads the processes of a scoring service, for `make test-service`.
set -euo pipefail

if [[ ! -f "$DATA/spambase-train.csv" ]] || ! hash nginx openssl redis-server ||
  ! "$PYTHON" -c 'import catboost, lightgbm, skl2onnx, xgboost'; then
  echo 'test-service: skipped: it needs nginx, openssl, redis-server, "make python-env", and spambase in DATA'
  exit 0
fi
go build -o bin/cerberus ./cmd/cerberus
export CERBERUS_BINARY="$PWD/bin/cerberus" PYTHONPATH=python:tools/tables
DATA="$DATA" START=$START OMP_NUM_THREADS=1 \
  "$PYTHON" -B -W ignore -m unittest discover --start-directory python/tests/service
