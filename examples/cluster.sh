#!/usr/bin/env bash
# Generate a proving setup in a three-party ceremony, start three nodes, and kill their leader
# during a task. Set PHASE to the length of the first phase in seconds (default 45).
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"

# A real ceremony uses public random values that are unknown until each phase has ended.
beacon=5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a

# ceremony SECONDS runs a ceremony in ./ceremony. Parties 1 and 2 operate nodes; party 3 does not.
# Phase 2 is twice as long as phase 1, because it starts by verifying phase 1.
ceremony() {
  local end party end1=$(($(date +%s) + $1))
  local end2=$((end1 + 2 * $1))
  rm -rf ceremony
  as party-1
  cerberus ceremony init ceremony --beacon "a fixed value, for this example only" \
    --operator "$(address_of party-1)" --operator "$(address_of party-2)" \
    --end1 "$(jq -nr "$end1 | todate")" --end2 "$(jq -nr "$end2 | todate")" || return
  for end in "$end1" "$end2"; do
    for party in party-1 party-2 party-3; do
      as "$party"
      cerberus ceremony contribute ceremony || return
    done
    echo "Waiting for the phase to end at $(jq -nr "$end | todate")."
    while (($(date +%s) <= end)); do sleep 1; done
    as party-1
    cerberus ceremony finish ceremony --value "$beacon" || return
  done
}

say "Three parties generate a proving setup. In practice each uses a separate machine."
phase=${PHASE:-45}
for attempt in 1 2 3 4; do
  ceremony "$phase" && break
  # Exit code 3 means that a contribution was refused, here because it missed the deadline.
  (($? == 3 && attempt < 4)) || die "the ceremony failed"
  phase=$((phase * 2))
  say "This machine needs more time. Retrying with a first phase of $phase seconds."
done

say "Start three nodes with that setup, and register a Brain."
start_cluster ceremony/setup
cerberus brain register brains/medical.wasm --brain 1 --activate
cerberus setup trust ceremony/setup/setup.vk
cerberus cluster nodes

say "Assess a breast mass from nine measurements."
summary='"  \(.answer.label) (confidence \(.answer.confidence)), proof \(.attestation.state)"'
cp "$repo/examples/breast.json" .
cerberus ask medical @breast.json --quiet --json >before.json
jq -r "$summary" before.json

say "Ask again, and kill the leader as soon as the cluster has accepted the task."
victim=$(leader)
task=$(cerberus ask medical @breast.json --detach --quiet --json | jq -r .task)
kill_node "$victim"
cerberus tasks result "$task" --quiet --json >after.json
jq -r "$summary" after.json

# Every encryption adds fresh noise, so the last digits of the confidence differ.
check after.json ".attestation.state == \"verified\"
  and .answer.label == $(jq .answer.label before.json)
  and (.answer.confidence - $(jq .answer.confidence before.json) | fabs) <= 0.001"

say "The answer is the same, and its proof is verified. The other two nodes keep running."
cerberus cluster nodes
