// Tests the timeout for operations that never finish.
import { EventEmitter, on } from 'node:events'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { merge } from '../operations/operationChanges.ts'
import { testCaller } from '#testing/automation/automationFixture.ts'
import { runOperation } from './runOperation.ts'

const MINUTE_MS = 60_000
const backup = action.parse({ kind: 'backup.create', sources: [], destination: 'nas' })

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function start(requested = backup) {
  let operation = sampleOperation({ state: 'running', detail: 'Reading data', log: [] })
  const changes = new EventEmitter()
  const cancellation = new AbortController()
  const detach = vi.fn(() => operation)
  async function* read(signal: AbortSignal) {
    const updates = on(changes, 'change', { close: ['close'] })
    signal.addEventListener('abort', () => changes.emit('close'))
    yield { reset: true, operations: [operation], removed: [] }
    for await (const _ of updates) yield { reset: false, operations: [operation], removed: [] }
  }
  const operations = {
    run: async () => operation,
    find: () => operation,
    detach,
    watch: (signal: AbortSignal) => ({ [Symbol.asyncIterator]: () => read(signal), merge }),
  }
  return {
    result: runOperation(operations, 'c1', requested, testCaller, cancellation.signal),
    detach,
    cancellation,
    update: (fields: Partial<Operation>): void => {
      operation = { ...operation, ...fields }
      changes.emit('change')
    },
  }
}

it('lets a backup run for as long as it makes progress', async () => {
  const { result, detach, update } = start()
  for (let step = 1; step <= 10; step += 1) {
    await vi.advanceTimersByTimeAsync(50 * MINUTE_MS)
    update({ detail: `Reading data: ${step} GiB` })
  }
  update({ state: 'converged' })
  expect(await result).toMatchObject({ state: 'converged' })
  expect(detach).not.toHaveBeenCalled()
})

it.each([
  ['stops', true],
  ['does not even stop', false],
])('fails a backup without progress that %s, and names its last status', async (_, stops) => {
  const { result, detach, update } = start()
  await vi.advanceTimersByTimeAsync(60 * MINUTE_MS)
  expect(detach).toHaveBeenCalledOnce()
  if (stops) update({ state: 'stopped', detail: 'Stopped' })
  else await vi.advanceTimersByTimeAsync(10 * MINUTE_MS)
  expect(await result).toMatchObject({
    state: 'failed',
    error: { code: 'timeout' },
    detail: expect.stringContaining('Reading data'),
  })
})

it.each([
  { kind: 'service.restart', service: 'job' },
  { kind: 'node.drain', node: 'node2' },
])('lets $kind wait for a job for a day, and stops it when the run is canceled', async (requested) => {
  const { result, detach, update, cancellation } = start(action.parse(requested))
  await vi.advanceTimersByTimeAsync(24 * 60 * MINUTE_MS)
  expect(detach).not.toHaveBeenCalled()
  cancellation.abort(new AppError('cancelled', 'Replaced.'))
  expect(detach).toHaveBeenCalledOnce()
  update({ state: 'detached' })
  expect(await result).toMatchObject({ state: 'detached' })
})
