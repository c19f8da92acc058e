#!/usr/bin/env bash
# Runs golangci-lint on the given packages, or on the whole repository. `make check` and `make quick`
# call it from the root of the repository.
#
# The linters cache their findings with absolute paths, and those of another checkout would match no
# exclusion. So all checkouts share one cache by taking turns to lint a copy at one path.
set -euo pipefail
checkout=$PWD
shared=${XDG_CACHE_HOME:-$HOME/.cache}/cerberus-lint

# sources lists the files that exist and that git does not ignore.
sources() {
  local file
  git ls-files -z --cached --others --exclude-standard | while IFS= read -r -d '' file; do
    [[ ! -f $file ]] || printf '%s\0' "$file"
  done
}

# lint prints the findings under the checkout's paths. Most are relative to the root already.
lint() {
  local line
  "$checkout/bin/tools/golangci-lint" run --allow-serial-runners "$@" 2>&1 | while IFS= read -r line; do
    printf '%s\n' "${line//"$shared/tree"/$checkout}"
  done
}

if command -v flock >/dev/null; then
  mkdir -p "$shared"
  exec 9>"$shared/lock"
  if ! flock -n 9; then
    echo 'lint: waiting for another run to finish' >&2
    flock 9
  fi

  rm -rf "$shared/tree"
  mkdir "$shared/tree"
  sources | tar -c -f - --null -T - | tar -x -f - -C "$shared/tree"
  cd "$shared/tree"
  export GOLANGCI_LINT_CACHE=$shared/cache
else
  # The copy cannot be shared without a lock, as on macOS.
  export GOLANGCI_LINT_CACHE=$checkout/bin/lint-cache
fi

# With an empty cache and CI's GOGC, the linters would grow to 13 GB.
export GOMEMLIMIT=${GOMEMLIMIT:-6GiB}

# In one workspace, the packages that several modules use are analysed only once.
export GOWORK=$PWD/bin/lint.work
mkdir -p bin
rm -f "$GOWORK"
go work init . ./test/faults ./examples/go

if (($#)); then
  lint "$@"
else
  lint ./... ./test/faults/... ./examples/go/...
fi
