// Removes a stack in this order:
// 1. Services
// 2. Secrets and configs
// 3. Networks, once the tasks have stopped
// 4. The selected volumes
// 5. The variables in the shared history
// Objects that are still in use are skipped and reported at the end.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readLiveSwarm } from '../model/readLiveSwarm.ts'
import { planStackRemoval, type StackRemoval } from './planStackRemoval.ts'
import {
  waitForTasksStep,
  removeObjectsStep,
  removeNetworksStep,
  removeVolumesStep,
  type RemovalReport,
} from './stackRemovalSteps.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import { deployInTurn, type AcceptedDeploy } from '../deploy/deployInTurn.ts'

export type RemoveStackAction = ActionOf<'stack.remove'>

/** Throws AppError `engine.notFound` if no service, network, secret or config has the stack's label. */
export async function loadRemovalPlan(
  engine: Engine,
  { stack, volumes }: RemoveStackAction,
  signal: AbortSignal,
): Promise<StackRemoval> {
  const volumeNames = volumes.map(({ name }) => name)
  const removal = planStackRemoval(await readLiveSwarm(engine, signal), stack, volumeNames)
  const { services, secrets, configs, networks } = removal
  if (services.length + secrets.length + configs.length + networks.length === 0) {
    throw new AppError('engine.notFound', `There is no stack named ${stack}.`)
  }
  return removal
}

/**
 * Throws AppError `engine.notFound` if the stack does not exist. If an object is still in use, the removal starts but
 * later fails with `engine.conflict`.
 */
export const removeStack = (
  engine: Engine,
  action: RemoveStackAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> =>
  deployInTurn({ stack: action.stack, action }, { engine, tools, signal }, (current, each) =>
    startRemoval(current, action, tools, each),
  )

async function startRemoval(
  engine: Engine,
  action: RemoveStackAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<AcceptedDeploy> {
  const { stack } = action
  const removal = await loadRemovalPlan(engine, action, signal)
  const { services, secrets, configs, networks, usedByOthers } = removal
  const { nodes, info } = await tools.clusterState(signal)
  const volumes = action.volumes.map(({ node, name }) => ({
    node,
    hostname: nodes.get(node)?.hostname ?? node,
    name,
  }))
  const report: RemovalReport = { removed: [], inUse: [] }
  await tools.stacks.history.sync(tools.connection.id, stack, signal)
  // If Docker forbids the lock, a deploy that starts in the meantime must keep its values.
  const sharedIds = tools.stacks.revisions
    .listAll(info?.swarmId ?? '', stack)
    .flatMap(({ isShared, revision }) => (isShared ? revision.id : []))
  const valuesStep: Step = {
    title: 'Delete the shared variables',
    async *run(cluster, stop) {
      const deleted = yield* retryRequest(cluster, stop, (_, each) =>
        tools.stacks.history.deleteValues(tools.connection.id, stack, sharedIds, each),
      )
      return deleted === null ? { state: 'stopped' } : { state: 'done', detail: '' }
    },
  }
  const steps: Step[] = [
    ...(services.length === 0 ? [] : [removeObjectsStep('service', services, usedByOthers, report)]),
    ...(secrets.length === 0 ? [] : [removeObjectsStep('secret', secrets, usedByOthers, report)]),
    ...(configs.length === 0 ? [] : [removeObjectsStep('config', configs, usedByOthers, report)]),
    ...(services.length === 0 ? [] : [waitForTasksStep(stack, services)]),
    ...(networks.length === 0 ? [] : [removeNetworksStep(networks, usedByOthers, report)]),
    ...(volumes.length === 0 ? [] : [removeVolumesStep(volumes, tools, report)]),
    ...(sharedIds.length === 0 ? [] : [valuesStep]),
  ]
  const summary = {
    done: () => `${stack} was removed`,
    describeState: () =>
      [
        report.removed.length === 0
          ? 'Nothing was removed'
          : `Removed: ${formatList(report.removed, 12)}; the rest of the stack remains`,
        ...(report.inUse.length === 0 ? [] : [`In use: ${report.inUse.join('; ')}`]),
      ].join('. '),
  }
  return {
    kind: 'started',
    target: { kind: 'stack', id: null, name: stack },
    follow: { kind: 'steps', run: (each, stop) => runSteps(steps, summary, each, stop) },
    warnings: [],
    undo: null,
    action,
  }
}
