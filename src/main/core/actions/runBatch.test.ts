import { Readable } from 'node:stream'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { emptyClusterState } from '../state/clusterState.ts'
import type { StepTools } from './acceptedAction.ts'
import { runBatch } from './runBatch.ts'

it('reports the distinct messages and hints of all items that failed', async () => {
  const errors = [
    new AppError('engine.notFound', 'A is gone.', { hint: 'Deploy it.' }),
    new AppError('host.commandFailed', 'B refused the login.', { hint: 'Correct the password.' }),
    new AppError('engine.notFound', 'A is gone.', { hint: 'Deploy it.' }),
  ]
  const items = errors.map((failure) => ({ title: 'Back up', run: () => Promise.reject(failure) }))
  const tools: StepTools = {
    engine: () => Promise.reject(new Error('no engine is needed')),
    state: () => emptyClusterState({ state: 'idle' }),
  }
  const statuses = runBatch(items, (done) => `Backed up ${done}`, tools, new AbortController().signal, {
    sequential: true,
  })
  await expect(Readable.from(statuses).toArray()).rejects.toMatchObject({
    code: 'engine.notFound',
    message: 'A is gone. B refused the login. 1 other step also failed. Backed up 0.',
    hint: 'Deploy it. Correct the password.',
  })
})
