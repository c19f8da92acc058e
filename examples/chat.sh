#!/usr/bin/env bash
# Chat with a real language model on a node that cannot read the prompt, and compare the answer with
# that of the same model on this machine. MODEL names another model, on the hub or in a directory.
set -euo pipefail
model=${MODEL:-HuggingFaceTB/SmolLM2-135M-Instruct}
if [[ -d $model ]]; then model=$(cd "$model" && pwd); fi
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
prompt="What is the capital of France?"

say "Start a development node with $model. It downloads and quantises the model first."
as author
start_node 1 dev --model "$model" --setup-dir= --log-level debug
brain=$(jq -r '.brains[-1].name' node-1.json)

say "Ask it. The client masks every vector that it sends, and checks every product that comes back."
as client
cerberus chat "$brain" "$prompt" --temperature 0 --max-tokens 64 --record chat.json | tee hidden.txt

say "Run the same model on this machine. The text is the same."
cerberus chat "$brain" "$prompt" --temperature 0 --max-tokens 64 --local | tee local.txt
cmp hidden.txt local.txt

say "Stop the node, and search its log and its disk for the prompt."
stop_nodes
# The model's vocabulary has the single words, so the search is for two of them in a row.
if grep -rlaF -e "capital of" -e "of France" node-1 node-1.log; then die "the node has the prompt"; fi
echo "  The prompt is in none of the node's files."

say "Replay the recorded conversation without a node."
cerberus verify chat.json
