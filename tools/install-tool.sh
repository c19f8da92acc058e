#!/usr/bin/env bash
# Installs the tool that the argument names in .ci/tools.txt into bin/tools.
#
# A tool is installed when its binary is missing or was built from another package or version; the
# binary itself says which, so no stamp can be wrong. A tool that conda-forge has built comes from
# there, in seconds, and lies in a directory that is named after its version.
set -euo pipefail

name=$1
tool=bin/tools/$name
read -r _ package version _ < <(awk -v name="$name" '$1 == name' .ci/tools.txt)
built=bin/tools/conda/${name}-${version#v}
if [[ -x $built/bin/${name} && $tool -ef $built/bin/${name} ]]; then
  exit 0
fi
have=$(go version -m "$tool" 2>/dev/null | awk '$1 == "path" { p = $2 } $1 == "mod" { v = $3 }
  END { print p "@" v }') || true
if [[ "$have" == "$package@$version" ]]; then
  exit 0
fi
echo "install ${name} $version"
if command -v micromamba >/dev/null &&
  micromamba create -y -q -p "$built" -c conda-forge "${name}=${version#v}" >/dev/null 2>&1; then
  ln -sf "conda/${name}-${version#v}/bin/${name}" "$tool"
else
  GOBIN=$PWD/bin/tools go install "$package@$version"
fi
