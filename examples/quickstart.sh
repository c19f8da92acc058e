#!/usr/bin/env bash
# Start a development node, query three Brains and a library under encryption, and verify a proof
# offline.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
goroot=$(cd "$repo" && go env GOROOT)

# ask BRAIN REQUEST prints the answer, then everything that the node knows about the task. The client
# is not the user who started the node, so it has to allow that user's development setup.
ask() {
  cerberus ask "$1" "$2" --allow-development-setup --quiet --json >answer.json
  check answer.json '.attestation.state == "verified"'
  jq -r '"  answer    \(.answer.label) (confidence \(.answer.confidence * 1000 | round / 1000))",
    (.attestation | "  proof     \(.state): proved in \(.prove_ms | round) ms, " +
      "verified in \(.verify_ms | round) ms, \(.proven_bits) bits proven"),
    (.bytes | "  bytes     sent \(.upload) encrypted and \(.keys) of keys, received \(.download)"),
    "  ms        \(.timings_ms | map_values(round) | tojson) (engine \(.engine))"' answer.json
  task=$(jq -r .task answer.json)
  cerberus tasks show "$task" | jq -r '"  public    \(.public_arguments | tojson)",
    (.inputs[], .outputs[] | "  node saw  \(.name): \(.bytes) bytes, \(.digest)")'
}

say "Start a development node. It generates a proving setup and registers the shipped Brains."
as author
start_node 1 dev --brains brains
jq -r '.brains[] | "  Brain \(.number): \(.name), \(.module)"' node-1.json

say "Classify two film reviews. The client verifies each proof before it decrypts the answer."
as client
ask sentiment "a joy from start to end , with a heart as big as its jokes"
ask sentiment "two hours of tired clichés that never come to life"

say "Assess a breast mass from nine measurements (the rest are imputed), then a heart exam."
cp "$repo"/examples/{breast,heart}.json .
ask medical @breast.json
ask medical @heart.json

say "Recognise a handwritten three."
cp "$repo/plugins/digits/testdata/3.pgm" .
ask digits @3.pgm

say "Publish Go's documentation as a library, and search it without revealing the query."
as author
cerberus library build "$goroot/src" --name go --out go.library --encoder builtin
cerberus library publish go.library
as client
cerberus ask go "cancel a request when its deadline passes" --no-download --quiet --json >found.json
check found.json 'any(.passages[:3][]; .source == "context/context.go")'
jq -r '(.passages[:3][] | "  \(.title) (\(.source))"), "  The node learned: \(.nodes_learned)"' \
  found.json

say "Export the proof of the last answer, and stop the node."
cerberus attestation export "$task" --full -o answer.bundle
stop_nodes

say "Another user, who knows only the setup's digest, verifies the bundle offline."
as auditor
cerberus setup trust "$(jq -r .attestation.setup answer.json)"
cerberus verify answer.bundle --allow-development-setup --json >verified.json
check verified.json ".task == \"$task\" and (.own | not)"
jq -r '"  \(.brain), task \(.task): \(.attestation.state)"' verified.json

say "Done. The creator of a development setup can forge proofs; see cluster.sh for a ceremony."
