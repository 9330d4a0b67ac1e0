# Tracks which process owns a lab's folder, names and addresses, and cleans up abandoned labs. Sourced by lab.sh.
CLAIMS=/run/swarmdeck-lab                              # one file per NAME, containing the path of that lab's folder

# Prints the start time of process $1, or nothing if the process has exited or is a zombie. PIDs are reused, so
# a process is identified by its PID together with its start time.
# For speed, this function uses only Bash builtins: it runs for every command that a test sends to a host.
start_time() {
  local stat
  { read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 0
  set -- ${stat##*) }
  [[ $1 = [ZX] ]] || echo "${20}"
}
identity() { echo "$1 $(start_time "$1")"; }
alive() { local pid start; read -r pid start <<<"$1"; [ -n "$pid" ] && [ -n "$start" ] && [ "$(start_time "$pid")" = "$start" ]; }

# Checks whether the process that owns the lab in folder $1 is still running. The owner is LAB_OWNER if that
# variable was set, and otherwise the lab's registry process.
has_owner() { [ -e "$1/owner" ] && alive "$(<"$1/owner")"; }

# Allows only one `up` or `down` at a time on this computer.
with_lock() {
  mkdir -p "$CLAIMS"; exec 9>"$CLAIMS/.lock"
  flock -w 60 9 || fail "another lab.sh has been busy for a minute; is it stuck? (lock: $CLAIMS/.lock)"
  "$@"
  exec 9>&-
}

# Reserves the lab's folder, name prefix and IP addresses, and fails if any of them is in use. Leftovers of a
# lab whose owner process has exited are removed first.
claim() {
  local holder device
  [[ $NAME =~ ^[a-z]{1,6}$ ]] || fail "LAB_NAME must be 1 to 6 lowercase letters, not '$NAME'"
  [[ $NET =~ ^[0-9]{1,3}\.[0-9]{1,3}\.[0-9]{1,3}$ ]] || fail "LAB_NET must be the first three octets of an address, such as 10.79.0, not '$NET'"
  [ "$(id -u)" = 0 ] || fail "needs root"
  ! has_owner "$LAB" || fail_in_use "a lab is already running in $LAB (run LAB=$LAB lab.sh down first)"
  if [ -e "$LAB/settings" ]; then (. "$LAB/settings"; SWITCH="$NAME-switch"; sweep); fi
  [ -z "$(ls -A "$LAB" 2>/dev/null)" ] || fail "$LAB is not empty and is not a lab folder; choose another with LAB="
  holder=$(cat "$CLAIMS/$NAME" 2>/dev/null || true)
  if [ -n "$holder" ] && [ "$holder" != "$LAB" ]; then
    ! has_owner "$holder" || fail_in_use "the names $NAME-… belong to the lab in $holder, which is running; choose others with LAB_NAME="
  fi
  if [ -n "$holder" ]; then (LAB=$holder; [ ! -e "$LAB/settings" ] || . "$LAB/settings"; sweep); fi
  if [ -e "/run/netns/$SWITCH" ] || ip link show "$NAME-up" >/dev/null 2>&1; then
    fail_in_use "something else uses the names $NAME-…; choose others with LAB_NAME="
  fi
  device=$(ip -o -4 addr show to "$NET.0/24" | awk '{print $2; exit}')
  [ -z "$device" ] || fail_in_use "the addresses $NET.x are in use by $device; choose others with LAB_NET="
  echo "$LAB" >"$CLAIMS/$NAME"
  mkdir -p "$LAB"
  if has_memory; then mount -t tmpfs -o mode=755 lab "$LAB"; fi
  identity "${LAB_OWNER:-$$}" >"$LAB/owner"
  printf 'NAME=%q\nNET=%q\n' "$NAME" "$NET" >"$LAB/settings"
  [ -z "${LAB_OWNER:-}" ] || { setsid "$HERE/lab.sh" guard </dev/null >/dev/null 2>&1 9>&- & echo $! >"$LAB/guard"; disown; }
}

# Checks whether more than 8 GiB of memory is available. If so, the lab's files (about 500 MB) go on a tmpfs.
# That is faster, because Docker syncs every small write to disk.
has_memory() { [ "$(awk '/^MemAvailable/ {print $2}' /proc/meminfo)" -gt $((8 * 1024 * 1024)) ]; }

# If LAB_OWNER is not set, makes the registry process the lab's owner. The lab then runs until `lab.sh down`.
assign_default_owner() { [ -n "${LAB_OWNER:-}" ] || cp "$LAB/registry.pid" "$LAB/owner"; }

# Runs in the background and removes the lab when its owner process exits, so that a killed test run leaves
# nothing behind.
guard() {
  local owner; owner=$(cat "$LAB/owner")
  while alive "$owner"; do
    sleep 2
    [ "$(cat "$LAB/owner" 2>/dev/null)" = "$owner" ] || exit 0       # already removed
  done
  with_lock sweep_owned "$owner"
}

# Removes the lab only if process $1 still owns it. Another test run may have taken over the folder.
sweep_owned() { [ "$(cat "$LAB/owner" 2>/dev/null)" != "$1" ] || sweep; }

# Removes the lab's processes, namespaces, network interfaces, cgroups and files.
sweep() {
  local space pid
  if [ -e "$LAB/guard" ] && [ "$(cat "$LAB/guard")" != $$ ]; then kill "$(cat "$LAB/guard")" 2>/dev/null || true; fi
  uplink off 2>/dev/null || true
  for pid in "$LAB"/node*/pid "$LAB/registry.pid"; do
    if [ -e "$pid" ] && alive "$(cat "$pid")"; then kill -9 "$(cut -d' ' -f1 "$pid")" 2>/dev/null || true; fi
  done
  for space in $(list_namespaces); do kill_all_in "$space"; ip netns del "$space" 2>/dev/null || true; done
  ip link del "$NAME-up" 2>/dev/null || true
  for _ in $(seq 20); do
    find /sys/fs/cgroup -depth -type d -path "*/$NAME-node[0-9]*" -exec rmdir {} + 2>/dev/null || true
    [ -n "$(find /sys/fs/cgroup -type d -name "$NAME-node[0-9]*" -print -quit 2>/dev/null)" ] || break
    sleep 0.1
  done
  if [ -e "$LAB/settings" ]; then
    umount -l "$LAB/disk" 2>/dev/null || true
    while umount -l "$LAB" 2>/dev/null; do :; done
    rm -rf --one-file-system "$LAB"
  fi
  if [ "$(cat "$CLAIMS/$NAME" 2>/dev/null)" = "$LAB" ]; then rm -f "$CLAIMS/$NAME"; fi
}

list_namespaces() { find /run/netns -maxdepth 1 \( -name "$NAME-node[0-9]*" -o -name "$SWITCH" \) -printf '%f\n' 2>/dev/null; }

# Kills every process in network namespace $1 and waits up to 5 s for them to exit.
kill_all_in() {
  local pids
  for _ in $(seq 50); do
    pids=$(ip netns pids "$1" 2>/dev/null || true)
    [ -n "$pids" ] || return 0
    echo "$pids" | xargs -r kill -9 2>/dev/null || true
    sleep 0.1
  done
}
