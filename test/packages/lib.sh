# shellcheck shell=bash
# Helpers for the parts of run.sh, which starts each in an empty directory and new namespaces.
set -euo pipefail

die() {
  echo "${0##*/}: $*" >&2
  exit 1
}

[[ $$ == 1 ]] || die "start the parts with run.sh"
mount -t tmpfs tmpfs /run
ip link set lo up

# The path of the release's files for this machine, without an extension.
stem=$(echo "$RELEASE"/cerberus_*_linux_"$(dpkg --print-architecture)".tar.gz)
stem=${stem%.tar.gz}
version=$(cut -d _ -f 2 <<<"${stem##*/}")

# The client, the Brains, the chart and the compose file all come from the archive.
mkdir archive
tar -xzf "$stem.tar.gz" -C archive --strip-components=1
PATH=$PWD/archive:$PATH

ok() { echo "ok: $*"; }

# expect PATTERN COMMAND... requires that COMMAND succeeds and prints a line that matches PATTERN.
expect() {
  local text
  text=$("${@:2}" 2>&1) || die "${*:2} failed: $text"
  grep -Eq -- "$1" <<<"$text" || die "${*:2} printed no '$1': $text"
}

# eventually COMMAND... retries COMMAND for five minutes.
eventually() {
  local deadline=$((SECONDS + 300))
  until "$@" >attempt.log 2>&1; do
    ((SECONDS < deadline)) || die "timed out: $*"
    sleep 1
  done
}

# ask_verified COMMAND... asks the Brain sentiment with COMMAND, which runs the client.
ask_verified() {
  expect 'attestation: +verified' "$@" ask sentiment "a joy from start to end"
}

# ask_worker COMMAND... is like ask_verified, and requires that the only pool gave the answer.
ask_worker() {
  ask_verified "$@"
  eventually pool_has_worked "$@"
}

pool_has_worked() { "$@" pool list --json | jq --exit-status '.pools[0].accepted > 0'; }

# unpack_image has skopeo read the image and umoci unpack it into the runtime bundle ./image.
unpack_image() {
  skopeo --insecure-policy copy --quiet "docker-archive:$stem.image.tar:cerberus:$version" oci:oci:node
  umoci unpack --image oci:node image
}

# make_network NAME... creates a network namespace for each host name, on one bridge.
make_network() {
  local i=10 name
  ip link add bridge0 type bridge
  ip address add 10.77.0.1/24 dev bridge0
  ip link set bridge0 up
  echo '127.0.0.1 localhost' >hosts
  for name; do
    i=$((i + 1))
    echo "10.77.0.$i $name" >>hosts
    name=${name%%.*}
    ip netns add "$name"
    ip link add "veth$i" master bridge0 up type veth peer name eth0 netns "$name"
    ip -n "$name" address add "10.77.0.$i/24" dev eth0
    ip -n "$name" link set eth0 up
    ip -n "$name" link set lo up
  done
  mount --bind hosts /etc/hosts
}

# start_container NAME runs the image with runc in the network namespace NAME: read-only, as the
# image's user and without capabilities. Standard input is a JSON object with args, env, groups, and
# mounts of the form {from, to, readOnly}.
start_container() {
  mkdir -p "bundles/$1"
  jq --slurpfile image image/config.json --arg dir "$PWD" --arg name "$1" \
    --arg cgroup "cerberus-test-$SRANDOM" '. as $want | $image[0]
    | .root = {path: "\($dir)/image/rootfs", readonly: true}
    | .process |= (.terminal = false | .capabilities = {} | .noNewPrivileges = true
      | .args += $want.args | .env += $want.env | .user.additionalGids = $want.groups)
    | .linux.cgroupsPath = $cgroup
    | (.linux.namespaces[] | select(.type == "network")).path = "/run/netns/\($name)"
    | .mounts += [$want.mounts[], {from: "hosts", to: "/etc/hosts", readOnly: true}
      | {source: "\($dir)/\(.from)", destination: .to, type: "bind",
        options: ["bind", if .readOnly then "ro" else "rw" end]}]' >"bundles/$1/config.json"
  run_container "$1"
}

run_container() {
  runc run --bundle "bundles/$1" "$1" >>"$1.log" 2>&1 &
  containers[$1]=$!
}
declare -A containers

# stop_container NAME sends SIGTERM, and requires a clean exit.
stop_container() {
  runc kill "$1" TERM
  wait "${containers[$1]}" || die "$1 exited with status $?"
  unset "containers[$1]"
}

# stop_mining NAME restarts a node's container without the role miner.
stop_mining() {
  local config=bundles/$1/config.json
  stop_container "$1"
  jq '.process.env += ["CERBERUS_ROLES=voter,validator"]' "$config" >"$config.new"
  mv "$config.new" "$config"
  run_container "$1"
}

# runc removes a container's control groups only when it deletes the container.
trap '(($? == 0)) || tail -n 15 ./*.log >&2
  for name in "${!containers[@]}"; do runc delete --force "$name"; done' EXIT
