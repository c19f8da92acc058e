#!/usr/bin/env bash
# Start a development node, ask one encrypted question, and stop. Unlike the demos it needs no jq.
set -euo pipefail
PATH=$(cd "$(dirname "$0")/../bin" && pwd):$PATH
work=$(mktemp -d)
export CERBERUS_HOME=$work/home

echo '$ cerberus dev'
mkfifo "$work/ready"
cerberus dev --listen 127.0.0.1:0 --json >"$work/ready" 2>"$work/log" &
trap 'kill $! 2>/dev/null || true; wait; rm -rf "$work"' EXIT
exec <"$work/ready"
address='"node": ?"([^"]+)"'
until [[ ${line-} =~ $address ]]; do
  read -r line || { cat "$work/log" >&2 && exit 1; }
done

echo '$ cerberus ask sentiment "a joy from start to end"'
cerberus ask sentiment "a joy from start to end" --attest=wait --node "${BASH_REMATCH[1]}"
