import { expect, test } from 'vitest'
import { checkOverlayResult } from './probeOverlay.ts'

test('the summary does not claim working routes if every node was skipped', () => {
  const summary = checkOverlayResult({ pairs: [], skippedNodes: ['node1', 'node2'] }, new Map())
  expect(summary).toMatch(/^the overlay network was not tested\. .*node1, node2/)
})
