#!/usr/bin/env bash
# Build a Brain from its source and get a proven answer, score a table with a sealed model, and stop.
# With --verbose, it prints all output of the commands. Unlike the demos it needs no jq.
set -euo pipefail
examples=$(cd "$(dirname "$0")" && pwd)
PATH=$examples/../bin:$PATH
work=$(mktemp -d)
cd "$work"
verbose=${1-}
unset CERBERUS_NODE
export CERBERUS_HOME=$work/home

mkdir loan
cp "$examples"/loan/main.go loan
go -C loan mod init loan 2>log || { cat log >&2 && exit 1; }

printf '\n# An author writes a Brain, in loan/main.go.\n\n'
sed -n '/^func loan/,/^}/s/^/  /p' loan/main.go | expand -t 4

printf '\n# A node compiles it to WebAssembly, and squeezes its work on ciphertexts.\n'
echo '$ cerberus dev loan'
touch report
cerberus dev loan --listen 127.0.0.1:0 >report 2>log &
trap 'kill $! 2>/dev/null || true; wait; rm -rf "$work"' EXIT

# After a failed build the node waits for an edit, so its report must be watched too.
live='listens on ([^ ,]+).* is live .*try: '
until [[ $(<report) =~ $live ]]; do
  if ! kill -0 $! 2>/dev/null || grep -q '^  cause' report; then
    cat log report >&2
    exit 1
  fi
  sleep 0.1
done
export CERBERUS_NODE=${BASH_REMATCH[1]}
if [[ $verbose == --verbose ]]; then cat report; else grep -E ' is live |^  steps' report; fi

# quietly ARG... prints a command and runs it. Its output goes to the file out, and its messages are
# shown only if it fails, or with --verbose.
quietly() {
  local arg line='$ cerberus'
  for arg; do
    if [[ $arg == *' '* ]]; then line+=" \"$arg\""; else line+=" $arg"; fi
  done
  echo "$line"

  cerberus "$@" >out 2>err || { cat err >&2 && exit 1; }
  if [[ $verbose == --verbose ]]; then cat err out; fi
}

printf '\n# A client asks it. The node sees neither the numbers nor the answer, and proves its work.\n'
quietly ask loan income=4200 costs=1300 --attest=wait
sed -n '1p; /attestation:/p' out
LC_ALL=C awk 'NR == 1 {
  printf "The exact share is %.4f.\n", 1300 / 4200
  exit $2 != "share" || ($3 - 1300 / 4200) ^ 2 > $5 ^ 2
}' out

cp "$examples"/tumour/{model.onnx,*.csv} .
printf '\n# A vendor seals its boosted trees. Only the node gets their thresholds and leaves.\n'
quietly brain import model.onnx --data held-out.csv --name tumour --sealed
quietly seal publish tumour.wasm
printf '\n# A buyer scores its table. The node sees neither the rows nor the scores.\n'
quietly ask tumour @patients.csv --csv

echo
LC_ALL=C awk -F , '
  NR == 1 {
    for (i = 1; i <= NF; i++) column[$i] = i
    print "                      probability of malignant"
    print "  patient  answer     encrypted  scikit-learn"
    next
  }
  {
    got = $(column["malignant"])
    want = $(column["expected"])
    printf "  %-8s %-10s %-10.3f %.3f\n", $(column["patient"]), $(column["answer"]), got, want
    check = $(column["attestation"])
    near += got != "" && got - want < 0.005 && want - got < 0.005
  }
  END {
    printf "\n%d of %d scores are within 0.005 of the trained model\047s.\n", near, NR - 1
    printf "The node signed them, without a proof (%s).\n", check
    exit NR < 2 || near < NR - 1
  }' out
