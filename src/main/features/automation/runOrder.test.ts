import { expect, it } from 'vitest'
import { automationRule } from '#shared/state/automation.ts'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import { mustWait, type Turn } from './runOrder.ts'

const missedRun = (id: string, action: object, connectionId = 'prod'): Turn => ({
  rule: automationRule.parse({
    id,
    connectionId,
    name: id,
    on: true,
    when: { kind: 'schedule', words: 'every day', cron: '0 3 * * *', timeZone: 'UTC', catchUp: true },
    actions: [action],
    by: 'ada',
    createdAt: new Date(0).toISOString(),
  }),
  dueAt: 0,
  isLate: true,
  queuedAt: 0,
})
const drain = (node: string) => ({ kind: 'node.drain', node })

it.each([
  ['holds up a drain of another node', missedRun('second', drain('node2')), true],
  ['does not hold up a drain in another cluster', missedRun('second', drain('node2'), 'staging'), false],
  ['does not hold up a restart', missedRun('second', { kind: 'service.restart', service: 'web' }), false],
])('a missed drain that has run for three minutes %s', (_, turn, waits) => {
  const first = { ...missedRun('first', drain('node1')), startedAt: 0 }
  expect(mustWait(turn, first, 3 * MINUTE_MS, 3 * MINUTE_MS)).toBe(waits)
})
