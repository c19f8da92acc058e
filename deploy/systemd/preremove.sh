#!/bin/sh
# Runs before the .deb or the .rpm is removed or upgraded. The data directory and its user remain.
set -eu

# For a removal, dpkg passes "remove" and rpm passes 0.
case ${1-} in
remove | 0)
  if [ -d /run/systemd/system ]; then
    systemctl stop 'cerberus-worker@*.service' cerberus.service
  fi
  if command -v systemctl >/dev/null; then
    systemctl --quiet disable cerberus-worker@.service cerberus.service || true
  fi
  ;;
esac
