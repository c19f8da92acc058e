#!/usr/bin/env bash
# Search a library on three nodes, check that the question never reaches their disks, and check
# that a client rejects a corrupt copy.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
goroot=$(cd "$repo" && go env GOROOT)
question="cancel a request when its deadline passes"

say "Start three nodes and admit two users. Libraries need no proving setup."
start_cluster ""
cerberus role grant "$(address_of reader)" client
cerberus role grant "$(address_of newcomer)" client

say "Build a library from Go's documentation and publish it."
# The default encoder finds more, but needs a download and several minutes for this much text.
cerberus library build "$goroot/src" --name go --out go.library --encoder builtin
cerberus library publish go.library

say "A reader searches the library without downloading it."
as reader
cerberus ask go "$question" --no-download --quiet --json >found.json
check found.json 'any(.passages[:3][]; .source == "context/context.go")'
jq -r '(.passages[:3][] | "  \(.title) (\(.source))"),
  "  Searched all \(.searched) passages; signatures: \(.signed | length)",
  "  The nodes learned: \(.nodes_learned)"' found.json

say "Search the nodes' data directories and logs for the question."
# Test the output, not the exit code: grep also fails if a node removes a file during the search.
leaks=$(grep -rlsF "$question" node-* || true)
[[ -z $leaks ]] || die "the question is in $leaks"
echo "None of the $(find node-* -type f | grep -c .) files contains it."

say "Flip one bit in every stored copy of the hints, which clients need to decode results."
digest=$(LC_ALL=C grep -a -m 1 '^hints sha256:' go.library | cut -d : -f 2)
copies=$(find node-? -type f -name "$digest")
[[ -n $copies ]] || die "no node stores the hints"
for file in $copies; do
  offset=$(($(wc -c <"$file") / 2))
  byte=$(od -An -tu1 -j "$offset" -N 1 "$file")
  chmod u+w "$file"
  printf '%b' "\\0$(printf %o $((byte ^ 1)))" |
    dd of="$file" bs=1 seek="$offset" conv=notrunc 2>/dev/null
  echo "$file"
done

say "A user who has not cached the hints gets an error instead of wrong passages."
as newcomer
fails_with 4 cerberus ask go "$question" --no-download --quiet

say "Done."
