// Reads from /proc on a node which ports a container listens on.
import { z } from 'zod'
import type { Host } from './host.ts'
import { inspectContainer } from '../docker/api/containers.ts'

export interface Listener {
  readonly port: number
  /** Bound to loopback, so only reachable from inside the container. */
  readonly isLocal: boolean
  /**
   * The IPv4 address that the port is bound to. Undefined if the port is bound to all interfaces, to loopback
   * or to an IPv6 address.
   */
  readonly address?: string
  /** Set if `address` is not the only one, as with a server that binds each interface separately. */
  readonly hasSeveralAddresses?: true
}

/** The kernel prints addresses in little-endian order. */
const hexToIpv4 = (hex: string): string =>
  (hex.match(/../g) ?? [])
    .toReversed()
    .map((byte) => Number.parseInt(byte, 16))
    .join('.')

/** @param table the contents of /proc/net/tcp and /proc/net/tcp6 */
export function parseListeners(table: string): Listener[] {
  const found = new Map<number, Listener>()
  const addresses = new Map<number, Set<string>>()
  for (const line of table.split('\n')) {
    // The optional prefix marks an IPv4 address on an IPv6 socket, which Java uses.
    const [, address = '', hex = ''] =
      /^\s*\d+: (?:0{16}FFFF0000)?([0-9A-F]+):([0-9A-F]{4}) \S+ 0A /.exec(line) ?? []
    // Skip Docker's embedded DNS server.
    if (address === '' || address === '0B00007F') continue
    const port = Number.parseInt(hex, 16)
    const isLocal = address.endsWith('7F') || address === `${'0'.repeat(24)}01000000`
    addresses.set(port, (addresses.get(port) ?? new Set<string>()).add(address))
    const before = found.get(port)
    const isOnAllInterfaces = /^0+$/.test(address)
    const binding = isLocal || isOnAllInterfaces || address.length > 8 ? {} : { address: hexToIpv4(address) }
    if (before === undefined || before.isLocal || isOnAllInterfaces)
      found.set(port, { port, isLocal, ...binding })
  }
  return [...found.values()]
    .map((each) =>
      each.address && addresses.get(each.port)?.size !== 1
        ? { ...each, hasSeveralAddresses: true as const }
        : each,
    )
    .sort((a, b) => a.port - b.port)
}

const inspectResponse = z.looseObject({
  State: z.looseObject({
    Pid: z.number(),
    /** Recent health checks, oldest first. */
    Health: z.looseObject({ Log: z.array(z.looseObject({ ExitCode: z.number() })).nullish() }).nullish(),
  }),
})
type ContainerState = z.infer<typeof inspectResponse>['State']

export async function readContainerState(
  host: Host,
  container: string,
  signal: AbortSignal,
): Promise<ContainerState> {
  return inspectResponse.parse(
    await inspectContainer(await host.engine(signal), container, signal, {
      about: 'container',
      noTimeout: true,
    }),
  ).State
}

export async function readPorts(
  host: Host,
  { Pid: pid }: ContainerState,
  signal: AbortSignal,
): Promise<Listener[] | null> {
  if (pid === 0) return null
  const shell = await host.shell(signal)
  const { code, stdout } = await shell.run(`cat /proc/${pid}/net/tcp /proc/${pid}/net/tcp6`, { signal })
  return code === 0 || stdout !== '' ? parseListeners(stdout) : null
}

/** Returns null if the container is not running or /proc is unreadable. */
export const readListeners = async (
  host: Host,
  container: string,
  signal: AbortSignal,
): Promise<Listener[] | null> => readPorts(host, await readContainerState(host, container, signal), signal)
