#!/bin/sh
# Makes what a machine with a Debian of its own boots, in the current folder: kernel, memory.img and
# disk.img. Arguments: the architecture, then packages beside those of every machine.
set -eu
architecture=$1
shift
guest=$(dirname "$0")/../guest
packages="systemd systemd-sysv udev dbus kmod login iproute2 procps libstdc++6 $*"

# Only unpacked: nothing of it has to run here.
mmdebstrap --quiet --variant=extract --architectures="$architecture" --skip=check/qemu \
	--include="busybox-static,linux-image-cloud-$architecture" bookworm boot

if [ "$architecture" = "$(dpkg --print-architecture)" ]; then
	mmdebstrap --quiet --variant=apt --include="$packages" bookworm root
else
	# No script of a package can run here. These few lines do what the machine needs of them.
	mmdebstrap --quiet --variant=extract --architectures="$architecture" --skip=check/qemu \
		--include="?essential" --include="libc-bin base-passwd $packages" bookworm root
	cp root/usr/share/base-passwd/passwd.master root/etc/passwd
	cp root/usr/share/base-passwd/group.master root/etc/group
	: >root/etc/pam.d/other
	mkdir -p root/var/lib/dpkg/info root/var/lib/dpkg/updates
	: >root/var/lib/dpkg/status
fi

mv boot/boot/vmlinuz-* kernel
release=$(ls boot/lib/modules)
mkdir -p root/lib/modules
mv "boot/lib/modules/$release" root/lib/modules
depmod -b root "$release"

mkdir memory memory/dev memory/new
cp boot/bin/busybox memory
{
	echo '#!/busybox sh'
	for name in virtio_pci virtio_blk virtio_net; do
		modprobe -d root -S "$release" --show-depends "$name"
	done | awk '$1 == "insmod" && !seen[$2]++ {print $2}' | while read -r module; do
		cp "$module" memory
		echo "/busybox insmod /${module##*/}"
	done
	echo '/busybox mount -t devtmpfs dev /dev'
	echo '/busybox mount -t ext4 /dev/vda /new'
	echo 'exec /busybox switch_root /new /lib/systemd/systemd'
} >memory/init
chmod 755 memory/init
(cd memory && find . | cpio --quiet -o -H newc) >memory.img

# Root is logged in on the console, with the rights and the label that an administrator gets.
units=root/etc/systemd/system
cp "$guest/orders@.service" $units
cp "$guest/orders.sh" root/root/.profile
printf '%s required pam_permit.so\n' auth account >root/etc/pam.d/login
printf 'session required pam_selinux.so %s\n' close open >>root/etc/pam.d/login
sed -i 's/^LOGIN_TIMEOUT.*/LOGIN_TIMEOUT 0/' root/etc/login.defs
# Emulation on a busy host is slow.
printf 'DefaultTimeoutStartSec=10min\n' >>root/etc/systemd/system.conf
# They would take the console, or the processor.
for unit in getty@.service serial-getty@.service getty-static.service etcd.service \
	systemd-logind.service systemd-udev-trigger.service systemd-journal-catalog-update.service \
	e2scrub_reap.service selinux-autorelabel-mark.service systemd-random-seed.service \
	systemd-firstboot.service ldconfig.service systemd-hwdb-update.service apt-daily.timer \
	apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer fstrim.timer; do
	ln -sf /dev/null $units/$unit
done
echo node2 >root/etc/hostname
: >root/etc/resolv.conf
: >root/etc/machine-id

if [ -d root/etc/selinux/default ]; then
	rm -f root/.autorelabel
	mount -t proc proc root/proc
	chroot root setfiles -F -e /proc /etc/selinux/default/contexts/files/file_contexts /
	umount root/proc
fi
mke2fs -q -t ext4 -d root disk.img 3G
rm -rf boot memory root
