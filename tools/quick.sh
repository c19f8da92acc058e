#!/usr/bin/env bash
# Lints the packages that changed since a revision, and runs the light tests of those packages and
# of their direct importers. It also lints changed Markdown, Python and TypeScript. `make quick`
# calls it from the root of the repository.
set -euo pipefail
base=${1:-HEAD}
module=$(go list -m)

files=$(git diff --name-only --no-renames "$base" -- && git ls-files --others --exclude-standard)

status=0
if grep -q '\.md$' <<<"$files"; then
  go test -count=1 -vet=off -run '^TestRepository$' ./tools/internal/lint || status=$?
fi
if grep -q '\.py$' <<<"$files"; then make check-python || status=$?; fi
if grep -qE '^(js|examples/typescript)/' <<<"$files"; then make check-node || status=$?; fi

# A file belongs to the nearest package above it, which covers testdata and embedded files. Only a
# change outside the tests affects the importers.
selection=$(go list -e -f '{{.ImportPath}} {{join .Imports " "}}' ./... |
  FILES=$files awk -v module="$module/" '
    { imports[$1] = $0 }
    END {
      count = split(ENVIRON["FILES"], files, "\n")
      for (i = 1; i <= count; i++) {
        if (files[i] ~ /\.md$/) continue
        package = module files[i]
        while (sub(/\/[^\/]*$/, "", package) && !(package in imports)) continue
        if (!(package in imports)) continue
        role[package] = "changed"
        if (files[i] !~ /_test\.go$|\/testdata\//) affects[package] = 1
      }
      for (package in imports) {
        count = split(imports[package], list, " ")
        for (i = 2; i <= count; i++) if (list[i] in affects && !(package in role)) role[package] = "importer"
      }
      for (package in role) print role[package], "./" substr(package, length(module) + 1)
    }' | sort)

changed=() tested=()
while read -r role package; do
  [[ $role != changed ]] || changed+=("$package")
  [[ -z $role ]] || tested+=("$package")
done <<<"$selection"
if ((${#changed[@]} == 0)); then
  echo "quick: no package changed since $base; for committed work, run make quick BASE=main"
  exit "$status"
fi

importers=$((${#tested[@]} - ${#changed[@]}))
if ((importers > 20)); then
  echo "quick: ${changed[*]}; make test also tests their $importers importers"
  tested=("${changed[@]}")
else
  echo "quick: ${changed[*]}, and $importers importers"
fi
tools/lint.sh "${changed[@]}" &
CERBERUS_QUICK=1 go test -json -short -vet=off "${tested[@]}" 2>&1 |
  go run ./tools/testreport -slowest 5 || status=$?
wait $! || status=$?
exit "$status"
