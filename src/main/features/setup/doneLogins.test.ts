import { beforeEach, expect, it } from 'vitest'
import { nodeLinkTable } from '../../core/nodeLinks/nodeLinkTable.ts'
import { owners } from '../../core/store/secrets.ts'
import {
  checkedDraft,
  playground,
  ran,
  undone,
  type FakeProgram,
  type Playground,
} from '../../../testing/setup/programFixture.ts'

let ground: Playground
let program: FakeProgram
beforeEach(async () => {
  ground = await playground(2)
  program = await ground.start()
})

const shared = {
  user: 'ops',
  port: 22,
  auth: { kind: 'password' as const, password: 'correct horse' },
  jump: [],
}
const done = async (): Promise<string> => {
  const id = await checkedDraft(program, ['m1', 'm2'], 1, { shared })
  expect((await ran(program, id)).setup.state).toBe('done')
  return id
}
const held = (id: string, machineId: string | null) => program.store.secrets.one(owners.setup(id, machineId))

/** Stores the node connections as the real implementation would. */
async function keepLinks(user = 'ops'): Promise<void> {
  const table = nodeLinkTable(program.store.database)
  for (const [connectionId, node, { endpoint, secrets }] of program.links.remembered) {
    const own = endpoint.kind === 'ssh' ? { ...endpoint, user } : endpoint
    table.put(connectionId, [{ ...node, way: 'own', own, seenAt: '' }])
    await program.store.secrets.keep(owners.node(connectionId, node.nodeId), 0, secrets.hops[0] ?? '')
  }
}

it('deletes the passwords once the cluster and node connections have their own copies', async () => {
  const id = await done()
  expect([held(id, null), held(id, 'm1')]).toEqual([null, null])
  const { connectionId } = program.setups.get(id)
  expect(program.store.secrets.one(connectionId ?? '')).toBe('correct horse')
  expect(program.links.remembered.map(([, , { secrets }]) => secrets.hops)).toEqual([
    ['correct horse'],
    ['correct horse'],
  ])
})

it('restores the passwords on undo and keeps them until a new shared password is entered', async () => {
  const id = await done()
  await keepLinks()
  expect((await undone(program, id)).setup).toMatchObject({ state: 'undone', secretsMissing: [] })
  expect([held(id, 'm1'), held(id, 'm2')]).toEqual(['correct horse', 'correct horse'])
  await program.setups.session(id).provideSecret(null, 0, 'battery staple')
  expect([held(id, null), held(id, 'm1'), held(id, 'm2')]).toEqual(['battery staple', null, null])
})

it('does not restore a password if the node now uses a different login', async () => {
  const id = await done()
  await keepLinks('deploy')
  await undone(program, id)
  expect([held(id, 'm1'), held(id, 'm2')]).toEqual([null, null])
})

it('deletes passwords left by an earlier release at startup', async () => {
  const id = await done()
  await program.store.secrets.keep(owners.setup(id, null), 0, 'correct horse')
  await program.close()
  program = await ground.start()
  expect(held(id, null)).toBeNull()
})

it('lists a finished setup while it stores the unlock key, and deletes the key with the setup', async () => {
  const id = await done()
  expect(program.setups.list()).toEqual([])
  await program.store.secrets.keep(owners.setupSwarm(id), 0, 'SWMKEY-1-abc')
  await program.close()
  program = await ground.start()
  expect(program.setups.list()).toMatchObject([{ id, state: 'done' }])
  expect(program.setups.unlockKey(id)).toBe('SWMKEY-1-abc')
  await program.setups.remove(id)
  expect([program.setups.list(), program.store.secrets.one(owners.setupSwarm(id))]).toEqual([[], null])
})
