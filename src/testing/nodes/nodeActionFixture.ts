// Runs node actions against a fake swarm and follows their steps.
import { onTestFinished } from 'vitest'
import { action, type ActionInput } from '../../shared/actions/index.ts'
import { fakeHost } from '../docker/fakeHost.ts'
import type { Accepted, StepSighting } from '../../main/core/actions/accepted.ts'
import type { ActionTools } from '../../main/core/actions/tools.ts'
import { runAction } from '../actions/runAction.ts'
import { toolsWith } from '../actions/toolsFixture.ts'
import { fakeSwarm, type FakeSwarm } from '../engine/fakeSwarm.ts'
import { rawNode } from '../engine/swarmObjects.ts'

const never = new AbortController().signal

export const three = () => [rawNode('node1', 'leader'), rawNode('node2'), rawNode('node3')]
export const managers = () => [
  rawNode('node1', 'leader'),
  rawNode('node2', 'manager'),
  rawNode('node3', 'manager'),
]

/** The swarm is closed when the test finishes. */
export async function made(...args: Parameters<typeof fakeSwarm>): Promise<FakeSwarm> {
  const swarm = await fakeSwarm(...args)
  onTestFinished(() => swarm.close())
  return swarm
}
export const run = (on: FakeSwarm, input: ActionInput, tools: Partial<ActionTools> = {}): Promise<Accepted> =>
  runAction(action.parse(input), {
    engine: on.engine,
    tools: toolsWith({ picture: async () => on.tools.state(), ...tools }),
    signal: never,
  })
/** Returns the last update. `onUpdate` can stop the operation. */
export async function taken(
  on: Pick<FakeSwarm, 'tools'>,
  { follow }: Accepted,
  onSight: (sighting: StepSighting, stop: () => void) => void = () => {},
): Promise<StepSighting> {
  if (follow.kind !== 'steps') throw new Error(`not steps: ${follow.kind}`)
  const end = new AbortController()
  let last: StepSighting | undefined
  for await (const sighting of follow.run(on.tools, end.signal)) {
    last = sighting
    onSight(sighting, () => end.abort())
  }
  if (last === undefined) throw new Error('the steps reported no progress')
  return last
}
export const states = ({ steps }: StepSighting): string[] =>
  steps.map(({ state, title }) => `${state}: ${title}`)

/** A node whose Docker daemon reports being in the swarm until it is told to leave. */
export async function machine(nodeId: string, onLeave: () => void, isManager = false) {
  let isIn = true
  const own = await made({ nodes: [] })
  own.intercept = ({ path, method }) => {
    if (path === '/info') {
      const present = { NodeID: nodeId, LocalNodeState: 'active', ControlAvailable: isManager }
      return { body: { Swarm: isIn ? present : { NodeID: '', LocalNodeState: 'inactive' } } }
    }
    if (path !== '/swarm/leave' || method !== 'POST') return undefined
    isIn = false
    onLeave()
    return { body: '' }
  }
  return { own, host: fakeHost({ address: 'root@10.0.0.13', engine: own.engine }) }
}
