#!/usr/bin/env bash
# Sell the answers of a hidden model as docs/offer/sell.md does, and screen a table against a hidden
# list. Then search the disks of the client and of a node that is no member for the secrets.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
command -v perl >/dev/null || die "perl is required; install it with your package manager"
trained=$repo/cmd/internal/author/importer/testdata/trained/iris
author=$(address_of author)

say "The reader prints its address, and sends it to the author."
as reader
mkdir reader
head -n 4 "$trained/rows.csv" >reader/flowers.csv
reader=$(cerberus role whoami)

say "The author starts a node, seals boosted trees, and sells 10 answers at 0.05 units."
as author
mkdir author
cp "$trained"/{model.onnx,rows.csv} author
start_node 1 node --vendor
cerberus brain import author/model.onnx --data author/rows.csv --name iris --version 2027-01 \
  --sealed --out author
cerberus seal publish author/iris.wasm --price 0.05
cerberus seal sell iris "$reader" 10

say "The reader buys three answers. The node sees neither the flowers nor the answers."
as reader
cerberus ask iris @reader/flowers.csv --out reader/scores.csv --author "$author" --max-price 0.05
cat reader/scores.csv

say "The author's export is the basis of the invoice."
as author
wait_for "the payment" holds '.[0] | .rows == 3 and .to_owner == "0.135"' account export --by payer
cerberus account export --by payer,brain

say "A second node joins. It stores the cluster's data, but is no member of the seals."
members=(--member "$(node_address 1)")
cerberus cluster token token-2 --roles miner
start_node 2 node --join "${CERBERUS_NODE#*://}" --token-file token-2 --roles miner

say "The author seals a watch list, of which the reader may test 24 names (96 questions)."
cat >author/watch.csv <<'CSV'
name,reason
Acme Trading,"fraud, 2024"
Borealis Shipping,"sanctions, 2025"
Quillfeather Holdings,"forged invoices, 2023"
CSV
cerberus seal build author/watch.csv --key name --value reason --out author/watch.list
cerberus seal publish author/watch.list "${members[@]}" --allow "$reader=384"

say "The reader screens a table of customers, and keeps a record for an auditor."
as reader
cat >reader/customers.csv <<'CSV'
account,name
1001,"Trading, ACME"
1002,Tamarind Bakery
1003,Boreallis Shiping
CSV
cerberus ask watch @reader/customers.csv --author "$author" --record reader/screened

say "A user without a quota is told \"not asked\", which is never \"not listed\"."
as author
cerberus role grant "$(address_of stranger)" client
as stranger
fails_with 3 cerberus ask watch "Acme Trading"

say "With all nodes stopped, an auditor verifies every answer from the record alone."
stop_nodes
as auditor
cerberus verify reader/screened
cerberus verify reader/screened --json >verified.json
check verified.json '[.screenings[].answers[].status] == ["listed", "not listed", "alike"]'

# holders FILE PATH... prints the files below the paths that contain the bytes of FILE.
holders() {
  find "${@:2}" -type f -exec perl -0777 -ne \
    'BEGIN { open my $f, "<", shift; $secret = <$f> } print "$ARGV\n" if index($_, $secret) >= 0' \
    "$1" {} +
}

# hidden NAME FILE OWNER PATH... checks that the search finds the bytes of FILE on their owner's
# disk, and that it finds them below none of the paths.
hidden() {
  local own leaks
  own=$(holders "$2" "$3" "home/$3")
  leaks=$(holders "$2" "${@:4}")
  [[ -n $own ]] || die "the search does not find $1 on the $3's disk"
  [[ -z $leaks ]] || die "$1 is in $leaks"
  printf '  %-34s in %s, and in none of %s files\n' "$1:" "${own%%$'\n'*}" \
    "$(find "${@:4}" -type f | grep -c .)"
}

say "Search the disks of the reader and of node 2, which is no member, for the author's secrets."
others=(reader home/reader node-2 node-2.log)
# The block of weights with the most distinct bytes cannot occur by chance.
perl -0777 -ne 'sub variety { my %seen = map { $_ => 1 } split //, shift; scalar keys %seen }
  print +(sort { variety($b) <=> variety($a) } unpack "(a64)*", substr $_, 0, -32)[0]' \
  author/iris.model >secret
hidden "64 bytes of the model's weights" secret author "${others[@]}"
tail -c 32 author/iris.model >secret
hidden "the key that blinds its answers" secret author "${others[@]}"
printf 'Quillfeather' >secret
hidden "a name that was not asked about" secret author "${others[@]}"
printf 'forged invoices' >secret
hidden "the reason for that entry" secret author "${others[@]}"
jq -r .secret home/author/lists/watch.key | perl -MMIME::Base64 -ne 'print decode_base64 $_' >secret
hidden "the list's key" secret author "${others[@]}"

say "Search the disks of all nodes for the reader's questions."
printf 'Tamarind' >secret
hidden "a customer's name" secret reader node-?{,.log}

say "Done. Node 1 can open the secrets, and answers can train an imitation: see docs/offer/seal.md."
