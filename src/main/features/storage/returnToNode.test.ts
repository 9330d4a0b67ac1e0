import { expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { returnToNode } from './stopServices.ts'

const pin = { id: 'web', name: 'web', nodes: ['one'], constraints: ['node.id==one'] }

it.each([
  ['waits for the service', 1],
  ['removes the constraint', 2],
])('does not succeed if it is stopped while it %s', async (_, stoppedCall) => {
  // The constraint of a removed service is released at once.
  const { engine, close } = await fakeEngine(() => ({
    status: 404,
    body: { message: 'service web not found' },
  }))
  onTestFinished(close)
  const stop = new AbortController()
  let calls = 0
  const tools = {
    state: () => emptyClusterState({ state: 'idle' }),
    engine: async () => {
      if (++calls < stoppedCall) return engine
      stop.abort()
      throw new AppError('cancelled', 'Stopped.')
    },
  }
  const pins = { get: () => pin, add: vi.fn(), remove: vi.fn(), releaseLater: vi.fn() }

  await expect(runToEnd(returnToNode('web', pins, tools, stop.signal))).rejects.toMatchObject({
    code: 'cancelled',
  })
})
