#!/bin/bash
# boot.sh DEBIAN FOLDER: becomes the systemd of a machine whose root is DEBIAN, with all changes in FOLDER.
# machine.py starts it in new namespaces. The kernel's settings are read only there, except for the network.
set -euo pipefail
[ $$ -eq 1 ]
debian=$1
cd "$2"
mkdir root upper work
mount -t overlay -o "lowerdir=$debian,upperdir=upper,workdir=work" overlay root
# containerd makes overlays itself, which cannot lie on another.
mkdir containerd root/var/lib/containerd
mount --bind containerd root/var/lib/containerd
mount --bind home root/root
cd root

mount -t proc proc proc
mount --bind proc/sys/net proc/sys/net
mount --rbind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
[ ! -e proc/sysrq-trigger ] || mount --bind /dev/null proc/sysrq-trigger
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
hierarchies=$(findmnt --noheadings --list --types cgroup,cgroup2 --output TARGET,FSTYPE,FS-OPTIONS)
while read -r target type options; do
  mount --mkdir -t "$type" -o "$options" "$type" ".$target"
done <<<"$hierarchies"

mount -t tmpfs -o mode=755 tmpfs dev
cp --archive /dev/{null,zero,full,random,urandom,tty} dev
mount --mkdir -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx

mkdir old
pivot_root . old
umount --lazy /old
mount --make-rshared /
exec env -i container=test setpriv --bounding-set=-sys_time,-sys_module,-sys_rawio,-syslog \
  /lib/systemd/systemd
