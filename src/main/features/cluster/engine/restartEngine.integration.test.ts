import { afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { fakeHost, type FakeHost } from '#testing/docker/fakeHost.ts'
import { fakeRestartOutput } from '#testing/cluster/dockerRestartFixture.ts'
import { sampleState } from '#testing/state/samples.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { startEngine, startEnginePreview } from './startEngine.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
const action = { kind: 'swarm.startEngine', node: 'n2', name: 'node2', restart: true } as const
let fake: FakeSwarm
let host: FakeHost
const tools = toolsWith({ nodeHost: async () => host })

beforeEach(async () => {
  fake = await fakeSwarm({ state: 'error', manager: false, error: 'listen tcp :2377: in use' })
  host = fakeHost({ engine: fake.engine, run: (script) => ({ stdout: fakeRestartOutput(script) }) })
})
afterEach(() => fake.close())

async function restartDocker(onStatus: (status: StepStatus) => void = () => {}) {
  const { follow } = await startEngine(action, tools, signal)
  if (follow.kind !== 'steps') throw new Error(`followed as ${follow.kind}`)
  const stepTools = { engine: async () => fake.engine, state: () => sampleState({}) }
  let last: StepStatus | undefined
  for await (last of follow.run(stepTools, signal)) onStatus(last)
  return last
}

it('restarts Docker with a detached job and reports the resulting state', async () => {
  const last = await restartDocker(() => Object.assign(fake, { state: 'active', manager: true, error: '' }))
  expect(last).toMatchObject({ state: 'converged', detail: expect.stringContaining('has rejoined') })
  expect(host.ran.map(({ script }) => script).filter((each) => each.includes('detach guard'))).toHaveLength(1)
})

it.each([
  ['listen tcp :2377: in use', 'engine.failed'],
  ["manager stopped: can't initialize raft node: irreparable WAL error", 'swarm.stateDamaged'],
])('fails if the error “%s” remains', async (error, code) => {
  fake.error = error
  await expect(restartDocker()).rejects.toMatchObject({ code })
})

it('succeeds if the manager only lacks a quorum', async () => {
  fake.error = 'context deadline exceeded'
  expect((await restartDocker())?.detail).toContain('waiting for quorum')
})

it('waits for a pending manager to become active', async () => {
  Object.assign(fake, { state: 'pending', manager: true, error: '' })
  const last = await restartDocker(({ detail }) => {
    if (detail.includes('“pending”')) fake.state = 'active'
  })
  expect(fake.state).toBe('active')
  expect(last?.detail).toContain('has rejoined')
})

it('does not report that a manager has rejoined if it stays pending', async () => {
  Object.assign(fake, { state: 'pending', manager: true, error: '' })
  expect((await restartDocker())?.detail).toContain('has not rejoined')
})

it('previews the restart', async () => {
  const { title, consequences } = await startEnginePreview(action, tools, signal)
  expect(title).toBe('Restart Docker on node2?')
  expect(consequences[0]?.text).toBe('Docker will restart on node2.')
})

it.each(['active', 'locked'] as const)('does not restart a node that is %s', async (state) => {
  fake.state = state
  await expect(startEngine(action, tools, signal)).rejects.toMatchObject({ code: 'engine.conflict' })
  await expect(startEnginePreview(action, tools, signal)).rejects.toMatchObject({ code: 'engine.conflict' })
})
