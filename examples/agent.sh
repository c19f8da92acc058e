#!/usr/bin/env bash
# Act as an AI agent's host: over MCP, find a Brain by words, pay for proven answers from an
# allowance, and be refused when the allowance is used up.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"

# rpc METHOD PARAMS sends a JSON-RPC request to the server and writes its result to result.json.
rpc() {
  local line
  id=$((${id:-0} + 1))
  jq -cn --argjson id "$id" --arg method "$1" --argjson params "$2" \
    '{jsonrpc: "2.0", id: $id, method: $method, params: $params}' >&4
  IFS= read -r line <&5 || die "the MCP server exited"
  jq -e .result <<<"$line" >result.json || die "$1 failed: $line"
}

# tool NAME ARGUMENTS calls a tool until it has finished, and writes its reply to reply.json.
tool() {
  echo "agent> $1 $2"
  while true; do
    rpc tools/call "{\"name\": \"$1\", \"arguments\": $2}"
    jq .structuredContent result.json >reply.json
    [[ $(jq -r .status reply.json) == still_running ]] || break
  done
}

# ask REVIEW asks the Brain that was described.
ask() {
  tool ask "$(jq -c --arg text "$1" \
    '{name: .untrusted.name, "module": .["module"], request: {text: $text}}' brain.json)"
}

# proven LABEL checks and prints an answer.
proven() {
  check reply.json ".untrusted.answer.label == \"$1\" and .proof.state == \"trial\" and .price == \"0.05\""
  jq -r '"  answer  \(.untrusted.label_name)", "  proof   \(.proof.text)",
    "  price   \(.price), and \(.budget.left) of the budget is left"' reply.json
}

say "Start a development node on which a question to sentiment costs 0.05 units."
as operator
start_node 1 dev --brains brains
cerberus network use shared >/dev/null
cerberus brain price "$(jq '.brains[] | select(.name == "sentiment").number' node-1.json)" 0.05
cerberus network issue "$(address_of user)" 20 --note for-the-user

say "The user allows the agent's key 0.10 units a month, which is two questions."
as user
cerberus account allow "$(address_of agent)" --monthly 0.10 --max-price 0.05

say "The agent's host starts the server. Its budget is higher than the allowance."
as agent
mkfifo requests replies
show mcp --budget 1 --allow-development-setup
"$binary" mcp --budget 1 --allow-development-setup <requests >replies &
server=$!
exec 4>requests 5<replies
rpc initialize '{"protocolVersion": "2025-11-25", "capabilities": {},
  "clientInfo": {"name": "agent.sh", "version": "1"}}'
echo '{"jsonrpc": "2.0", "method": "notifications/initialized"}' >&4
rpc tools/list '{}'
jq -r '"  tools: \([.tools[].name] | join(", "))"' result.json

say "The agent finds a Brain by words, which no node sees, and reads its description."
tool find '{"words": "is this movie review good or bad"}'
jq -r '.untrusted.matches[] | "  \(.name) (\(.price) units): \(.summary)"' reply.json
check reply.json '.untrusted.matches[0].name == "sentiment"'
tool describe "$(jq -c '{name: .untrusted.matches[0].name}' reply.json)"
cp reply.json brain.json
jq -r '"  module   \(.["module"])", "  not for  \(.untrusted.not_for)"' brain.json

say "It pays for two proven answers. A repeated call costs nothing."
ask "a joy from start to end , with a heart as big as its jokes"
proven positive
ask "a joy from start to end , with a heart as big as its jokes"
check reply.json '.repeated and .budget.spent == "0.05"'
echo "  the same answer, paid once"
ask "two hours of tired clichés that never come to life"
proven negative

say "The allowance is used up, so the third question is refused."
ask "a warm , clever film with a wonderful cast"
check result.json .isError
check reply.json '.code == "allowance" and .budget.spent == "0.1"'
jq -r '"  \(.code): \(.advice)"' reply.json

say "The server ends with its input. The user has paid 0.10 units."
exec 4>&-
wait "$server"
as user
cerberus account
holds '.free == "19.9"' account >/dev/null || die "the user should have 19.9 units left"
