import { beforeEach, expect, it } from 'vitest'
import { createNodeConnectionTable } from '#core/nodeConnections/nodeConnectionTable.ts'
import { owners } from '#core/store/secrets.ts'
import {
  createCheckedDraft,
  createSetupEnv,
  runSetup,
  undoSetup,
  type FakeSetupApp,
  type SetupTestEnv,
} from '#testing/setup/appFixture.ts'

let env: SetupTestEnv
let app: FakeSetupApp
beforeEach(async () => {
  env = await createSetupEnv(2)
  app = await env.start()
})

const shared = {
  user: 'ops',
  port: 22,
  auth: { kind: 'password' as const, password: 'correct horse' },
  jump: [],
}
const finishSetup = async (): Promise<string> => {
  const id = await createCheckedDraft(app, ['m1', 'm2'], 1, { shared })
  expect((await runSetup(app, id)).setup.state).toBe('done')
  return id
}
const storedSecret = (id: string, machineId: string | null) =>
  app.store.secrets.get(owners.setup(id, machineId))

/** Stores the node connections as the real implementation would. */
async function saveLinks(user = 'ops'): Promise<void> {
  const table = createNodeConnectionTable(app.store.database)
  for (const [connectionId, node, { endpoint, secrets }] of app.links.remembered) {
    const own = endpoint.kind === 'ssh' ? { ...endpoint, user } : endpoint
    table.put(connectionId, [{ ...node, way: 'own', own, seenAt: '' }])
    await app.store.secrets.save(owners.node(connectionId, node.nodeId), 0, secrets.hops[0] ?? '')
  }
}

it('deletes the passwords once the cluster and node connections have their own copies', async () => {
  const id = await finishSetup()
  expect([storedSecret(id, null), storedSecret(id, 'm1')]).toEqual([null, null])
  const { connectionId } = app.setups.get(id)
  expect(app.store.secrets.get(connectionId ?? '')).toBe('correct horse')
  expect(app.links.remembered.map(([, , { secrets }]) => secrets.hops)).toEqual([
    ['correct horse'],
    ['correct horse'],
  ])
})

it('restores the passwords on undo and keeps them until a new shared password is entered', async () => {
  const id = await finishSetup()
  await saveLinks()
  expect((await undoSetup(app, id)).setup).toMatchObject({ state: 'undone', secretsMissing: [] })
  expect([storedSecret(id, 'm1'), storedSecret(id, 'm2')]).toEqual(['correct horse', 'correct horse'])
  await app.setups.session(id).provideSecret(null, 0, 'battery staple')
  expect([storedSecret(id, null), storedSecret(id, 'm1'), storedSecret(id, 'm2')]).toEqual([
    'battery staple',
    null,
    null,
  ])
})

it('does not restore a password if the node now uses a different SSH account', async () => {
  const id = await finishSetup()
  await saveLinks('deploy')
  await undoSetup(app, id)
  expect([storedSecret(id, 'm1'), storedSecret(id, 'm2')]).toEqual([null, null])
})

it('deletes passwords left by an earlier release at startup', async () => {
  const id = await finishSetup()
  await app.store.secrets.save(owners.setup(id, null), 0, 'correct horse')
  await app.close()
  app = await env.start()
  expect(storedSecret(id, null)).toBeNull()
})

it('lists a finished setup while it stores the unlock key, and deletes the key with the setup', async () => {
  const id = await finishSetup()
  expect(app.setups.list()).toEqual([])
  await app.store.secrets.save(owners.setupSwarm(id), 0, 'SWMKEY-1-abc')
  await app.close()
  app = await env.start()
  expect(app.setups.list()).toMatchObject([{ id, state: 'done' }])
  expect(app.setups.unlockKey(id)).toBe('SWMKEY-1-abc')
  await app.setups.remove(id)
  expect([app.setups.list(), app.store.secrets.get(owners.setupSwarm(id))]).toEqual([[], null])
})
