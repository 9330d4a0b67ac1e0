import { shellLine } from '../../../shared/text/shellQuote.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { liveTasks, movedMeanwhile } from '../services/index.ts'
import { nodeInCommands } from './nodeInCommands.ts'
import { lastActive, managerStays } from './availabilityPreview.ts'
import { consequence, counted } from '../../core/actions/consequence.ts'
import type { Work } from '../../core/jobs/inPortions.ts'
import { drainPlan, type DrainPlan, type DrainScene } from './drainPlan.ts'
import { emptying, placesOf } from './drainWords.ts'
import type { PreviewBody } from '../../core/actions/define.ts'

export type DrainAction = ActionOf<'node.drain'>

/** Errors: `engine.conflict` if the availability no longer matches `from`. */
export function* drainPreview({ from, scaleUpFirst }: DrainAction, scene: DrainScene): Work<PreviewBody> {
  const { node } = scene
  const { hostname } = node
  refuseMoved(node, from)
  const plan = yield* drainPlan(scene)
  const here = liveTasks(scene.tasks).filter(({ nodeId }) => nodeId === node.id).length
  const common = {
    subject: hostname,
    title: `Drain ${hostname}?`,
    intro: '',
    commands: drainCommands(nodeInCommands(node, scene.nodes.values()), scaleUpFirst ? plan.scaleUps : []),
    confirm: `Drain ${hostname}`,
    destructive: here > 0,
    typedName: null,
    places: placesOf(plan),
  }
  if (node.availability === 'drain') {
    return {
      ...common,
      consequences: [
        here === 0
          ? consequence('idle', 'Nothing changes.', `${hostname} is already drained.`)
          : consequence(
              'hold',
              `${counted(here, 'task')} ${here === 1 ? 'is' : 'are'} still on the node.`,
              `${hostname} is already set to drain. Swarmdeck waits until it is empty.`,
            ),
      ],
      note: 'Can be undone with Activate.',
    }
  }
  return {
    ...common,
    consequences: [
      ...emptying(node, plan, scaleUpFirst),
      ...lastActive(scene, scene.together),
      ...managerStays(node),
      consequence('hold', 'It accepts no new tasks until it is activated.'),
    ],
    note: 'Can be undone with Activate; tasks that moved stay where they are.',
  }
}

export function refuseMoved({ hostname, availability }: SwarmNode, from: DrainAction['from']): void {
  if (from !== undefined && from !== availability) {
    throw movedMeanwhile(`The availability of ${hostname}`, from, availability)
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
