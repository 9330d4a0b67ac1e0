// A backup must not stop a manager while another manager is down for any reason.
import { afterEach, beforeEach, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost, type FakeHost } from '#testing/docker/fakeHost.ts'
import { sampleState } from '#testing/state/samples.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { clusterActions } from '../actions.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { managerNode } from '#testing/engine/swarmObjects.ts'

const signal = new AbortController().signal
const machine = 'service systemd\nunit docker.service\nstate 100\n'
let fake: FakeSwarm
let hosts: Map<string, FakeHost>
beforeEach(async () => {
  fake = await fakeSwarm({ nodes: ['node1', 'node2', 'node3'].map((id) => managerNode(id)) })
  const host = () => fakeHost({ engine: fake.engine, run: () => ({ stdout: machine }) })
  hosts = new Map(['node1', 'node2', 'node3'].map((id) => [id, host()]))
})
afterEach(() => fake.close())

const backUp = (connection: string): Promise<AcceptedAction> =>
  clusterActions['swarm.backup'].run(
    { kind: 'swarm.backup', node: 'node1', consent: false },
    {
      engine: fake.engine,
      tools: toolsWith({
        connection: { id: connection, name: connection },
        clusterState: async () => sampleState({}),
        nodeHost: async (id) => hosts.get(id) ?? fakeHost({}),
      }),
      signal,
    },
  )
function startSteps({ follow }: AcceptedAction) {
  if (follow.kind !== 'steps') throw new Error('not in steps')
  const stepTools = { engine: async () => fake.engine, state: () => sampleState({}) }
  return follow.run(stepTools, signal)[Symbol.asyncIterator]()
}

it('rejects a second backup of the same swarm from any connection until the first finishes', async () => {
  const accepted = await backUp('one')
  const late = await backUp('two')
  const first = startSteps(accepted)
  await first.next()
  const expectedError = {
    code: 'engine.conflict',
    message: expect.stringContaining('already in progress on node1'),
  }
  await expect(backUp('two')).rejects.toMatchObject(expectedError)
  // The second backup passed validation before the first backup started. It must still fail at its first
  // step.
  await expect(startSteps(late).next()).rejects.toMatchObject(expectedError)
  await first.return?.()
  await expect(backUp('two')).resolves.toBeDefined()
})

it('does not stop Docker if another manager is down but still listed as reachable', async () => {
  const stopped = new AppError('docker.notRunning', 'Docker is not running.')
  hosts.set('node2', fakeHost({ engine: stopped }))
  const steps = startSteps(await backUp('one'))
  const runToEnd = async (): Promise<void> => {
    while ((await steps.next()).done !== true);
  }
  await expect(runToEnd()).rejects.toMatchObject({
    code: 'swarm.quorumAtRisk',
    message: expect.stringContaining('1 of 3 managers would be reachable, but quorum requires 2'),
    hint: expect.stringContaining('set “consent”'),
    details: { managers: 3, answering: 1, needed: 2, holds: false },
  })
  expect(hosts.get('node1')?.ran).toHaveLength(1)
})
