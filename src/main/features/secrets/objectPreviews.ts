// What creating, labelling and removing secrets and configs would do. Pure.
import { labelChanges } from '../../../shared/swarm/labelChanges.ts'
import type { ObjectKind, SwarmObject } from '../../../shared/model/swarmObject.ts'
import { comesBack, consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import type { CreateObjectAction } from './createObject.ts'
import { nameTaken } from './rawObject.ts'
import { refuseUsed } from './removeObjects.ts'

const mild = { destructive: false, typedName: null, note: null }

/** Errors: `object.name` where the name is taken. */
export function createObjectPreview(action: CreateObjectAction, all: readonly SwarmObject[]): PreviewBody {
  const kind: ObjectKind = action.kind === 'secret.create' ? 'secret' : 'config'
  const { name } = action
  if (all.some((each) => each.name === name)) throw nameTaken(kind, name)
  const driver = action.kind === 'secret.create' ? action.driver : undefined
  const made =
    action.data.from === 'generated' && driver === undefined
      ? [
          consequence(
            'ok',
            `A random value of ${action.data.length} characters is made.`,
            'Nobody sees it: the containers that use it read it from their file.',
          ),
        ]
      : []
  return {
    title: `Create ${kind} ${name}?`,
    intro: '',
    consequences: [
      ...made,
      driver !== undefined
        ? consequence(
            'hold',
            `The plugin ${driver} keeps what it holds.`,
            'The swarm keeps its name only; a manager asks the plugin each time a container is given it.',
          )
        : kind === 'secret'
          ? consequence(
              'hold',
              'Nobody can read it back.',
              'The swarm keeps it encrypted; only containers that are given it see what it holds.',
            )
          : consequence(
              'idle',
              'Whoever reaches a manager can read it.',
              'What must stay unseen belongs in a secret.',
            ),
    ],
    confirm: `Create ${kind}`,
    ...mild,
  }
}

export function labelObjectPreview(
  object: SwarmObject,
  labels: Readonly<Record<string, string>>,
): PreviewBody {
  const { added, changed, removed } = labelChanges(object.labels, labels)
  const touched = [
    ...added.map((key) => consequence('ok', `${key} is added.`, labels[key] ?? '')),
    ...changed.map((key) =>
      consequence('busy', `${key} changes.`, `${object.labels[key] ?? ''} → ${labels[key] ?? ''}`),
    ),
    ...removed.map((key) => consequence('warn', `${key} is removed.`, object.labels[key] ?? '')),
  ]
  return {
    subject: object.name,
    title: `Change the labels of ${object.name}?`,
    intro: 'Its value stays, and no container restarts. The docker command line cannot do this.',
    consequences: touched.length === 0 ? [consequence('idle', 'Nothing is changed.')] : touched,
    confirm: `Change labels of ${object.name}`,
    ...mild,
  }
}

/** Errors: `object.inUse`. */
export function removeObjectsPreview(kind: ObjectKind, objects: readonly SwarmObject[]): PreviewBody {
  refuseUsed(kind, objects)
  const names = objects.map(({ name }) => name)
  const [first = ''] = names
  const what = names.length === 1 ? first : counted(names.length, kind)
  const stacks = [...new Set(objects.flatMap(({ stack }) => stack ?? []))]
  const rollbacks = [...new Set(objects.flatMap((each) => each.rollbacks))]
  return {
    subject: what,
    title: `Remove ${what}?`,
    intro: names.length === 1 ? '' : `${listed(names, 20)}.`,
    consequences: [
      consequence('ok', names.length === 1 ? 'No service uses it.' : 'No service uses them.'),
      kind === 'secret'
        ? consequence(
            'bad',
            'What it holds goes for good.',
            'Nobody can read a secret back, so keep the value elsewhere if it is still needed.',
          )
        : consequence('bad', 'What it holds goes for good.'),
      ...(rollbacks.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${listed(rollbacks, 6)} cannot be rolled back any more.`,
              `Before the last update ${rollbacks.length === 1 ? 'it' : 'they'} used what is removed here; without it no task starts.`,
            ),
          ]),
      ...stacks.map(comesBack),
    ],
    confirm: `Remove ${what}`,
    destructive: true,
    typedName: what,
    note: 'Cannot be undone.',
  }
}
