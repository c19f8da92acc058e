#!/usr/bin/env bash
# Price applicants over HTTP from a secret model. The rows are garbled, so the buyer has no key that
# a quoted price could expose.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
command -v curl >/dev/null || die "curl is required; install it with your package manager"
cp "$repo"/examples/quote/{model.onnx,held-out.csv,applicants.jsonl} .
vendor=$(address_of vendor) insurer=$(address_of insurer)

say "The vendor seals 40 boosted trees with three reasons, and allows garbled rows."
as vendor
start_node 1 node --vendor
cerberus brain import model.onnx --data held-out.csv --name quote --sealed --garbled --quiet \
  --reason 'Young driver,age' --reason 'Past claims,claims' --reason 'Powerful car,power' >report.txt
cerberus seal publish quote.wasm --price 0.01
cerberus seal sell quote "$insurer" 5 >sale.txt

say "The insurer starts a scoring server on its own machine."
as insurer
serve=(serve quote --author "$vendor" --max-price 0.01 --budget 0.05 --listen 127.0.0.1:0 --json)
show "${serve[@]}"
"$binary" "${serve[@]}" >server.json 2>node-server.log &
pids[0]=$! # It is stopped before the node.
wait_for "the server" jq -en 'input.url' server.json
url=$(jq -r .url server.json)/cerberus.score.v1.ScoreService/Score
key=$(jq -r .api_key server.json)

say "Each applicant takes one HTTP call. The vendor sees neither the row nor the price."
row() { printf '  %-10s %8s %8s  %s\n' "$@"; }
row applicant premium latency reasons
while read -r applicant; do
  seconds=$(LC_ALL=C curl -q -sSf --noproxy '*' "$url" -o reply.json -w '%{time_total}' \
    -H "Authorization: Bearer $key" -H 'Content-Type: application/json' \
    -d "{\"rows\": [$applicant], \"why\": true}")
  check reply.json ".results[0] | (.scores.premium - $applicant.expected | fabs) < 0.1"
  row "$(jq -r .name <<<"$applicant")" "$(jq '.results[0].scores.premium | round' reply.json)" \
    "$(jq -n "$seconds * 1000 | round") ms" \
    "$(jq -r '.results[0].why.main // ["none"] | join(", ")' reply.json)"
done <applicants.jsonl
check reply.json '.results[0].why.main[0] == "Young driver"'

say "All premiums are within 0.1 of scikit-learn's, and the insurer has generated no CKKS key."
cerberus keys list --json | tee keys.json
check keys.json 'length == 0'
