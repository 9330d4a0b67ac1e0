// Decides what a connection can do. Docker Desktop and similar tools run the Engine in a virtual machine, which
// Swarmdeck reaches only through Docker's socket.
import type { AppErrorData } from '../errors.ts'
import type { Connection, Endpoint } from '../model/connection.ts'
import type { SwarmNode } from '../model/swarm/node.ts'

type NamedNode = Pick<SwarmNode, 'hostname'>

const DESKTOP_SOCKETS = [
  ['Docker Desktop', /\/\.docker\/(?:run|desktop)\/docker\.sock$|dockerDesktopLinuxEngine$/],
  ['OrbStack', /\/\.orbstack\/run\/docker\.sock$/],
  ['Rancher Desktop', /\/\.rd\/docker\.sock$/],
  ['Colima', /\/\.?colima\/(?:default\/|([^/]+)\/)?docker\.sock$/],
] as const

/** Names the tool that owns a local socket, such as `Docker Desktop` or `Colima (work)`. */
export function findDesktopTool(endpoint: Endpoint): string | null {
  if (endpoint.kind !== 'local') return null
  for (const [name, pattern] of DESKTOP_SOCKETS) {
    const match = pattern.exec(endpoint.socket)
    if (match !== null) return match[1] === undefined ? name : `${name} (${match[1]})`
  }
  return null
}

/** Recognizes the virtual machine by its hostname, because these tools also serve Docker's default socket. */
export const isDesktopNode = ({ hostname }: NamedNode): boolean =>
  /^(?:docker-desktop|orbstack|colima(?:-.+)?|lima-(?:docker|rancher-desktop))$/.test(hostname)

export interface Capabilities {
  /** The nodes are servers, which have a shell and a firewall, and which other servers can join. */
  readonly hasServers: boolean
  /** The whole swarm runs on the user's computer, so it can mount the user's folders and needs no redundancy. */
  readonly isLocal: boolean
}

/** @param isUsersComputer false for a browser host, whose local socket may belong to a server */
export function getCapabilities(
  { endpoint }: Pick<Connection, 'endpoint'>,
  nodes: readonly NamedNode[],
  isUsersComputer = false,
): Capabilities {
  const isOnlyEngine = endpoint.kind === 'local' && nodes.length <= 1
  const isInVm = isOnlyEngine && (findDesktopTool(endpoint) !== null || nodes.some(isDesktopNode))
  return { hasServers: !isInVm, isLocal: isOnlyEngine && isUsersComputer }
}

/** On macOS and Windows, a local Engine always runs in a virtual machine, even if its tool is unknown. */
export const isInLocalVm = (
  endpoint: Endpoint,
  platform: string,
  nodes: readonly NamedNode[] = [],
): boolean =>
  endpoint.kind === 'local' && (platform !== 'linux' || !getCapabilities({ endpoint }, nodes).hasServers)

/** A node without a shell lacks some metrics, but its Engine is connected. */
export const isNodeDisconnected = (metricsError: Pick<AppErrorData, 'code'> | undefined): boolean =>
  metricsError !== undefined && metricsError.code !== 'host.noShell'
