import { expect, test } from 'vitest'
import { toEventPredicate } from './activityText.ts'

test.each([
  ['removed from the swarm', 'was removed from the swarm'],
  ['image set to web:2', 'was updated to web:2'],
  ['1 config created, 2 services updated', 'changed: 1 config created, 2 services updated'],
  ['update paused', 'update paused'],
  ['is down', 'is down'],
])('“%s” continues a sentence', (text, predicate) => {
  expect(toEventPredicate(text)).toBe(predicate)
})
