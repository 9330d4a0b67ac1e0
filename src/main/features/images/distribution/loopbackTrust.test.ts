import { expect, onTestFinished, test } from 'vitest'
import { swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { stub } from '#testing/stub.ts'
import type { Host } from '#core/hosts/host.ts'
import { checkSwarmRegistry } from './loopbackTrust.ts'

const { signal } = new AbortController()

async function check(engineVersion: string, InsecureRegistryCIDRs: string[] | null, registry: string) {
  const RegistryConfig = { InsecureRegistryCIDRs, IndexConfigs: { [registry]: { Secure: false } } }
  const fake = await fakeEngine(bodiesByPath({ '/info': { RegistryConfig } }))
  onTestFinished(fake.close)
  const nodeHost = async () => stub<Host>({ engine: async () => fake.engine })
  await checkSwarmRegistry([nodeOf('a', { engineVersion })], { nodeHost }, signal)
  return fake.requests
}

test.each([[null], [['10.0.0.0/8', '::1/128']]])(
  'the registry is refused with the ranges %j',
  async (ranges) => {
    await expect(check('29.10.0', ranges, '127.0.0.1:5000')).rejects.toMatchObject({
      code: 'registry.unreachable',
      fixes: [{ kind: 'shell', node: 'a' }],
    })
  },
)

test('the registry is accepted by its range or its address, and an older Engine is not asked', async () => {
  await check('29.10.2', ['::1/128', '127.0.0.0/8'], 'docker.io')
  await check('30.0.0', [], swarmRegistry)
  expect(await check('29.9.3', [], 'docker.io')).toEqual([])
})

test('a node that cannot be reached does not block the registry', async () => {
  const nodeHost = () => Promise.reject(new Error('Not connected'))
  const nodes = [nodeOf('a', { engineVersion: '29.10.2' })]
  await expect(checkSwarmRegistry(nodes, { nodeHost }, signal)).resolves.toBeUndefined()
})
