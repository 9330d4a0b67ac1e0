// What pausing or activating a node would do, and what draining it means for the rest.
import type { ActionPreview, Consequence } from '../../../shared/model/operation.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Task } from '../../../shared/model/task.ts'
import { liveTasks, movedMeanwhile } from '../services/index.ts'
import type { AvailabilityAction } from './updateNode.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'

export interface NodeScene {
  readonly node: SwarmNode
  /** All the engine remembers of this node. */
  readonly tasks: readonly Task[]
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly services: ReadonlyMap<string, Service>
}

type Body = Omit<ActionPreview, 'commands' | 'asOf'>
/** A drain has a preview of its own. */
type Action = Pick<AvailabilityAction, 'from'> & { readonly availability: 'active' | 'pause' }

/** Errors: `engine.conflict` where the availability is another than `from` by now. */
export function availabilityPreview(action: Action, scene: NodeScene): Body {
  const { node } = scene
  if (action.from !== undefined && action.from !== node.availability) {
    throw movedMeanwhile(`The availability of ${node.hostname}`, action.from, node.availability)
  }
  const verb = { pause: 'Pause', active: 'Activate' }[action.availability]
  return {
    subject: node.hostname,
    title: `${verb} ${node.hostname}?`,
    intro: '',
    consequences:
      action.availability === node.availability
        ? [
            consequence(
              'idle',
              'Nothing changes.',
              `${node.hostname} is set to ${node.availability} already.`,
            ),
          ]
        : action.availability === 'pause'
          ? pausing(scene)
          : [
              consequence('ok', `${node.hostname} takes new tasks.`, 'Global services that fit start there.'),
              consequence(
                'idle',
                'What moved away does not come back by itself.',
                'Restart a service to spread it again.',
              ),
            ],
    confirm: `${verb} ${node.hostname}`,
    destructive: false,
    typedName: null,
    note: 'Can be undone at any time.',
  }
}

function pausing(scene: NodeScene): Consequence[] {
  const live = liveTasks(scene.tasks).length
  return [
    consequence('hold', `${scene.node.hostname} takes no new tasks.`),
    live === 0
      ? consequence('idle', 'No task runs there.')
      : consequence(
          'ok',
          `Its ${counted(live, 'task')} ${live === 1 ? 'goes' : 'go'} on.`,
          'One that ends is replaced on another node.',
        ),
    ...lastActive(scene),
  ]
}

/** @param together ids of the other nodes that go at the same time: all of them are told the same, by all their names */
export function lastActive(
  { node, nodes }: Pick<NodeScene, 'node' | 'nodes'>,
  together: ReadonlySet<string> = new Set(),
): Consequence[] {
  const active = [...nodes.values()].filter(({ availability }) => availability === 'active')
  const going = active.filter(({ id }) => id === node.id || together.has(id))
  const others = active.filter((other) => !going.includes(other) && other.state === 'ready')
  if (others.length > 1 || node.availability !== 'active') return []
  const [only] = others
  const names = listed(
    going.map(({ hostname }) => hostname),
    going.length,
  )
  const isOne = going.length <= 1
  return only === undefined
    ? [
        consequence(
          'bad',
          isOne ? `${node.hostname} is the last active node.` : `${names} are the last active nodes.`,
          'No task can be placed anywhere until a node is active again.',
        ),
      ]
    : [
        consequence(
          'warn',
          isOne
            ? `Only ${only.hostname} stays active.`
            : `Without ${names} only ${only.hostname} stays active.`,
          'It takes everything; if it fails, nothing runs.',
        ),
      ]
}

export function managerStays({ manager, hostname }: SwarmNode): Consequence[] {
  return manager === null
    ? []
    : [
        consequence(
          'ok',
          `${hostname} stays a manager.`,
          'A drain moves tasks only; the quorum is not touched.',
        ),
      ]
}
