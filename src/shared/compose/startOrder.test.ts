import { expect, test } from 'vitest'
import { findCycle, formatStartOrder, parseStartOrder } from './startOrder.ts'

test.each([
  ['db:healthy,migrate:completed', 'db:healthy,migrate:completed'],
  [' db , my-cache.1:started', 'db:started,my-cache.1:started'],
  ['', ''],
])('reads the label “%s”', (label, formatted) => {
  expect(formatStartOrder(parseStartOrder(label) ?? [{ service: '?', condition: 'started' }])).toBe(formatted)
})

test.each(['db:service_healthy', 'db:', ':healthy', 'db,', 'db cache', 'db:healthy:started'])(
  'rejects the label “%s”',
  (label) => expect(parseStartOrder(label)).toBeNull(),
)

test.each([
  [{ web: ['api', 'db'], api: ['db'], db: ['unknown'] }, null],
  [{ web: ['web'] }, ['web', 'web']],
  [{ proxy: ['web'], web: ['db', 'api'], api: ['web'] }, ['web', 'api', 'web']],
])('finds only the services of a cycle in %j', (needs, cycle) => {
  expect(findCycle(new Map(Object.entries(needs)))).toEqual(cycle)
})
