#!/usr/bin/env bash
# Prints the archive of a release for test/released: its documented Go programs, and the names of
# package client that its package comment or its manual shows.
#
#   usage: tools/record-programs.sh COMMIT
set -euo pipefail
release=${1:?name the commit of a release}

programs='^(client/example(_ask|_chat)?_test|examples/.*/main|sdk-wasm/go/(example|calc/examples)/.*/main(_test)?)\.go$'
for file in $(git ls-tree -r --name-only "$release" | grep -E "$programs"); do
  echo "-- $file --"
  git show "$release:$file"
done

echo '-- names --'
{
  git show "$release:client/doc.go" | grep -oE '\[[A-Z]\w*(\.[A-Z]\w*)?\]' | tr -d '[]'

  # The pages for maintainers promise nothing.
  types='Brain|Chat|Client|Config|Language|Library|OpenOptions|Result|Stream'
  git grep -hoE "(\bclient|\`($types))\.[A-Z]\w*(\.[A-Z]\w*)?" "$release" -- README.md docs \
    ':!docs/internals' ':!docs/ARCHITECTURE.md' ':!docs/RATIONALE.md' ':!docs/FORMATS.md' |
    sed 's/^client\.//; s/^`//' || true
} | LC_ALL=C sort -u
