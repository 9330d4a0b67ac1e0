// Finds port conflicts within a stack file, and between the file and other services. As in SwarmKit, two
// services can publish the same port only if both use host mode.
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { readRelayedPorts } from '#shared/network/portRelay.ts'
import type { PortSpec, ServiceSpec } from '#shared/services/dockerSpec.ts'

export interface PublishedPort {
  readonly service: string
  /** For example, `80/tcp`. */
  readonly port: string
  readonly host: boolean
  /** Set for a port of the port relay, which Swarm does not know about. */
  readonly address?: string
}

/** Docker treats the protocol and publish mode as case-insensitive. */
const protocolOf = (port: PortSpec): string => (port.Protocol ?? '').toLowerCase() || 'tcp'
const isHost = (port: PortSpec): boolean => (port.PublishMode ?? '').toLowerCase() === 'host'

const listRelayedPorts = (service: string, labels: unknown): PublishedPort[] =>
  readRelayedPorts(labels).map(({ address, published }) => ({
    service,
    port: `${published}/tcp`,
    host: true,
    address,
  }))

export function publishedPorts(service: string, spec: ServiceSpec): PublishedPort[] {
  const ports = (spec.EndpointSpec?.Ports ?? []).flatMap((each) => {
    const published = each.PublishedPort ?? 0
    if (published === 0) return []
    return [{ service, port: `${published}/${protocolOf(each)}`, host: isHost(each) }]
  })
  return [...ports, ...listRelayedPorts(service, spec.Labels)]
}

export const listPublishedPorts = (
  services: ReadonlyArray<Pick<Service, 'name' | 'ports' | 'labels'>>,
): PublishedPort[] =>
  services.flatMap(({ name, ports, labels }) => [
    ...ports.flatMap(({ published, protocol, mode }) =>
      published === null ? [] : { service: name, port: `${published}/${protocol}`, host: mode === 'host' },
    ),
    ...listRelayedPorts(name, labels),
  ])

/**
 * Returns the ingress ports that Docker assigned automatically (usually 30000 and up). A service keeps
 * these ports unless its number of ports changes. See SwarmKit's reconcilePortConfigs.
 */
export function getAssignedPorts(
  service: string,
  spec: ServiceSpec,
  endpointPorts: readonly PortSpec[] = [],
): PublishedPort[] {
  const ports = spec.EndpointSpec?.Ports ?? []
  if (ports.length !== endpointPorts.length) return []
  // The same target port can be published twice: on a port that the spec sets, and on a port that Docker
  // assigned.
  const explicit = new Set(publishedPorts(service, spec).map(({ port }) => port))
  return ports.flatMap((each) => {
    if ((each.PublishedPort ?? 0) !== 0 || isHost(each)) return []
    const assigned = endpointPorts.find(
      (endpoint) =>
        !isHost(endpoint) &&
        endpoint.TargetPort === each.TargetPort &&
        protocolOf(endpoint) === protocolOf(each) &&
        !explicit.has(`${endpoint.PublishedPort ?? 0}/${protocolOf(endpoint)}`),
    )
    const published = assigned?.PublishedPort ?? 0
    return published === 0 ? [] : [{ service, port: `${published}/${protocolOf(each)}`, host: false }]
  })
}

/**
 * @param stackPorts the ports in the stack file
 * @param others the ports of all other services that will still exist after the deploy
 */
export function findPortConflicts(
  stackPorts: readonly PublishedPort[],
  others: readonly PublishedPort[],
): PlanFinding[] {
  const findings: PlanFinding[] = []
  for (const [index, requested] of stackPorts.entries()) {
    const duplicate = stackPorts.slice(0, index).find((each) => portsConflict(each, requested))
    const conflict = duplicate ?? others.find((each) => portsConflict(each, requested))
    if (conflict === undefined) continue
    const owner = duplicate === undefined ? conflict.service : `${conflict.service}, in the same file`
    findings.push({
      severity: 'error',
      code: 'plan.portTaken',
      message: `${requested.service}’s port ${requested.port} is already used by ${owner}${conflict.host ? ' on the nodes where that service runs' : ''}.`,
      hint: 'Publish a different port, or remove this port from the other service first.',
      item: requested.service,
      place: null,
    })
  }
  return findings
}

export const portsConflict = (a: PublishedPort, b: PublishedPort): boolean =>
  a.port === b.port && !(a.host && b.host) && (a.service !== b.service || a.host === b.host)
