#!/usr/bin/env bash
# Ask an arm64 node from this machine's program, and the reverse, and verify both proofs. The arm64
# program comes from a Linux wheel and runs under qemu-user.
#
#   mixed.sh WHEEL
set -euo pipefail
wheel=$(realpath "$1")
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/../../examples/lib.sh"

python3 -m zipfile -e "$wheel" wheel
program=$(find "$work/wheel" -type f -name cerberus)
printf '#!/bin/sh\nexec qemu-aarch64 -cpu neoverse-n1 "%s" "$@"\n' "$program" >emulated
chmod +x "$program" emulated
mkdir one
cp brains/sentiment.* one

# question NUMBER NODE_PROGRAM CLIENT_PROGRAM
question() {
  binary=$2
  as operator # The second node reuses the first one's setup.
  start_node "$1" dev --brains one --engine native
  engine=native/$(cerberus version --json | jq -r .kernels)
  binary=$3
  as "client-$1"
  cerberus version
  cerberus status --json >status.json
  check status.json ".engines[0] == \"$engine\""
  cerberus ask sentiment "a joy from start to end" --attest=wait --allow-development-setup \
    --json >answer.json
  check answer.json '.answer.label == "positive" and .attestation.state == "verified"'
  echo "$engine answered \"positive\", and the proof is verified."
  stop_nodes
}

say "An arm64 client asks a native node."
question 1 "$repo/bin/cerberus" "$work/emulated"

say "A native client asks an arm64 node."
question 2 "$work/emulated" "$repo/bin/cerberus"
[[ $engine == native/neon ]] || die "the arm64 node used $engine"
