// Runs node actions against a fake swarm and tracks their progress.
import { onTestFinished } from 'vitest'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { fakeHost } from '../docker/fakeHost.ts'
import type { AcceptedAction, StepStatus } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { runAction } from '../actions/runAction.ts'
import { toolsWith } from '../actions/actionDepsFixture.ts'
import { fakeSwarm, type FakeSwarm } from '../engine/fakeSwarm.ts'
import { rawNode } from '../engine/swarmObjects.ts'

const never = new AbortController().signal

export const leaderAndTwoWorkers = () => [rawNode('node1', 'leader'), rawNode('node2'), rawNode('node3')]
export const threeManagerNodes = () => [
  rawNode('node1', 'leader'),
  rawNode('node2', 'manager'),
  rawNode('node3', 'manager'),
]

/** The swarm is closed when the test finishes. */
export async function startFakeSwarm(...args: Parameters<typeof fakeSwarm>): Promise<FakeSwarm> {
  const swarm = await fakeSwarm(...args)
  onTestFinished(() => swarm.close())
  return swarm
}
export const run = (
  swarm: FakeSwarm,
  input: ActionInput,
  tools: Partial<ActionTools> = {},
): Promise<AcceptedAction> =>
  runAction(action.parse(input), {
    engine: swarm.engine,
    tools: toolsWith({ clusterState: async () => swarm.tools.state(), ...tools }),
    signal: never,
  })
/** Runs the action's steps and returns the final status. `onUpdate` can call `stop` to abort the action. */
export async function runSteps(
  swarm: Pick<FakeSwarm, 'tools'>,
  { follow }: AcceptedAction,
  onUpdate: (update: StepStatus, stop: () => void) => void = () => {},
): Promise<StepStatus> {
  if (follow.kind !== 'steps') throw new Error(`not steps: ${follow.kind}`)
  const controller = new AbortController()
  let last: StepStatus | undefined
  for await (const update of follow.run(swarm.tools, controller.signal)) {
    last = update
    onUpdate(update, () => controller.abort())
  }
  if (last === undefined) throw new Error('the steps reported no progress')
  return last
}
export const stepStates = ({ steps }: StepStatus): string[] =>
  steps.map(({ state, title }) => `${state}: ${title}`)

/** Creates a fake node that reports being a swarm member until it receives `POST /swarm/leave`. */
export async function fakeNodeHost(nodeId: string, onLeave: () => void, isManager = false) {
  let isMember = true
  const own = await startFakeSwarm({ nodes: [] })
  own.intercept = ({ path, method }) => {
    if (path === '/info') {
      const membership = { NodeID: nodeId, LocalNodeState: 'active', ControlAvailable: isManager }
      return { body: { Swarm: isMember ? membership : { NodeID: '', LocalNodeState: 'inactive' } } }
    }
    if (path !== '/swarm/leave' || method !== 'POST') return undefined
    isMember = false
    onLeave()
    return { body: '' }
  }
  return { own, host: fakeHost({ address: 'root@10.0.0.13', engine: own.engine }) }
}
