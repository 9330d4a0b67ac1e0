import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionPreview, Consequence } from '../../../shared/model/operation.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import { movedMeanwhile } from './changeService.ts'
import { changeWithFile, previewWithFile } from './changeWithFile.ts'
import { replicasOf, type RawSpec } from '../../core/state/read/rawService.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { liveTasks, placed, portsInWords, type ServiceScene } from './scene.ts'
import { roomFor } from './roomFor.ts'
import { specFacts } from './specFacts.ts'
import { defineAction } from '../../core/actions/define.ts'

export type ScaleAction = ActionOf<'service.scale'>

/**
 * Changes only Mode.Replicated.Replicas. Errors: `input.invalid` on `replicas` for global services and jobs,
 * `engine.conflict` if the current count no longer matches `from`.
 */
function scaled(spec: RawSpec, { replicas, from }: ScaleAction): RawSpec {
  const now = replicasOf(spec)
  if (now === null) {
    const what = spec.Mode.Global ? 'is global (one task on each eligible node)' : 'is a job'
    throw new AppError('input.invalid', `${spec.Name} ${what}, so it cannot be scaled.`, {
      field: 'replicas',
      hint: 'Change its constraints instead, or scale a replicated service.',
    })
  }
  if (from !== undefined && from !== now) throw movedMeanwhile(`The replica count of ${spec.Name}`, from, now)
  return { ...spec, Mode: { ...spec.Mode, Replicated: { ...spec.Mode.Replicated, Replicas: replicas } } }
}

type Body = Omit<ActionPreview, 'commands' | 'asOf'>

/** Throws the same errors as `applyScale`. */
export function scalePreview(action: ScaleAction, scene: ServiceScene): Body {
  scaled(scene.raw.Spec, action)
  const { name } = scene.service
  const now = replicasOf(scene.raw.Spec) ?? 0
  const { replicas } = action
  return {
    title:
      replicas === now ? `${name} is already scaled to ${now}` : `Scale ${name} from ${now} to ${replicas}?`,
    intro: '',
    consequences:
      replicas === now
        ? [consequence('idle', 'Nothing changes.', `It is already set to ${counted(now, 'replica')}.`)]
        : replicas > now
          ? growth(replicas - now, scene)
          : shrinking(now - replicas, replicas, scene),
    confirm: `Scale ${name} to ${replicas}`,
    destructive: replicas < now,
    typedName: null,
    note: replicas === now ? null : `Can be undone by scaling back to ${now}.`,
  }
}

function growth(more: number, { service, raw, nodes, services, clusterTasks }: ServiceScene): Consequence[] {
  const { constraints, needs } = specFacts(raw.Spec)
  const { nanoCpus, memoryBytes } = needs
  const reserved = [
    ...(nanoCpus > 0 ? [counted((nanoCpus * more) / 1e9, 'core')] : []),
    ...(memoryBytes > 0 ? [preciseBytes(memoryBytes * more)] : []),
  ]
  const reservation =
    reserved.length === 0
      ? ''
      : `${more === 1 ? 'It reserves' : 'Together they reserve'} ${listed(reserved)} more.`
  return [
    consequence('busy', `${counted(more, 'more task')} ${more === 1 ? 'starts' : 'start'}.`, reservation),
    room(),
  ]

  function room(): Consequence {
    const rules = constraints.length === 0 ? '' : ` (${listed(constraints)})`
    const wanted = { ...service, constraints: [...constraints], needs }
    const forecast = Math.min(more, mostForecast)
    const { placed, fitting, open, why } = roomFor(wanted, forecast, nodes, services, clusterTasks)
    if (fitting.length === 0) {
      return consequence(
        'bad',
        'No node can run the new tasks right now.',
        `A node must be ready, active and meet the service’s constraints${rules}.`,
      )
    }
    if (placed < forecast) {
      return consequence(
        'warn',
        `${counted(more - placed, 'task')} cannot be scheduled.`,
        `${placed === 0 ? '' : `There is capacity for ${placed}. `}${listed(why, 3)}.`,
      )
    }
    return consequence(
      'ok',
      `${more === 1 ? 'It fits' : 'They fit'}: ${open.length} of ${counted(nodes.size, 'node')} ${open.length === 1 ? 'has' : 'have'} capacity${rules}.`,
      listed(open.map(({ hostname }) => hostname)),
    )
  }
}

/** Simulating more tasks would take longer without improving the estimate. */
const mostForecast = 10_000

function shrinking(fewer: number, replicas: number, { service, tasks, nodes }: ServiceScene): Consequence[] {
  const live = liveTasks(tasks)
  const ports = portsInWords(service.ports)
  const places = listed(
    live.map((task) => placed(task, nodes)),
    6,
  )
  if (replicas === 0) {
    return [
      consequence(
        'bad',
        'The service becomes unavailable.',
        ports.length > 0 ? `It stops responding on ${listed(ports)}.` : '',
      ),
      consequence(
        'hold',
        `All ${counted(live.length, 'task')} ${live.length === 1 ? 'stops' : 'stop'}.`,
        places,
      ),
      consequence('ok', 'Its settings, networks and volumes are kept.'),
    ]
  }
  return [
    consequence(
      'hold',
      `Stops ${fewer} of ${counted(live.length, 'task')}.`,
      `Swarm first removes tasks that are not running, then tasks on the nodes that have the most. Current tasks: ${places}.`,
    ),
    consequence('ok', `${counted(replicas, 'task')} ${replicas === 1 ? 'keeps' : 'keep'} running.`),
  ]
}

export const scale = defineAction<'service.scale'>({
  preview: (wish, asked) =>
    previewWithFile(
      asked,
      wish,
      (spec) => scaled(spec, wish),
      (scene) => scalePreview(wish, scene),
    ),
  run: (wish, asked) => {
    const { replicas, stackFile } = wish
    return changeWithFile(asked, wish, {
      apply: (spec) => scaled(spec, wish),
      undo: (before) => {
        const was = replicasOf(before)
        return was === null || was === replicas
          ? null
          : { kind: 'service.scale', service: before.Name, replicas: was, from: replicas, stackFile }
      },
      done: (before) => ({ ...wish, service: before.Name, from: replicasOf(before) ?? replicas }),
    })
  },
})
