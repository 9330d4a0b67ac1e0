// Finds port conflicts with other services or within a stack file. As in SwarmKit, an ingress port conflicts
// with any other use of that port, and a host-mode port conflicts only with ingress ports.
import type { PlanFinding } from '../../../shared/model/stack.ts'
import type { Json } from '../../core/compose/stackRequests.ts'
import { at, listOf, numberOf, textOf } from '../../../shared/util/json.ts'

export interface PublishedPort {
  readonly service: string
  /** For example, `80/tcp`. */
  readonly port: string
  readonly host: boolean
}

/** Docker treats the protocol and publish mode as case-insensitive. */
const protocolOf = (port: unknown): string => textOf(at(port, 'Protocol')).toLowerCase() || 'tcp'
const isHost = (port: unknown): boolean => textOf(at(port, 'PublishMode')).toLowerCase() === 'host'

export function publishedPorts(service: string, spec: Json): PublishedPort[] {
  return listOf(at(spec, 'EndpointSpec', 'Ports')).flatMap((each) => {
    const published = numberOf(at(each, 'PublishedPort'))
    if (published === 0) return []
    return [{ service, port: `${published}/${protocolOf(each)}`, host: isHost(each) }]
  })
}

/**
 * Ingress ports that Docker assigned (usually 30000 and up) because the spec has no published port. The
 * service keeps them unless its number of ports changes; see SwarmKit's reconcilePortConfigs.
 */
export function chosenPorts(
  service: string,
  spec: Json,
  endpointPorts: readonly unknown[] = [],
): PublishedPort[] {
  const ports = listOf(at(spec, 'EndpointSpec', 'Ports'))
  if (ports.length !== endpointPorts.length) return []
  // A target port can be published twice: once on an explicit port and once on an assigned port.
  const named = new Set(publishedPorts(service, spec).map(({ port }) => port))
  return ports.flatMap((each) => {
    if (numberOf(at(each, 'PublishedPort')) !== 0 || isHost(each)) return []
    const chosen = endpointPorts.find(
      (given) =>
        !isHost(given) &&
        at(given, 'TargetPort') === at(each, 'TargetPort') &&
        protocolOf(given) === protocolOf(each) &&
        !named.has(`${numberOf(at(given, 'PublishedPort'))}/${protocolOf(given)}`),
    )
    const published = numberOf(at(chosen, 'PublishedPort'))
    return published === 0 ? [] : [{ service, port: `${published}/${protocolOf(each)}`, host: false }]
  })
}

/** `wanted` are the ports in the stack file. `others` are the ports of all other services that remain. */
export function findPorts(wanted: readonly PublishedPort[], others: readonly PublishedPort[]): PlanFinding[] {
  const findings: PlanFinding[] = []
  for (const [index, mine] of wanted.entries()) {
    const twice = wanted.slice(0, index).find((each) => clash(each, mine))
    const taken = twice ?? others.find((each) => clash(each, mine))
    if (taken === undefined) continue
    const by = twice === undefined ? taken.service : `${taken.service}, in the same file`
    findings.push({
      severity: 'error',
      code: 'plan.portTaken',
      message: `Port ${mine.port} of ${mine.service} is already used by ${by}${taken.host ? ' on its nodes' : ''}.`,
      hint: 'Publish a different port, or remove it from the other service first.',
      item: mine.service,
      place: null,
    })
  }
  return findings
}

export const clash = (a: PublishedPort, b: PublishedPort): boolean =>
  a.port === b.port && !(a.host && b.host) && (a.service !== b.service || a.host === b.host)
