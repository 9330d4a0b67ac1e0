import { expect, test } from 'vitest'
import { type Leftover, LeftoverTracker } from './leftovers.ts'

const key: Leftover = { kind: 'key', name: 'key a on node1' }
const container: Leftover = { kind: 'container', name: 'container b on node2' }

test('without a failure, a leftover is reported at once, and only once', () => {
  const tracker = new LeftoverTracker()
  expect(tracker.report([key], 0)).toEqual([{ invariant: 'nothing-left-behind', detail: key.name }])
  expect(tracker.report([key], 1000)).toEqual([])
})

test('after a failure, a leftover has a lifetime that later failures do not extend', () => {
  const tracker = new LeftoverTracker()
  tracker.allow([key, container], 0)
  expect(tracker.findOverdue([key, container], 100_000)).toEqual([])
  tracker.allow([key, container], 100_000)
  expect(tracker.findOverdue([key, container], 130_000)).toEqual([key])
})
