#!/usr/bin/env bash
# Train a classifier on BERT-tiny, and let a node run the whole transformer on an encrypted text.
# It takes several minutes. The node and the client each need several GB of memory.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
text="The server closes the connection when the request times out."

say "Download BERT-tiny, and train its last matrix to tell Go's comments in math from those in net."
(cd "$repo" && go run ./cmd/internal/bert/demo "$(go env GOROOT)" "$work/model")

say "Import it. Other sentences choose the ranges of the polynomials, and test the result."
as author
cerberus brain import model --one-round --data model/texts.csv --name topics --agree 0.95

say "Start a development node, and register the Brain."
start_node 1 dev --setup-dir=
cerberus brain register topics.wasm --brain 9 --activate

say "Ask it. The client uploads its keys, sends the text once, and checks the answer by a rerun."
as client
cerberus ask topics "$text" | tee answer.txt
grep -q '^net ' answer.txt || die "the answer is not net"

say "Stop the node, and search its log and its disk for the text."
stop_nodes
if grep -rlaF "closes the connection" node-1 node-1.log; then die "the node has the text"; fi
echo "  The text is in none of the node's files."
