import { expect, test } from 'vitest'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { buildTimeline, filterByService } from './timeline.ts'
import { buildTimelineRows } from './timelineRows.ts'

const at = (second: number) => new Date(Date.UTC(2026, 0, 1, 10, 0, second)).toISOString()
const event = (second: number, actorName: string, overrides: Partial<SwarmEvent> = {}): SwarmEvent => ({
  id: `${actorName} ${second}`,
  at: at(second),
  type: 'service',
  action: 'update',
  actorId: actorName,
  actorName,
  text: 'updated',
  tone: 'busy',
  attributes: {},
  ...overrides,
})
const started = (second: number, name: string) =>
  event(second, name, {
    text: 'update started, image set to web:2',
    attributes: { 'updatestate.new': 'updating' },
  })
const completed = (second: number, name: string) =>
  event(second, name, {
    text: 'update completed',
    tone: 'ok',
    attributes: { 'updatestate.new': 'completed' },
  })
const deploy = {
  id: 1,
  at: at(0),
  connectionId: 'c1',
  connectionName: 'prod',
  who: 'anna',
  via: 'desktop',
  what: 'stack.deploy',
  target: 'shop',
  text: 'deployed',
  command: null,
  outcome: 'converged',
  detail: '',
} as const
const rowsFor = (events: readonly SwarmEvent[], entries: Parameters<typeof buildTimeline>[1] = []) =>
  buildTimelineRows(buildTimeline(events, entries, 'all', ''), new Set(['shop'])).map(({ head, details }) => [
    head.kind === 'event'
      ? `${head.event.actorName} ${head.event.text}`
      : head.kind === 'deed' && head.entry.text,
    details.length,
  ])

test('the start and end of an update share a row, however long it takes', () => {
  expect(rowsFor([started(0, 'web'), completed(300, 'web')])).toEqual([
    ['web image set to web:2; update completed', 2],
  ])
  expect(rowsFor([started(0, 'web'), completed(5, 'web'), started(10, 'web')])).toHaveLength(2)
})

test('a deploy from the Docker CLI becomes one row for the stack', () => {
  const config = event(0, 'shop_conf', { type: 'config', action: 'create', text: 'created', tone: 'ok' })
  expect(
    rowsFor([
      config,
      started(1, 'shop_web'),
      started(2, 'shop_api'),
      completed(20, 'shop_api'),
      completed(90, 'shop_web'),
    ]),
  ).toEqual([['shop 1 config created, 2 services updated', 5]])
})

test('a deploy of an earlier release groups its own events, but not unrelated events', () => {
  const events = [started(1, 'shop_web'), completed(20, 'shop_web'), event(3, 'db'), event(200, 'shop_api')]
  expect(rowsFor(events, [deploy])).toEqual([
    ['shop_api updated', 0],
    ['db updated', 0],
    ['deployed', 2],
  ])
})

test('a service that is removed right after its creation has a row for each', () => {
  const events = [
    event(1, 'web', { action: 'remove', text: 'removed' }),
    event(0, 'web', { action: 'create', text: 'created' }),
  ]
  expect(rowsFor(events)).toEqual([
    ['web removed', 0],
    ['web created', 0],
  ])
})

test('a revision heads the events of its deploy or edit, unless the audit log has the action', () => {
  const revision = (second: number, imported: string) =>
    event(second, 'shop', {
      type: 'other',
      action: 'revision',
      text: 'revision 2',
      attributes: { imported, author: 'anna@laptop' },
    })
  const update = started(2, 'shop_web')
  expect(rowsFor([revision(-1, 'false'), update], [deploy])).toEqual([['deployed', 2]])
  expect(rowsFor([revision(-1, 'true')], [deploy])).toHaveLength(2)
  expect(rowsFor([revision(1, 'true'), update], [{ ...deploy, writes: [] }])[0]).toEqual([
    'shop revision 2',
    1,
  ])
  expect(rowsFor([update, revision(3, 'true')])).toEqual([['shop revision 2', 1]])
  expect(rowsFor([revision(1, 'true'), { ...revision(3, 'true'), actorId: 'next' }])).toHaveLength(2)
  expect(rowsFor([update, revision(30, 'true')])).toHaveLength(2)
})

test('an action heads the event that Docker sent just before it was recorded', () => {
  const scale = { ...deploy, what: 'service.scale', target: 'shop_web', text: 'scaled' }
  expect(rowsFor([event(-1, 'shop_web')], [scale])).toEqual([['scaled', 1]])
  expect(rowsFor([event(-1, 'shop_api')], [scale])).toHaveLength(2)
  expect(rowsFor([event(-1, 'shop_web')], [{ ...scale, outcome: 'refused' }])).toHaveLength(2)
})

test('a new service and its first update are described in order', () => {
  const created = event(0, 'api', { action: 'create', text: 'created' })
  const paused = event(9, 'api', { text: 'update paused', attributes: { 'updatestate.new': 'paused' } })
  expect(rowsFor([created, paused])).toEqual([['api created; update paused', 2]])
})

const write = (second: number, object: string, type = 'service', action = 'update') => ({
  at: Date.parse(at(second)),
  type,
  action,
  object,
})
const restart = {
  ...deploy,
  what: 'service.restart',
  target: 'shop_web',
  text: 'restart',
  writes: [write(0, 'shop_web')],
}

test('a change from outside has its own row, also right after an action on the same service or stack', () => {
  const own = event(0, 'shop_web')
  const removed = event(3, 'shop_api', { action: 'remove', text: 'removed' })
  expect(rowsFor([own, completed(2, 'shop_web'), removed], [restart])).toEqual([
    ['shop_api removed', 0],
    ['restart', 2],
  ])
  const scaled = event(2, 'shop_web', { text: 'scaled from 1 to 0' })
  expect(rowsFor([own, scaled, completed(4, 'shop_web')], [restart])).toEqual([
    ['shop_web scaled from 1 to 0; update completed', 2],
    ['restart', 1],
  ])
  expect(rowsFor([event(20, 'shop_web')], [restart])).toHaveLength(2)
  expect(rowsFor([own, completed(7200, 'shop_web')], [restart])).toHaveLength(2)
})

test('only an automatic rollback belongs to the action', () => {
  const events = [
    event(0, 'shop_web'),
    event(30, 'shop_web', { attributes: { 'updatestate.new': 'rollback_started' } }),
  ]
  expect(rowsFor(events, [{ ...restart, outcome: 'rolledBack' }])).toEqual([['restart', 2]])
  expect(rowsFor(events, [restart])).toHaveLength(2)
})

test('a rotation is one row, also if the filter or the service matches only its events', () => {
  const secret = event(0, 'key_v2', { type: 'secret', action: 'create' })
  const events = [
    secret,
    event(1, 'shop_web'),
    completed(90, 'shop_web'),
    event(91, 'db'),
    completed(99, 'db'),
  ]
  const writes = [write(0, 'key_v2', 'secret', 'create'), write(1, 'shop_web'), write(91, 'db')]
  const rotate = { ...deploy, what: 'secret.rotate', target: 'key', text: 'rotate', writes }
  expect(rowsFor(events, [rotate])).toEqual([['rotate', 5]])
  const ofService = filterByService(buildTimeline(events, [rotate], 'all', ''), 'db', null)
  for (const items of [buildTimeline(events, [rotate], 'all', 'db'), ofService])
    expect(buildTimelineRows(items, new Set())).toMatchObject([{ head: { entry: rotate } }])
})

test('a stop and a restart are never merged into a scale to 0', () => {
  const events = [
    event(0, 'db', { text: 'scaled from 1 to 0' }),
    event(8, 'db', { text: 'scaled from 0 to 1' }),
  ]
  const restore = {
    ...deploy,
    what: 'backup.restore',
    text: 'restore',
    writes: [write(0, 'db'), write(8, 'db')],
  }
  expect(rowsFor(events, [restore])).toEqual([['restore', 2]])
  expect(rowsFor(events)).toEqual([
    ['db scaled from 0 to 1', 0],
    ['db scaled from 1 to 0', 0],
  ])
})
