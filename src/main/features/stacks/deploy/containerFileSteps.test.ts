import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { stub } from '../../../../testing/stub.ts'
import { createContainerFileSteps } from './containerFileSteps.ts'

test('copies a container’s files only after its task has stopped, because it may still write', async () => {
  const events: string[] = []
  const Spec = { Name: 'web', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: {} }
  let pollsSinceUpdate = 0
  const fake = await fakeEngine(({ method, path }) => {
    if (method === 'POST') events.push('update')
    if (path !== '/tasks') return { body: { ID: 'id', Version: { Index: 1 }, Spec } }
    // The task is still running at the first poll after the update.
    if (events.includes('update')) pollsSinceUpdate += 1
    if (pollsSinceUpdate === 2) events.push('stop')
    const State = pollsSinceUpdate < 2 ? 'running' : 'shutdown'
    const Status = { State, ContainerStatus: { ContainerID: 'c1' } }
    return { body: [{ ID: 't1', NodeID: 'n1', CreatedAt: '2026-01-01T00:00:00Z', Spec: {}, Status }] }
  })
  onTestFinished(() => fake.close())
  const copies = [{ target: '/up', mount: { Source: 'up' }, nodeId: 'n1', image: 'web', nested: [] }]
  const { copies: steps } = createContainerFileSteps(
    stub({
      pending: { projectServices: [{ id: 'id', name: 'web', before: Spec, after: Spec, copies }] },
      tools: {
        nodeHost: async () => {
          events.push('copy')
          throw new Error('The copy has started.')
        },
      },
    }),
  )
  const step = steps[0]?.[0] ?? expect.fail('There is no step.')
  const progress = step.run(stub({ engine: async () => fake.engine }), new AbortController().signal)
  const runToEnd = async () => {
    while ((await progress.next()).done !== true);
  }
  await expect(runToEnd()).rejects.toThrow('The copy has started.')
  expect(events).toEqual(['update', 'stop', 'copy'])
})
