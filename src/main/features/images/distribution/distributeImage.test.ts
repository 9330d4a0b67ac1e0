import { expect, it, onTestFinished } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { AppError } from '#shared/errors.ts'
import { pushToRegistry } from './distributeImage.ts'
import { summarizeError } from './imageDelivery.ts'

it('names the setting if a node refuses SSH forwarding', () => {
  expect(summarizeError(new AppError('ssh.forwardRefused', 'Refused.'))).toContain('AllowTcpForwarding yes')
})

it('retries the push if the registry’s garbage collection deletes layers in the meantime', async () => {
  const responses = [
    { errorDetail: { message: 'blob unknown to registry' } },
    { aux: { Digest: 'sha256:abc' } },
  ]
  const fake = await fakeEngine(() => ({ body: responses.shift() }))
  onTestFinished(() => fake.close())
  const push = pushToRegistry(fake.engine, '127.0.0.1:27271/shop:1', null, new AbortController().signal)
  let step = await push.next()
  while (step.done !== true) step = await push.next()
  expect(step.value).toBe('127.0.0.1:27271/shop:1@sha256:abc')
})
