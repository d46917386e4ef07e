#!/bin/sh
# A client of an iSCSI disk, by open-iscsi. It keeps numbers in the first block, one on each line.
#   iscsi-numbers.sh PORTAL TARGET INITIATOR [NUMBER | naa]
# It stores the number, or prints the identity of the disk, or else all numbers.
set -eu
iface=${3##*:}
node="iscsiadm -m node -p $1 -T $2 -I $iface"
if [ ! -e "/etc/iscsi/ifaces/$iface" ]; then
	iscsiadm -m iface -I "$iface" -o new >/dev/null
	iscsiadm -m iface -I "$iface" -o update -n iface.initiatorname -v "$3" >/dev/null
fi
$node -o new >/dev/null
$node --login >/dev/null
trap '$node --logout >/dev/null' EXIT
tries=100
until block=$(ls -d /sys/class/iscsi_session/*/device/target*/*:1/block/* 2>/dev/null) &&
	[ -b "/dev/${block##*/}" ]; do
	[ $((tries -= 1)) -gt 0 ] || { echo 'the target has no disk' >&2 && exit 1; }
	sleep 0.2
done
disk=/dev/${block##*/}
dd if="$disk" of=/run/block bs=4096 count=1 iflag=direct status=none
tr -d '\0' </run/block >/run/numbers
case ${4:-} in
naa) sed 's/^naa\.//' "$block/device/wwid" ;;
'') cat /run/numbers ;;
*)
	echo "$4" >>/run/numbers
	dd if=/run/numbers of="$disk" bs=4096 oflag=direct conv=sync,fsync status=none
	;;
esac
