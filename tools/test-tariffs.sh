#!/usr/bin/env bash
# Compares random tariffs with their own tools, for `make test-tariffs`.
set -euo pipefail

if [[ ! -d "$DATA/pmml" ]] || ! command -v Rscript >/dev/null || ! command -v mvn >/dev/null ||
  ! "$PYTHON" -c 'import formulaic, glum, openpyxl, pypmml, scorecardpy, skl2onnx, statsmodels, toad'; then
  echo 'test-tariffs: skipped: it needs R, Java with Maven, "make python-env", python/tests/tariffs/requirements.txt, and pmml in DATA'
  exit 0
fi
go build -o bin/ ./cmd/cerberus ./test/answers
export PATH="$PWD/bin:$PATH" CERBERUS_BINARY="$PWD/bin/cerberus"
PYTHONPATH=python:python/tests:python/tests/client:python/tests/models DATA="$DATA" START=$START \
  TARIFFS=$TARIFFS OMP_NUM_THREADS=1 \
  "$PYTHON" -B -W ignore -m unittest discover --start-directory python/tests/tariffs
