#!/bin/sh
# Runs after the .deb or the .rpm is installed or upgraded. It neither starts nor restarts the node:
# a new node needs its settings first, and voters must be restarted one at a time.
set -eu

if ! getent group cerberus >/dev/null; then
  groupadd --system cerberus
fi
if ! getent passwd cerberus >/dev/null; then
  useradd --system --gid cerberus --home-dir /var/lib/cerberus --no-create-home \
    --shell /usr/sbin/nologin --comment 'Cerberus node' cerberus
fi
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
fi
