import { expect, it } from 'vitest'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { buildMarkers } from './chartMarkers.ts'

const time = (minute: number, second = 0): string =>
  new Date(Date.UTC(2026, 0, 1, 10, minute, second)).toISOString()
const event = (
  at: string,
  attributes: Record<string, string>,
  more: Partial<SwarmEvent> = {},
): SwarmEvent => ({
  id: at,
  at,
  type: 'service',
  action: 'update',
  actorId: 's1',
  actorName: 'shop_api',
  text: 'updated',
  tone: 'busy',
  attributes,
  ...more,
})
it('adds one marker for each change made inside or outside Swarmdeck, with the image version', () => {
  const marks = buildMarkers({
    kind: 'service',
    names: ['shop_api', 'shop'],
    audit: [
      {
        at: time(5),
        what: 'service.scale',
        target: 'shop_api',
        text: 'scale to 4 replicas',
        outcome: 'done',
      },
    ],
    events: [
      event(time(1), { 'image.new': 'shop/api:2.0@sha256:0f' }),
      event(time(1, 50), { 'updatestate.new': 'completed' }),
      event(time(5, 1), { 'replicas.new': '4' }),
      event(time(9), {}, { changes: ['environment.LOG_LEVEL info → debug'] }),
      event(time(9), { 'image.new': 'shop/web:3' }, { actorName: 'shop_web' }),
    ],
    since: Date.parse(time(0)),
  })
  expect(marks.map(({ text }) => text)).toEqual([
    'Update to shop/api:2.0',
    'Scale to 4 replicas',
    'Settings changed',
  ])
})

it('marks only the changes to a stack’s own services', () => {
  const marks = buildMarkers({
    kind: 'stack',
    names: ['shop'],
    serviceNames: ['shop_api'],
    audit: [],
    events: [
      event(time(1), { 'replicas.new': '2' }),
      event(time(5), { 'replicas.new': '3' }, { actorName: 'shop_v2_api' }),
    ],
    since: Date.parse(time(0)),
  })
  expect(marks.map(({ text }) => text)).toEqual(['Scale to 2'])
})
