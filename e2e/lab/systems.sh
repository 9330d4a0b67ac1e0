# The systems that a host can run, and the Debian root file systems (bases) that they start from. Sourced by lab.sh.
COMMON_PACKAGES=openssh-server,openssh-client,iproute2,iptables,procps,kmod,nftables,busybox-static,openssl,ca-certificates,python3-minimal
DOCKER_PACKAGES=docker.io,docker-cli,docker-compose
SERVER_PACKAGES=systemd-sysv,dbus,libpam-systemd,sudo,ufw,curl,needrestart,libatomic1
DATABASE_PACKAGES=postgresql,mariadb-server,redis-server,libnss-wrapper

base_of() { [ "$1" = local ] && echo / || echo "${BASES:-/var/tmp}/lab-base-${1%-overlay2}"; }
system_of() { echo "$(<"$LAB/$1/system")"; }
is_server() { [[ $(system_of "$1") =~ ^(server|server-rust|bare)$ ]]; }

# Prints the setting in daemon.json that selects the image store of system $1.
image_store() {
  case $1 in
    sid|server*) echo '"features": { "containerd-snapshotter": true }' ;;
    *) echo '"storage-driver": "overlay2"' ;;
  esac
}

# Builds the base of system $1, unless it exists with the same packages. Leaves the base's lock open as descriptor 8.
base() {
  local root mirror suite packages; root=$(base_of "$1")
  case $1 in
    local) return 0 ;;
    sid|sid-overlay2) suite=sid packages=$DOCKER_PACKAGES,curl,zstd ;;
    trixie) suite=trixie packages=$DOCKER_PACKAGES ;;
    server) suite=sid packages=$DOCKER_PACKAGES,$SERVER_PACKAGES ;;
    server-rust) suite=sid packages=$DOCKER_PACKAGES,$SERVER_PACKAGES,sudo-rs,rust-coreutils,zstd ;;
    bare) suite=trixie packages=$SERVER_PACKAGES ;;
    vm-kernel) suite=trixie packages=user-mode-linux ;;
    app-images) suite=bookworm packages=netbase ;;
    databases) suite=bookworm packages=$DATABASE_PACKAGES ;;
    databases-newer) suite=trixie packages=$DATABASE_PACKAGES ;;
    *) fail "unknown system '$1'; use sid, sid-overlay2, trixie, local, server, server-rust or bare" ;;
  esac
  packages=$packages,$COMMON_PACKAGES
  exec 8>"$root.lock"; flock 8                       # concurrent builds would delete each other's files
  [ "$(cat "$root/.packages" 2>/dev/null)" != "$suite $packages" ] || return 0
  command -v debootstrap >/dev/null || fail "needs debootstrap: apt-get install debootstrap"
  mirror=$(debian_mirror)
  rm -rf --one-file-system "$root.part"; mkdir -p "$root.part"
  # The mount namespace keeps an interrupted build from leaving mounts behind.
  unshare --mount debootstrap --variant=minbase --include="$packages" "$suite" "$root.part" "$mirror" >"$root.log" \
    || fail "debootstrap failed; its last lines: $(tail -n 3 "$root.log")"
  echo "deb $mirror $suite main" >"$root.part/etc/apt/sources.list"
  rm -f "$root.part"/var/cache/apt/archives/*.deb "$root.part"/etc/ssh/ssh_host_*
  [[ $packages != *ufw* ]] || prepare_server_base "$root.part" >>"$root.log" 2>&1 || fail "$(tail -n 3 "$root.log")"
  echo "$suite $packages" >"$root.part/.packages"
  rm -rf --one-file-system "$root"; mv "$root.part" "$root"      # renamed last, so a partial build is never used
}

debian_mirror() {
  local mirror=${MIRROR:-$(cat /etc/apt/sources.list.d/debian.sources /etc/apt/sources.list 2>/dev/null | sed -nE 's/^(URIs:|deb) +(\[[^]]*\] +)?([^ ]*debian[^ ]*).*/\3/p' | head -n 1 || true)}
  [ -n "$mirror" ] || fail "no Debian mirror in apt's sources; set one with MIRROR="
  echo "$mirror"
}
