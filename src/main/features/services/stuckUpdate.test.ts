import { expect, it } from 'vitest'
import { sampleTask } from '#testing/state/samples.ts'
import { restartStuckUpdate } from './stuckUpdate.ts'

const specOf = (Order: string) => ({ UpdateConfig: { Order }, TaskTemplate: { ForceUpdate: 3 } })

it.each([
  ['restarts a stuck update that changes to stop-first', 'stop-first', 1, 4],
  ['leaves a stuck update alone if its order stays', 'start-first', 1, 3],
  ['ignores a pending task that replaces no running task', 'stop-first', 2, 3],
])('%s', (_, order, slot, expected) => {
  const tasks = [sampleTask({ slot: 1, state: 'running' }), sampleTask({ slot, state: 'pending' })]
  expect(restartStuckUpdate(specOf('start-first'), specOf(order), tasks).TaskTemplate.ForceUpdate).toBe(
    expected,
  )
})
