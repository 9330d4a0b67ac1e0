// A plan's notes on how a project's sites are updated.
import { overlapChoiceId, portCheckChoiceId } from '#shared/compose/projectRecord.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { withTaskSwitchOptions } from '#shared/network/traefikOptions.ts'
import { formatList } from '#core/actions/previewText.ts'
import { replicaCount } from '../../services/index.ts'
import type { ComparedService } from './planServices.ts'
import * as sites from './sites.ts'
import { containerOf, hasPortCheck } from './taskDefaults.ts'
import { hasHealthCheck } from './updateDefaults.ts'

const ADD_CHECK = 'Add a healthcheck, so that the new task can start first.'
/** Why a site is down during its update, and what prevents that. */
const OBSTACLES = {
  ownConfig: ['stop-first in update_config', 'Set “order: start-first”.'],
  mount: [
    'a writable mount',
    'If a mount is only read, add :ro. Two tasks can share uploads, but not data that each keeps in memory or locks.',
  ],
  hostPort: ['a port on its node', 'Publish the port through the routing mesh.'],
  capacity: ['no room for a second task', 'Lower its reservations, or allow more tasks per node.'],
  healthCheck: ['no health check', ADD_CHECK],
  noShell: ['no shell in its image for a port check', ADD_CHECK],
  unknownImage: ['an image that could not be inspected', ADD_CHECK],
  proxy: ['a Traefik that polls every 15 s', 'Set the refresh interval of Traefik’s provider to 1 second.'],
} as const
const NOTE = { severity: 'note', item: null, place: null } as const

export const describeUpdates = (
  services: readonly ComparedService[],
  facts: sites.UpdateFacts,
): PlanFinding[] =>
  facts.record
    ? [
        ...findDowntime(services.filter(isReplaced), services, facts),
        ...services.flatMap((each) => findStaleProxies(each, services, facts)),
        ...describePortChecks(services, facts),
      ]
    : []

const isReplaced = ({ item, spec }: ComparedService): boolean =>
  item.restarts && item.fields.length > 0 && replicaCount(spec) !== 0

/** A mount comes last, so that an overlap is only offered if it ends the downtime. */
function findObstacle(service: ComparedService, facts: sites.UpdateFacts): keyof typeof OBSTACLES {
  const placement = sites.findPlacementObstacle(service, facts)
  if (placement) return placement
  if (!hasHealthCheck(service, facts)) {
    const isDeclined = containerOf(service.spec).Healthcheck?.Test || sites.isPortCheckOff(service, facts)
    if (isDeclined || sites.listSitePorts(service, facts).length === 0) return 'healthCheck'
    const image = facts.images?.get(service.name)
    if (!image?.hasShell) return image ? 'noShell' : 'unknownImage'
  }
  return !service.spec.UpdateConfig && sites.needsMountsAlone(service, facts) ? 'mount' : 'ownConfig'
}

/** Lists the sites whose only task this deploy replaces without a handover. */
function findDowntime(
  replaced: readonly ComparedService[],
  all: readonly ComparedService[],
  facts: sites.UpdateFacts,
) {
  const hasSlowProxy = facts.live.services.some(({ name, spec: current }) => {
    const spec = all.find((each) => each.name === name)?.spec ?? current
    return withTaskSwitchOptions(spec, /refresh/i) !== spec
  })
  const down = replaced.flatMap((service) => {
    const { key, name, spec, live } = service
    if (live?.status.running !== 1 || !sites.isSite(service, facts)) return []
    const obstacle =
      spec.UpdateConfig?.Order === 'start-first'
        ? hasSlowProxy && sites.isRouted(spec) && 'proxy'
        : findObstacle(service, facts)
    if (!obstacle) return []
    const choice = obstacle === 'mount' &&
      sites.mayOverlap(service, facts) && {
        kind: 'choice' as const,
        id: overlapChoiceId(key),
        way: 'on',
        label: `Let the tasks of ${key} overlap`,
      }
    return { label: `${name} (${OBSTACLES[obstacle][0]})`, remedy: OBSTACLES[obstacle][1], choice }
  })
  if (down.length === 0) return []
  const message = `${formatList(down.map(({ label }) => label))} will be briefly down.`
  const hint = [...new Set(down.map(({ remedy }) => remedy))].join(' ')
  return [
    { ...NOTE, code: 'plan.downtime', message, hint, fixes: down.flatMap(({ choice }) => choice || []) },
  ]
}

function findStaleProxies(
  service: ComparedService,
  all: readonly ComparedService[],
  facts: sites.UpdateFacts,
): PlanFinding | [] {
  const keys = isReplaced(service) ? sites.listStaleProxies(service, facts) : []
  const proxies = all.flatMap(({ key, name, live, item }) =>
    keys.includes(key) && live && !item.restarts ? name : [],
  )
  if (proxies.length === 0) return []
  return {
    ...NOTE,
    severity: 'warning',
    code: 'plan.staleAddress',
    message: `Until you restart ${formatList(proxies)}, requests will go to the old address of ${service.name}.`,
    hint: 'nginx resolves a name only when it starts. Remove “endpoint_mode: dnsrr”, so that the address stays the same.',
  }
}

function describePortChecks(services: readonly ComparedService[], facts: sites.UpdateFacts): PlanFinding[] {
  const added = services.filter(
    (each) => sites.isSite(each, facts) && hasPortCheck(each.spec) && !hasPortCheck(each.live?.spec),
  )
  if (added.length === 0) return []
  const labels = added.map((each) => `${each.name} (port ${sites.listSitePorts(each, facts).join(' or ')})`)
  const isAssumed = added.some(({ name }) => facts.images?.get(name)?.isAssumed)
  return [
    {
      ...NOTE,
      code: 'plan.portCheck',
      message: `${formatList(labels)} will get a health check${isAssumed ? ', if the image has a shell and no check of its own' : ''}.`,
      hint: 'In an update, the old task runs until the new one listens.',
      fixes: added.map(({ key }) => ({
        kind: 'choice',
        id: portCheckChoiceId(key),
        way: 'off',
        label: `Remove the check of ${key}`,
      })),
    },
  ]
}
