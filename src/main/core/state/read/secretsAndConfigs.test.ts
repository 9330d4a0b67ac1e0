// A rollback needs the secrets that the service used before its last update.
import { afterEach, expect, it } from 'vitest'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { findMissingObjects } from '../../../features/services/rollBack.ts'
import { listObjects } from './secretsAndConfigs.ts'

const { signal } = new AbortController()
let fake: FakeEngine | undefined
afterEach(() => fake?.close())

const using = (secret: string) => ({
  Name: 'web',
  TaskTemplate: {
    ContainerSpec: { Secrets: [{ SecretID: `id-${secret}`, SecretName: secret, File: { Name: 'pw' } }] },
  },
})
const web = { ID: 'w', Spec: using('db_v2'), PreviousSpec: using('db') }
const swarm = async (...secrets: readonly string[]) => {
  const existing = secrets.map((Name) => ({ ID: `id-${Name}`, Spec: { Name } }))
  fake = await fakeEngine(({ path }) => ({ body: path === '/services' ? [web] : existing }))
  return fake.engine
}

it('lists the services that would need a secret after a rollback', async () => {
  const found = await listObjects(await swarm('db', 'db_v2'), 'secret', signal)
  expect(found.map(({ name, users, rollbacks }) => [name, users.length, rollbacks])).toEqual([
    ['db', 0, ['web']],
    ['db_v2', 1, []],
  ])
})

it('finds the removed secrets that a rollback would need', async () => {
  const engine = await swarm('db_v2')
  expect(await findMissingObjects(engine, web.PreviousSpec, signal)).toEqual(['secret db'])
  expect(await findMissingObjects(engine, web.Spec, signal)).toEqual([])
  expect(await findMissingObjects(engine, null, signal)).toEqual([])
})
