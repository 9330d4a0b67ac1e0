import { afterEach, beforeEach, expect, it } from 'vitest'
import { fakeHost, type FakeHost } from '../../../../testing/docker/fakeHost.ts'
import { fakeRestartOutput } from '../../../../testing/cluster/dockerRestartFixture.ts'
import { sampleState } from '../../../../testing/state/samples.ts'
import type { StepStatus } from '../../../core/actions/acceptedAction.ts'
import { toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { startEngine, startEnginePreview } from './startEngine.ts'
import { fakeSwarm, type FakeSwarm } from '../../../../testing/engine/fakeSwarm.ts'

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

it('restarts Docker with a detached job and reports the resulting state', async () => {
  const { follow } = await startEngine(action, tools, signal)
  if (follow.kind !== 'steps') throw new Error(`followed as ${follow.kind}`)
  const stepTools = { engine: async () => fake.engine, state: () => sampleState({}) }
  let last: StepStatus | undefined
  for await (const status of follow.run(stepTools, signal)) last = status
  expect(last).toMatchObject({ state: 'converged', detail: expect.stringContaining('listen tcp :2377') })
  expect(host.ran.map(({ script }) => script).filter((each) => each.includes('detach guard'))).toHaveLength(1)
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
