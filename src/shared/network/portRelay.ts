// The labels of the port relay: two services of a stack that listen on one address of a node, which Swarm cannot do.
import type { ServiceSpec } from '../services/dockerSpec.ts'
import { getPath, textOf, type Json } from '../util/json.ts'

/** `outer` on the service that listens on the node, and `inner` on the service in the stack's networks. */
export const RELAY_LABEL = 'swarmdeck.relay'
/** The relayed ports, set on the service that listens on the node. For example, `127.0.0.1:8000:web:80,[::1]:8000:web:80`. */
export const RELAY_PORTS_LABEL = 'swarmdeck.relay.ports'
/** The container ports, such as `80/tcp,53/udp`, that a conversion may publish differently or not at all. */
export const CHANGED_PORTS_LABEL = 'swarmdeck.ports.changed'

/** Always a TCP port. */
export interface RelayedPort {
  /** An IPv6 address has no brackets. */
  readonly address: string
  readonly published: number
  /** Without the stack's prefix. */
  readonly service: string
  readonly target: number
}

export const isLoopbackAddress = (address: string): boolean => /^(127\.|\[?::1\]?$|localhost)/.test(address)
export const isWildcardAddress = (address: string): boolean => ['', '0.0.0.0', '::', '[::]'].includes(address)

export const formatListener = ({ address, published }: Pick<RelayedPort, 'address' | 'published'>): string =>
  `${address.includes(':') ? `[${address}]` : address}:${published}`

export const formatRelayedPorts = (ports: readonly RelayedPort[]): string =>
  ports.map((port) => `${formatListener(port)}:${port.service}:${port.target}`).join(',')

export const readRelayedPorts = (labels: unknown): RelayedPort[] =>
  textOf(getPath(labels, RELAY_PORTS_LABEL))
    .split(',')
    .flatMap((text) => {
      const [, address, published, service, target] =
        /^\[?([\w.:]+)\]?:(\d+):([\w.-]+):(\d+)$/.exec(text) ?? []
      return address && service
        ? { address, published: Number(published), service, target: Number(target) }
        : []
    })

export const isRelay = (spec: ServiceSpec): boolean => spec.Labels?.[RELAY_LABEL] !== undefined

/**
 * The user did not write the relay's services, so a deploy removes them without pruning, unless they serve another orphan.
 * @param orphans the stack's services that are not in its files
 */
export function findUnusedRelay<T extends { name: string; spec: Json }>(
  stack: string,
  orphans: readonly T[],
): T[] {
  const isUsed = orphans
    .flatMap(({ spec }) => readRelayedPorts(spec['Labels']))
    .some(({ service }) => orphans.some(({ name }) => name === `${stack}_${service}`))
  return isUsed ? [] : orphans.filter(({ spec }) => isRelay(spec))
}
