// Builds the preview for pausing or activating a node. The previews for draining and removing a node reuse
// some of the warnings in this file.
import type { Consequence } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { liveTasks, staleValueError } from '../../services/index.ts'
import type { AvailabilityAction } from '../updateNode.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'

export interface NodeContext {
  readonly node: SwarmNode
  /** Includes the stopped tasks that Docker still keeps in its history. */
  readonly tasks: readonly Task[]
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly services: ReadonlyMap<string, Service>
}

/** Draining is handled by `drainPreview`. */
type PauseOrActivateAction = Pick<AvailabilityAction, 'from'> & { readonly availability: 'active' | 'pause' }

/** Throws AppError `engine.conflict` if the node's availability no longer matches `action.from`. */
export function availabilityPreview(action: PauseOrActivateAction, context: NodeContext): PreviewBody {
  const { node } = context
  if (action.from !== undefined && action.from !== node.availability) {
    throw staleValueError(`The availability of ${node.hostname}`, action.from, node.availability)
  }
  const verb = { pause: 'Pause', active: 'Activate' }[action.availability]
  return {
    subject: node.hostname,
    title: `${verb} ${node.hostname}?`,
    consequences:
      action.availability === node.availability
        ? [
            consequence(
              'idle',
              'Nothing will change.',
              `${node.hostname} is already set to ${node.availability}.`,
            ),
          ]
        : action.availability === 'pause'
          ? describePause(context)
          : [
              consequence(
                'ok',
                `${node.hostname} will accept new tasks.`,
                'Global services will start on the node if their constraints allow it.',
              ),
              consequence(
                'idle',
                'Tasks that moved to other nodes will not move back automatically.',
                'Restart a service to rebalance its tasks.',
              ),
            ],
    confirm: `${verb} ${node.hostname}`,
    note: 'Can be undone at any time.',
  }
}

function describePause(context: NodeContext): Consequence[] {
  const liveTaskCount = liveTasks(context.tasks).length
  return [
    consequence('hold', `${context.node.hostname} will stop accepting new tasks.`),
    liveTaskCount === 0
      ? consequence('idle', 'No tasks are running on the node.')
      : consequence(
          'ok',
          `${pluralize(liveTaskCount, 'task')} will keep running on the node.`,
          'If a task stops, it will be replaced on another node.',
        ),
    ...describeLastActiveNodes(context),
  ]
}

/**
 * Warns if at most one active node would remain.
 * @param together IDs of other nodes that are drained at the same time
 */
export function describeLastActiveNodes(
  { node, nodes }: Pick<NodeContext, 'node' | 'nodes'>,
  together: ReadonlySet<string> = new Set(),
): Consequence[] {
  const active = [...nodes.values()].filter(({ availability }) => availability === 'active')
  const leaving = active.filter(({ id }) => id === node.id || together.has(id))
  const others = active.filter((other) => !leaving.includes(other) && other.state === 'ready')
  if (others.length > 1 || node.availability !== 'active') return []
  const [lastActiveNode] = others
  const names = formatList(
    leaving.map(({ hostname }) => hostname),
    leaving.length,
  )
  const isSingle = leaving.length <= 1
  return lastActiveNode === undefined
    ? [
        consequence(
          'bad',
          isSingle ? `${node.hostname} is the last active node.` : `${names} are the last active nodes.`,
          'No tasks will be scheduled until a node is active again.',
        ),
      ]
    : [
        consequence(
          'warn',
          isSingle
            ? `Only ${lastActiveNode.hostname} will stay active.`
            : `Without ${names}, only ${lastActiveNode.hostname} will stay active.`,
          'All tasks will run on that node. If it fails, every service will go down.',
        ),
      ]
}

export function describeManagerDrain({ manager, hostname }: SwarmNode): Consequence[] {
  return manager === null
    ? []
    : [
        consequence(
          'ok',
          `${hostname} will remain a manager.`,
          'Draining only moves tasks. It does not affect the quorum.',
        ),
      ]
}
