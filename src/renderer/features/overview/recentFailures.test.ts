import { expect, test } from 'vitest'
import type { SwarmEvent } from '../../../shared/state/cluster.ts'
import { recentFailures } from './recentFailures.ts'

const now = Date.parse('2026-01-02T12:00:00.000Z')
const event = (
  id: string,
  actorId: string,
  hoursAgo: number,
  tone: SwarmEvent['tone'] = 'bad',
): SwarmEvent => ({
  id,
  at: new Date(now - hoursAgo * 3_600_000).toISOString(),
  type: 'task',
  action: 'exit',
  actorId,
  actorName: actorId,
  text: 'exited with code 1',
  tone,
  attributes: {},
})
const shown = (events: readonly SwarmEvent[], healthy: readonly string[] = []) =>
  recentFailures(events, ({ actorId }) => healthy.includes(actorId), now).map(
    (failure) => `${failure.event.id}${failure.isResolved ? ' solved' : ''}`,
  )

test('each service or node is named once, with its latest failure', () => {
  expect(shown([event('3', 'web', 1), event('2', 'db', 2), event('1', 'web', 3)])).toEqual(['3', '2'])
})

test('keeps resolved failures for an hour and unresolved failures for a day', () => {
  const events = [event('a', 'web', 0.5), event('b', 'db', 2), event('c', 'pdf', 20), event('d', 'old', 25)]
  expect(shown(events, ['web', 'db'])).toEqual(['a solved', 'c'])
})

test('ignores successful events', () => {
  expect(shown([event('a', 'web', 1, 'ok')])).toEqual([])
})
