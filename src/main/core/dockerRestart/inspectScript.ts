// The script that reports a node's init system, swarm state and addresses, one fact per line. Its only side
// effect is to delete stale working directories of interrupted jobs.
import { shellQuote } from '#shared/text/shellQuote.ts'

/** @param rootDir Docker's data directory, such as `/var/lib/docker` */
export const inspectScript = (rootDir: string): string => `root=${shellQuote(rootDir)}\n${body}`

/**
 * Defines two shell functions. `process_identity PID` prints the PID and its start time, which together identify a process
 * even if the PID is reused. `is_running` takes that output and checks whether the process is still running.
 */
export const processFunctions = String.raw`
process_identity() {
  facts=$(sed 's/^.*) //' "/proc/$1/stat" 2>/dev/null)
  case $facts in ''|Z*) return 1 ;; esac # exited or zombie
  echo "$1 $(echo "$facts" | cut -d' ' -f20)"
}
is_running() { [ -n "$1" ] && [ "$(process_identity "${'$'}{1%% *}")" = "$1" ]; }
`

/**
 * Defines the shell function `find_engine`, which prints the PID of the host's dockerd. Without a PID file,
 * the function picks the lowest dockerd PID, because any other dockerd probably runs in a container.
 */
export const findEngine = String.raw`
is_engine() { [ -n "$1" ] && { read -r comm <"/proc/$1/comm"; } 2>/dev/null && [ "$comm" = dockerd ]; }
find_engine() {
  for file in /var/run/docker.pid /run/docker.pid /run/snap.docker/docker.pid; do
    found=$(cat "$file" 2>/dev/null)
    is_engine "$found" && { echo "$found"; return; }
  done
  oldest=
  for found in /proc/[0-9]*; do
    found=${'$'}{found#/proc/}
    is_engine "$found" && { [ -z "$oldest" ] || [ "$found" -lt "$oldest" ]; } && oldest=$found
  done
  echo "$oldest"
}
`

const body = String.raw`
report() { printf '%s %s\n' "$1" "$2"; }
${processFunctions}
${findEngine}
pid=$(find_engine)
if [ -d /run/systemd/system ] && command -v systemctl >/dev/null 2>&1; then
  unit=
  [ -z "$pid" ] || unit=$(sed -n 's#^.*/\([A-Za-z0-9@:._-]*\.service\)$#\1#p' "/proc/$pid/cgroup" 2>/dev/null | head -n 1)
  [ -n "$unit" ] || unit=docker.service
  if systemctl cat "$unit" >/dev/null 2>&1; then
    report service systemd
    report unit "$unit"
    for socket in $(systemctl show -p TriggeredBy "$unit" 2>/dev/null | sed 's/^TriggeredBy=//'); do
      systemctl is-active "$socket" >/dev/null 2>&1 && report unit "$socket"
    done
  fi
elif command -v rc-service >/dev/null 2>&1 && rc-service -e docker 2>/dev/null; then report service openrc
elif [ -x /etc/init.d/docker ] && command -v service >/dev/null 2>&1; then report service sysv
elif [ -x /etc/init.d/docker ]; then report service initd
fi
for tool in tar gzip cp dd mktemp setsid; do command -v "$tool" >/dev/null 2>&1 || report missing "$tool"; done
command -v sha256sum >/dev/null 2>&1 || command -v openssl >/dev/null 2>&1 || report missing sha256sum
# The CLI is needed to start the containers that neither Swarm nor a restart policy brings back.
command -v docker >/dev/null 2>&1 || for container in "$root"/containers/*; do
  grep -qs '"Running":true' "$container/config.v2.json" || continue
  grep -qs '"com.docker.swarm.task.id"' "$container/config.v2.json" && continue
  grep -Eqs '"RestartPolicy":."Name":"(always|unless-stopped)"' "$container/hostconfig.json" && continue
  report missing docker; break
done
set -- $(df -Pk "$root" 2>/dev/null | tail -n 1)
case ${'$'}{4:-} in ''|*[!0-9]*) ;; *) report free "$4" ;; esac
if [ -d "$root/swarm/raft" ]; then
  set -- $(du -sk "$root/swarm" 2>/dev/null)
  report state "${'$'}{1:-0}"
fi
if [ -f "$root/swarm/certificates/swarm-node.crt" ]; then
  report member yes
  report certificate "$(tr '\n' '|' <"$root/swarm/certificates/swarm-node.crt")"
  report clock "$(date +%s)"
fi
if grep -q ENCRYPTED "$root/swarm/certificates/swarm-node.key" 2>/dev/null; then report locked yes; fi
[ ! -f "$root/swarm/docker-state.json" ] || report saved "$(tr -d '\n' <"$root/swarm/docker-state.json")"
if command -v ip >/dev/null 2>&1; then
  device=$(ip -o -4 route show default 2>/dev/null | sed -n 's/.* dev \([^ ]*\).*/\1/p' | head -n 1)
  [ -z "$device" ] || ip -o -4 addr show dev "$device" scope global 2>/dev/null | sed -n 's#.* inet \([0-9.]*\).*#address \1#p'
  ip -o addr show scope global 2>/dev/null | sed -n 's#.* inet6\{0,1\} \([0-9a-fA-F.:]*\).*#address \1#p'
else
  for address in $(hostname -I 2>/dev/null || hostname -i 2>/dev/null); do report address "$address"; done
fi
for left in "$root"/swarmdeck-??????; do
  [ -d "$left" ] && [ -n "$(find "$left" -prune -mmin +180 2>/dev/null)" ] || continue
  is_running "$(cat "$left/busy" 2>/dev/null)" || rm -rf "$left"
done
:
`
