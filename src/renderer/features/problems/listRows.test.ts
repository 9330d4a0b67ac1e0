import { expect, test } from 'vitest'
import type { HealthReason, SwarmEvent } from '#shared/state/cluster.ts'
import type { ExposureFinding } from '#shared/state/exposure.ts'
import type { FailureCause, SinglePoint } from '#shared/state/nodeFailure.ts'
import { health, reason, service } from '#testing/renderer/apiFixtures.ts'
import { buildUncountedGroups } from './listRows.ts'
import { toUnpinAction } from '#shared/state/unpin.ts'

const now = Date.parse('2026-01-02T12:00:00.000Z')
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

const point = (name: string, ...kinds: FailureCause['kind'][]): SinglePoint => ({
  service: { id: name, name },
  nodes: [{ id: 'up', name: 'up' }],
  outcome: 'down',
  text: name,
  effect: '',
  causes: kinds.map((kind) => ({ kind, text: '', remedy: '', action: null })),
})

function describeGroups({
  ongoing = [] as HealthReason[],
  exposure = [] as ExposureFinding[],
  events = [] as SwarmEvent[],
  singlePoints = [] as SinglePoint[],
  dismissedKinds = [] as string[],
  data = service().data,
}): string[] {
  const cluster = {
    health: health({ ongoing }),
    nodesById: new Map(),
    servicesById: new Map(
      ['api', 'web', 'old'].map((id) => [
        id,
        service({ id, name: id, data, constraints: ['node.role==manager'] }),
      ]),
    ),
  }
  return buildUncountedGroups({
    connectionId: 'c',
    cluster,
    rows: [],
    exposure,
    events,
    singlePoints,
    dismissedKinds,
    now,
  }).map(({ label, rows }) => `${label}: ${rows.map(({ lines }) => lines[0]?.text).join(', ')}`)
}

test('lists each object once, and a recovered failure for an hour', () => {
  const groups = describeGroups({
    ongoing: [
      reason({ kind: 'serviceUpdating', text: 'api', link: { kind: 'service', id: 'api', name: 'api' } }),
    ],
    exposure: [finding('dockerTcp'), finding('traefikApi', { dismissed: true })],
    events: [exit('api', 1), exit('web', 2), exit('web', 3), exit('removed', 4), exit('old', 61)],
  })
  expect(groups).toEqual([
    '1 security risk: dockerTcp',
    '1 ongoing: api',
    '1 recovered: web exited 2 min ago',
  ])
})

test('advice is not a problem, and a placement that the user chose needs no advice', () => {
  const ongoing = [reason({ kind: 'notBackedUp', text: 'no backup', link: null })]
  const exposure = [finding('unencryptedOverlay'), finding('sshPasswords', { serious: false })]
  const points = [
    point('pinned', 'volume', 'constraint'),
    point('floating', 'volume'),
    point('web', 'constraint'),
  ]
  expect(describeGroups({ ongoing, exposure, singlePoints: points })).toEqual([
    '3 suggestions: unencryptedOverlay, no backup, floating',
  ])
})

test('one kind of suggestion is one row, and a dismissal hides only that kind', () => {
  const given = {
    ongoing: ['a', 'b'].map((text) => reason({ kind: 'namesShared', text, link: null })),
    singlePoints: [
      { ...point('one manager', 'managers'), service: null },
      point('api', 'oneReplica'),
      point('web', 'sameNode'),
    ],
  }
  expect(describeGroups(given)).toEqual([
    '3 suggestions: a, one manager, 2 services could be spread over more nodes',
  ])
  expect(describeGroups({ ...given, dismissedKinds: ['namesShared', 'oneNode'] })).toEqual([
    '1 suggestion: one manager',
  ])
})

test('suggests unpinning only a service that uses a share', () => {
  const action = { label: 'Unpin…', action: toUnpinAction([{ name: 'web' }], { id: 'up' }) }
  const pinned = point('web', 'constraint')
  const singlePoints = [{ ...pinned, causes: pinned.causes.map((cause) => ({ ...cause, action })) }]
  const data = { ...service().data, shares: ['files'] }
  expect(describeGroups({ singlePoints, data })).toEqual(['1 suggestion: web'])
  expect(describeGroups({ singlePoints })).toEqual([])
  expect(describeGroups({ singlePoints: [pinned], data })).toEqual([])
})
