import { afterEach, beforeEach, expect, it } from 'vitest'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { findRunningSwarm } from './findBackupSourceSwarm.ts'
import { fakeSwarm, type FakeSwarm, type FakeSwarmOptions } from '#testing/engine/fakeSwarm.ts'

const { signal } = new AbortController()
let target: FakeSwarm
let prod: FakeSwarm
beforeEach(async () => {
  target = await fakeSwarm({ state: 'inactive' })
  prod = await fakeSwarm()
})
afterEach(async () => {
  await target.close()
  await prod.close()
})

interface Scenario {
  readonly advertise?: string
  /** The swarm that the second connection points to. Null if that connection is disconnected. */
  readonly other?: FakeSwarmOptions | null
  /** Whether both connections point to the same daemon. */
  readonly same?: boolean
  /** The result of `findManagerWithLeader`: the name of another manager that reports a leader. */
  readonly manager?: string
  readonly lastSwarm?: string
}

async function seenBy({ advertise = '10.0.0.14', other, same, manager, lastSwarm }: Scenario) {
  Object.assign(prod, other)
  const membership = {
    ...(await readMembership(target.engine, signal)),
    engineId: same === true ? '' : 'spare',
  }
  const { unlockKeys } = toolsWith({})
  const tools = toolsWith({
    otherConnections: () => [{ name: 'prod', engine: other === null ? null : prod.engine }],
    findManagerWithLeader: async () => manager ?? null,
    unlockKeys: { ...unlockKeys, lastSwarm: () => lastSwarm ?? null },
  })
  return findRunningSwarm(
    { backup: { swarmId: 'swarm1' }, membership, advertise },
    target.engine,
    tools,
    signal,
  )
}

it('detects the running swarm through another connection and allows a restore on a spare server', async () => {
  expect(await seenBy({})).toBe('prod')
})

it.each([
  ['the other connection is not connected', { other: null }],
  ['the other node has no leader', { other: { error: 'The swarm does not have a leader.' } }],
  ['the other node is locked', { other: { state: 'locked' } }],
  ['the other connection points to the restore target', { same: true, advertise: '10.0.0.11' }],
  ['only a different swarm has a leader', { other: null, manager: 'node2', lastSwarm: 'swarm2' }],
] as const)('finds no running swarm if %s', async (_, scenario) => {
  expect(await seenBy(scenario)).toBeNull()
})

it.each([
  ['prod', { advertise: '10.0.0.11:2377' }],
  ['node2', { other: null, manager: 'node2', lastSwarm: 'swarm1' }],
] as const)('rejects a restore on a current manager, as reported by %s', async (name, scenario) => {
  await expect(seenBy(scenario)).rejects.toMatchObject({
    code: 'engine.conflict',
    message: expect.stringContaining(`still running: ${name} reports`),
    hint: expect.stringContaining('stop Docker on the other managers first'),
  })
})
