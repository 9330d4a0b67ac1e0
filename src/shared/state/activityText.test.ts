import { expect, test } from 'vitest'
import { toEventPredicate } from './activityText.ts'

test.each([
  ['removed from the swarm', 'was removed from the swarm'],
  ['image set to web:2', 'was updated to web:2'],
  ['1 config created, 2 services updated', 'changed: 1 config created, 2 services updated'],
  [
    'updated: secrets.site.key_v2 set to site.key, 0:0, 0444, secrets.site.key removed, environment.MODE a → b; update completed',
    'was updated: secret site.key_v2 added, secret site.key removed, variable MODE a → b; update completed',
  ],
  ['update paused', 'update paused'],
  ['is down', 'is down'],
])('“%s” continues a sentence', (text, predicate) => {
  expect(toEventPredicate(text)).toBe(predicate)
})
