import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { rawService } from '#core/state/read/rawService.ts'
import { attachStep, withoutAccess } from './connectAppToDatabase.ts'

const record = {
  engine: 'postgres',
  app: 'shop',
  prefix: 'DB',
  passwordAs: 'file',
  others: [] as never[],
} as const
const rotated = { SecretID: 'v2', SecretName: 'orders-password_v2', File: { Name: 'orders-password' } }
const toService = (Name: string, Secrets: object[]) =>
  rawService.parse({
    ID: Name,
    Version: { Index: 1 },
    Spec: { Name, Mode: { Replicated: {} }, TaskTemplate: { ContainerSpec: { Image: 'a', Secrets } } },
  })

test('attaches and detaches the version of the password that the database has', async () => {
  const app = toService('shop', [])
  const fake = await fakeEngine(({ path }) => ({
    body: path.includes('/networks/')
      ? { Id: 'net', Name: 'orders' }
      : path.includes('/orders')
        ? toService('orders', [rotated])
        : app,
  }))
  onTestFinished(() => fake.close())
  const state = sampleState({ services: [sampleService({ id: 'shop', desired: 1, running: 0 })] })
  const step = attachStep({ app, name: 'orders', record, password: async () => '' })
  await runToEnd(
    step.run({ engine: async () => fake.engine, state: () => state }, new AbortController().signal),
  )
  expect(fake.requests.find(({ method }) => method === 'POST')?.body).toMatchObject({
    TaskTemplate: { ContainerSpec: { Secrets: [rotated] } },
  })
  const detached = withoutAccess(toService('shop', [rotated]).Spec, 'orders', record, null)
  expect(detached.TaskTemplate.ContainerSpec?.Secrets).toEqual([])
})
