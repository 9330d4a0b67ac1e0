// The fake swarm in these tests applies role changes immediately.
import { afterEach, expect, it } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawNode } from '#testing/engine/swarmObjects.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { mockClock } from '#testing/fastClock.ts'

let swarm: FakeSwarm | undefined
afterEach(() => swarm?.close())
const never = new AbortController().signal
const newAddress = '10.0.0.4'
const renewal = { kind: 'swarm.renewAddress', node: 'node1' } as const

/** Creates a swarm whose manager was restored from a server at 10.0.0.1. Adds a worker if `worker` is true. */
async function createRestoredSwarm(worker: boolean) {
  const on = await fakeSwarm({ nodes: [rawNode('node1', 'leader'), ...(worker ? [rawNode('node2')] : [])] })
  swarm = on
  on.intercept = ({ path }) =>
    path === '/info'
      ? {
          body: {
            Name: 'node1',
            Swarm: {
              NodeID: 'id-node1',
              NodeAddr: newAddress,
              LocalNodeState: 'active',
              ControlAvailable: on.nodes.get('id-node1')?.ManagerStatus !== undefined,
            },
          },
        }
      : undefined
  on.onChange = () => {
    for (const node of on.nodes.values()) {
      if (node.Spec.Role === 'worker') delete node.ManagerStatus
      else node.ManagerStatus ??= { Reachability: 'reachable', Addr: `${newAddress}:2377` }
    }
  }
  const host = fakeHost({ engine: on.engine, run: () => ({}) })
  const tools = toolsWith({
    clusterState: async () => on.tools.state(),
    nodeHost: async (id) => (id === 'id-node2' ? host : fakeHost({ engine: on.engine })),
    connectedHost: async () => host,
  })
  return { on, host, accepted: runAction(renewal, { engine: on.engine, tools, signal: never }) }
}

async function runSteps(
  { on, accepted }: Awaited<ReturnType<typeof createRestoredSwarm>>,
  stopAt?: string,
): Promise<StepStatus> {
  const { follow } = await accepted
  if (follow.kind !== 'steps') throw new Error(`not steps: ${follow.kind}`)
  const end = new AbortController()
  let last: StepStatus | undefined
  // Fail if a step uses the cluster connection. After a failover, that connection leads to the wrong node.
  const tools = { ...on.tools, engine: () => expect.unreachable() }
  for await (const status of follow.run(tools, end.signal)) {
    last = status
    if (status.steps.some(({ title, state }) => title === stopAt && state === 'done')) end.abort()
  }
  if (last === undefined) throw new Error('no status was reported')
  return last
}
const roles = ({ nodes }: FakeSwarm): string[] => [...nodes.values()].map(({ Spec }) => Spec.Role)

it('temporarily promotes a worker, adds a redirect, then demotes and promotes the manager', async () => {
  const fixture = await createRestoredSwarm(true)
  const last = await runSteps(fixture)
  expect(last).toMatchObject({
    state: 'converged',
    detail: 'New managers will now connect to node1 at 10.0.0.4:2377',
  })
  expect(last.steps.map(({ state, title }) => `${state}: ${title}`)).toEqual([
    'done: Redirect traffic on node2 to the new address of node1',
    'done: Promote node2',
    'done: Demote node1',
    'done: Promote node1 again',
    'done: Make node2 a worker again',
    'done: Remove the redirect on node2',
  ])
  expect(roles(fixture.on)).toEqual(['manager', 'worker'])
  const scripts = fixture.host.ran.map(({ script }) => script)
  expect(scripts).toHaveLength(4)
  expect(scripts[1]).toContain('-I OUTPUT -p tcp -d 10.0.0.1 --dport 2377')
  expect(scripts[2]).toContain('ufw status')
  expect(scripts[3]).toContain('-D OUTPUT -p tcp -d 10.0.0.1 --dport 2377')
  expect(fixture.host.ran.every(({ asRoot }) => asRoot)).toBe(true)
})

it('demotes the helper and removes the redirect if stopped before the manager changes', async () => {
  const fixture = await createRestoredSwarm(true)
  const last = await runSteps(fixture, 'Promote node2')
  expect(last).toMatchObject({
    state: 'stopped',
    detail: expect.stringContaining('node1 is a manager, still at its old address'),
  })
  expect(roles(fixture.on)).toEqual(['manager', 'worker'])
  expect(fixture.host.ran.at(-1)?.script).toContain('-D OUTPUT')
})

it('promotes the manager again if stopped after its demotion', async () => {
  const fixture = await createRestoredSwarm(true)
  const last = await runSteps(fixture, 'Demote node1')
  expect(last.state).toBe('stopped')
  expect(last.detail).toContain('node1 is a manager at its new address')
  expect(roles(fixture.on)).toEqual(['manager', 'worker'])
})

it('asks for a worker to be added if the swarm has no other node', async () => {
  const { accepted } = await createRestoredSwarm(false)
  await expect(accepted).rejects.toMatchObject({
    code: 'swarm.oldAddress',
    hint: expect.stringContaining('Add a worker first'),
  })
})

it('times out and restores the roles if the demoted node still acts as a manager', async () => {
  const advance = mockClock()
  const fixture = await createRestoredSwarm(true)
  await fixture.accepted
  fixture.on.intercept = ({ path }) => {
    if (path !== '/info') return undefined
    advance(11 * 60_000)
    return {
      body: {
        Name: 'node1',
        Swarm: { NodeID: 'id-node1', NodeAddr: newAddress, LocalNodeState: 'active', ControlAvailable: true },
      },
    }
  }
  await expect(runSteps(fixture)).rejects.toThrow('node1 is still acting as a manager')
  expect(roles(fixture.on)).toEqual(['manager', 'worker'])
})
