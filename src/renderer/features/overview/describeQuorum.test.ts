import { expect, test } from 'vitest'
import { describeQuorum } from './describeQuorum.ts'

test.each([
  [
    { managers: 3, reachable: 3, needed: 2 },
    'ok',
    '3 of 3 managers reachable. Changes need a majority of 2, so 1 can fail.',
  ],
  [
    { managers: 3, reachable: 2, needed: 2 },
    'warn',
    '2 of 3 managers reachable. Changes need a majority of 2, so one more failure would lose quorum.',
  ],
  [
    { managers: 2, reachable: 2, needed: 2 },
    'warn',
    '2 of 2 managers reachable. Changes need a majority of 2, so one more failure would lose quorum.',
  ],
  [
    { managers: 1, reachable: 1, needed: 1 },
    'ok',
    '1 of 1 manager reachable. If it fails, the swarm cannot be managed.',
  ],
  [
    { managers: 5, reachable: 1, needed: 3 },
    'bad',
    '1 of 5 managers reachable. Changes need a majority of 3, so bring back 2.',
  ],
])('%j', (quorum, status, sentence) => {
  expect(describeQuorum(quorum)).toMatchObject({ status, sentence })
})
