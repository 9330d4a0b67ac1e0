// Tests removing a node that is reported as down. If Swarmdeck can still reach the node, it makes the node
// leave the swarm. The node's entry is deleted even if its address now belongs to another server.
import { beforeAll, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import {
  fakeNodeHost,
  startFakeSwarm,
  threeManagerNodes,
  run,
  stepStates,
  runSteps,
  leaderAndTwoWorkers,
} from '#testing/nodes/nodeActionFixture.ts'
import type { FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawNode } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const removal = { kind: 'node.remove', node: 'node3' } as const

/** Three managers, of which node3 is reported as down. */
async function swarmWithDownManager(): Promise<FakeSwarm> {
  const swarm = await startFakeSwarm({ nodes: threeManagerNodes() })
  const down = swarm.nodes.get('id-node3')
  if (down === undefined) throw new Error('no node3')
  down.Status.State = 'down'
  swarm.onChange = () => {
    if (down.Spec.Role === 'worker') delete down.ManagerStatus
  }
  return swarm
}

test('a manager that is down but directly reachable is demoted, forced to leave and removed', async () => {
  const swarm = await swarmWithDownManager()
  const { own, host } = await fakeNodeHost('id-node3', () => {}, true)
  const accepted = await run(swarm, removal, { nodeHost: async () => host })
  expect(accepted.commands?.at(-2)).toBe('ssh root@10.0.0.13 docker swarm leave --force')
  const last = await runSteps(swarm, accepted)
  expect(last).toMatchObject({ state: 'converged', detail: 'node3 left the swarm and was removed' })
  expect(accepted.advice?.()[0]?.text).toContain('Two managers remain')
  expect(own.changes()).toEqual(['POST /swarm/leave'])
  expect(own.requests.at(-1)?.query.get('force')).toBe('1')
})

test('removes a down node that starts rejecting the login, without retrying the login', async () => {
  const swarm = await swarmWithDownManager()
  const { own, host } = await fakeNodeHost('id-node3', () => {}, true)
  let attempts = 0
  const nodeHost = async () => {
    attempts += 1
    if (attempts > 1) throw new AppError('ssh.authFailed', '10.0.0.13 did not accept the key.')
    return host
  }
  const last = await runSteps(swarm, await run(swarm, removal, { nodeHost }))
  expect(last).toMatchObject({ state: 'converged', detail: expect.stringContaining('docker swarm leave') })
  expect(attempts).toBe(2)
  expect(own.changes()).toEqual([])
})

test('does not touch a server that does not identify itself as the down node', async () => {
  const swarm = await swarmWithDownManager()
  const { own, host } = await fakeNodeHost('', () => {})
  const accepted = await run(swarm, removal, { nodeHost: async () => host })
  expect(await runSteps(swarm, accepted)).toMatchObject({ state: 'converged' })
  expect(own.changes()).toEqual([])
})

test('gives up on an unresponsive down node within a few seconds', async () => {
  const swarm = await swarmWithDownManager()
  const nodeHost: ActionTools['nodeHost'] = (_, signal) =>
    new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('aborted'))))
  const startedAt = performance.now()
  const accepted = await run(swarm, removal, { nodeHost })
  expect(performance.now() - startedAt).toBeLessThan(6000)
  expect(accepted.commands).toEqual(['docker node demote node3', 'docker node rm node3'])
})

test('demotes and removes an offline manager', async () => {
  const swarm = await swarmWithDownManager()
  const nodeHost = () => Promise.reject(new AppError('ssh.unreachable', 'No response from 10.0.0.13.'))
  const accepted = await run(swarm, removal, { nodeHost })
  const last = await runSteps(swarm, accepted)
  expect(stepStates(last)).toEqual(['done: Demote node3', 'done: Remove node3 from the list'])
  expect(swarm.changes()).toEqual(['POST /nodes/id-node3/update', 'DELETE /nodes/id-node3'])
})

test('removes the old entry of a rejoined server without suggesting that it leave', async () => {
  const old = { ...rawNode('node3'), ID: 'id-old', Status: { State: 'down', Addr: '10.0.0.3' } }
  const swarm = await startFakeSwarm({ nodes: [...leaderAndTwoWorkers(), old] })
  const error = new AppError('nodeLink.otherMachine', '10.0.0.3 leads to node3, which is another node.')
  const nodeHost = () => Promise.reject(error)
  const accepted = await run(swarm, { kind: 'node.remove', node: 'id-old' }, { nodeHost })
  expect(accepted.commands).toEqual(['docker node rm id-old'])
  expect(await runSteps(swarm, accepted)).toMatchObject({
    state: 'converged',
    detail: 'Removed the node entry for node3',
  })
})

test('a server that rejoins while its old entry is being removed stays in the swarm', async () => {
  const swarm = await swarmWithDownManager()
  const { own, host } = await fakeNodeHost('id-node3', () => {}, true)
  let attempts = 0
  const nodeHost = async () => {
    attempts += 1
    if (attempts > 1) throw new AppError('nodeLink.otherMachine', '10.0.0.13 leads to node3, another node.')
    return host
  }
  const accepted = await run(swarm, removal, { nodeHost })
  const last = await runSteps(swarm, accepted, () => vi.setSystemTime(Date.now() + 20_000))
  expect(last).toMatchObject({ state: 'converged', detail: 'Removed the node entry for node3' })
  expect(own.changes()).toEqual([])
})
