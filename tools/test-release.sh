#!/usr/bin/env bash
# Runs every test target that .ci/run omits, and prints the outcome of each. `make test-release` calls
# it from the root of the repository. SKIP names targets to leave out. RESUME keeps the results of
# the targets that have passed, each with the commit that it tested.
#
# A failure does not stop the run. An interrupt does, and the summary is still printed.
set -euo pipefail
logs=bin/test-release
python=${PYTHON:-python3}

# targets prints the arguments of make for each target. Targets that the Makefile gains are included
# without a change here.
targets() {
  local known=(test-next test-upgrade test-slow) target
  while read -r target; do
    if [[ " ${known[*]} test-release " != *" $target "* ]] &&
      ! grep -qE "^make( .*)? $target( |$)" .ci/run; then
      echo "$target"
    fi
  done < <(sed -nE 's/^(test-[a-z0-9-]+):.*/\1/p' Makefile)
  # CI runs a part of the first three. The longest come last.
  printf '%s\n' 'test-node SLOW=1' 'test-arm64 SLOW=1' test-upgrade test-next cross sim \
    'test-slow --assume-old=test-next --assume-old=test-upgrade' race
}

programs() {
  local name missing=()
  for name; do
    command -v "$name" >/dev/null || missing+=("$name")
  done
  ((${#missing[@]} == 0)) || echo "it needs ${missing[*]}"
}

modules() {
  "$python" -c "import $1" 2>/dev/null || echo "it needs a PYTHON with $1$2"
}

root() { [[ $(id -u) == 0 ]] || echo 'it needs root'; }

browser() {
  [[ -n ${CHROMIUM-} || -z $(programs chromium-headless-shell) ]] || programs chromium
  programs npm
}

# obstacles prints the reasons for which a target cannot run on this machine.
obstacles() {
  [[ " ${SKIP-} " != *" $1 "* ]] || echo 'SKIP names it'
  case $1 in
  test-web-*) browser ;;
  test-node) programs npm ;;
  test-arm64) programs qemu-aarch64 jq clang wasm-ld ;;
  test-alerts) programs promtool ;;
  test-openai) modules openai '' ;;
  test-python) modules 'catboost, lightgbm, onnxmltools, polars, pyarrow, skl2onnx, torch, xgboost' ' (make python-env)' ;;
  test-python-guide)
    "$python" -c 'import sys; sys.exit(sys.version_info < (3, 12))' || echo 'it needs a PYTHON of 3.12'
    ;;
  test-faults)
    root
    [[ -w /dev/fuse && -w /dev/net/tun ]] || echo 'it needs /dev/fuse and /dev/net/tun'
    ;;
  test-packages)
    root
    programs micromamba curl debootstrap ip jq openssl rpm runc skopeo systemd-nspawn umoci
    ;;
  cross) [[ -z $(root) ]] || programs qemu-aarch64-static ;;
  race) programs "$(go env CC)" ;;
  esac
}

[[ -n ${RESUME-} ]] || rm -rf "$logs"
mkdir -p "$logs"
summary=() status=0 interrupted=
trap 'interrupted=1 status=1' INT TERM
mapfile -t list < <(targets)
for entry in "${list[@]}"; do
  read -ra args <<<"$entry"
  target=${args[0]} start=$SECONDS
  log=$logs/$target.log record=$logs/$target.result
  if grep -qs '^passed' "$record"; then
    result=$(<"$record")
  elif [[ -n $interrupted ]]; then
    result='skipped: the run was interrupted'
  elif reasons=$(obstacles "$target") && [[ -n $reasons ]]; then
    result="skipped: ${reasons//$'\n'/; }"
  else
    echo "$target: running; the output is in $log"
    commit=$(git describe --always --dirty)
    if make "${args[@]}" >"$log" 2>&1 </dev/null; then
      result=passed
    elif [[ -n $interrupted ]]; then
      result=interrupted
    else
      result=FAILED status=1
    fi
    result+=" after $((SECONDS - start)) s at $commit"
    echo "$result" >"$record"
  fi
  # Skipping a target does not hide its failure in the run that is being resumed.
  if [[ $result == skipped* ]] && grep -qs '^FAILED' "$record"; then
    result=$(<"$record") status=1
  fi
  echo "$target: $result"
  summary+=("$(printf '%-18s %s' "$target" "$result")")
  # A target reports the parts that it leaves out on lines of its own.
  [[ ! -f $log ]] || while read -r line; do
    summary+=("$(printf '%-18s %s' '' "$line")")
  done < <(grep -E '^([a-z0-9 -]+: )?skipped: ' "$log" | sort -u)
done
echo
printf '%s\n' "${summary[@]}" | tee "$logs/summary.txt"
exit "$status"
