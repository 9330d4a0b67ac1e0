import { expect, onTestFinished, test, vi } from 'vitest'
import { testApp } from '#testing/appFixture.ts'
import { meshResult } from '#testing/shared/meshSamples.ts'
import { NetworkMonitor } from '../networkMonitor.ts'
import * as overlay from './probeOverlay.ts'

async function runWithResult(result: overlay.OverlayProbeResult) {
  const probe = vi.spyOn(overlay, 'probeOverlay').mockResolvedValue(result)
  onTestFinished(() => probe.mockRestore())
  const app = await testApp()
  onTestFinished(async () => {
    await app.close()
  })
  const { handlers, context } = app
  const { id: connectionId } = await handlers.connections.openDemo(undefined, context)
  const action = { kind: 'cluster.testOverlay', image: 'busybox' } as const
  const { id } = await handlers.actions.run({ connectionId, action }, context)
  for await (const { operations } of handlers.actions.watch(undefined, context))
    if (operations.some((each) => each.id === id && each.state !== 'running')) break
  return handlers.actions.get({ operationId: id }, context)
}

test('fails without replacing the previous result if every node was skipped', async () => {
  const save = vi.spyOn(NetworkMonitor.prototype, 'addOverlay')
  onTestFinished(() => save.mockRestore())
  const { state, error } = await runWithResult({ pairs: [], skippedNodes: ['node1', 'node2'], mesh: [] })
  expect(state).toBe('failed')
  expect(error?.message).toContain('No overlay routes were tested')
  expect(save).not.toHaveBeenCalled()
})

test('the summary names the nodes that were skipped', async () => {
  const { detail } = await runWithResult({
    pairs: [{ from: 'a', to: 'b', result: 'whole' }],
    skippedNodes: ['node2'],
    mesh: [],
  })
  expect(detail).toContain('Routes from node2 were not tested')
})

test('fails with the fix if only the routing mesh is broken', async () => {
  const { state, error } = await runWithResult({
    pairs: [{ from: 'a', to: 'b', result: 'whole' }],
    skippedNodes: [],
    mesh: [meshResult('a', 'lxcModule')],
  })
  expect(state).toBe('failed')
  expect(error).toMatchObject({
    message: expect.stringContaining('do not work on a, because the LXC'),
    hint: expect.stringContaining('modprobe ip_vs'),
  })
})
