#!/usr/bin/env bash
# Usage: go test -exec 'run-listed.sh LIST' PACKAGE...
#
# Gives each package its own -run pattern within one go test command. Each line of LIST has the
# directory of a package, relative to the root of the repository, and its pattern.
set -euo pipefail
root=$(dirname "$0")/..
list=$1
shift

while read -r dir pattern; do
  if [[ $root/$dir -ef . ]]; then
    exec "$@" "-test.run=$pattern" </dev/null
  fi
done <"$list"

echo "run-listed: $list has no line for $PWD" >&2
exit 1
