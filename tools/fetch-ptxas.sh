#!/usr/bin/env bash
# Fetches NVIDIA's assembler from Debian's non-free packages into the directory of the argument.
set -euo pipefail

mkdir -p "$1/lists/partial"
cd "$1"
# shellcheck source=/dev/null
. /etc/os-release
echo "deb http://deb.debian.org/debian $VERSION_CODENAME non-free" >sources.list
cat >apt.conf <<END
Dir::Etc::SourceList "$PWD/sources.list";
Dir::Etc::SourceParts "-";
Dir::State::Lists "$PWD/lists";
APT::Sandbox::User "root";
END
export APT_CONFIG=$PWD/apt.conf
apt-get -qq update
apt-get -qq download nvidia-cuda-toolkit
dpkg-deb -x nvidia-cuda-toolkit_*.deb unpacked
mv unpacked/usr/bin/ptxas .
rm -r unpacked nvidia-cuda-toolkit_*.deb lists
