// Who still sees a leader of a backup's swarm, and when that keeps a machine from being restored.
import { afterEach, beforeEach, expect, it } from 'vitest'
import { readStanding } from '../../core/docker/membership.ts'
import { toolsWith } from '../../../testing/actions/toolsFixture.ts'
import { livingSwarm } from './livingSwarm.ts'
import { fakeSwarm, type FakeSwarm, type FakeSwarmOptions } from '../../../testing/engine/fakeSwarm.ts'

const { signal } = new AbortController()
let here: FakeSwarm
let prod: FakeSwarm
beforeEach(async () => {
  here = await fakeSwarm({ state: 'inactive' })
  prod = await fakeSwarm()
})
afterEach(async () => {
  await here.close()
  await prod.close()
})

interface Scene {
  readonly advertise?: string
  /** Of the engine behind the other connection; null where that is not connected. */
  readonly other?: FakeSwarmOptions | null
  /** Whether both connections lead to one engine. */
  readonly same?: boolean
  /** A manager seen over this connection that sees a leader. */
  readonly manager?: string
  readonly lastSwarm?: string
}

async function seenBy({ advertise = '10.0.0.14', other, same, manager, lastSwarm }: Scene) {
  Object.assign(prod, other)
  const standing = { ...(await readStanding(here.engine, signal)), engineId: same === true ? '' : 'spare' }
  const { unlockKeys } = toolsWith({})
  const tools = toolsWith({
    elsewhere: () => [{ name: 'prod', engine: other === null ? null : prod.engine }],
    seesLeader: async () => manager ?? null,
    unlockKeys: { ...unlockKeys, lastSwarm: () => lastSwarm ?? null },
  })
  return livingSwarm({ backup: { swarmId: 'swarm1' }, standing, advertise }, here.engine, tools, signal)
}

it('is told by another connection, and a spare machine may have a copy', async () => {
  expect(await seenBy({})).toBe('prod')
})

it.each([
  ['the other connection is not connected', { other: null }],
  ['its engine has no leader', { other: { error: 'The swarm does not have a leader.' } }],
  ['its engine is locked', { other: { state: 'locked' } }],
  ['it leads to the very engine that is restored', { same: true, advertise: '10.0.0.11' }],
  ['a leader is seen of another swarm only', { other: null, manager: 'node2', lastSwarm: 'swarm2' }],
] as const)('is seen by nobody where %s', async (_, scene) => {
  expect(await seenBy(scene)).toBeNull()
})

it.each([
  ['prod', { advertise: '10.0.0.11:2377' }],
  ['node2', { other: null, manager: 'node2', lastSwarm: 'swarm1' }],
] as const)('refuses a machine that its managers know, as %s tells', async (name, scene) => {
  await expect(seenBy(scene)).rejects.toMatchObject({
    code: 'engine.conflict',
    message: expect.stringContaining(`still works: ${name} sees its leader`),
    hint: expect.stringContaining('stop the engines of its other managers first'),
  })
})
