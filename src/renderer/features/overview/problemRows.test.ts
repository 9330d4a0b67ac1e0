import { expect, test } from 'vitest'
import type { Service } from '../../../shared/model/swarm/service.ts'
import type { HealthReason, SwarmEvent } from '../../../shared/state/cluster.ts'
import type { ExposureFinding } from '../../../shared/state/exposure.ts'
import type { FailureCause, SinglePoint } from '../../../shared/state/nodeFailure.ts'
import { health, node, reason, service } from '../../../testing/renderer/apiFixtures.ts'
import { buildProblemRows, buildSuggestions } from './problemRows.ts'

const now = Date.parse('2026-01-02T12:00:00.000Z')
const nodes = [
  node({ id: 'up', hostname: 'up' }),
  node({ id: 'drained', hostname: 'drained', availability: 'drain' }),
  node({
    id: 'lost',
    hostname: 'lost',
    state: 'down',
    manager: { leader: false, reachability: 'unreachable', address: '' },
  }),
]
const about = (id: string, kind: HealthReason['kind'], severity: HealthReason['severity'] = 'critical') =>
  reason({
    kind,
    severity,
    text: `${id} ${kind}`,
    link: { kind: kind.startsWith('node') ? 'node' : 'service', id, name: id },
  })
const degraded = (id: string, ...unavailableNodes: string[]) =>
  service({ id, name: id, health: 'degraded', reason: { plain: '', engine: null, unavailableNodes } })

const finding = (
  kind: ExposureFinding['kind'],
  overrides: Partial<ExposureFinding> = {},
): ExposureFinding => ({
  id: kind,
  kind,
  serious: true,
  title: kind,
  reason: '',
  fix: '',
  action: null,
  service: null,
  nodes: [],
  dismissed: false,
  ...overrides,
})
const exit = (actorId: string, minutesAgo: number): SwarmEvent => ({
  id: `${actorId} ${minutesAgo}`,
  at: new Date(now - minutesAgo * 60_000).toISOString(),
  type: 'task',
  action: 'exit',
  actorId,
  actorName: actorId,
  text: `exited ${minutesAgo} min ago`,
  tone: 'bad',
  attributes: {},
})

function describeRows({
  reasons = [] as HealthReason[],
  ongoing = [] as HealthReason[],
  services = [] as Service[],
  exposure = [] as ExposureFinding[],
  events = [] as SwarmEvent[],
}): string[] {
  const cluster = {
    health: health({ reasons, ongoing }),
    nodesById: new Map(nodes.map((each) => [each.id, each])),
    servicesById: new Map(services.map((each) => [each.id, each])),
  }
  return buildProblemRows({ connectionId: 'c', cluster, exposure, events, now }).map(
    ({ status, problems, affected }) =>
      `${status}: ${problems.map(({ text }) => text).join(' + ')}${affected.map(({ name }) => ` > ${name}`).join('')}`,
  )
}

test('a node that is down is one row, which names the services that it affects', () => {
  const rows = describeRows({
    reasons: [
      about('lost', 'nodeDown'),
      about('db', 'serviceDown'),
      reason({ kind: 'quorumTight', text: 'quorum at risk', link: null }),
      about('api', 'serviceDegraded', 'degraded'),
    ],
    services: [degraded('api', 'lost'), degraded('db', 'lost')],
    events: [exit('db', 1)],
  })
  expect(rows).toEqual(['bad: lost nodeDown + quorum at risk > db > api'])
})

test('a service keeps its own row if it has another problem', () => {
  const rows = describeRows({
    reasons: [
      about('lost', 'nodeDown'),
      about('api', 'serviceDown'),
      about('db', 'serviceDown'),
      about('db', 'dataLeft'),
    ],
    services: [degraded('api'), degraded('db', 'lost')],
  })
  expect(rows).toEqual(['bad: lost nodeDown', 'bad: api serviceDown', 'bad: db serviceDown + db dataLeft'])
})

test('a drained node is critical if a service cannot run elsewhere', () => {
  const rows = describeRows({
    reasons: [about('db', 'serviceDown'), about('api', 'throttled', 'degraded')],
    ongoing: [about('drained', 'nodeDraining', 'degraded')],
    services: [degraded('db', 'drained')],
  })
  expect(rows).toEqual(['bad: drained nodeDraining > db', 'warn: api throttled'])
})

test('each object has one row, and recovered failures come last for an hour', () => {
  const rows = describeRows({
    reasons: [about('db', 'crashLooping'), about('db', 'outOfMemory', 'degraded')],
    ongoing: [about('api', 'serviceUpdating', 'degraded')],
    services: ['db', 'api', 'web', 'old'].map((id) => service({ id, name: id })),
    exposure: [
      finding('databasePort', { service: { id: 'db', name: 'db' } }),
      finding('dockerTcp'),
      finding('traefikApi', { dismissed: true }),
    ],
    events: [exit('db', 1), exit('web', 2), exit('web', 3), exit('removed', 4), exit('old', 61)],
  })
  expect(rows).toEqual([
    'bad: db crashLooping + db outOfMemory + databasePort',
    'warn: dockerTcp',
    'busy: api serviceUpdating',
    'idle: web exited 2 min ago',
  ])
})

test('advice is not a problem, and a database that is pinned to its data needs no advice', () => {
  const ongoing = [reason({ kind: 'notBackedUp', text: 'no backup', link: null })]
  const exposure = [finding('unencryptedOverlay'), finding('sshPasswords', { serious: false })]
  const point = (name: string, ...kinds: FailureCause['kind'][]): SinglePoint => ({
    service: { id: name, name },
    nodes: [{ id: 'up', name: 'up' }],
    outcome: 'down',
    text: name,
    effect: '',
    causes: kinds.map((kind) => ({ kind, text: '', remedy: '', action: null })),
  })
  const points = [
    point('pinned', 'volume', 'constraint'),
    point('floating', 'volume'),
    point('web', 'constraint'),
  ]
  expect(describeRows({ ongoing, exposure })).toEqual([])
  expect(
    buildSuggestions('c', health({ ongoing }), exposure, points).map(
      ({ status, text }) => `${status}: ${text}`,
    ),
  ).toEqual(['idle: unencryptedOverlay', 'idle: no backup', 'idle: floating', 'idle: web'])
})

test('groups 10,000 affected services in one row', () => {
  const ids = Array.from({ length: 10_000 }, (_, index) => `s${index}`)
  const rows = describeRows({
    reasons: [about('lost', 'nodeDown'), ...ids.map((id) => about(id, 'serviceDown'))],
    services: ids.map((id) => degraded(id, 'lost')),
  })
  expect(rows.map((row) => row.split(' > ').length)).toEqual([10_001])
})
