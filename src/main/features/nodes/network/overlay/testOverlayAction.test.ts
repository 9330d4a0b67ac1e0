import { expect, onTestFinished, test, vi } from 'vitest'
import { testApp } from '../../../../../testing/appFixture.ts'
import * as overlay from './probeOverlay.ts'

test('the summary names the nodes that were skipped', async () => {
  const probe = vi.spyOn(overlay, 'probeOverlay').mockResolvedValue({
    pairs: [{ from: 'a', to: 'b', result: 'whole' }],
    skippedNodes: ['node2'],
  })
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
  const { detail } = await handlers.actions.get({ operationId: id }, context)
  expect(detail).toContain('Routes from node2 were not tested')
})
