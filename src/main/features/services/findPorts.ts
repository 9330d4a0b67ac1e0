// Published ports that are taken: by other services, or twice within the file. As swarmkit refuses them: a port of the
// routing mesh is taken for all, one on the nodes themselves only against the mesh.
import type { PlanFinding } from '../../../shared/model/stack.ts'
import type { Json } from '../../core/compose/stackRequests.ts'
import { at, listOf, numberOf, textOf } from '../../../shared/util/json.ts'

export interface PublishedPort {
  readonly service: string
  /** As in `80/tcp`. */
  readonly port: string
  readonly host: boolean
}

/** The engine reads both in any letters, as in `TCP`. */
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
 * Ports of the routing mesh for which the spec names none outside: those that the engine gave them, mostly 30000 and up, stay
 * theirs, unless the number of ports changes (reconcilePortConfigs of swarmkit).
 */
export function chosenPorts(
  service: string,
  spec: Json,
  endpointPorts: readonly unknown[] = [],
): PublishedPort[] {
  const ports = listOf(at(spec, 'EndpointSpec', 'Ports'))
  if (ports.length !== endpointPorts.length) return []
  // The same port inside may be published twice, once under a port that the spec names.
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

/** @param wanted of the file @param others of services that stay beside it */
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
      message: `Port ${mine.port} of ${mine.service} is taken already by ${by}${taken.host ? ' on its nodes' : ''}.`,
      hint: 'Publish another port, or take it from the other service first.',
      item: mine.service,
      place: null,
    })
  }
  return findings
}

/** Whether one is in the way of the other. */
export const clash = (a: PublishedPort, b: PublishedPort): boolean =>
  a.port === b.port && !(a.host && b.host) && (a.service !== b.service || a.host === b.host)
