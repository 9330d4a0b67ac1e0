// Reports operations that were interrupted because Swarmdeck crashed or quit. At the next start, they are
// listed as stopped, with a description of their effect on the cluster, so that the user can resume or undo
// them.
import type { ActionOf } from '#shared/actions/index.ts'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { RULE_USER } from '../alerts/index.ts'
import { describeInterruptedRecovery } from './describeInterruptedRecovery.ts'
import type { Operations } from './operations.ts'
import type { UnfinishedOperation } from './operationJournal.ts'

/**
 * The changes that an interrupted operation left in the cluster. The value is `unknown` until the cluster
 * state has loaded.
 */
export type RemainingEffect =
  | {
      readonly detail: string
      readonly undo: Operation['undo']
      /** Additional lines for the log. */
      readonly log?: readonly string[]
    }
  | 'nothing'
  | 'unknown'

/** Whether the operation pauses or drains a node. */
export const emptiesNode = ({ action }: Operation): boolean =>
  (action.kind === 'node.drain' && action.moveTo === undefined) || action.kind === 'node.remove'

/** @param state null if Swarmdeck has not connected to the cluster yet */
export function getRemainingEffect(operation: Operation, state: ClusterState | null): RemainingEffect {
  const { action, target, undo } = operation
  if (action.kind === 'swarm.restore' || action.kind === 'swarm.forceNew') {
    return { ...describeInterruptedRecovery(operation), undo }
  }
  if (action.kind === 'app.deploy') return getDeployEffect(action, undo, state)
  if (action.kind === 'alwaysOn.move')
    return {
      detail: 'The rules will stay on this computer until the always-on host confirms the move',
      undo,
    }
  if (action.kind === 'node.update')
    return {
      detail: 'A node may still be drained. Continue the update to restore the node’s availability',
      undo,
    }
  if (action.kind === 'service.move')
    return {
      detail: `If ${action.service} was already switched to ${action.node}, Swarmdeck will complete the move. Otherwise, the move will be reverted`,
      undo,
    }
  if (action.kind === 'node.drain' && action.moveTo !== undefined)
    return { detail: 'Repeat the action to move the remaining services and drain the node', undo }
  if (action.kind === 'cluster.rebuild') return { detail: 'Run the restore again to continue', undo }
  if (action.kind === 'service.exec')
    return { detail: 'The command may still be running in its container', undo }
  if (undo?.kind === 'compose.restore')
    return { detail: `${undo.project} may be offline. Undo returns it to Compose, with its data`, undo }
  if (!emptiesNode(operation)) {
    return { detail: 'The remaining steps were skipped', undo }
  }
  if (state?.synced !== true || state.problem !== null) return 'unknown'
  const node = state.nodes.get(target.id ?? '')
  if (node === undefined) return 'nothing'
  const previousAvailability = undo?.kind === 'node.availability' ? undo.availability : 'active'
  // Removing a manager demotes it first, so an interrupted removal can leave it as a worker.
  const isDemoted = action.kind === 'node.remove' && action.was === 'manager' && node.role === 'worker'
  if (!isDemoted && node.availability === previousAvailability && node.state === 'ready') return 'nothing'
  // Omit `from`, so that the undo works whether the node was left paused or drained.
  const restoreAvailability = {
    kind: 'node.availability',
    node: node.id,
    availability: previousAvailability,
  } as const
  if (!isDemoted)
    return { detail: describeNodeState(node), undo: node.state === 'ready' ? restoreAvailability : null }
  const promoteAction = { kind: 'node.role', node: node.id, role: 'manager', force: false } as const
  const effect =
    node.availability === previousAvailability && node.state === 'ready' ? '' : `; ${describeNodeState(node)}`
  return {
    detail: `${node.hostname} was demoted from manager to worker${effect}`,
    undo: node.state === 'ready' ? promoteAction : null,
  }
}

function getDeployEffect(
  { app, commit }: ActionOf<'app.deploy'>,
  undo: Operation['undo'],
  state: ClusterState | null,
): RemainingEffect {
  if (state?.synced !== true || state.problem !== null) return 'unknown'
  const service = [...state.services.values()].find(({ name }) => name === app)
  if (service === undefined) return { detail: `${app} was not created`, undo: null }
  const versions = readAppRecord(service.labels)?.versions ?? []
  const currentCommit = versions.find(({ image }) => image === service.image)?.commit ?? 'another version'
  return commit.startsWith(currentCommit)
    ? { detail: `${app} was updated to commit ${currentCommit} despite the interruption`, undo }
    : { detail: `${app} is still running ${currentCommit}`, undo: null }
}

function describeNodeState({ hostname, availability, state }: SwarmNode): string {
  if (state !== 'ready') return `${hostname} is ${state} and is still in the node list`
  if (availability === 'pause') return `${hostname} is still paused and accepts no new tasks`
  return `${hostname} is still ${availability === 'drain' ? 'set to drain and accepts no tasks' : 'in the swarm'}`
}

/** @param at the ISO timestamp to record as the operation's end time */
export function toInterruptedOperation(
  { operation, who, leftovers = [] }: UnfinishedOperation,
  effect: Exclude<RemainingEffect, string>,
  at: string,
): Operation {
  const message =
    operation.state === 'running'
      ? `This operation, started by ${who}, was interrupted when Swarmdeck exited.`
      : `This operation, started by ${who}, was canceled when Swarmdeck quit.`
  const error = new AppError('cancelled', [message, ...leftovers.map((each) => `${each}.`)].join(' '), {
    hint:
      effect.undo !== null || emptiesNode(operation) || operation.action.kind === 'swarm.backup'
        ? 'Continue the operation, or undo its changes.'
        : 'Check the current state, and run the operation again if it is incomplete.',
    details: { cutOff: true, who },
  })
  return {
    ...operation,
    state: 'stopped',
    detail: effect.detail,
    steps: operation.steps.map((step) => {
      if (step.state === 'running') return { ...step, state: 'skipped', detail: 'Interrupted' }
      return step.state === 'waiting' ? { ...step, state: 'skipped', detail: 'Not started' } : step
    }),
    error: error.toData(),
    endedAt: at,
    log: [`${error.message} ${effect.detail}.`, ...(effect.log ?? [])].map((text) => ({ at, text })),
    undo: effect.undo,
  }
}

export interface InterruptedDeps {
  readonly unfinished: readonly UnfinishedOperation[]
  readonly clusters: Pick<Clusters, 'snapshot' | 'onChange'>
  readonly operations: Pick<Operations, 'addFinished' | 'clear'>
}

/**
 * Reports each interrupted operation as soon as the state of its cluster is loaded. Removes the report once
 * the operation has been undone or completed.
 * @returns a function that stops watching
 */
export function reportInterrupted({ unfinished, clusters, operations }: InterruptedDeps): () => void {
  const pendingOperations = new Map(unfinished.map((each) => [each.operation.id, each]))
  /** The undo action shown to the user, by operation ID. */
  const offeredUndos = new Map<string, Operation['undo']>()
  if (pendingOperations.size === 0) return () => {}
  /**
   * Undoing a node removal can take two steps: promote the node, then restore its availability. Returns true
   * if the first step is done and the second remains.
   */
  const isPartlyUndone = (id: string, { undo }: Exclude<RemainingEffect, string>): boolean =>
    offeredUndos.get(id)?.kind === 'node.role' && undo?.kind === 'node.availability'
  /**
   * No undo is offered while a node is down. Detects that an undo has since become possible, so that the
   * report can be updated.
   */
  const hasNodeRecovered = (id: string, { undo }: Exclude<RemainingEffect, string>): boolean =>
    offeredUndos.get(id) === null && undo !== null
  const check = (): void => {
    for (const [id, each] of pendingOperations) {
      const effect = getRemainingEffect(each.operation, clusters.snapshot(each.operation.connectionId))
      if (effect === 'unknown') continue
      // A rule retries its backup, and reports the result itself.
      if (
        effect === 'nothing' ||
        (each.who === RULE_USER && each.operation.action.kind === 'backup.create')
      ) {
        pendingOperations.delete(id)
        operations.clear([id])
      } else if (!offeredUndos.has(id) || isPartlyUndone(id, effect) || hasNodeRecovered(id, effect)) {
        offeredUndos.set(id, effect.undo)
        operations.addFinished(toInterruptedOperation(each, effect, new Date().toISOString()))
        if (!emptiesNode(each.operation)) pendingOperations.delete(id)
      }
    }
    if (pendingOperations.size === 0) stop()
  }
  const stop = clusters.onChange(check)
  check()
  return stop
}
