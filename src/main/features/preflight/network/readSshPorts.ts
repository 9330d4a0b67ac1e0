// Reads a node's TCP listeners, and which of them accept SSH. With NAT or a jump host, Swarmdeck dials another port.
import type { Host } from '#core/hosts/host.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'

export const DEFAULT_SSH_PORT = 22

export interface Listener {
  readonly port: number
  /** The name of the process, or else of its systemd unit. */
  readonly program: string | undefined
  /** Requires cgroup v2 and a recent `ss`. */
  readonly cgroup: string | undefined
}

export interface SshPorts {
  readonly ports: readonly number[]
  /** True if a program that could not be identified may be an SSH server on the default port. */
  readonly isUncertain: boolean
  /** The listeners that the routing mesh would take over. It redirects every local IPv4 address. */
  readonly listeners?: readonly Listener[]
}

// Runs without sudo, which drops SSH_CONNECTION. `ss` then names a socket's systemd unit instead of its process.
const script = String.raw`exec 2>/dev/null
echo "session $SSH_CONNECTION"
{ ss -Hltnpe || netstat -ltnp; systemctl list-sockets --no-legend ssh.socket sshd.socket; } | sed 's/^/socket /'`

const SSH_PROCESS = /["/](sshd|dropbear)["\s:]/
const SSH_UNIT = /[\s/](sshd?|dropbear)\.(service|socket)\b/
const OTHER_PROCESS = /users:\(\("(?!systemd")|\s\d+\/\S/
const PROCESS_NAME = /(?:users:\(\("(?!systemd")|\s\d+\/)([^"\s:]+)/
const UNIT_NAME = /\/([^/]+)\.(?:service|socket)$/

export async function readSshPorts(host: Host, signal: AbortSignal): Promise<SshPorts> {
  if (host.simulated !== undefined) return { ports: [DEFAULT_SSH_PORT], isUncertain: false }
  const lines = new ScriptLines((await (await host.shell(signal)).run(script, { signal })).stdout)
  const sessionPort = Number(lines.first('session').split(' ')[3])
  const sockets = lines.all('socket').flatMap((line) => {
    const [, address, port] = /(\S*):(\d+)\s/.exec(line) ?? []
    if (address === undefined) return []
    // sshd also listens on the loopback address, for X11 and port forwarding.
    const isLoopback = /^(127\.|\[?::1\]?$)/.test(address)
    const isSsh = SSH_PROCESS.test(line) || (SSH_UNIT.test(line) && !OTHER_PROCESS.test(line))
    const cgroup = /\scgroup:(\/\S+)/.exec(line)?.[1]
    // A program that was started over SSH can be in sshd's unit.
    const unit = SSH_UNIT.test(line) ? undefined : UNIT_NAME.exec(cgroup ?? '')?.[1]
    return {
      port: Number(port),
      program: PROCESS_NAME.exec(line)?.[1] ?? unit,
      cgroup,
      acceptsIpv4: /\.|^\*|^\[?::\]?$/.test(address),
      isSsh: Number(port) === sessionPort || (isSsh && !isLoopback),
      isIdentified: OTHER_PROCESS.test(line),
    }
  })
  if (sockets.length === 0)
    return sessionPort > 0 ? { ports: [sessionPort], isUncertain: false } : { ports: [], isUncertain: true }
  // The session's port counts only if it is still open, because a session outlives a change of sshd's port.
  return {
    ports: sockets.filter(({ isSsh }) => isSsh).map(({ port }) => port),
    isUncertain: sockets.some(({ port, isIdentified }) => port === DEFAULT_SSH_PORT && !isIdentified),
    listeners: sockets.filter(({ acceptsIpv4 }) => acceptsIpv4),
  }
}
