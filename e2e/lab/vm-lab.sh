#!/usr/bin/env bash
# Runs the lab of lab.sh in a VM whose kernel has features that this computer's may lack: NFS and CIFS (clients and servers)
# and IPVS (for the ingress routing mesh). The VM is User Mode Linux, a kernel that runs as an ordinary process. It needs no
# KVM, so it also works inside another VM, and programs run at nearly full speed. Needs root and these Debian packages:
#   debootstrap gcc libc6-dev e2fsprogs iproute2 openssh-client
#
#   vm-lab.sh check          check that the VM can run here; prints the reason if it cannot
#   vm-lab.sh build          build the disk image (takes a few minutes; cached in $VM)
#   vm-lab.sh up             boot the VM and wait for Docker; NODES=n sets the number of nodes (default 3)
#   vm-lab.sh exec CMD…      run CMD inside, e.g.: vm-lab.sh exec lab.sh swarm
#   vm-lab.sh down           power off; the next `up` starts from a clean disk
#
# LAB_SYSTEM selects the nodes' Engine for `up`: sid (Debian's newest, the default) or local (20.10).
# VM sets the folder (default /var/tmp/swarmdeck-vm). With VM_OWNER=PID, the VM stops when that process exits or is killed.
# The VM's network reaches only this computer. The VM is a bastion (ProxyJump) at 10.76.0.2 (VM_NET sets the first three
# octets); log in as root with the key $VM/id_ed25519. Behind it, node1..node3 are 10.77.0.11..13. They accept the same key
# and have the accounts and images of lab.sh. Both file servers are at 10.77.0.1:
#   NFS   exports /srv/nfs (:/ in NFSv4) with root_squash, /srv/nfs/anonymous with all_squash, /srv/nfs/trusted with
#         no_root_squash, and /srv/readonly (read only)
#   CIFS  //10.77.0.1/team, user clerk, password "open sesame"; //10.77.0.1/papers is read-only, and /open allows guests
set -euo pipefail
export PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
VM=${VM:-/var/tmp/swarmdeck-vm}
LINK=${VM_NET:-10.76.0}
TAP=vm-$(echo "$LINK" | cksum | cut -c1-8)              # one TAP device per VM_NET
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
NET=10.77.0
. "$HERE/claim.sh"                                     # provides `identity` and `alive`
. "$HERE/systems.sh"                                   # provides `base` and `debian_mirror`
# Debian 13's kernel, because Debian's newest Engine cannot copy files into a container on Linux 6.1.
KERNEL=$(base_of vm-kernel)

fail() { echo "vm-lab: $*" >&2; exit 1; }
inside() {
  ssh -q -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=60 -i "$VM/id_ed25519" "root@$LINK.2" "$@"
}
# The disk image contains the lab's scripts, so it is rebuilt when they change.
scripts_checksum() { cat "$HERE"/*.sh | cksum; }
running() { [ -e "$VM/pid" ] && alive "$(cat "$VM/pid")"; }

packages=docker.io,docker-registry,nfs-kernel-server,nfs-common,samba,openssh-server,openssh-client,iproute2,iptables,busybox-static,kmod,procps,util-linux,openssl,ca-certificates,sudo,ufw

check() {
  local tool missing=''
  [ "$(uname -s)" = Linux ] && [ "$(uname -m)" = x86_64 ] || fail "needs Linux on x86_64, this is $(uname -sm)"
  [ "$(id -u)" = 0 ] || fail "needs root to create the VM's disk and network device"
  for tool in debootstrap gcc mke2fs ip ssh; do command -v "$tool" >/dev/null || missing="$missing $tool"; done
  [ -z "$missing" ] || fail "these programs are missing:$missing (apt-get install debootstrap gcc libc6-dev e2fsprogs iproute2 openssh-client)"
  [ -e /dev/net/tun ] || fail "needs /dev/net/tun for the VM's network"
}

build() {
  local mirror system tool root="$VM/root" sid="$VM/root/var/tmp/lab-base-sid"
  mkdir -p "$VM"
  mirror=$(debian_mirror)
  if [ "$(cat "$root/.complete" 2>/dev/null)" != "$packages" ]; then
    rm -rf --one-file-system "$root"
    unshare --mount debootstrap --variant=minbase --include="$packages" \
      bookworm "$root" "$mirror" >"$VM/debootstrap.log" 2>&1 || fail "debootstrap failed; its last lines: $(tail -n 3 "$VM/debootstrap.log")"
    echo "$packages" >"$root/.complete"
  fi
  [ -e "$VM/id_ed25519" ] || ssh-keygen -q -t ed25519 -N '' -C vm-lab -f "$VM/id_ed25519"
  mkdir -p "$root/root/.ssh" "$root"/srv/{nfs,readonly,team,open} "$root/opt/lab" "$root/lib/modules"
  cp "$VM/id_ed25519.pub" "$root/root/.ssh/authorized_keys"
  install -m 755 "$HERE"/*.sh "$root/opt/lab/"
  printf '#!/bin/sh\nexport LAB_NAME=vm LAB_NET=%s LAB=/var/tmp/swarm-lab LAB_PACE=one\nexec /opt/lab/lab.sh "$@"\n' "$NET" >"$root/usr/local/bin/lab.sh"
  chmod +x "$root/usr/local/bin/lab.sh"
  rm -rf "$root"/lib/modules/*; (base vm-kernel); cp -r "$KERNEL/usr/lib/uml/modules/." "$root/lib/modules/"
  rm -rf --one-file-system "$sid"; (base sid; cp -a "$(base_of sid)" "$sid")
  # The VM's kernel supports only legacy iptables, not nftables.
  for system in "$root" "$sid"; do
    for tool in ip{,6}tables{,-save,-restore}; do
      ln -sfn "/usr/sbin/${tool/tables/tables-legacy}" "$system/etc/alternatives/$tool"
    done
  done
  cat >"$root/etc/exports" <<'EXPORTS'
/srv/nfs *(rw,no_subtree_check,fsid=0)
/srv/nfs/anonymous *(rw,all_squash,no_subtree_check,fsid=2)
/srv/nfs/trusted *(rw,no_root_squash,no_subtree_check,fsid=3)
/srv/readonly *(ro,no_subtree_check,fsid=1)
EXPORTS
  cat >"$root/etc/samba/smb.conf" <<'SAMBA'
[global]
  server role = standalone server
  interfaces = 10.77.0.1/24
  disable netbios = yes
  map to guest = bad user
  smb ports = 445
  load printers = no
  log file = /var/log/samba/%m.log
[team]
  path = /srv/team
  valid users = clerk
  force user = root
  read only = no
[open]
  path = /srv/open
  guest ok = yes
  read only = no
[papers]
  path = /srv/readonly
  valid users = clerk
SAMBA
  guest_init >"$root/init"; chmod +x "$root/init"
  rm -f "$VM/base.img"; mke2fs -q -t ext4 -d "$root" "$VM/base.img.part" 6G; mv "$VM/base.img.part" "$VM/base.img"
  scripts_checksum >"$VM/scripts"
}

# Prints the VM's init script, which sets up devices, then starts the NFS server and the lab.
guest_init() {
  cat <<'INIT'
#!/bin/bash
export PATH=/usr/local/bin:/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t devtmpfs dev /dev 2>/dev/null
mkdir -p /dev/pts /dev/shm; mount -t devpts devpts /dev/pts; mount -t tmpfs tmpfs /dev/shm
mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /tmp; mkdir -p /run/lock /run/sshd /run/netns
ln -sf /proc/self/fd /dev/fd
mount -t tmpfs cgroups /sys/fs/cgroup
for c in cpuset cpu cpuacct memory devices freezer blkio pids net_cls perf_event; do
  mkdir -p /sys/fs/cgroup/$c; mount -t cgroup -o $c cgroup /sys/fs/cgroup/$c 2>/dev/null || rmdir /sys/fs/cgroup/$c
done
for m in overlay vxlan bridge br_netfilter veth ip_vs ip_vs_rr xt_ipvs nfs nfsv3 nfsv4 nfsd cifs xt_nat xt_conntrack xt_MASQUERADE \
  iptable_nat iptable_filter iptable_mangle xt_mark xt_addrtype; do modprobe "$m" 2>/dev/null; done
hostname bastion; sysctl -qw net.ipv4.ip_forward=1
ip link set lo up; ip link set eth0 up; ip addr add "$(sed -n 's/.*lab_address=\([0-9.]*\).*/\1/p' /proc/cmdline)/24" dev eth0
mount -t tmpfs tmpfs /srv/nfs; mkdir -p /srv/nfs/site; echo 'shared page' >/srv/nfs/site/index.html; chmod -R 777 /srv/nfs
for d in anonymous trusted; do mkdir /srv/nfs/$d; mount -t tmpfs -o mode=777 tmpfs /srv/nfs/$d; done
rpcbind -w; mount -t nfsd nfsd /proc/fs/nfsd; exportfs -ra; rpc.mountd; rpc.nfsd 4
id clerk >/dev/null 2>&1 || echo 'clerk:x:2100:2100::/:/usr/sbin/nologin' >>/etc/passwd
mkdir -p /run/samba; chmod 777 /srv/open; echo 'minutes of the meeting' >/srv/readonly/minutes
printf 'open sesame\nopen sesame\n' | smbpasswd -s -a clerk >/dev/null
ssh-keygen -A >/dev/null; /usr/sbin/sshd -o PermitRootLogin=yes
lab.sh up "$(sed -n 's/.*lab_nodes=\([0-9]*\).*/\1/p' /proc/cmdline)" || { touch /run/lab-failed; exec sleep infinity; }
for disk in /var/tmp/swarm-lab/node*/disk; do
  cat /root/.ssh/authorized_keys | tee -a $disk/root/.ssh/authorized_keys >>$disk/home/ops/.ssh/authorized_keys
done
iptables -P FORWARD ACCEPT
smbd -D                                               # its address exists only after the lab has started
touch /run/lab-ready; echo "lab ready after $(cut -d' ' -f1 /proc/uptime) s"
while :; do sleep 3600 & wait $!; done
INIT
}

# Docker's background work alone uses much of the VM's CPU. With only an equal share of a busy computer, little
# would be left for the tests. The kernel starts its own session, and Linux shares CPU time by session (autogroup).
raise_priority() {
  local kernel
  kernel=$(pgrep -P "$(cut -d' ' -f1 "$VM/pid")") || return 0
  { echo -10 >"/proc/$kernel/autogroup"; } 2>/dev/null || true
}

# Runs in its own mount namespace. The kernel needs the C library of its Debian release.
boot() {
  mount --rbind /dev "$KERNEL/dev"; mount --bind /proc "$KERNEL/proc"; mount --bind "$VM" "$KERNEL/mnt"
  # The kernel can lose its timer signal on a busy computer, and then idles forever. An extra signal restarts the timer.
  while sleep 3; do kill -ALRM $$; done &
  exec chroot "$KERNEL" env HOME=/root LD_PRELOAD=/mnt/pad-xsave.so linux.uml mem="${MEMORY:-4096}M" ubd0=/mnt/disk.cow,/mnt/base.img \
    root=/dev/ubda rw init=/init quiet eth0=tuntap,"$TAP" con=null con0=null,fd:1 \
    LAB_SYSTEM="${LAB_SYSTEM:-sid}" lab_nodes="${NODES:-3}" lab_address="$LINK.2"
}

up() {
  ! running || fail "the VM is already running (run vm-lab.sh down first)"
  [ -e "$VM/base.img" ] && [ "$(cat "$VM/scripts" 2>/dev/null)" = "$(scripts_checksum)" ] || build
  rm -f "$VM/disk.cow" "$VM/pid"
  gcc -Wall -Werror -shared -fPIC -o "$VM/pad-xsave.so" "$HERE/pad-xsave.c"
  ip link del "$TAP" 2>/dev/null || true                 # left over from a killed VM
  [ -z "$(ip -o -4 addr show to "$LINK.0/24")" ] || fail "the addresses $LINK.x are in use here; choose others with VM_NET="
  ip tuntap add dev "$TAP" mode tap; ip addr add "$LINK.1/24" dev "$TAP"; ip link set "$TAP" up
  # User Mode Linux starts a host process for each guest process. A PID namespace makes them all exit with the kernel.
  # The VM runs on one CPU only. Each guest system call switches between two host processes, which is much
  # slower if they run on different CPUs.
  setsid env -u TMPDIR taskset -c "$(taskset -pc $$ | grep -o '[0-9]*$')" unshare --pid --fork --kill-child --mount-proc \
    "$HERE/vm-lab.sh" boot </dev/null >"$VM/console.log" 2>&1 &
  identity $! >"$VM/pid"; disown
  [ -z "${VM_OWNER:-}" ] || { identity "$VM_OWNER" >"$VM/owner"; VM=$VM setsid "$HERE/vm-lab.sh" guard </dev/null >/dev/null 2>&1 & disown; }
  for _ in $(seq 450); do
    raise_priority
    running || fail "the VM exited: $(tail -n 5 "$VM/console.log")"
    # After a panic, the kernel keeps running and uses a whole CPU.
    if grep -q 'Kernel panic' "$VM/console.log"; then
      down
      fail "the VM's kernel crashed; see $VM/console.log"
    fi
    case $(inside 'ls /run/lab-*' 2>/dev/null || true) in
      *lab-ready*) tail -n 1 "$VM/console.log"; return 0 ;;
      *lab-failed*) down; fail "the lab did not start in the VM: $(tail -n 15 "$VM/console.log")" ;;
    esac
    sleep 2
  done
  fail "the VM was not ready after 15 minutes; console output: $(tail -n 15 "$VM/console.log")"
}

down() {
  # Use SIGKILL, because the VM's init process ignores all other signals.
  if running; then kill -KILL "$(cut -d' ' -f1 "$VM/pid")" 2>/dev/null || true; fi
  ip link del "$TAP" 2>/dev/null || true
  rm -f "$VM/pid" "$VM/owner" "$VM/disk.cow" "$VM/ssh.sock"
}

# Powers off the VM when its owner exits, so that a killed test run leaves nothing behind.
guard() {
  local owner; owner=$(cat "$VM/owner")
  while alive "$owner"; do
    sleep 1
    [ "$(cat "$VM/owner" 2>/dev/null)" = "$owner" ] || exit 0       # already stopped
  done
  down
}

case ${1:-help} in
  check) check ;;
  build) check; build ;;
  up) check; up ;;
  exec) shift; inside "$@" ;;
  down) down ;;
  boot) boot ;;
  guard) guard ;;
  *) sed -n '2,/^set -/{/^set -/d;s/^# \{0,1\}//;p}' "${BASH_SOURCE[0]}"; exit 1 ;;
esac
