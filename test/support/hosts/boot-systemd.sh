#!/bin/sh
# Boots a systemd that knows none of this machine's units, as the first process of new namespaces for processes, mounts and cgroups.
# All that the host writes to /etc, /opt, /usr and /var stays in memory, and ends with the namespaces.
#
#     boot-systemd.sh <folder for the log> <tarantool> <node>
set -eu
folder=$1 tarantool=$2 node=$3

# `ip netns exec` has mounted this file, which the overlay would hide.
hosts=$(cat /etc/hosts)
mount -t tmpfs -o mode=755 tmpfs /run
for name in etc opt usr var; do
  mkdir -p "/run/layers/$name/upper" "/run/layers/$name/work"
  mount -t overlay -o "lowerdir=/$name,upperdir=/run/layers/$name/upper,workdir=/run/layers/$name/work" overlay "/$name"
done
echo "$hosts" >/etc/hosts
[ "$tarantool" = /usr/bin/tarantool ] || ln -sf "$tarantool" /usr/bin/tarantool
[ "$node" = /usr/bin/node ] || ln -sf "$node" /usr/bin/node

# systemd gets neither the devices nor the kernel settings of this machine.
mkdir /run/dev
mount -t tmpfs -o mode=755 tmpfs /run/dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty /run/dev/
mount --move /run/dev /dev
ln -s /proc/self/fd /dev/fd
mkdir /dev/pts /dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts /dev/pts
ln -s pts/ptmx /dev/ptmx
mount --bind -o ro /proc/sys /proc/sys
mount -o remount,bind,ro /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup

# A service gets its credentials from a mount that systemd makes in another namespace. `unshare` has cut the ties to the mounts of
# this machine, so nothing propagates there.
mount --make-rshared /

units=/etc/systemd/system
mount -t tmpfs -o mode=755 tmpfs $units
for target in sysinit basic multi-user; do printf '[Unit]\nDescription=%s\n' $target >$units/$target.target; done
# There is no journal.
mkdir $units/service.d
printf '[Service]\nStandardOutput=append:%s/services.log\nStandardError=inherit\n' "$folder" >$units/service.d/log.conf

exec setpriv --bounding-set -sys_time,-sys_module,-sys_boot,-sys_rawio env -i container=test \
  SYSTEMD_UNIT_PATH=$units SYSTEMD_GENERATOR_PATH=/run/none SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/run/none \
  /lib/systemd/systemd --unit=multi-user.target --log-target=null --show-status=no
