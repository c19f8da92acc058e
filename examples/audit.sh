#!/usr/bin/env bash
# Audit live quotes as docs/score/audit-quotes.md does. An honest vendor passes, and one that leaves
# out a tree does not. SAMPLE is the number of quotes to certify each time.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
command -v curl >/dev/null || die "curl is required; install it with your package manager"
[[ -x $repo/bin/impostor ]] || die "run 'make demo-audit' in $repo instead"
cp "$repo"/examples/tumour/{model.onnx,*.csv} .
sample=${SAMPLE:-4} vendor=$(address_of vendor) buyer=$(address_of buyer)

# record DIR NODE serves the patients' quotes from a node, and records them in a directory.
record() {
  local serve=(serve tumour --record "$1" --author "$vendor" --node "$2"
    --listen 127.0.0.1:0 --json)
  as buyer
  show "${serve[@]}"
  "$binary" "${serve[@]}" >"$1.json" 2>"node-$1.log" &
  pids[0]=$!
  wait_for "the server" jq -en 'input.url' "$1.json"

  curl -q -sSf --noproxy '*' "$(jq -r .url "$1.json")/invocations" -o reply.json \
    -H "Authorization: Bearer $(jq -r .api_key "$1.json")" -H 'Content-Type: text/csv' \
    --data-binary @<(sed '1s/^patient/patient_id/' patients.csv | cut -d, -f1-4)
  jq -r '[.predictions, .quotes] | transpose[] | "  \(.[1])  \(.[0])"' reply.json

  # A quote is on disk before its reply is sent, so even a crash loses none.
  { kill -KILL "${pids[0]}" && wait "${pids[0]}"; } 2>/dev/null || true
  unset 'pids[0]'
}

# certify DIR has the vendor answer a request for a random sample of a directory.
certify() {
  as buyer
  cerberus seal challenge tumour "$1" --sample "$sample" --out "$1.request" --yes "${@:2}"
  as vendor
  cerberus seal prove "$1.request" --requester "$buyer" --yes
}

say "The vendor seals 12 boosted trees. The public module has a commitment to them."
as vendor
start_node 1 node --vendor
cerberus brain import model.onnx --data held-out.csv --name tumour --version 2027-01 --sealed \
  --garbled --quiet >report.txt
cerberus seal publish tumour.wasm
cerberus seal sell tumour "$buyer" 16 >sale.txt

say "The buyer's server keeps each quote with the vendor's signed answer."
record january "$CERBERUS_NODE"
cerberus verify "january/$(jq -r '.quotes[0]' reply.json)" --author "$vendor"

say "The buyer discloses a random sample, and the vendor proves its scores. The vendor passes."
certify january
as buyer
cerberus verify january.certificate --rows january | tee verdict.txt
grep -q 'sampled these from 8 rows' verdict.txt || ((sample >= 8)) || die "a quote is missing"

say "Now the vendor runs only 11 of the trees. It still signs each answer, so the server accepts them."
"$repo/bin/impostor" "$CERBERUS_NODE" node-1/node.key tumour.wasm tumour.model >impostor.txt \
  2>node-impostor.log &
pids[2]=$!
wait_for "the dishonest vendor" grep -q http impostor.txt
record february "$(cat impostor.txt)"
stop_nodes

say "It can prove only the committed model's scores. An auditor needs nothing but the files."
certify february --excerpt evidence
as auditor
flags=(--rows evidence --requester "$buyer" --author "$vendor")
fails_with 4 cerberus verify february.certificate "${flags[@]}"
fails_with 4 "$binary" verify february.certificate "${flags[@]}" --json >verdict.json 2>/dev/null
check verdict.json ".matches == 0 and ([.rows[].quote.signers[0]] | length) == $sample"
