#!/usr/bin/env bash
# Check a vendor as docs/score/check-a-vendor.md does. An honest vendor passes, and the scores of a
# model that lacks one tree do not. SAMPLE is the number of rows to certify.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
cp "$repo"/examples/tumour/{model.onnx,*.csv} .
sample=${SAMPLE:-4} vendor=$(address_of vendor) buyer=$(address_of buyer)

say "The vendor seals 12 boosted trees. The public module has a commitment to them."
as vendor
start_node 1 node --vendor
cerberus brain import model.onnx --data held-out.csv --name tumour --version 2027-01 --sealed \
  --quiet >report.txt
cerberus seal publish tumour.wasm
cerberus seal sell tumour "$buyer" 8 >sale.txt

say "The buyer scores its table under encryption, and then discloses a random sample."
as buyer
cerberus ask tumour @patients.csv --out scores.csv --author "$vendor"
cerberus seal challenge tumour patients.csv scores.csv --sample "$sample" --yes

say "The vendor proves the scores of those rows. No node takes part."
stop_nodes
as vendor
cerberus seal prove tumour.request --requester "$buyer" --yes

say "The honest vendor passes."
as buyer
cerberus verify tumour.certificate --rows patients.csv --scores scores.csv

say "Suppose that the vendor had run only 11 of the trees. An auditor sees the difference."
as auditor
flags=(--rows patients.csv --scores cheap-scores.csv --requester "$buyer" --author "$vendor")
fails_with 4 cerberus verify tumour.certificate "${flags[@]}"
fails_with 4 "$binary" verify tumour.certificate "${flags[@]}" --json >verdict.json 2>/dev/null
check verdict.json ".matches == 0 and (.rows | length) == $sample"
