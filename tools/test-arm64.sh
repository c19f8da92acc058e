#!/usr/bin/env bash
# Tests the arm64 kernels, whose packages are the arguments, and the sandbox under qemu-user.
# Neoverse N1 has SDOT, and Cortex-A53 has no extension of Armv8.0.
set -euo pipefail

kernels=("$@")
emulate() { GOARCH=arm64 go test -vet=asmdecl -timeout 60m -exec "qemu-aarch64 -cpu $1" "${@:2}"; }
quick='^Test(Transforms|ElementWise|ChangeOfBasis|NEON.*|Narrow.*|Dot.*|MulAdd|Accumulate.*|KernelsAgree)$'
emulate cortex-a53 -run "$quick" -skip 'TestTransforms/.*/1[2-6]' "${kernels[@]}"
emulate neoverse-n1 -run 'TestDot|TestGolden' ./internal/language/mask
emulate neoverse-n1 -run 'TestHashersAgree|KnownAnswers' ./internal/seal/garble
emulate neoverse-n1 -run 'TestFaults|TestSpilledOperands' ./host/admit/meter ./host/runtime
[[ -n "$SLOW" ]] || exit 0
emulate neoverse-n1 ./host/runtime -run TestGeneratedModules -modules 5000
emulate cortex-a53 ./internal/language/mask
emulate neoverse-n1 -skip TestCoverage "${kernels[@]}"
emulate neoverse-n1 -short ./fhe/native ./fhe/scan ./internal/language/encoder
make build wheel TARGETS=linux/arm64,darwin/arm64
test/arm64/mixed.sh dist/cerberus_host-*aarch64.whl
