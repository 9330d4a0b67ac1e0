# Hosts that resemble rented servers: systemd, sshd with PAM and its default settings, sudo and ufw. Sourced by lab.sh.

# Turns on ufw in base $1, and turns off the units that would use apt or a console.
prepare_server_base() {
  unshare --net --mount --pid --fork --mount-proc="$1/proc" chroot "$1" env LC_ALL=C sh -ec '
    ufw allow 22/tcp
    sed -i s/ENABLED=no/ENABLED=yes/ /etc/ufw/ufw.conf
    systemctl mask apt-daily.timer apt-daily-upgrade.timer console-getty getty@tty1 getty-static ldconfig
    rm -f /var/lib/dbus/machine-id'
}

# Adds the sudo users and Docker's settings to the disk of host $1.
configure_server() {
  local disk="$LAB/$1/disk"
  mkdir -p "$disk"/{etc/sudoers.d,home/admin}
  echo 'admin:x:2003:2003::/home/admin:/bin/bash' >>"$disk/etc/passwd"
  echo 'admin:x:2003:' >>"$disk/etc/group"
  echo 'admin:*:19000:0:99999:7:::' >>"$disk/etc/shadow"
  sed -i 's/^\(sudo:x:[0-9]*:\).*$/\1admin,ops/' "$disk/etc/group"
  echo 'admin ALL=(ALL) NOPASSWD:ALL' >"$disk/etc/sudoers.d/admin"; chmod 440 "$disk/etc/sudoers.d/admin"
  cp -a "$disk/root/.ssh" "$disk/home/admin/"; chown -R 2003:2003 "$disk/home/admin"
  tr -d - </proc/sys/kernel/random/uuid >"$disk/etc/machine-id"
  echo "{ \"insecure-registries\": [\"$REGISTRY\"], $(image_store "$(system_of "$1")") }" >"$disk/etc/docker/daemon.json"
  [ "$(system_of "$1")" != server-rust ] || link_rust_tools "$disk"
}

# Makes sudo-rs and the Rust coreutils the defaults on disk $1, except for the programs that Ubuntu takes from elsewhere.
link_rust_tools() {
  local folder=/usr/lib/cargo/bin/coreutils tool
  mkdir -p "$1/usr/bin"; ln -s sudo-rs "$1/usr/bin/sudo"
  for tool in "$(base_of server-rust)$folder"/*; do
    [[ ${tool##*/} =~ ^(cp|mv|rm|kill|uptime|more|hostname)$ ]] || ln -s "$folder/${tool##*/}" "$1/usr/bin/"
  done
}

# Moves this process into a new cgroup, which becomes the root cgroup of host $1 for one boot.
enter_server_cgroup() {
  local group; group=$(findmnt -nfo TARGET -t cgroup2) || fail "a host with systemd needs cgroup v2"
  mkdir -p "$group/$NAME-$1"; group=$(mktemp -d "$group/$NAME-$1/boot-XXXX")
  chmod 755 "$group"; echo 0 >"$group/cgroup.procs"
}

# systemd must not reconfigure this computer, so it gets a private /dev, and a read-only /sys and /proc/sys.
mount_server_kernel_folders() {
  mount -t tmpfs -o mode=755 dev dev; mkdir dev/pts; cp -a /dev/{null,zero,full,random,urandom,tty} dev/
  mount -t devpts -o newinstance,ptmxmode=666,gid=5,mode=620 devpts dev/pts; ln -s pts/ptmx dev/ptmx
  mount --bind proc/sys/net proc/sys/net; mount --rbind proc/sys proc/sys; mount -o remount,bind,ro proc/sys
  mount -t sysfs -o ro sysfs sys; mount -t cgroup2 cgroup2 sys/fs/cgroup
}

# The clock, the kernel's modules and its log belong to this computer, so the host gets no right to change them.
exec_systemd() {
  mount --make-rshared /
  exec setpriv --bounding-set -sys_module,-sys_time,-sys_rawio,-sys_nice,-syslog,-audit_control,-audit_read,-mac_admin \
    env -i container=lab /sbin/init
}

wait_systemd() {
  for _ in $(seq 300); do
    [[ ! $(on "$1" timeout 120 systemctl is-system-running --wait 2>/dev/null) =~ ^(running|degraded)$ ]] || return 0
    sleep 0.2
  done
  echo "lab: systemd did not start on $1:" >&2; tail -n 5 "$LAB/$1/init.log" >&2; return 1
}

# Opens the swarm ports to the lab's subnet, as a user would who forms the swarm by hand.
open_swarm_ports() {
  on "$1" sh -ec "ufw allow proto tcp from $NET.0/24 to any port 2377,7946; ufw allow proto udp from $NET.0/24 to any port 4789,7946" >/dev/null
}
