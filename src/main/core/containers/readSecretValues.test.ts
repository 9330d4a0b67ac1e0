import { expect, onTestFinished, test, vi } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { readSecretValues } from './readSecretValues.ts'

test('warns if the temporary service cannot be removed', async () => {
  const fake = await fakeEngine(({ method, path }) => {
    if (method === 'DELETE') return { status: 500, body: { message: 'no leader' } }
    if (path.includes('/images/')) return { status: 404, body: { message: 'No such image' } }
    if (path.includes('/tasks'))
      return { body: [{ ID: 'task', ServiceID: 'reader', Status: { State: 'rejected' }, Spec: {} }] }
    return { body: method === 'POST' ? { ID: 'reader' } : [] }
  })
  onTestFinished(() => fake.close())
  const { engine } = fake
  const tools = toolsWith({
    clusterState: async () => sampleState({ nodes: [sampleNode({})] }),
    nodeHost: async () => fakeHost({ engine }),
  })
  const warn = vi.fn<(message: string) => void>()
  await readSecretValues([{ id: 'id', name: 'token' }], warn, {
    engine,
    tools,
    signal: new AbortController().signal,
  })
  expect(warn).toHaveBeenCalledExactlyOnceWith(
    expect.stringMatching(/could not be removed.*docker service rm /),
  )
})

test.each([
  [{ stdout: 'value' }, [btoa('value')]],
  [{ stdout: 'val', code: null }, []],
  [{ stdout: '' }, []],
])('saves a value only if `cat` returns all of it: %j', async (output, expected) => {
  const swarm = new FakeDataSwarm()
  const task = {
    NodeID: 'id-node1',
    Status: { State: 'running', ContainerStatus: { ContainerID: 'web' } },
    Spec: { ContainerSpec: { Secrets: [{ SecretID: 'id', File: { Name: 'token' } }] } },
  }
  swarm.node1.addContainer('web', {})
  swarm.node1.intercept = ({ line }) => (line === 'GET /tasks' ? [task] : undefined)
  swarm.node1.onExec = () => output
  const secrets = [{ id: 'id', name: 'token' }]
  const { values } = await readSecretValues(secrets, () => {}, swarm.context())
  expect([...values.values()]).toEqual(expected)
})
