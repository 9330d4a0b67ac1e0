# Creates, starts and stops a lab host, including its disk, network and init process. Sourced by lab.sh.

# Creates the bridge that connects the hosts and this computer. If Docker is installed on this computer, its
# firewall rules may drop bridged traffic. The bridge has its own network namespace to avoid those rules.
make_switch() {
  ip netns add "$SWITCH"
  ip -n "$SWITCH" link set lo up
  ip -n "$SWITCH" link add br0 address 02:5d:00:00:00:fe type bridge    # otherwise the address changes with the ports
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
  rm -f "$LAB/$node/pid"
  LAB=$LAB setsid "$HERE/lab.sh" host-run "$node" </dev/null >>"$LAB/$node/init.log" 2>&1 9>&- &
  while [ ! -s "$LAB/$node/pid" ] && kill -0 $! 2>/dev/null; do sleep 0.02; done
}

# Runs host $1 until it stops. A reboot ends a PID namespace with SIGHUP (status 129). The host then starts in new
# namespaces, so that no firewall rule survives the reboot.
host_run() {
  local status=0 cgroup=''
  (
    if is_server "$1"; then enter_server_cgroup "$1"; cgroup=--cgroup; fi
    exec nsenter --net="/run/netns/$NAME-$1" unshare --mount --uts --ipc --pid $cgroup --fork --kill-child --mount-proc "$HERE/lab.sh" host-init "$1"
  ) &
  identity $! >"$LAB/$1/pid"
  wait $! || status=$?
  [ $status != 129 ] || with_lock reboot_host "$1"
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

reboot_host() { [ ! -e "$LAB/$1/pid" ] || { stop_host "$1"; start_host "$1"; }; }

wait_host() { if is_server "$1"; then wait_systemd "$1"; else wait_engine "$1"; fi; }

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
  local node=$1 dir
  hostname "$node"
  mount --make-rprivate /
  mount -t overlay overlay -o "lowerdir=$(base_of "$(system_of "$node")"),upperdir=$LAB/$node/disk,workdir=$LAB/$node/work" "$LAB/$node/root"
  cd "$LAB/$node/root"
  mount -t proc proc proc
  local boot=start_services
  if is_server "$node"; then
    boot=exec_systemd; mount_server_kernel_folders
  else
    mount --rbind /dev dev
    mount -t sysfs sysfs sys                      # shows this host's network devices
    mount --rbind /sys/fs/cgroup sys/fs/cgroup    # a new sysfs does not include the cgroups
  fi
  mount -t tmpfs -o mode=755 tmpfs run; mount -t tmpfs tmpfs tmp
  # The hosts share this computer's kernel, so their boot ID would never change. Fake a new ID for each start.
  cat /proc/sys/kernel/random/uuid >run/boot_id
  mount --bind run/boot_id proc/sys/kernel/random/boot_id
  # Neither image store works on overlayfs.
  for dir in docker containerd; do mkdir -p "var/lib/$dir"; mount --bind "$LAB/$node/$dir" "var/lib/$dir"; done
  mkdir -p .machine; pivot_root . .machine; cd /; hash -r
  umount -l /.machine
  $boot
}

# The init process of a host without systemd.
start_services() {
  mkdir -p /run/sshd /run/lock; ln -sfn /run /var/run
  env -i PATH="$PATH" HOME=/root service docker start >/dev/null
  /usr/sbin/sshd -f /etc/ssh/sshd_config
  /usr/sbin/sshd -f /etc/ssh/sshd_strict_config
  while :; do sleep 3600 & wait $!; done
}

# Prepares a host's disk on top of base system $2: users, keys, hostname and service configuration.
make_host() {
  local node=$1 disk="$LAB/$1/disk" BASE user
  BASE=$(base_of "$2")
  (base "$2")
  mkdir -p "$LAB/$node"/{docker,containerd,work,root}; echo "$2" >"$LAB/$node/system"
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
  [ -z "${DOCKERD_PATH:-}" ] || [ "$2" = bare ] || install -D "$DOCKERD_PATH" "$disk/usr/sbin/dockerd"
  if is_server "$node"; then configure_server "$node"; else configure_services "$node" "$2"; fi
}

# Configures sshd and Docker on host $1, which runs system $2 without systemd.
configure_services() {
  local node=$1 disk="$LAB/$1/disk" BASE port
  BASE=$(base_of "$2")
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
  # In a sandbox, root cannot raise resource limits, so Docker's init script would fail at `ulimit`.
  mkdir -p "$disk/etc/init.d"; cp -p "$BASE/etc/init.d/docker" "$disk/etc/init.d/"
  sed -i 's/^\([[:space:]]*ulimit .*[^e]\)$/\1 || true/' "$disk/etc/init.d/docker"
  # Hide the base system's engine key with an overlay whiteout. Otherwise all hosts would have the same engine ID.
  [ ! -e "$BASE/etc/docker/key.json" ] || mknod "$disk/etc/docker/key.json" c 0 0
  echo "export GOGC=$GO_GC" >"$disk/etc/default/docker"
  cat >"$disk/etc/docker/daemon.json" <<JSON
{ "insecure-registries": ["$REGISTRY"], $(image_store "$2"), "userland-proxy": false, "cgroup-parent": "/$NAME-$node" }
JSON
}
