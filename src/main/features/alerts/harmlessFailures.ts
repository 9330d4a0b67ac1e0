// Decides whether a failed operation has left anything wrong. An action that is not listed here may have.
import type { Action } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'

export const toKindSet = (...kinds: Action['kind'][]): ReadonlySet<string> => new Set(kinds)

/** Each step either happens or does not, and health has its own finding for any outage that they test or repair. */
export const HARMLESS_ACTIONS = toKindSet(
  'backup.remove',
  'cluster.installSshKey',
  'cluster.testOverlay',
  'database.prune',
  'image.build',
  'image.prune',
  'image.pull',
  'node.openPort',
  'service.exec',
  'swarm.startEngine',
  'swarm.unlock',
  'task.replace',
  'volume.remove',
)

/** These change nothing that is in use before they update a service. */
const SERVICE_ACTIONS = toKindSet(
  'cluster.rebalance',
  'config.rotate',
  'database.raise',
  'secret.rotate',
  'service.pin',
  'service.unpin',
  'stack.start',
  'stack.stop',
  'volume.migrate',
)

export function isHarmlessFailure(
  { action, steps }: Pick<Operation, 'action' | 'steps'>,
  { originalSpecs, isUnchanged }: Pick<AcceptedAction, 'originalSpecs' | 'isUnchanged'>,
): boolean {
  const { kind } = action
  if (kind === 'stack.deploy' || (kind === 'app.deploy' && !action.automatic))
    return steps.some(({ state, facts }) => state === 'failed' && facts?.isBuild)
  // If only some nodes have a share's volume, a task on another node gets an empty local volume.
  if (kind === 'volume.create') return steps.every(({ state }) => state === 'failed')
  if (kind === 'secret.rotate' && action.changePassword === true) return false
  if (SERVICE_ACTIONS.has(kind)) return originalSpecs?.size === 0
  return isUnchanged?.() ?? HARMLESS_ACTIONS.has(kind)
}
