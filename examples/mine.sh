#!/usr/bin/env bash
# Let three strangers mine for a cluster of three nodes. One is honest, one cheats, and one is killed.
# Every answer is right and paid once, and only the cheat loses units.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"

asks=() # The process IDs of the open questions, indexed by digit.
finish() {
  local status=$?
  set +e
  kill ${asks[@]+"${asks[@]}"} 2>/dev/null
  if ((status != 0)); then tail -n 5 worker-*.log >&2 2>/dev/null; fi
  (exit "$status")
  cleanup
}
trap finish EXIT

# mine USER starts USER's worker.
mine() {
  as "$1"
  show mine --brain 1 --bond 50
  "$binary" mine --brain 1 --bond 50 >"worker-$1.log" 2>&1 &
  pids[4]=$!
}

# ask DIGIT starts a question about a picture of that digit.
ask() {
  local args=(ask digits "@$1.pgm" --outsource --max-price 1 --allow-development-setup --quiet --json)
  cp "$repo/plugins/digits/testdata/$1.pgm" .
  as reader
  show "${args[@]}"
  "$binary" "${args[@]}" >"answer-$1.json" &
  asks[$1]=$!
}

# answer DIGIT waits for that question, and checks its answer and its payment.
answer() {
  as reader
  wait_for "the answer" ended "${asks[$1]}"
  wait "${asks[$1]}"
  unset "asks[$1]"
  check "answer-$1.json" ".answer.label == \"$1\" and .attestation.state == \"verified\""
  wait_for "the payment" holds '.proven and .amount == "1"' account receipt \
    "$(jq -r .task "answer-$1.json")"
  echo "The answer is $1. Its proof is verified, and its price is paid."
}

ended() { ! kill -0 "$1"; }

# pool_of USER prints a jq filter that selects USER's pool.
pool_of() { echo ".pools[] | select(.account == (\"$(address_of "$1")\" | ascii_downcase))"; }

go build -C "$repo" -o "$work/cheat" ./cmd/internal/pool/cheat

say "Generate a development setup by starting a development node once. Such a setup is insecure."
as developer
start_node 0 dev --brains brains
stop_nodes

say "Start three nodes. They validate, but mine no paid questions until an operator posts a bond."
start_cluster home/developer/cache/development-setup --account "$(address_of operator)"

say "The admin sets a price and a stake, opens the Brain to all miners, and issues units."
cerberus network use market >/dev/null
cerberus brain register brains/digits.wasm --brain 1 --activate
cerberus brain price 1 1
cerberus pool stake 10
cerberus brain members 1 --anyone miner
for user in reader operator; do cerberus role grant "$(address_of "$user")" client; done
for user in reader operator honest cheat unlucky; do
  cerberus network issue "$(address_of "$user")" 100
done

say "An honest stranger bonds 50 units, answers a question, and stops."
mine honest
ask 3
answer 3
kill "${pids[4]}"
wait "${pids[4]}"
unset "pids[4]"
cat worker-honest.log

say "A cheat bonds one stake, and signs a wrong result for the next question."
./cheat -home home/cheat -node "$CERBERUS_NODE" -brain 1 -bond 10 2>worker-cheat.log &
pids[5]=$!
ask 5
wait_for "the cheat's proof" grep 'proved a task' worker-cheat.log

say "A third stranger takes a question, and is killed as soon as it has the client's keys."
mine unlucky
ask 7
wait_for "the assignment" compgen -G 'home/unlucky/cache/cerberus-work/*'
{ kill -KILL "${pids[4]}" && wait "${pids[4]}"; } 2>/dev/null || true
unset "pids[4]"
killed=$SECONDS

say "The operator posts a bond for node 3, which takes over both questions."
as operator
cerberus account bond "$(node_address 3)" 50
as reader
# released pauses first, to leave the CPU to the provers.
released() { sleep 0.5 && holds "$(pool_of unlucky) | .working == 0" pool list; }
wait_for "the end of the assignment" released
wait_for "the restart" holds 'all(.state != "queued")' tasks
echo "The killed worker's task restarted after $((SECONDS - killed)) seconds."
answer 5
answer 7

say "Only the cheat has lost units. A stake of the killed worker is frozen for up to two days."
cerberus pool list
cerberus pool list --json >pools.json
check pools.json "$(pool_of honest) | [.bond, .earned, .forfeited] == [\"50\", \"0.8\", \"0\"]"
check pools.json "$(pool_of cheat) | [.bond, .earned, .forfeited] == [\"0\", \"0\", \"10\"]"
check pools.json "$(pool_of unlucky) | [.bond, .earned, .forfeited] == [\"50\", \"0\", \"0\"]"

say "The reader paid three prices: one for the honest stranger's work, and two for node 3's."
for balance in reader=97 honest=100.8 operator=101.6 unlucky=100 cheat=90; do
  as "${balance%=*}"
  cerberus account statement --json >statement.json
  check statement.json ".complete and .closing == \"${balance#*=}\""
  echo "  closing balance: ${balance#*=} units"
done
