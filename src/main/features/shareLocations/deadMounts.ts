// Frees a node from hard NFS mounts whose server is gone. Until their requests fail, a container with unwritten data
// cannot be killed, and Docker's unmount blocks for minutes. Those writes are lost, as they would be in a reboot.
//
// The scripts unmount only in their own mount namespace. If Docker's mount disappeared, Docker would give later
// containers an empty local folder.
import { shellLine, shellQuote } from '#shared/text/shellQuote.ts'

/**
 * Prints the device and the mount point of each volume in `names`. Mounts from one server share a connection, so it
 * skips a server from which the node mounts anything else.
 */
const FIND_MOUNTS = String.raw`
/ - nfs4? / && match($NF, /,addr=[^,]*/) {
  server = substr($NF, RSTART, RLENGTH); n = split($5, path, "/")
  if (path[n] == "_data" && index(names, " " path[n - 1] " ")) own[$3 " " $5] = server
  else shared[server] = 1
}
END { for (mount in own) if (!(own[mount] in shared)) print mount }`

export const findMounts = (volumes: readonly string[]): string =>
  shellLine(['awk', '-v', `names= ${volumes.join(' ')} `, FIND_MOUNTS])

/** `shutdown` needs Linux 6.5. `umount -f` fails only the current requests, so repeat this script. */
export const abortRequestsScript = (volumes: readonly string[]): string =>
  [
    `${findMounts(volumes)} /proc/self/mountinfo | while read -r device folder; do`,
    '  echo 1 >"/sys/fs/nfs/$device/shutdown"',
    '  timeout -s KILL 5 unshare -m umount -f -c -i "$folder" </dev/null',
    'done >/dev/null 2>&1',
  ].join('\n')

/**
 * Run this before the containers stop. The last holder of a mount waits for the server, so a background process
 * holds a copy until Docker has unmounted, for at most five minutes.
 */
export function holdMountsScript(volumes: readonly string[]): string {
  const hold = [
    'for i in $(seq 1500); do',
    `  mounts=$(${findMounts(volumes)} "/proc/$0/mountinfo") || exit`,
    `  [ -n "$mounts" ] || { ${abortRequestsScript(volumes)}; exit; }`,
    '  sleep 0.2',
    'done',
  ].join('\n')
  return `setsid sh -c 'unshare -m sh -c "$0" $$; true' ${shellQuote(hold)} </dev/null >/dev/null 2>&1 &\nsleep 1`
}
