// Removes a stack: services, then secrets and configs, networks once the tasks have stopped, and finally the
// selected volumes. Objects that are still in use are skipped and reported at the end.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readLiveSwarm } from './liveStack.ts'
import { stackRemoval, type StackRemoval } from './removal.ts'
import { awaitingTasks, removingAll, removingNetworks, removingVolumes, type Gone } from './removeSteps.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { listed } from '../../core/actions/consequence.ts'
import { takeSteps, type Step } from '../../core/actions/steps.ts'

export type RemoveStackAction = ActionOf<'stack.remove'>

/** Errors: `engine.notFound` if no object has the stack's label. */
export async function readRemoval(
  engine: Engine,
  { stack, volumes }: RemoveStackAction,
  signal: AbortSignal,
): Promise<StackRemoval> {
  const chosen = volumes.map(({ name }) => name)
  const removal = stackRemoval(await readLiveSwarm(engine, signal), stack, chosen)
  const { services, secrets, configs, networks } = removal
  if (services.length + secrets.length + configs.length + networks.length === 0) {
    throw new AppError('engine.notFound', `There is no stack ${stack}.`)
  }
  return removal
}

/** Errors: `engine.notFound`. The operation fails with `engine.conflict` if an object is still in use. */
export async function removeStack(
  engine: Engine,
  action: RemoveStackAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { stack } = action
  const removal = await readRemoval(engine, action, signal)
  const { services, secrets, configs, networks, heldBack } = removal
  const { nodes } = await tools.picture(signal)
  const volumes = action.volumes.map(({ node, name }) => ({
    node,
    hostname: nodes.get(node)?.hostname ?? node,
    name,
  }))
  const gone: Gone = { said: [], stays: [] }
  const steps: Step[] = [
    ...(services.length === 0 ? [] : [removingAll('service', services, heldBack, gone)]),
    ...(secrets.length === 0 ? [] : [removingAll('secret', secrets, heldBack, gone)]),
    ...(configs.length === 0 ? [] : [removingAll('config', configs, heldBack, gone)]),
    ...(services.length === 0 ? [] : [awaitingTasks(stack, services)]),
    ...(networks.length === 0 ? [] : [removingNetworks(networks, heldBack, gone)]),
    ...(volumes.length === 0 ? [] : [removingVolumes(volumes, tools, gone)]),
  ]
  const closing = {
    done: () => `${stack} was removed`,
    standing: () =>
      [
        gone.said.length === 0
          ? 'Nothing was removed'
          : `Removed: ${listed(gone.said, 12)}; the rest is still there`,
        ...(gone.stays.length === 0 ? [] : [`In use: ${gone.stays.join('; ')}`]),
      ].join('. '),
  }
  return {
    target: { kind: 'stack', id: null, name: stack },
    follow: { kind: 'steps', run: (each, stop) => takeSteps(steps, closing, each, stop) },
    warnings: [],
    undo: null,
    action,
  }
}
