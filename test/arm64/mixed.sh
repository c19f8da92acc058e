#!/usr/bin/env bash
# Ask an arm64 node from this machine's program, and the reverse, and verify both proofs. The arm64
# program comes from a Linux wheel and runs under qemu-user. It needs Linux 6.7 or later, clang and lld.
#
#   mixed.sh WHEEL
set -euo pipefail
wheel=$(realpath "$1")
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/../../examples/lib.sh"

python3 -m zipfile -e "$wheel" wheel
program=$(find "$work/wheel" -type f -name cerberus)
# The program starts itself to compile a module, so the kernel must know the emulator. Each process
# registers it in a user namespace of its own, for ELF files whose machine is AArch64.
mkdir formats
cat >emulated <<END
#!/bin/sh
[ "\$1" = --inside ] || exec unshare --map-root-user --mount "\$0" --inside "\$@"
shift
export QEMU_CPU=neoverse-n1
mount -t binfmt_misc none "$work/formats" || exit
printf %s ':arm64:M:18:\xb7\x00::$(command -v qemu-aarch64):' >"$work/formats/register"
exec "$program" "\$@"
END
chmod +x "$program" emulated
# Under the emulator, compiling a module written in Go exceeds the sandbox's limit on CPU time.
as author
cerberus brain new scorer --lang c
cerberus brain build scorer --out one

# question NUMBER NODE_PROGRAM CLIENT_PROGRAM
question() {
  binary=$2
  as operator # The second node reuses the first one's setup.
  start_node "$1" dev --brains one --engine native
  engine=native/$(cerberus version --json | jq -r .kernels)
  binary=$3
  as "client-$1"
  cerberus version
  cerberus status --json >status.json
  check status.json ".engines[0] == \"$engine\""
  cerberus ask scorer '{"features": {"age": 90, "pressure": 180}}' --attest=wait \
    --allow-development-setup --json >answer.json
  check answer.json '.answer.label == "high" and .attestation.state == "verified"'
  echo "$engine answered \"high\", and the proof is verified."
  stop_nodes
}

say "An arm64 client asks a native node."
question 1 "$repo/bin/cerberus" "$work/emulated"

say "A native client asks an arm64 node."
question 2 "$work/emulated" "$repo/bin/cerberus"
[[ $engine == native/neon ]] || die "the arm64 node used $engine"
