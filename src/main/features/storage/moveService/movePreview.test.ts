import { expect, test } from 'vitest'
import { describeCopy, describeRelay } from './movePreview.ts'

const nodes = { source: { hostname: 'node1' }, target: { hostname: 'node2' } }
const direct = { bytes: 1.2 * 2 ** 30, route: 'direct', relayReason: null, seconds: 46 } as const
const relay = { ...direct, route: 'relay', relayReason: 'node2 has no SSH client', seconds: 660 } as const

test.each([
  [direct, 'Copies 1.2 GiB directly from node1 to node2, in about 1 minute.'],
  [
    { ...relay, seconds: 9000 },
    'Copies 1.2 GiB from node1 to node2 through this computer, in about 3 hours.',
  ],
  [{ ...direct, bytes: null, route: null, seconds: null }, 'Copies the data from node1 to node2.'],
])('describes the copy in one line (%#)', (copy, line) => {
  expect(describeCopy(copy, nodes)).toBe(line)
})

test('warns only about a long copy through this computer', () => {
  expect(describeRelay({ ...direct, seconds: 9000 })).toEqual([])
  expect(describeRelay(relay)).toMatchObject([
    { tone: 'idle', text: expect.stringContaining('no SSH client') },
  ])
  expect(describeRelay({ ...relay, seconds: 9000 })).toMatchObject([
    { tone: 'warn', text: expect.stringContaining('must stay awake') },
    { tone: 'idle' },
  ])
})
