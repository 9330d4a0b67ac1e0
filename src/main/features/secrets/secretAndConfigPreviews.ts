// Previews for creating, labeling and removing secrets and configs.
import { labelChanges } from '#shared/swarm/labelChanges.ts'
import type { ObjectKind, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { recreatedByStackWarning, consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { CreateObjectAction } from './createSecretOrConfig.ts'
import { nameTakenError } from './secretAndConfigRequests.ts'
import { assertUnused } from './removeSecretsOrConfigs.ts'

/** Throws AppError `object.name` if the name is taken. */
export function createObjectPreview(action: CreateObjectAction, all: readonly SwarmObject[]): PreviewBody {
  const kind: ObjectKind = action.kind === 'secret.create' ? 'secret' : 'config'
  const { name } = action
  if (all.some((each) => each.name === name)) throw nameTakenError(kind, name)
  const driver = action.kind === 'secret.create' ? action.driver : undefined
  const generated =
    action.data.from === 'generated' && driver === undefined
      ? [
          consequence(
            'ok',
            `A random value of ${action.data.length} characters will be generated.`,
            'The value will never be shown. Containers will read it from a file.',
          ),
        ]
      : []
  return {
    title: `Create ${kind} ${name}?`,
    consequences: [
      ...generated,
      driver !== undefined
        ? consequence(
            'hold',
            `The plugin ${driver} stores the value.`,
            'The swarm stores only the name. A manager fetches the value from the plugin each time a container needs it.',
          )
        : kind === 'secret'
          ? consequence(
              'hold',
              'The value cannot be viewed later.',
              'The swarm encrypts the value. Only containers that are granted access can read it.',
            )
          : consequence(
              'idle',
              'Anyone with access to a manager can read this config.',
              'Use a secret for sensitive data.',
            ),
    ],
    confirm: `Create ${kind}`,
    note:
      driver === undefined
        ? `The value cannot be changed later. To use a new value, rotate the ${kind}.`
        : null,
  }
}

export function labelObjectPreview(
  object: SwarmObject,
  labels: Readonly<Record<string, string>>,
): PreviewBody {
  const { added, changed, removed } = labelChanges(object.labels, labels)
  const changes = [
    ...added.map((key) => consequence('ok', `${key} will be added.`, labels[key] ?? '')),
    ...changed.map((key) =>
      consequence('busy', `${key} will change.`, `${object.labels[key] ?? ''} → ${labels[key] ?? ''}`),
    ),
    ...removed.map((key) => consequence('warn', `${key} will be removed.`, object.labels[key] ?? '')),
  ]
  return {
    subject: object.name,
    title: `Change the labels of ${object.name}?`,
    intro:
      'The value will not change and no containers will restart. The Docker CLI has no equivalent command.',
    consequences: changes.length === 0 ? [consequence('idle', 'Nothing will change.')] : changes,
    confirm: `Change labels of ${object.name}`,
  }
}

/** Throws AppError `object.inUse` if a service uses any of the objects. */
export function removeObjectsPreview(kind: ObjectKind, objects: readonly SwarmObject[]): PreviewBody {
  assertUnused(kind, objects)
  const names = objects.map(({ name }) => name)
  const [first = ''] = names
  const subject = names.length === 1 ? first : pluralize(names.length, kind)
  const stacks = [...new Set(objects.flatMap(({ stack }) => stack ?? []))]
  const rollbacks = [...new Set(objects.flatMap((each) => each.rollbacks))]
  return {
    subject,
    title: `Remove ${subject}?`,
    intro: names.length === 1 ? '' : `${formatList(names, 20)}.`,
    consequences: [
      consequence(
        'ok',
        names.length === 1 ? `No service uses this ${kind}.` : `No service uses these ${kind}s.`,
      ),
      kind === 'secret'
        ? consequence(
            'bad',
            'The data will be permanently deleted.',
            'Docker never reveals a secret’s value.',
          )
        : consequence('bad', 'The data will be permanently deleted.'),
      ...(rollbacks.length === 0
        ? []
        : [consequence('warn', `You will no longer be able to roll back ${formatList(rollbacks, 6)}.`)]),
      ...stacks.map(recreatedByStackWarning),
    ],
    confirm: `Remove ${subject}`,
    destructive: true,
    typedName: subject,
    note: 'Cannot be undone.',
  }
}
