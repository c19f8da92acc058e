#!/usr/bin/env bash
# Start a development node, score a table with a sealed model, get one proven answer, and stop.
# With --verbose, it prints all output of the commands. Unlike the demos it needs no jq.
set -euo pipefail
examples=$(cd "$(dirname "$0")" && pwd)
PATH=$examples/../bin:$PATH
work=$(mktemp -d)
cd "$work"
verbose=${1-}
unset CERBERUS_NODE
export CERBERUS_HOME=$work/home

echo '$ cerberus dev'
touch log
cerberus dev --listen 127.0.0.1:0 >/dev/null 2>log &
trap 'kill $! 2>/dev/null || true; wait; rm -rf "$work"' EXIT
# The node takes seals from this notice on. Calls for the shipped Brains wait until it has them.
address='serving seals at ([^ ]+) '
until [[ $(<log) =~ $address ]]; do
  kill -0 $! 2>/dev/null || { cat log >&2 && exit 1; }
  sleep 0.1
done
export CERBERUS_NODE=${BASH_REMATCH[1]}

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

printf '\n# The answer of a public model comes with a proof, which the client verifies.\n'
quietly ask sentiment "a joy from start to end" --attest=wait
sed -n '1p; /attestation:/p' out
