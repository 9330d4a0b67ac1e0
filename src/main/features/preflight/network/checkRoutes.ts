// Reports the Traefik mistakes that the proposed services would have.
import type { Service } from '#shared/model/swarm/service.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { isTooOldFor } from '#shared/network/proxyService.ts'
import { findRouteProblems, type RouteProblem } from '#shared/network/routeProblems.ts'
import { readDefinitions } from '#shared/network/traefikDefinitions.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { forEachService, warning, type Check } from '../check.ts'

const CODES: Record<RouteProblem['kind'], string> = {
  containerLabels: 'plan.routeInContainerLabels',
  notEnabled: 'plan.routeNotEnabled',
  noPort: 'plan.routePortMissing',
  noService: 'plan.routeServiceMissing',
  badRule: 'plan.routeRuleInvalid',
  unknownEntryPoint: 'plan.routeEntryPointUnknown',
  network: 'plan.routeNetwork',
  nameConflict: 'plan.routeNameTaken',
  sharedService: 'plan.routeServiceShared',
}

export const checkRoutes: Check = (services, { state, removedIds }) => {
  // Finding problems means parsing the labels of every service in the swarm.
  if (!services.some(({ after }) => /traefik/i.test(JSON.stringify(after)))) return []
  const specs = services.map(({ name, after }) => ({ name, spec: after }))
  return findRouteFindings(specs, state, removedIds).map((finding) => ({
    ...finding,
    harm: finding.code === 'plan.routerConflict' ? { kind: 'outage', code: 'engine.conflict' } : undefined,
  }))
}

export const checkTraefikVersion = forEachService(({ name, after }, { nodes }) => {
  if (!JSON.stringify(after).includes('traefik:')) return null
  const { image, constraints, traefik } = normalizeService({
    ID: name,
    Version: { Index: 0 },
    Spec: { ...after, Name: name },
  })
  if (traefik?.provider === null) return null
  const tooNew = [...nodes.values()].filter(({ engineVersion }) => isTooOldFor(engineVersion, image))
  const [node] = eligibleNodes(tooNew, constraints)
  if (node === undefined) return null
  const message = `${name} may find no services, because its Traefik is too old for Docker ${node.engineVersion} on ${node.hostname}.`
  return warning('plan.traefikTooOld', name, message, 'Use Traefik 3.6.1 or newer, or 2.11.31 for version 2.')
})

/** @param services replace or add to the services in `state` */
export function findRouteFindings(
  services: readonly { name: string; spec: ServiceSpec }[],
  state: ClusterState,
  removedIds: ReadonlySet<string> = new Set(),
): PlanFinding[] {
  const remaining = [...state.services.values()].filter(({ id }) => !removedIds.has(id))
  const current = new Map(remaining.map((service) => [service.name, service]))
  const proposed = new Map(
    services.map(({ name, spec }) => [
      name,
      normalizeService({ ID: name, Version: { Index: 0 }, Spec: { ...spec, Name: name } }),
    ]),
  )
  const all = new Map([...current, ...proposed])
  const problems = findRouteProblems(all.values(), state.networks)
  const isCertain = [...all.values()].some(({ traefik }) => traefik !== undefined)
  const culprits = new Set(
    (isCertain ? findLostRoutes(problems, current, state) : []).flatMap((each) => each.otherServices ?? []),
  )
  const isUnchanged = (name: string): boolean =>
    stableStringify(current.get(name)?.labels) === stableStringify(all.get(name)?.labels)
  const isReportedByOther = ({ service, otherServices = [] }: RouteProblem): boolean =>
    isUnchanged(service) && otherServices.some((other) => !isUnchanged(other))
  return problems
    .filter((problem) => proposed.has(problem.service) && !isReportedByOther(problem))
    .map(({ kind, service, message, hint, label, fix }) => ({
      severity: 'warning',
      code: kind === 'nameConflict' && culprits.has(service) ? 'plan.routerConflict' : CODES[kind],
      message,
      hint,
      item: service,
      place: null,
      ...(label !== null && { label }),
      ...(fix !== null && { edit: fix }),
    }))
}

/** Returns the name conflicts that take down a router that works now. */
function findLostRoutes(
  problems: readonly RouteProblem[],
  current: ReadonlyMap<string, Service>,
  { networks }: ClusterState,
): RouteProblem[] {
  const conflicts = problems.filter(({ kind }) => kind === 'nameConflict')
  if (conflicts.length === 0) return []
  const before = Map.groupBy(findRouteProblems(current.values(), networks), ({ service }) => service)
  return conflicts.filter(({ service, routers }) => {
    const live = current.get(service)
    if (live === undefined || live.running === 0) return false
    const broken = new Set(before.get(service)?.flatMap((problem) => problem.routers))
    const lost = new Set(routers)
    return readDefinitions(live.labels).some(
      ({ section, name }) => section === 'routers' && lost.has(name) && !broken.has(name),
    )
  })
}
