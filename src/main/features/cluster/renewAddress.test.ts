// A manager that was restored on another machine gets its present address through a worker; and what is put back where it
// ends in the middle. The managers here take a role as soon as it is asked for.
import { afterEach, expect, it } from 'vitest'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import type { StepSighting } from '../../core/actions/accepted.ts'
import { runAction } from '../../../testing/actions/runAction.ts'
import { fakeSwarm, type FakeSwarm } from '../../../testing/engine/fakeSwarm.ts'
import { rawNode } from '../../../testing/engine/swarmObjects.ts'
import { toolsWith } from '../../../testing/actions/toolsFixture.ts'
import { mockClock } from '../../../testing/actions/deadlinesFixture.ts'

let swarm: FakeSwarm | undefined
afterEach(() => swarm?.close())
const never = new AbortController().signal
const now = '10.0.0.4'
const renewal = { kind: 'swarm.renewAddress', node: 'node1' } as const

/** node1 was restored from 10.0.0.1; `worker` is all else there is. */
async function restored(worker: boolean) {
  const on = await fakeSwarm({ nodes: [rawNode('node1', 'leader'), ...(worker ? [rawNode('node2')] : [])] })
  swarm = on
  on.intercept = ({ path }) =>
    path === '/info'
      ? {
          body: {
            Name: 'node1',
            Swarm: {
              NodeID: 'id-node1',
              NodeAddr: now,
              LocalNodeState: 'active',
              ControlAvailable: on.nodes.get('id-node1')?.ManagerStatus !== undefined,
            },
          },
        }
      : undefined
  on.onChange = () => {
    for (const node of on.nodes.values()) {
      if (node.Spec.Role === 'worker') delete node.ManagerStatus
      else node.ManagerStatus ??= { Reachability: 'reachable', Addr: `${now}:2377` }
    }
  }
  const host = fakeHost({ engine: on.engine, run: () => ({}) })
  const tools = toolsWith({ picture: async () => on.tools.state(), nodeHost: async () => host })
  return { on, host, accepted: runAction(renewal, { engine: on.engine, tools, signal: never }) }
}

async function taken(
  { on, accepted }: Awaited<ReturnType<typeof restored>>,
  stopAt?: string,
): Promise<StepSighting> {
  const { follow } = await accepted
  if (follow.kind !== 'steps') throw new Error(`not steps: ${follow.kind}`)
  const end = new AbortController()
  let last: StepSighting | undefined
  for await (const sighting of follow.run(on.tools, end.signal)) {
    last = sighting
    if (sighting.steps.some(({ title, state }) => title === stopAt && state === 'done')) end.abort()
  }
  if (last === undefined) throw new Error('nothing was seen')
  return last
}
const roles = ({ nodes }: FakeSwarm): string[] => [...nodes.values()].map(({ Spec }) => Spec.Role)

it('is demoted and promoted by a worker that is a manager for that time, led there by a detour', async () => {
  const scene = await restored(true)
  const last = await taken(scene)
  expect(last).toMatchObject({
    state: 'converged',
    detail: 'Managers that join are sent to node1 at 10.0.0.4:2377',
  })
  expect(last.steps.map(({ state, title }) => `${state}: ${title}`)).toEqual([
    'done: Lead node2 from the old address to node1',
    'done: Promote node2',
    'done: Demote node1',
    'done: Promote node1 again',
    'done: Make node2 a worker again',
    'done: End the detour on node2',
  ])
  expect(roles(scene.on)).toEqual(['manager', 'worker'])
  const scripts = scene.host.ran.map(({ script }) => script)
  expect(scripts).toHaveLength(3)
  expect(scripts[1]).toContain('-I OUTPUT -p tcp -d 10.0.0.1 --dport 2377')
  expect(scripts[2]).toContain('-D OUTPUT -p tcp -d 10.0.0.1 --dport 2377')
  expect(scene.host.ran.every(({ asRoot }) => asRoot)).toBe(true)
})

it('stopped before the manager is touched puts the worker and its way back', async () => {
  const scene = await restored(true)
  const last = await taken(scene, 'Promote node2')
  expect(last).toMatchObject({
    state: 'stopped',
    detail: expect.stringContaining('node1 is a manager, at its old address as before'),
  })
  expect(roles(scene.on)).toEqual(['manager', 'worker'])
  expect(scene.host.ran.at(-1)?.script).toContain('-D OUTPUT')
})

it('stopped while the manager is a worker still makes it one again', async () => {
  const scene = await restored(true)
  const last = await taken(scene, 'Demote node1')
  expect(last.state).toBe('stopped')
  expect(last.detail).toContain('node1 is a manager at its present address')
  expect(roles(scene.on)).toEqual(['manager', 'worker'])
})

it('is refused with the way on where no other machine is in the swarm', async () => {
  const { accepted } = await restored(false)
  await expect(accepted).rejects.toMatchObject({
    code: 'swarm.oldAddress',
    hint: expect.stringContaining('Let one join as a worker first'),
  })
})

it('times out and restores the roles if the demoted node still acts as a manager', async () => {
  const advance = mockClock()
  const scene = await restored(true)
  await scene.accepted
  scene.on.intercept = ({ path }) => {
    if (path !== '/info') return undefined
    advance(11 * 60_000)
    return {
      body: {
        Name: 'node1',
        Swarm: { NodeID: 'id-node1', NodeAddr: now, LocalNodeState: 'active', ControlAvailable: true },
      },
    }
  }
  await expect(taken(scene)).rejects.toThrow('node1 still acts as a manager')
  expect(roles(scene.on)).toEqual(['manager', 'worker'])
})
