import { expect, test } from 'vitest'
import { describeQuorum } from './describeQuorum.ts'

test.each([
  [
    { managers: 3, reachable: 3, needed: 2 },
    'ok',
    '3 of 3 managers reachable. The swarm needs 2 to accept changes, so it can tolerate losing 1.',
  ],
  [
    { managers: 3, reachable: 2, needed: 2 },
    'warn',
    '2 of 3 managers reachable. The swarm needs 2 to accept changes, so one more failure would break the quorum.',
  ],
  [
    { managers: 2, reachable: 2, needed: 2 },
    'warn',
    '2 of 2 managers reachable. The swarm needs 2 to accept changes, so one more failure would break the quorum.',
  ],
  [
    { managers: 1, reachable: 1, needed: 1 },
    'ok',
    '1 of 1 manager reachable. If this manager fails, the swarm cannot be managed.',
  ],
  [
    { managers: 5, reachable: 1, needed: 3 },
    'bad',
    '1 of 5 managers reachable. The swarm needs 3 to accept changes. Bring 2 more back online.',
  ],
])('%j', (quorum, status, sentence) => {
  expect(describeQuorum(quorum)).toMatchObject({ status, sentence })
})
