#!/bin/sh
# Checks and measures the GPU engine on this machine, and prints a report to paste into an issue.
# It needs only NVIDIA's driver and the program that `make gpu-check` puts beside this script.
#
#   usage: ./run [-short]
#
# With -short it uses only small rings. If cerberus, cerberus-gpu and brains from `make build` are
# in the same directory, it also times the shipped Brains and writes gpu.json.
#
# The exit status is 0 if every check passed, 1 for a wrong result, which stops the remaining
# checks, and 2 if a GPU is unusable or a check could not finish.
set -u
cd "$(dirname "$0")" || exit 2
case "$*" in
'') short=false ;;
-short) short=true ;;
*) echo "usage: $0 [-short]" >&2 && exit 2 ;;
esac
export CERBERUS_CUDA_LIBRARY="${CERBERUS_CUDA_LIBRARY:-libcuda.so.1}"
# The tests load the kernels dozens of times, and without a cache the driver assembles them each time.
export CUDA_CACHE_PATH="${CUDA_CACHE_PATH:-$PWD/cache}"
rm -rf logs report.md
mkdir logs || exit 2
: >logs/checks
: >logs/failures
status=0 first=

conformance() { ./conformance -test.short="$short" -test.timeout 2h "$@"; }

report() {
  {
    printf '### gpu-check: %s\n\n' "$1"
    echo "- build: $(cat version), short: $short, date: $(date -u +%F)"
    echo "- system: $(uname -srm), $(getconf _NPROCESSORS_ONLN) CPUs,$(grep -m 1 '^model name' /proc/cpuinfo | cut -d : -f 2)"
    sed -n 's/^GPU/- GPU/p' logs/devices
    printf '\n| GPU | check | result | seconds |\n| ---: | --- | --- | ---: |\n'
    cat logs/checks
    printf '\n```text\n'
    cat logs/failures
    if [ -f "logs/$first-timing.log" ]; then
      echo 'Transform/ARITHMETIC/PARAMETERS; Operations/PARAMETERS/OPERATION/RUNS IN A BATCH; SealedTable/PLAN'
      sed -n 's/^Benchmark\([^[:space:]]*\).* ns\/op/\1/p' "logs/$first-timing.log" |
        tr -s ' \t' ' ' | sed 's/-[0-9]* / /'
    fi
    printf '```\n'
  } >report.md
  printf '\nPaste this report into an issue. It is also in %s.\n\n' "$PWD/report.md" >&2
  cat report.md
  exit "$status"
}

# check GPU NAME COMMAND... runs one check and records its result. The tests describe every wrong
# result with the word "differ"; any other failure, such as a lack of memory, is not fatal.
check() {
  gpu=$1 name=$2 log="logs/$1-$2.log" start=$(date +%s) result=ok
  shift 2
  printf 'GPU %s: %s ... ' "$gpu" "$name" >&2
  export CERBERUS_CUDA_DEVICE="$gpu"
  if ! "$@" >"$log" 2>&1; then
    result='did not finish' status=2
    if grep -q 'differ' "$log"; then result='WRONG RESULT' status=1; fi
    { echo "$log:" && grep -v ^Benchmark "$log" | awk '!seen[$1 == "---" ? $3 : $1]++' | head -n 20 | cut -c 1-300; } >>logs/failures
  fi
  echo "$result" >&2
  echo "| $gpu | $name | $result | $(($(date +%s) - start)) |" >>logs/checks
  [ "$status" != 1 ] || report "GPU $gpu computed a wrong result"
}

trap 'status=2 && report interrupted' INT TERM
echo 'Loading the kernels, which can take a minute.' >&2
conformance -test.run '^TestListDevices$' >logs/devices 2>&1 || status=2
gpus=$(sed -n 's/^GPU \([0-9]*\): .*MB free.*/\1/p' logs/devices)
if [ -z "$gpus" ]; then
  status=2
  report 'no usable GPU'
fi
first=$(echo "$gpus" | head -n 1)

for number in $gpus; do
  check "$number" known-answers conformance -test.run '^Test(EverySet|Invariant|Commit|Batch)$'
done
check "$first" programs conformance -test.run '^Test(EveryCompiler|EveryPass|Forest|ManyPrimes)$'
check "$first" conformance conformance -test.run '^TestConformance$'
check "$first" memory conformance -test.run '^TestMemory$'
check "$first" timing conformance -test.run '^$' -test.bench . -test.benchtime "$($short && echo 1x || echo 1s)"
if [ -x cerberus ]; then
  check "$first" brains sh -c './cerberus bench gpu --brains brains --json >gpu.json'
fi
if [ "$status" = 0 ]; then report 'every check passed'; fi
report 'no wrong result, but a GPU is unusable or a check did not finish'
