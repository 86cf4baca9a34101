#!/bin/sh
# systemd-machine.sh ROOT PROGRAM NODE: boots this computer's systemd in the folder ROOT. It is run by systemd-machine.ts,
# as the first process of new namespaces. ROOT keeps /etc, /home and /var between boots; all else is read-only or temporary.
set -eu
root=$1 program=$2 node=$3
[ $$ -eq 1 ]
umask 022
mount --bind "$root" "$root"
cd "$root"

if [ ! -d etc ]; then
	chmod 755 .
	mkdir -p etc/systemd/system etc/pam.d usr proc sys dev run tmp root var/lib var/tmp var/log/journal opt/bin opt/program home/member
	chmod 1777 tmp var/tmp
	chown 61000:61000 home/member
	for name in bin sbin lib lib64; do ln -s "usr/$name" "$name"; done
	ln -s /run var/run
	ln -s /opt/program/bin/gimps-node.js opt/bin/gimps-node
	touch opt/bin/node
	for file in passwd group; do grep -E '^(root|messagebus|polkitd|systemd-journal):' "/etc/$file" >"etc/$file"; done
	echo 'member:x:61000:61000::/home/member:/bin/sh' >>etc/passwd
	echo 'member:x:61000:' >>etc/group
	echo '127.0.0.1 localhost' >etc/hosts
	# A login must not meet a user's manager that is just stopping.
	printf '%s\n' '[Login]' UserStopDelaySec=infinity >etc/systemd/logind.conf
	# Services share Node's compile cache with the commands of systemd-machine.ts. Each user gets a folder in it.
	mkdir -m 1777 var/node-cache
	printf '%s\n' '[Manager]' DefaultEnvironment=NODE_COMPILE_CACHE=/var/node-cache |
		tee etc/systemd/system.conf >etc/systemd/user.conf
	tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
	printf '%s\n' 'auth required pam_rootok.so' 'account required pam_permit.so' 'session required pam_systemd.so' |
		tee etc/pam.d/runuser >etc/pam.d/systemd-user
	# The other units of a normal boot would configure the kernel and the devices, which belong to the real computer.
	for unit in /usr/lib/systemd/system/*.wants/* systemd-remount-fs.service modprobe@.service; do
		case ${unit##*/} in
		dbus.* | systemd-journald.* | systemd-journal-flush.* | systemd-logind.*) ;;
		*) ln -sf /dev/null "etc/systemd/system/${unit##*/}" ;;
		esac
	done
fi

mount --bind -o ro /usr usr
# The program's folder itself may be closed to other users.
for name in bin dist node_modules; do
	mkdir -p "opt/program/$name"
	mount --bind -o ro "$program/$name" "opt/program/$name"
done
# A test may have changed the version, as an upgrade does.
[ -e opt/program/package.json ] || cp "$program/package.json" opt/program
mkdir -p opt/program/test/daemon/compute/cards
cp "$program/test/daemon/compute/cards/stand-in-main.ts" opt/program/test/daemon/compute/cards
mount --bind -o ro "$node" opt/bin/node
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom; do
	touch "dev/$device"
	mount --bind "/dev/$device" "dev/$device"
done
touch dev/console
pivot_root . tmp
umount --lazy /tmp
echo mounted
exec env -i container=test setpriv --bounding-set=-sys_time,-sys_module,-sys_rawio,-mknod /usr/lib/systemd/systemd --unit=multi-user.target
