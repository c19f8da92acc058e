#!/usr/bin/env bash
# Reads the .rpm with rpm, and runs its scripts by installing it into a copy of Debian.
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"

cp -a "$DEBIAN" debian
rpm() { command rpm --root "$PWD/debian" --dbpath /var/lib/rpm "$@"; }

expect 'digests OK' rpm --checksig "$stem.rpm"
expect '^/etc/cerberus/node.env$' rpm --query --configfiles --package "$stem.rpm"
# Debian's packages are not in this database.
rpm --install --nodeps "$stem.rpm" 2>rpm.log
rpm --verify --nodeps cerberus
expect '^cerberus:' cat debian/etc/passwd
cmp archive/cerberus debian/usr/bin/cerberus
cmp archive/deploy/systemd/cerberus.service debian/usr/lib/systemd/system/cerberus.service
rpm --erase cerberus
[[ ! -e debian/usr/bin/cerberus && ! -e debian/usr/share/cerberus ]] || die "files remain"
ok "rpm checks, installs, verifies and removes the package"
