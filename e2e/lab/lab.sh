#!/usr/bin/env bash
# A real Docker Swarm lab on one Debian computer: a registry and N hosts. Each host has its own disk (an overlay on a
# base system), network, hostname and processes, and runs sshd and dockerd (`service docker stop|start`, configured in
# /etc/docker/daemon.json). Needs root and these Debian packages:
#   docker.io docker-registry openssh-server openssh-client iproute2 iptables busybox-static util-linux procps openssl debootstrap sqlite3
#
#   lab.sh check             check that a lab can run here; prints the reason if it cannot
#   lab.sh up [N]            start N hosts (default 3), the registry and the sample images; no swarm yet
#   lab.sh down              stop everything and delete the lab's state
#   lab.sh swarm             form a swarm: node1 manager, the rest workers (node1..3 managers with MANAGERS=3)
#   lab.sh reset             make every host leave its swarm, and remove services, networks, volumes and swarm port rules
#   lab.sh exec NODE CMD…    run CMD on NODE as root
#   lab.sh kill NODE         simulate a power loss by killing every process on NODE
#   lab.sh start NODE        power on again (NODE keeps its disk and its swarm membership)
#   lab.sh cut NODE / heal NODE   unplug / replug NODE's network cable
#   lab.sh readdress NODE N  power-cycle NODE, which then has the address $LAB_NET.N
#   lab.sh registry stop|start    stop the registry, or start it again with its images (only in a lab with LAB_OWNER)
#   lab.sh disk SIZE         mount a file system of SIZE (as in 256m) at $LAB/disk, for tests that fill a disk
#   lab.sh status            print the address and swarm state of each host
#   lab.sh whole             recreate the swarm if any node is down, drained or has the wrong role
#   lab.sh base SYSTEM       build the base of SYSTEM now instead of on first use (about a minute, once)
#   lab.sh databases [newer] push postgres:15, postgres:18-layout, mariadb:10.11 and redis:7 to the registry; newer: 17, 11.8 and 8
#   lab.sh sqlite            push sqlite:3, which has sqlite3 and the busy app `write-sqlite`
#   lab.sh add NODE [SYSTEM] add a host
#   lab.sh uplink on|off     let the hosts reach the package registry, so that `apt-get install docker.io` works on them
#   lab.sh link on|off       put a home connection between this computer and the lab: 100 ms round trip, 50 Mbit/s down and
#                            10 up, with a 100 ms queue. Traffic inside the lab and `exec` are not slowed. Needs gcc.
#   lab.sh link bytes        print the IP bytes that have crossed the link since `link on`, as DOWN UP
#
# LAB_SYSTEM selects the system for `up`. With several, separated by spaces, the hosts take them in turn.
#   sid (default)   Debian's newest Engine with the containerd image store
#   sid-overlay2    the same Engine with overlay2
#   trixie          Engine 26.1 with overlay2
#   local           this computer's system and Engine (20.10 on Debian 12) with overlay2
#   server          like sid, with systemd, PAM, sudo, `reboot`, and ufw, which allows only SSH
#   server-rust     like server, with sudo-rs and the Rust coreutils, as on Ubuntu 26.04
#   bare            like server, on Debian 13 without Docker
# DOCKERD_PATH replaces the system's dockerd with another static binary.
#
# Several labs can run at once if each has its own LAB (folder, default /var/tmp/swarmdeck-lab), LAB_NAME (a prefix of 1 to 6
# lowercase letters for network and cgroup names, default deck) and LAB_NET (first three octets, default 10.79.0).
# `up` needs all three; the other commands need only LAB. With LAB_OWNER=PID, the lab is removed when that process exits,
# even if it is killed. `up` cleans up after an interrupted `up`, but never removes a running lab.
#
# Address of nodeI: $LAB_NET.(10+I). SSH: port 22 for normal use; port 2222 refuses stream-local and TCP
# forwarding (so a client has to fall back to `docker system dial-stdio`). Accounts:
#   root  key  $LAB/id_ed25519           ops   password "swarm" or the same key; in group docker
#   root  key  $LAB/id_locked (passphrase "open sesame")   guest password "guest"; NOT in group docker
# The systems with systemd have no port 2222. There, ops may use sudo with its password, and admin (same key; NOT in group docker) without one.
# Registry: registry.lab:5000 (plain HTTP, known to every host; from this machine $LAB_NET.2:5000). Images pushed there by `up`:
#   web:1.0 web:2.0 (httpd on 80, /index.html names the version) · crash:1.0 (exits 3 after 1 s)
#   sick:1.0 (healthcheck always fails) · chatty:1.0 (prints RATE lines/s, env RATE, default 10)
# The ingress routing mesh needs IPVS, and NFS mounts need NFS support in the kernel. Without IPVS, publish ports with mode=host.
#
# An existing Docker installation is not affected: the lab does not use or change its sockets, folders or firewall rules.
set -euo pipefail
export PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
LAB=${LAB:-/var/tmp/swarmdeck-lab}
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
REGISTRY=registry.lab:5000
NAME=${LAB_NAME:-deck}
NET=${LAB_NET:-10.79.0}
# A running lab stores its name and subnet, so later commands need only LAB.
if [ -e "$LAB/settings" ] && [ "${1:-}" != up ]; then . "$LAB/settings"; fi
SWITCH="$NAME-switch"
FORWARD=/run/swarmdeck-lab.forward
GO_GC=400                                          # Docker collects garbage less often, which saves CPU time

. "$HERE/claim.sh"
. "$HERE/systems.sh"
. "$HERE/host.sh"
. "$HERE/link.sh"
. "$HERE/server.sh"
. "$HERE/images.sh"
. "$HERE/databases.sh"

fail() { echo "lab: $*" >&2; exit 1; }
fail_in_use() { echo "lab: $*" >&2; exit 3; }                # tells the caller to retry with other names
address() { if [ -e "$LAB/$1/address" ]; then cat "$LAB/$1/address"; else echo "$NET.$((10 + ${1#node}))"; fi; }
hosts() { find "$LAB" -maxdepth 1 -name 'node*' -printf '%f\n' 2>/dev/null | sort -V; }
require_host() { [[ ${1:-} =~ ^node[1-9][0-9]?$ ]] && [ -d "$LAB/$1" ] || fail "no host ${1:-(none given)} in $LAB; available hosts: $(hosts | paste -sd' ')"; }

# Runs a command inside a host, with the environment of a fresh login rather than the caller's. Until
# /.machine exists, a starting host still sees this computer's files.
on() {
  local node=$1 init; shift
  powered "$node" && init=$(init_pid "$node") && [ -d "/proc/$init/root/.machine" ] || { echo "lab: $node is not running" >&2; return 1; }
  # The shell forks instead of nsenter, which stops itself when systemd stops its child, and would then block a reboot.
  nsenter -t "$init" -m -u -i -n -p -w --no-fork -- /bin/sh -c '/usr/bin/env "$@"; exit' sh -i HOME=/root USER=root TERM="${TERM:-dumb}" LANG=C.UTF-8 GOGC=$GO_GC \
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
}

check() {
  local tool missing='' probe="$LAB.probe.$$" why=''
  [ "$(uname -s)" = Linux ] || fail "needs Linux, this is $(uname -s)"
  [ "$(id -u)" = 0 ] || fail "needs root"
  for tool in ip nsenter unshare setsid flock pgrep openssl ssh-keygen iptables sshd docker dockerd docker-registry; do
    command -v "$tool" >/dev/null || missing="$missing $tool"
  done
  [ -x /bin/busybox ] || missing="$missing busybox"
  [ -z "$missing" ] || fail "these programs are missing:$missing"
  why=$(
    exec 2>&1
    unshare --mount --uts --pid --net --fork true && ip netns add "$NAME-probe-$$" \
      && ip -n "$NAME-probe-$$" link add br0 type bridge && ip -n "$NAME-probe-$$" link add v0 type veth peer name v1 \
      && mkdir -p "$probe"/{disk,work,root} \
      && unshare --mount mount -t overlay overlay -o "lowerdir=/,upperdir=$probe/disk,workdir=$probe/work" "$probe/root"
  ) || why="this kernel or sandbox does not allow the namespaces, bridges or mounts that a lab needs: ${why:-no reason given}"
  ip netns del "$NAME-probe-$$" 2>/dev/null || true
  rm -rf "$probe"
  [[ $why != this\ kernel* ]] || fail "$(echo "$why" | head -n 1)"
}

up() {
  local count=${1:-3} i systems
  read -ra systems <<<"${LAB_SYSTEM:-sid}"
  [[ $count =~ ^[1-9]$ ]] || fail "up takes a number of hosts from 1 to 9, not '$count'"
  with_lock claim
  trap 'exit 130' INT; trap 'exit 143' TERM HUP
  trap '[ $? = 0 ] || { echo "lab: failed to start; cleaning up" >&2; with_lock sweep; }' EXIT
  ssh-keygen -q -t ed25519 -N '' -C lab -f "$LAB/id_ed25519"
  ssh-keygen -q -t ed25519 -N 'open sesame' -C lab -f "$LAB/id_locked"
  make_switch
  start_registry
  for i in $(seq "$count"); do make_host "node$i" "${systems[(i - 1) % ${#systems[@]}]}"; done
  # LAB_PACE=one starts the hosts one at a time, for systems with a single CPU.
  for i in $(seq "$count"); do start_host "node$i"; [ "${LAB_PACE:-}" != one ] || wait_host "node$i"; done
  for i in $(seq "$count"); do wait_host "node$i"; done
  [ "$(system_of node1)" = bare ] || push_images
  assign_default_owner
  status
}

down() {
  trap '' INT TERM HUP
  if [ -n "${LAB_OWNER:-}" ]; then with_lock sweep_owned "$(identity "$LAB_OWNER")"; else with_lock sweep; fi
}

add() {
  [[ ${1:-} =~ ^node[1-9]$ ]] || fail "add takes a name from node1 to node9, not '${1:-}'"
  [ ! -d "$LAB/$1" ] || fail "$1 already exists"
  make_host "$1" "${2:-sid}"; start_host "$1"; wait_host "$1"
}

readdress() {
  [[ ${2:-} =~ ^[1-9][0-9]$ ]] || fail "readdress takes a number from 10 to 99, not '${2:-}'"
  stop_host "$1"
  is_server "$1" || sed -i "s/^ListenAddress $(address "$1"):/ListenAddress $NET.$2:/" "$LAB/$1"/disk/etc/ssh/sshd*_config
  echo "$NET.$2" >"$LAB/$1/address"
  start_host "$1"; wait_host "$1"
}

uplink() {
  local out rule node; out=$(ip route show default | awk '{print $5; exit}')
  rule=(POSTROUTING -s "$NET.0/24" ! -d "$NET.0/24" -o "$out" -j MASQUERADE)
  case ${1:-} in
    on)
      # Save the original IP forwarding setting. The last lab to turn off its uplink restores it.
      [ -e "$FORWARD" ] || sysctl -n net.ipv4.ip_forward >"$FORWARD"
      : >"$LAB/uplink"
      sysctl -qw net.ipv4.ip_forward=1
      iptables -t nat -C "${rule[@]}" 2>/dev/null || iptables -t nat -A "${rule[@]}"
      for node in $(hosts); do on "$node" sh -c 'cat >/etc/resolv.conf' </etc/resolv.conf; done ;;
    off)
      [ -e "$LAB/uplink" ] || return 0
      iptables -t nat -D "${rule[@]}" 2>/dev/null || true
      rm -f "$LAB/uplink"
      [ ! -e "$FORWARD" ] || iptables -t nat -S POSTROUTING | grep -q -- '! -d 10\..* -j MASQUERADE' \
        || { sysctl -qw net.ipv4.ip_forward="$(cat "$FORWARD")"; rm -f "$FORWARD"; } ;;
    *) fail "uplink takes on or off" ;;
  esac
}

swarm() {
  local managers=${MANAGERS:-1} token node
  for node in $(hosts); do ! is_server "$node" || open_swarm_ports "$node"; done
  on node1 docker swarm init --advertise-addr "$(address node1)" >/dev/null
  for node in $(hosts); do
    [ "$node" != node1 ] || continue
    token=$(on node1 docker swarm join-token -q "$([ "${node#node}" -le "$managers" ] && echo manager || echo worker)")
    on "$node" docker swarm join --token "$token" --advertise-addr "$(address "$node")" "$(address node1):2377" >/dev/null
  done
  on node1 docker node ls
}

reset() {
  local node
  for node in $(hosts); do
    # Retry, because Docker may refuse to leave the swarm while it is busy or the swarm has no leader.
    for _ in 1 2 3 4 5 6; do
      on "$node" docker swarm leave --force >/dev/null 2>&1 || true
      [ "$(on "$node" docker info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null || true)" != inactive ] || break
      sleep 2
    done
    on "$node" sh /etc/swarmdeck-firewall/firewall.sh remove >/dev/null 2>&1 || true
    on "$node" sh -c 'docker ps -aq | xargs -r docker rm -f; docker volume ls -q | xargs -r docker volume rm -f; docker network prune -f' >/dev/null 2>&1 || true
  done
}

# Repairs the swarm, so that a test that breaks it does not fail all later tests.
whole() {
  local node want='' seen
  for node in $(hosts); do want="$want$node ready active $([ "$node" = node1 ] && echo manager || echo worker)"$'\n'; done
  seen=$(on node1 timeout 20 docker node inspect --format '{{.Description.Hostname}} {{.Status.State}} {{.Spec.Availability}} {{.Spec.Role}}' \
    $(on node1 timeout 20 docker node ls -q 2>/dev/null) 2>/dev/null | sort -V) || true
  [ "$seen" != "${want%$'\n'}" ] || return 0
  echo "lab: recreating the damaged swarm. Its state was: ${seen:-(no response)}" | tr '\n' ' '; echo
  for node in $(hosts); do
    ip -n "$SWITCH" link set "v${node#node}" up 2>/dev/null || true   # a killed host has no interface
    powered "$node" || start_host "$node"
  done
  for node in $(hosts); do wait_host "$node"; done
  reset
  swarm >/dev/null
}

status() {
  local node
  for node in $(hosts); do
    printf '%s\t%s\tswarm: %s\n' "$node" "$(address "$node")" "$(on "$node" docker info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null || echo down)"
  done
}

case ${1:-help} in
  check) check ;;
  up) up "${2:-3}" ;;
  down) down ;;
  swarm) swarm ;;
  reset) reset ;;
  exec) require_host "${2:-}"; shift; on "$@" ;;
  kill) require_host "${2:-}"; stop_host "$2" ;;
  start) require_host "${2:-}"; start_host "$2"; wait_host "$2" ;;
  cut) require_host "${2:-}"; ip -n "$SWITCH" link set "v${2#node}" down ;;
  heal) require_host "${2:-}"; ip -n "$SWITCH" link set "v${2#node}" up ;;
  readdress) require_host "${2:-}"; readdress "$2" "${3:-}" ;;
  registry) registry "${2:-}" ;;
  disk) [ -e "$LAB/settings" ] || fail "no lab in $LAB"; mkdir "$LAB/disk"; mount -t tmpfs -o "size=${2:?disk takes a size}" disk "$LAB/disk" ;;
  status) status ;;
  whole) whole ;;
  base) base "${2:-}" ;;
  sqlite) push_sqlite ;;
  databases) push_databases "${2:-}" ;;
  add) add "${2:-}" "${3:-}" ;;
  uplink) uplink "${2:-}" ;;
  link) slow_link "${2:-}" ;;
  host-run) host_run "$2" ;;
  host-init) host_init "$2" ;;
  guard) guard ;;
  *) sed -n '2,/^set -/{/^set -/d;s/^# \{0,1\}//;p}' "${BASH_SOURCE[0]}"; exit 1 ;;
esac
