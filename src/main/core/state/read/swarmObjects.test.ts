// A rollback needs the secrets that the service used before its last update.
import { afterEach, expect, it } from 'vitest'
import { fakeEngine, type FakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { goneObjects } from '../../../features/services/rollBack.ts'
import { listObjects } from './swarmObjects.ts'

const { signal } = new AbortController()
let stand: FakeEngine | undefined
afterEach(() => stand?.close())

const using = (secret: string) => ({
  Name: 'web',
  TaskTemplate: {
    ContainerSpec: { Secrets: [{ SecretID: `id-${secret}`, SecretName: secret, File: { Name: 'pw' } }] },
  },
})
const web = { ID: 'w', Spec: using('db_v2'), PreviousSpec: using('db') }
const swarm = async (...secrets: readonly string[]) => {
  const there = secrets.map((Name) => ({ ID: `id-${Name}`, Spec: { Name } }))
  stand = await fakeEngine(({ path }) => ({ body: path === '/services' ? [web] : there }))
  return stand.engine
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
  expect(await goneObjects(engine, web.PreviousSpec, signal)).toEqual(['secret db'])
  expect(await goneObjects(engine, web.Spec, signal)).toEqual([])
  expect(await goneObjects(engine, null, signal)).toEqual([])
})
