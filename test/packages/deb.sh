#!/usr/bin/env bash
# Boots Debian in systemd-nspawn, installs the .deb, and runs a node under the unit's restrictions.
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"

cp -a "$DEBIAN" debian
cp "$stem.deb" debian/srv/cerberus.deb
(
  for group in $CGROUPS; do echo 0 >"$group/cgroup.procs"; done
  exec systemd-nspawn --directory=debian --boot --private-network --register=no --keep-unit \
    --link-journal=no --console=read-only
) >boot.log 2>&1 &
nspawn=$!

inside() {
  nsenter --all --target "$(pgrep --parent "$nspawn" --exact systemd)" env --chdir=/srv HOME=/srv "$@"
}
unit() { inside systemctl show --value --property "$1" cerberus; }
unit_has() { [[ $(unit "$1") == "$2" ]]; }
eventually inside systemctl is-active multi-user.target

inside dpkg --install cerberus.deb >dpkg.log
expect nologin inside getent passwd cerberus
unit_has ActiveState inactive || die "the installation started the node"
inside test -s /usr/share/cerberus/prometheus/alerts.yml -a -s /usr/share/cerberus/grafana/cerberus.json
warnings=$(inside systemd-analyze verify --man=no cerberus.service cerberus-worker@mine.service 2>&1)
[[ -z $warnings ]] || die "systemd-analyze verify: $warnings"
inside systemd-analyze security --threshold=20 --no-pager cerberus.service >security.log
ok "dpkg installs the package, and systemd-analyze accepts the unit. $(tail -n 1 security.log)"

# The steps of docs/operate/deploy.md, for one node.
admin=$(inside cerberus cluster init cluster --json | jq -r .admin)
inside sh -c 'install -m 440 -g cerberus cluster/founding.token cluster/setup/* /etc/cerberus'
cat >>debian/etc/cerberus/node.env <<EOF
CERBERUS_ADMINS=$admin
CERBERUS_TOKEN_FILE=/etc/cerberus/founding.token
CERBERUS_SETUP_DIR=/etc/cerberus
EOF
# A filtered system call must kill the node here, rather than return an error that it may ignore.
mkdir debian/etc/systemd/system/cerberus.service.d
printf '[Service]\nSystemCallErrorNumber=\n' >debian/etc/systemd/system/cerberus.service.d/kill.conf
inside systemctl daemon-reload
inside systemctl --quiet enable --now cerberus
inside journalctl --follow --unit 'cerberus*' >journal.log &
journal=$!
eventually inside cerberus status
inside cerberus brain register /usr/share/cerberus/brains/sentiment.wasm --brain 1 --activate >brain.log
ask_verified inside cerberus
inside cerberus doctor >doctor.log
pid=$(unit MainPID)
for line in '^Uid:\s+[1-9]' '^CapBnd:\s+0+$' '^NoNewPrivs:\s+1' '^Seccomp:\s+2'; do
  expect "$line" inside cat "/proc/$pid/status"
done
# Without executable memory, the sandbox would silently fall back to its interpreter.
expect ' r-xp 0+ 00:00 0 *$' inside cat "/proc/$pid/maps"
unit_has NRestarts 0 || die "the node was restarted"
ok "the confined node compiles a Brain in a child process, and proves an answer"

inside dpkg --install cerberus.deb >>dpkg.log
unit_has MainPID "$pid" || die "the upgrade restarted the node"
grep -q "$admin" debian/etc/cerberus/node.env || die "the upgrade replaced the settings"
inside systemctl kill --signal=KILL --kill-whom=main cerberus
eventually unit_has NRestarts 1
eventually inside cerberus status
# The Go runtime ends the process on SIGQUIT as it does on a panic.
inside systemctl kill --signal=QUIT --kill-whom=main cerberus
eventually unit_has NRestarts 2
eventually inside cerberus status
ask_verified inside cerberus
inside systemctl stop cerberus
unit_has Result success || die "the node stopped with the result $(unit Result)"
ok "an upgrade leaves the node running, systemd restarts it after a crash, and it stops cleanly"

echo CERBERUS_ROLES=voter,validator >>debian/etc/cerberus/node.env
inside systemctl start cerberus
eventually inside cerberus pool add pool.key
inside install -m 400 pool.key /etc/cerberus/pool.key
inside systemctl --quiet enable --now cerberus-worker@mine
ask_worker inside cerberus
inside systemctl stop cerberus-worker@mine cerberus
expect '^success$' inside systemctl show --value --property Result cerberus-worker@mine
ok "the confined worker proves an answer, and stops cleanly"

echo CERBERUS_WORKERS=many >>debian/etc/cerberus/node.env
inside systemctl start cerberus
eventually unit_has ActiveState failed
sed -i '$d' debian/etc/cerberus/node.env
inside systemctl start cerberus
eventually inside cerberus status
inside dpkg --purge cerberus >>dpkg.log 2>&1
unit_has MainPID 0 || die "the node survived its removal"
[[ -s debian/var/lib/cerberus/node.key ]] || die "the removal deleted the node's data"
ok "invalid settings are not retried; a removal stops the node and keeps its data"

# The shutdown stops every process first. nsenter would then stop too, and never reap journalctl.
pkill --exact journalctl
wait "$journal" || true
kill "$nspawn"
wait "$nspawn"
