#!/usr/bin/env bash
# The lab of lab.sh inside a virtual machine whose kernel has what this machine's may lack: NFS and CIFS, clients and servers, and
# IPVS (the ingress routing mesh). The machine is User Mode Linux, a Linux kernel that runs as a plain process: it needs no KVM,
# so it works where this machine is a virtual one itself, and its programs run at nearly full speed. Needs root and, from Debian:
#   user-mode-linux debootstrap e2fsprogs iproute2 openssh-client
#
#   vm-lab.sh check          can it run here? Silent if so, else says why not
#   vm-lab.sh build          make the disk image (once, a few minutes; kept in $VM)
#   vm-lab.sh up             boot it and wait for the engines; NODES=n for another number than 3
#   vm-lab.sh exec CMD…      run CMD inside, e.g.: vm-lab.sh exec lab.sh swarm
#   vm-lab.sh down           power off; the next `up` starts from a clean disk
#
# Folder: VM, default /var/tmp/swarmdeck-vm. With VM_OWNER=PID the machine goes down when that process ends, however it ends.
# Its cable ends on this machine and leads nowhere else. The machine is a bastion (ProxyJump) at 10.76.0.2 (VM_NET for other first
# three bytes), root with the key $VM/id_ed25519; node1..node3 are 10.77.0.11..13 behind it, logins and images as in lab.sh, and
# the same key. Servers, both at 10.77.0.1:
#   NFS   exports /srv/nfs (as :/ for NFSv4, read and write) and /srv/readonly (read only)
#   CIFS  //10.77.0.1/team, user clerk, password "open sesame"; //10.77.0.1/papers is to read only, /open for guests too
set -euo pipefail
export PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
VM=${VM:-/var/tmp/swarmdeck-vm}
LINK=${VM_NET:-10.76.0}
TAP=vm-$(echo "$LINK" | cksum | cut -c1-8)              # the machine's cable, one a VM_NET
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
NET=10.77.0
. "$HERE/claim.sh"                                     # for: identity, alive

fail() { echo "vm-lab: $*" >&2; exit 1; }
inside() {
  ssh -q -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=60 -i "$VM/id_ed25519" "root@$LINK.2" "$@"
}
# The disk image contains the lab's scripts, so it is rebuilt when they change.
scripts_checksum() { cat "$HERE"/*.sh | cksum; }
running() { [ -e "$VM/pid" ] && alive "$(cat "$VM/pid")"; }

packages=docker.io,docker-registry,nfs-kernel-server,nfs-common,samba,openssh-server,openssh-client,iproute2,iptables,busybox-static,kmod,procps,util-linux,openssl,ca-certificates

check() {
  local tool missing=''
  [ "$(uname -s)" = Linux ] && [ "$(uname -m)" = x86_64 ] || fail "needs Linux on x86_64, this is $(uname -sm)"
  [ "$(id -u)" = 0 ] || fail "needs root, for its disk and its network cable"
  for tool in linux.uml debootstrap mke2fs ip ssh; do command -v "$tool" >/dev/null || missing="$missing $tool"; done
  [ -z "$missing" ] || fail "these programs are missing:$missing (apt-get install user-mode-linux debootstrap e2fsprogs iproute2 openssh-client)"
  [ -e /dev/net/tun ] || fail "there is no /dev/net/tun, which its network cable needs"
}

build() {
  local mirror root="$VM/root"
  mkdir -p "$VM"
  mirror=${MIRROR:-$(cat /etc/apt/sources.list.d/debian.sources /etc/apt/sources.list 2>/dev/null | sed -nE 's/^(URIs:|deb) +(\[[^]]*\] +)?([^ ]*debian[^ ]*).*/\3/p' | head -n 1 || true)}
  [ -n "$mirror" ] || fail "no Debian mirror in apt's sources; name one with MIRROR="
  if [ "$(cat "$root/.complete" 2>/dev/null)" != "$packages" ]; then
    rm -rf --one-file-system "$root"
    debootstrap --variant=minbase --include="$packages" \
      bookworm "$root" "$mirror" >"$VM/debootstrap.log" 2>&1 || fail "debootstrap failed; its last lines: $(tail -n 3 "$VM/debootstrap.log")"
    echo "$packages" >"$root/.complete"
  fi
  [ -e "$VM/id_ed25519" ] || ssh-keygen -q -t ed25519 -N '' -C vm-lab -f "$VM/id_ed25519"
  mkdir -p "$root/root/.ssh" "$root"/srv/{nfs,readonly,team,open} "$root/opt/lab" "$root/lib/modules"
  cp "$VM/id_ed25519.pub" "$root/root/.ssh/authorized_keys"
  install -m 755 "$HERE"/*.sh "$root/opt/lab/"
  printf '#!/bin/sh\nexport LAB_NAME=vm LAB_NET=%s LAB=/var/tmp/swarm-lab LAB_PACE=one\nexec /opt/lab/lab.sh "$@"\n' "$NET" >"$root/usr/local/bin/lab.sh"
  chmod +x "$root/usr/local/bin/lab.sh"
  rm -rf "$root"/lib/modules/*; cp -r /usr/lib/uml/modules/. "$root/lib/modules/"
  # That kernel has the older of the two packet filters only.
  for tool in iptables ip6tables; do ln -sfn "/usr/sbin/$tool-legacy" "$root/etc/alternatives/$tool"; done
  cat >"$root/etc/exports" <<'EXPORTS'
/srv/nfs *(rw,no_root_squash,no_subtree_check,fsid=0)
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

# What runs as PID 1 of the machine: its devices, the NFS server, then the lab.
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
smbd -D                                               # its address is there since the lab is
touch /run/lab-ready; echo "lab ready after $(cut -d' ' -f1 /proc/uptime) s"
while :; do sleep 3600 & wait $!; done
INIT
}

up() {
  ! running || fail "already up (vm-lab.sh down first)"
  [ -e "$VM/base.img" ] && [ "$(cat "$VM/scripts" 2>/dev/null)" = "$(scripts_checksum)" ] || build
  rm -f "$VM/disk.cow" "$VM/pid"
  ip link del "$TAP" 2>/dev/null || true                 # of one that was killed
  [ -z "$(ip -o -4 addr show to "$LINK.0/24")" ] || fail "the addresses $LINK.x are in use here; choose others with VM_NET="
  ip tuntap add dev "$TAP" mode tap; ip addr add "$LINK.1/24" dev "$TAP"; ip link set "$TAP" up
  # In a process namespace of its own: a kernel that is a process has a process for each of its own, and all go with it.
  # On one processor: each system call switches between two processes, which is much slower across processors.
  setsid env -u TMPDIR taskset -c "$(taskset -pc $$ | grep -o '[0-9]*$')" unshare --pid --fork --kill-child --mount-proc \
    linux.uml mem="${MEMORY:-4096}M" ubd0="$VM/disk.cow,$VM/base.img" root=/dev/ubda rw init=/init quiet \
    eth0=tuntap,"$TAP" con=null con0=null,fd:1 \
    lab_nodes="${NODES:-3}" lab_address="$LINK.2" </dev/null >"$VM/console.log" 2>&1 &
  identity $! >"$VM/pid"; disown
  [ -z "${VM_OWNER:-}" ] || { identity "$VM_OWNER" >"$VM/owner"; VM=$VM setsid "$HERE/vm-lab.sh" guard </dev/null >/dev/null 2>&1 & disown; }
  for _ in $(seq 450); do
    running || fail "the machine ended: $(tail -n 5 "$VM/console.log")"
    case $(inside 'ls /run/lab-*' 2>/dev/null || true) in
      *lab-ready*) tail -n 1 "$VM/console.log"; return 0 ;;
      *lab-failed*) down; fail "the lab did not start in the machine: $(tail -n 15 "$VM/console.log")" ;;
    esac
    sleep 2
  done
  fail "not ready in a quarter of an hour; the console said: $(tail -n 15 "$VM/console.log")"
}

down() {
  # Its first process minds no lesser signal.
  if running; then kill -KILL "$(cut -d' ' -f1 "$VM/pid")" 2>/dev/null || true; fi
  ip link del "$TAP" 2>/dev/null || true
  rm -f "$VM/pid" "$VM/owner" "$VM/disk.cow"
}

# Waits for the owner's end, then powers off: so a killed test run leaves nothing.
guard() {
  local owner; owner=$(cat "$VM/owner")
  while alive "$owner"; do
    sleep 1
    [ "$(cat "$VM/owner" 2>/dev/null)" = "$owner" ] || exit 0       # taken down meanwhile
  done
  down
}

case ${1:-help} in
  check) check ;;
  build) check; build ;;
  up) check; up ;;
  exec) shift; inside "$@" ;;
  down) down ;;
  guard) guard ;;
  *) sed -n '2,/^set -/{/^set -/d;s/^# \{0,1\}//;p}' "${BASH_SOURCE[0]}"; exit 1 ;;
esac
