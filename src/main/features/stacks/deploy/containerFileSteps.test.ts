import { expect, onTestFinished, test } from 'vitest'
import { errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { stub } from '#testing/stub.ts'
import { HOLD_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { RequestLog } from './requestLog.ts'
import { createContainerFileSteps } from './containerFileSteps.ts'

/** Returns what the step did until its first request to a node failed. */
async function runCopy(isReachable: boolean) {
  const events: string[] = []
  const Spec = { Name: 'web', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: {} }
  let pollsSinceUpdate = 0
  const fake = await fakeEngine(({ method, path }) => {
    if (path.startsWith('/containers/')) {
      events.push('copy')
      return errorResponse(500, 'The copy has started.')
    }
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
  const { phases } = createContainerFileSteps(
    stub({
      pending: { projectServices: [{ id: 'id', name: 'web', before: Spec, after: Spec, copies }] },
      tools: {
        nodeHost: async () =>
          isReachable ? { engine: async () => fake.engine } : Promise.reject(new Error('No route.')),
      },
    }),
  )
  const step = phases[0]?.steps[0] ?? expect.fail('There is no step.')
  const progress = step.run(stub({ engine: async () => fake.engine }), new AbortController().signal)
  const runToEnd = async () => {
    while ((await progress.next()).done !== true);
  }
  await expect(runToEnd()).rejects.toThrow(isReachable ? 'The copy has started.' : 'No route.')
  return events
}

test('copies a container’s files only after its task has stopped, because it may still write', async () => {
  expect(await runCopy(true)).toEqual(['update', 'stop', 'copy'])
})

test('does not stop a task if a node of the copy is unreachable', async () => {
  expect(await runCopy(false)).toEqual([])
})

test.each([
  [[HOLD_CONSTRAINT], { detail: 'Failed. web stays stopped until you deploy again' }],
  [[], {}],
])(
  'restarts nothing before the copy, and names a service that is stopped: %j',
  (Constraints, explanation) => {
    const spec = { TaskTemplate: { Placement: { Constraints } } }
    const projectServices = [{ name: 'web', before: spec, after: spec, copies: [{}] }]
    const [phase] = createContainerFileSteps(
      stub({ pending: { projectServices }, requests: new RequestLog() }),
    ).phases
    expect(phase?.afterFailure?.()).toEqual([])
    expect(phase?.explainFailure?.(stub({ detail: 'Failed' }))).toEqual(explanation)
  },
)
