# Creates, starts and stops a lab host, including its disk, network and init process. Sourced by lab.sh.

# Creates the bridge that connects the hosts and this computer. If Docker is installed on this computer, its
# firewall rules may drop bridged traffic. The bridge has its own network namespace to avoid those rules.
make_switch() {
  ip netns add "$SWITCH"
  ip -n "$SWITCH" link set lo up
  ip -n "$SWITCH" link add br0 type bridge
  ip -n "$SWITCH" addr add "$NET.2/24" dev br0
  ip -n "$SWITCH" link set br0 up
  ip link add "$NAME-up" type veth peer name up0 netns "$SWITCH"
  ip -n "$SWITCH" link set up0 master br0 up
  ip addr add "$NET.1/24" dev "$NAME-up"; ip link set "$NAME-up" up
}

# Connects a host to the bridge. Its MAC address stays the same across restarts, as on real hardware.
plug() {
  local node=$1 number=${1#node}
  ip netns add "$NAME-$node"
  ip -n "$SWITCH" link add "v$number" type veth peer name eth0 address "02:5d:00:00:00:0$number" netns "$NAME-$node"
  ip -n "$SWITCH" link set "v$number" master br0 up
  ip -n "$NAME-$node" addr add "$(address "$node")/24" dev eth0
  ip -n "$NAME-$node" link set lo up; ip -n "$NAME-$node" link set eth0 up
  ip -n "$NAME-$node" route add default via "$NET.1"
}

start_host() {
  local node=$1
  ! powered "$node" || fail "$node is running"
  plug "$node"
  setsid nsenter --net="/run/netns/$NAME-$node" \
    unshare --mount --uts --pid --fork --kill-child --mount-proc \
    "$HERE/lab.sh" host-init "$node" "$LAB" </dev/null >>"$LAB/$node/init.log" 2>&1 9>&- &
  identity $! >"$LAB/$node/pid"; disown
}

powered() { [ -e "$LAB/$1/pid" ] && alive "$(<"$LAB/$1/pid")"; }

# Prints the PID of the init process of host $1.
init_pid() {
  local outer; read -r outer _ <"$LAB/$1/pid"
  if [ -e "/proc/$outer/task/$outer/children" ]; then echo $(<"/proc/$outer/task/$outer/children"); else pgrep -P "$outer"; fi
}

stop_host() {
  local node=$1
  kill_all_in "$NAME-$node"
  ip -n "$SWITCH" link del "v${node#node}" 2>/dev/null || true
  ip netns del "$NAME-$node" 2>/dev/null || true
  rm -f "$LAB/$node/pid"
}

# Restarts host $1 after its `reboot` command has run.
reboot_host() { rm "$LAB/$1/disk/reboot-requested" && stop_host "$1" && start_host "$1"; }

# Waits until Docker responds on host $1. On a very busy computer, dockerd exits after waiting 15 s for
# containerd. In that case, this function starts dockerd again.
wait_engine() {
  local try
  for try in $(seq 150); do
    on "$1" docker info >/dev/null 2>&1 && return 0
    [ $((try % 25)) != 0 ] || on "$1" pgrep -x dockerd >/dev/null || on "$1" service docker start >/dev/null || true
    sleep 0.2
  done
  echo "lab: Docker did not start on $1:" >&2; tail -n 5 "$LAB/$1/init.log" "$LAB/$1/disk/var/log/docker.log" >&2; return 1
}

# Runs as PID 1 inside the host's namespaces. Mounts an overlay as its root file system, then starts its services.
host_init() {
  local node=$1 root BASE; LAB=$2; root="$LAB/$node/root"; BASE=$(cat "$LAB/$node/base")
  hostname "$node"
  mount --make-rprivate /
  mount -t overlay overlay -o "lowerdir=$BASE,upperdir=$LAB/$node/disk,workdir=$LAB/$node/work" "$root"
  mount --rbind /dev "$root/dev"
  mount -t proc proc "$root/proc"
  mount -t sysfs sysfs "$root/sys"                      # shows this host's network devices
  mount --rbind /sys/fs/cgroup "$root/sys/fs/cgroup"    # a new sysfs does not include the cgroups
  for dir in run tmp; do mount -t tmpfs tmpfs "$root/$dir"; done; chmod 1777 "$root/tmp"
  # The hosts share this computer's kernel, so their boot ID would never change. Fake a new ID for each start.
  cat /proc/sys/kernel/random/uuid >"$root/run/boot_id"
  mount --bind "$root/run/boot_id" "$root/proc/sys/kernel/random/boot_id"
  mkdir -p "$root/var/lib/docker"
  mount --bind "$LAB/$node/docker" "$root/var/lib/docker"   # overlay2 does not work on overlayfs
  cd "$root"; mkdir -p .machine; pivot_root . .machine; cd /
  umount -l /.machine
  mkdir -p /run/sshd /run/lock; ln -sfn /run /var/run
  [ ! -x /usr/sbin/dockerd ] && [ ! -x /usr/bin/dockerd ] || env -i PATH="$PATH" HOME=/root service docker start >/dev/null
  /usr/sbin/sshd -f /etc/ssh/sshd_config
  /usr/sbin/sshd -f /etc/ssh/sshd_strict_config
  while :; do sleep 3600 & wait $!; done
}

# Prepares a host's disk on top of base system $2: users, keys, hostname and service configuration.
make_host() {
  local node=$1 disk="$LAB/$1/disk" BASE port user
  BASE=$(base_of "$2")
  [ -x "$BASE/usr/sbin/sshd" ] || fail "no base system for ${2:-this computer}: run lab.sh base $2, or apt-get install docker.io openssh-server"
  mkdir -p "$LAB/$node"/{docker,work,root}; echo "$BASE" >"$LAB/$node/base"
  mkdir -p "$disk"/{etc/docker,etc/ssh,etc/default,root/.ssh,root/.docker,home/ops/.ssh,home/guest}

  cp "$BASE"/etc/{passwd,shadow,group} "$disk/etc/"
  grep -q '^docker:' "$disk/etc/group" || echo 'docker:x:989:' >>"$disk/etc/group"
  sed -i 's/^\(docker:x:[0-9]*:\).*$/\1ops/' "$disk/etc/group"
  for user in ops:2001 guest:2002; do
    echo "${user%:*}:x:${user#*:}:${user#*:}::/home/${user%:*}:/bin/bash" >>"$disk/etc/passwd"
    echo "${user%:*}:x:${user#*:}:" >>"$disk/etc/group"
  done
  echo "ops:$(openssl passwd -6 swarm):19000:0:99999:7:::" >>"$disk/etc/shadow"
  echo "guest:$(openssl passwd -6 guest):19000:0:99999:7:::" >>"$disk/etc/shadow"
  chown root:shadow "$disk/etc/shadow"; chmod 640 "$disk/etc/shadow"
  chmod 700 "$disk/root" "$disk/root/.ssh" "$disk/home/ops/.ssh"
  cat "$LAB/id_ed25519.pub" "$LAB/id_locked.pub" >"$disk/root/.ssh/authorized_keys"
  cp "$disk/root/.ssh/authorized_keys" "$disk/home/ops/.ssh/"
  chown -R 2001:2001 "$disk/home/ops"; chown -R 2002:2002 "$disk/home/guest"
  echo '{}' >"$disk/root/.docker/config.json"               # hides this computer's registry credentials
  # Also hide root's shell startup files. sshd starts a shell for every command, and version managers in those
  # files would add half a second each time.
  : >"$disk/root/.bashrc"; : >"$disk/root/.profile"
  echo 'nameserver 127.0.0.1' >"$disk/etc/resolv.conf"      # nothing listens here, so DNS lookups fail immediately
  { echo '127.0.0.1 localhost'; echo "$NET.2 registry.lab"; for i in $(seq 9); do echo "$NET.$((10 + i)) node$i"; done; } >"$disk/etc/hosts"
  echo "$node" >"$disk/etc/hostname"
  ssh-keygen -q -t ed25519 -N '' -C "$node" -f "$disk/etc/ssh/ssh_host_ed25519_key"
  cp "$disk/etc/ssh/ssh_host_ed25519_key.pub" "$LAB/$node/host_key.pub"
  for port in 22 2222; do
    cat >"$disk/etc/ssh/sshd$([ $port = 22 ] || echo _strict)_config" <<CONFIG
ListenAddress $(address "$node"):$port
HostKey /etc/ssh/ssh_host_ed25519_key
PermitRootLogin prohibit-password
PasswordAuthentication yes
UsePAM no
PidFile none
AllowStreamLocalForwarding $([ $port = 22 ] && echo yes || echo no)
AllowTcpForwarding $([ $port = 22 ] && echo yes || echo no)
CONFIG
  done
  # Replace `reboot` with a script that only creates a marker file. `guard` in claim.sh then restarts the host.
  mkdir -p "$disk/usr/sbin"
  printf '#!/bin/sh\nsetsid sh -c "service docker stop; : >/reboot-requested" </dev/null >/dev/null 2>&1 &\n' >"$disk/usr/sbin/reboot"
  chmod 755 "$disk/usr/sbin/reboot"
  # In a sandbox, root cannot raise resource limits, so Docker's init script fails at `ulimit`. Patch the script
  # now, and add an apt hook that patches it again after each package installation.
  mkdir -p "$disk/etc/apt/apt.conf.d" "$disk/etc/init.d"
  local fix="sed -i 's/^\\([[:space:]]*ulimit .*[^e]\\)\$/\\1 || true/' /etc/init.d/docker 2>/dev/null || true"
  echo "DPkg::Post-Invoke { \"$fix\"; };" >"$disk/etc/apt/apt.conf.d/99lab"
  [ ! -e "$BASE/etc/init.d/docker" ] || { cp -p "$BASE/etc/init.d/docker" "$disk/etc/init.d/"; (cd "$disk" && sh -c "${fix//\/etc/etc}"); }
  # Hide the base system's engine key with an overlay whiteout. Otherwise all hosts would have the same engine ID.
  [ ! -e "$BASE/etc/docker/key.json" ] || mknod "$disk/etc/docker/key.json" c 0 0
  # Replace this computer's Docker options. Skip hosts without Docker, because dpkg would prompt about the file
  # when Docker is installed later.
  [ ! -e "$BASE/etc/default/docker" ] || echo "export GOGC=$GO_GC" >"$disk/etc/default/docker"
  cat >"$disk/etc/docker/daemon.json" <<JSON
{ "insecure-registries": ["$REGISTRY"], "storage-driver": "overlay2", "userland-proxy": false, "cgroup-parent": "/$NAME-$node" }
JSON
}
