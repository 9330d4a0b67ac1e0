import { expect, test } from 'vitest'
import type { AuditEntry } from '#shared/model/audit.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { groupByDay, mergeEvents, buildTimeline, filterByService } from './timeline.ts'

const event = (id: string, at: string, actorName = 'web'): SwarmEvent => ({
  id,
  at,
  type: 'service',
  action: 'update',
  actorId: 's1',
  actorName,
  text: 'updated',
  tone: 'busy',
  attributes: {},
})
const entry = (id: number, at: string): AuditEntry => ({
  id,
  at,
  connectionId: 'c1',
  connectionName: 'prod',
  who: 'anna',
  via: 'desktop',
  what: 'service.scale',
  target: 'web',
  text: 'scaled to 5 replicas',
  command: 'docker service scale web=5',
  outcome: 'converged',
  detail: '',
})
const early = event('e1', '2026-01-01T10:00:00.000Z')
const late = event('e2', '2026-01-01T12:00:00.000Z', 'api')
const auditEntry = entry(1, '2026-01-01T11:00:00.000Z')

test('an event that is replayed after a reconnect is listed once', () => {
  expect(mergeEvents([early], [early, late], 10).map((each) => each.id)).toEqual(['e2', 'e1'])
  expect(mergeEvents([early], [late], 1).map((each) => each.id)).toEqual(['e2'])
})

test('events and audit entries are interleaved by time', () => {
  const all = buildTimeline([early, late], [auditEntry], 'all', '')
  expect(all.map((each) => each.kind)).toEqual(['event', 'deed', 'event'])
})

test('filters by type and requires every word to match', () => {
  expect(buildTimeline([early, late], [auditEntry], 'deeds', '')).toHaveLength(1)
  expect(buildTimeline([early, late], [auditEntry], 'all', 'WEB scale')).toMatchObject([{ kind: 'deed' }])
  expect(buildTimeline([early, late], [auditEntry], 'events', 'api')).toMatchObject([{ at: late.at }])
})

test('finds the displayed sentence and actor', () => {
  const failed = { ...auditEntry, outcome: 'failed', host: 'node1' } as const
  expect(
    buildTimeline([], [auditEntry, failed], 'all', 'Failed to scale web by anna on node1'),
  ).toMatchObject([{ entry: failed }])
})

test('a service has its own changes and those of its stack', () => {
  const others = [
    { ...auditEntry, id: 2, what: 'stack.deploy', target: 'shop' },
    { ...auditEntry, id: 3, what: 'stack.deploy', target: 'web' },
    { ...auditEntry, id: 4, what: 'node.drain' },
  ]
  const events = [
    early,
    late,
    { ...early, id: 'exit', type: 'task' as const },
    { ...early, id: 'node', type: 'node' as const },
  ]
  const filtered = filterByService(buildTimeline(events, [auditEntry, ...others], 'all', ''), 'web', 'shop')
  expect(
    filtered.map((each) => (each.kind === 'event' ? each.event.id : each.kind === 'deed' && each.entry.id)),
  ).toEqual([1, 2, 'e1', 'exit'])
})

test('recent days are labeled Today and Yesterday', () => {
  const now = new Date(2026, 0, 2, 12)
  const at = (day: number) => new Date(2026, 0, day, 9).toISOString()
  const days = groupByDay(buildTimeline([event('a', at(2)), event('b', at(1))], [], 'all', ''), now)
  expect(days.map((day) => day.name)).toEqual(['Today', 'Yesterday'])
})
