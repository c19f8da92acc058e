#!/usr/bin/env bash
# Lints the packages that changed since a revision, and runs the light tests of those packages and
# of their direct importers. `make quick` calls it from the root of the repository.
set -euo pipefail
base=${1:-HEAD}
module=$(go list -m)

files=$(git diff --name-only --no-renames "$base" -- && git ls-files --others --exclude-standard)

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
  exit 0
fi

echo "quick: ${changed[*]}, and $((${#tested[@]} - ${#changed[@]})) importers"
bin/tools/golangci-lint run "${changed[@]}" &
status=0
CERBERUS_QUICK=1 go test -short -vet=off "${tested[@]}" 2>&1 | tee bin/quick.log || status=$?
wait $! || status=$?
awk -f tools/summary.awk bin/quick.log
exit "$status"
