#!/bin/bash
# build-zfs.sh KERNEL [-backports]: OpenZFS of this release of Debian, or of its backports, for the
# kernel of the virtual machines. Debian has it in contrib and as source only. The machine's lists
# of packages stay as they are, and nothing of ZFS is installed on it.
# The last line is a folder with `root` (the programs) and `modules`. It takes ten minutes, once.
set -euo pipefail
kernel=$1
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
suite=$release${2:-}
cache=/var/cache/understudy-tests/openzfs
mkdir -p "$cache/$suite/lists/partial"
cd "$cache/$suite"
exec 9>lock
flock 9

mirror=$(apt-get indextargets --format '$(REPO_URI)' "Codename: $release" 'Origin: Debian' |
  sed -n 1p)
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite contrib" >list
own=(-o "Dir::Etc::SourceList=$PWD/list" -o Dir::Etc::SourceParts=/dev/null
  -o "Dir::State::Lists=$PWD/lists" -o Dir::State::status=/dev/null
  -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o APT::Sandbox::User=root)
apt-get -qq "${own[@]}" update
version=$(apt-cache "${own[@]}" show zfs-dkms | sed -n 's/^Version: //p')
result=$PWD/$version-$kernel

if [ ! -d "$result" ]; then
  headers=/usr/src/linux-headers-$kernel
  [ -d "$headers" ] || apt-get -qq -o DPkg::Lock::Timeout=120 install -y --no-install-recommends \
    "linux-headers-$kernel" make >&2
  rm -rf part
  mkdir -p part/modules
  cd part
  mapfile -t libraries < <(apt-cache "${own[@]}" depends zfsutils-linux |
    grep -o 'lib[a-z0-9]*linux')
  apt-get -qq "${own[@]}" download zfs-dkms zfsutils-linux "${libraries[@]}"
  for package in *.deb; do dpkg-deb -x "$package" root; done
  mv root/usr/src/zfs-* source
  (
    cd source
    export KCFLAGS=-g0
    ./configure --prefix=/usr --with-config=kernel --disable-dependency-tracking \
      --with-linux="${headers%-amd64}-common" --with-linux-obj="$headers"
    make -j"$(nproc)"
  ) >log 2>&1 || { tail -n 30 log >&2; exit 1; }
  find source/module -name '*.ko' -exec cp {} modules \;
  rm -rf source ./*.deb
  mv "$PWD" "$result"
fi
echo "$result"
