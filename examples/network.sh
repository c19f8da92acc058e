#!/usr/bin/env bash
# Run a network that charges for answers: pay for one question although the leader crashes, refund
# another, and check the statements.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"

say "Generate a development setup by starting a development node once. Such a setup is insecure."
as developer
start_node 0 dev --brains brains
stop_nodes

say "Start three nodes, each a miner and a validator. Node 3 earns units for an operator."
start_cluster home/developer/cache/development-setup --account "$(address_of operator)"

say "The admin enables prices and issues units to three users."
cerberus network use community
cerberus role grant "$(address_of author)" author
cerberus role grant "$(address_of operator)" client
cerberus role grant "$(address_of reader)" client
cerberus network issue "$(address_of author)" 100000 --note for-the-author
cerberus network issue "$(address_of operator)" 10 --note for-the-operator
cerberus network issue "$(address_of reader)" 20 --note for-the-reader

say "The author stakes units for a licence, registers a Brain, and sets its price."
as author
brain=$(cerberus brain mint --stake --max-cost 100000 --json | jq -r .brain)
cerberus brain register brains/sentiment.wasm --brain "$brain" --activate
cerberus brain price "$brain" 0.05
cerberus brain list

say "The operator posts a bond for node 3, which makes it eligible for paid questions."
as operator
# The bond is refused until the node has announced its account to the cluster.
wait_for "the bond" cerberus account bond "$(node_address 3)" 1
cat wait.log

# Node 3 must survive to prove its answer, so it must not be the leader.
as admin
victim=$(leader)
if ((victim == 3)); then
  victim=1
  cerberus cluster transfer "$(node_address 1)"
fi

say "The reader asks a question. The leader is killed between the answer and the payment."
as reader
paid=$(cerberus ask sentiment "a joy from start to end , with a heart as big as its jokes" \
  --max-price 0.05 --detach --allow-development-setup --quiet --json | jq -r .task)
wait_for "the answer" holds '.state == "done"' tasks show "$paid"
kill_node "$victim"
killed=$(date +%s)

say "Validators accept the proof, and only then is the price paid."
wait_for "the payment" holds .number account receipt "$paid"
cerberus account receipt "$paid"
cerberus account receipt "$paid" --json >paid.json
check paid.json '.proven and .amount == "0.05"'
jq -r "select((.ended | fromdate) < $killed) | \"This time the payment came before the crash.\"" \
  paid.json
cerberus tasks result "$paid" --allow-development-setup

say "The author raises the price above any node's bond. No node takes the next question."
as author
cerberus brain price "$brain" 5
as admin
cerberus cluster policy --queue-deadline 3s >/dev/null
as reader
fails_with 3 cerberus ask sentiment "two hours of tired clichés that never come to life" \
  --max-price 5 --allow-development-setup --quiet
refunded=$(cerberus tasks --json | jq -r ".[].id | select(. != \"$paid\")")
cerberus account receipt "$refunded" --json >refunded.json
check refunded.json '.refund == "nobody_took_it"'

# statement USER BALANCE prints the user's statement and checks its closing balance.
statement() {
  as "$1"
  cerberus account statement
  cerberus account statement --json >statement.json
  check statement.json ".complete and .closing == \"$2\""
}

say "The reader paid 0.05 units, of which the operator earned 0.04 and the author 0.005."
statement reader 19.95
statement operator 10.04
statement author 100000.005
as admin
cerberus network
