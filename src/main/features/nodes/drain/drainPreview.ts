import { shellLine } from '#shared/text/shellQuote.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isHeldBack } from '#shared/model/swarm/task.ts'
import { liveTasks, staleValueError } from '../../services/index.ts'
import { getNodeReference } from '../nodeCommands.ts'
import { describeLastActiveNodes, describeManagerDrain } from './availabilityPreview.ts'
import { consequence, forService, pluralize } from '#core/actions/previewText.ts'
import { MISSING_IMAGE_REMEDY } from '#shared/apps/missingImage.ts'
import type { DrainPlan, DrainContext } from './drainPlan.ts'
import { describeDrain, toPlacementRows } from './drainEffects.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'

export type DrainAction = ActionOf<'node.drain'>

/** Throws AppError `engine.conflict` if the node's availability has changed from the expected value, `action.from`. */
export function drainPreview(
  { from, scaleUpFirst }: DrainAction,
  context: DrainContext,
  plan: DrainPlan,
  missingImages: ReadonlyMap<string, string> = new Map(),
): PreviewBody {
  const { node } = context
  const { hostname } = node
  assertAvailabilityUnchanged(node, from)
  const taskCount = liveTasks(context.tasks).filter(
    (task) => task.nodeId === node.id && !isHeldBack(task),
  ).length
  const common = {
    subject: hostname,
    title: `Drain ${hostname}?`,
    commands: drainCommands(
      getNodeReference(node, context.nodes.values()),
      scaleUpFirst ? plan.scaleUps : [],
    ),
    confirm: `Drain ${hostname}`,
    destructive: taskCount > 0,
    places: toPlacementRows(plan),
  }
  if (node.availability === 'drain') {
    return {
      ...common,
      consequences: [
        taskCount === 0
          ? consequence('idle', 'Nothing will change.', `${hostname} is already drained.`)
          : consequence(
              'hold',
              `${pluralize(taskCount, 'task')} ${taskCount === 1 ? 'is' : 'are'} still on the node.`,
              `${hostname} is already set to drain. Swarmdeck will wait until the node has no tasks.`,
            ),
      ],
      note: 'To undo, activate the node.',
    }
  }
  // Without its image, a service is down more than briefly.
  const canStart = ({ name }: { readonly name: string }): boolean => !missingImages.has(name)
  return {
    ...common,
    consequences: [
      ...[...missingImages].map(([name, text]) =>
        forService(name, consequence('bad', `${text}.`, MISSING_IMAGE_REMEDY)),
      ),
      ...describeDrain(
        node,
        { ...plan, scaleUps: plan.scaleUps.filter(canStart), notScaled: plan.notScaled.filter(canStart) },
        scaleUpFirst,
      ),
      ...describeLastActiveNodes(context, context.together),
      ...describeManagerDrain(node),
      consequence('hold', 'The node will not accept new tasks until you activate it.'),
    ],
    note: 'To undo, activate the node. Tasks that moved will not move back.',
  }
}

export function assertAvailabilityUnchanged(
  { hostname, availability }: SwarmNode,
  from: DrainAction['from'],
): void {
  if (from !== undefined && from !== availability) {
    throw staleValueError(`The availability of ${hostname}`, from, availability)
  }
}

export function drainCommands(node: string, scaleUps: DrainPlan['scaleUps']): string[] {
  const set = (availability: string): string =>
    shellLine(['docker', 'node', 'update', '--availability', availability, node])
  if (scaleUps.length === 0) return [set('drain')]
  const scale = (count: 'from' | 'to'): string =>
    shellLine(['docker', 'service', 'scale', ...scaleUps.map((each) => `${each.name}=${each[count]}`)])
  return [set('pause'), scale('to'), set('drain'), scale('from')]
}
