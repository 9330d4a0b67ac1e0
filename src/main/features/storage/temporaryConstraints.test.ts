import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { checkPin } from './temporaryConstraints.ts'

test.each([
  [{ Condition: 'on-failure' }, 'complete', 'running'],
  [{ Condition: 'on-failure' }, 'failed', 'blocked'],
  [{ Condition: 'any', Delay: 3600e9 }, 'complete', 'running'],
  [{ Condition: 'any' }, 'complete', 'blocked'],
])(
  'with %j, a pin is checked after a %s task has paused the update: %s',
  async (RestartPolicy, State, state) => {
    const time = '2026-01-31T10:00:00Z'
    const service = {
      ID: 'init',
      Version: { Index: 1 },
      Spec: { Name: 'init', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: { RestartPolicy } },
      UpdateStatus: { State: 'paused', Message: 'early termination of task t1', StartedAt: time },
    }
    const task = { ID: 't1', NodeID: 'a', CreatedAt: time, DesiredState: 'shutdown', Status: { State } }
    const fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? [task] : service }))
    onTestFinished(() => fake.close())
    const nodes = new Map([['a', sampleNode({ id: 'a' })]])

    const status = await checkPin(
      fake.engine,
      stub({ id: 'init', nodes: ['a'] }),
      nodes,
      new AbortController().signal,
    )

    expect(status.state).toBe(state)
  },
)
