// Plans the changes to a stack's secrets and configs. Docker can update their labels, but not their content.
import type { NewObjectName, PlanFinding, PlanItem } from '#shared/model/swarm/stack.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { nextVersionName } from '#shared/swarm/secretAndConfigVersions.ts'
import { objectChange } from '#core/compose/convert/updateSpec.ts'
import type { Json, StackRequests } from '#core/compose/buildDeployRequests.ts'
import { MAX_OBJECT_BYTES } from '../../secrets/index.ts'
import { formatList } from '#core/actions/previewText.ts'
import { GENERATED_LABEL } from './generatedObjects.ts'
import type { DesiredObject } from '../model/desiredObjects.ts'
import { recordOf, textOf, withPath } from '#shared/util/json.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { LiveObject, LiveSwarm } from '../model/readLiveSwarm.ts'
import { MASKED_VALUE } from '../../services/index.ts'

export interface Planned<T> {
  readonly items: readonly PlanItem[]
  readonly findings: readonly PlanFinding[]
  readonly desired: readonly T[]
}

const noRestart = { restarts: false, tasks: 0 } as const

export interface ObjectLookups {
  /**
   * Whether the files include the content. Revisions do not store a secret's file, even if a config uses it
   * too.
   */
  readonly hasValue: (kind: DesiredObject['kind'], name: string) => boolean
  /** Whether `data` matches the value that Swarmdeck last deployed. Returns null if that value is unknown. */
  readonly isSame: (id: string, data: string) => boolean | null
  /** Returns the object's key in the Compose file. */
  readonly keyOf: (kind: DesiredObject['kind'], name: string) => string
}

export function planObjects(
  kind: DesiredObject['kind'],
  requests: StackRequests['secrets'],
  live: LiveSwarm,
  lookups: ObjectLookups,
): Planned<DesiredObject> {
  const existingObjects = kind === 'secret' ? live.secrets : live.configs
  const names = [...existingObjects, ...requests].map(({ name }) => name)
  const planned = requests.map(({ name, body: requested }) => {
    const existing = existingObjects.find((each) => each.name === name)
    const mark = existing?.labels[GENERATED_LABEL]
    const body = mark === undefined ? requested : withPath(requested, ['Labels', GENERATED_LABEL], mark)
    const hasValue = lookups.hasValue(kind, name)
    const sizeProblem = hasValue ? checkSize(kind, name, body) : null
    if (existing === undefined)
      return planNewObject(kind, name, body, hasValue ? sizeProblem : objectGone(kind, name))
    const newName = { kind, key: lookups.keyOf(kind, name), name: nextVersionName(name, names) }
    const data = hasValue ? textOf(body['Data']) : ''
    const isSame = kind === 'secret' && data !== '' ? lookups.isSame(existing.id, data) : null
    // A config without its file keeps the deployed content.
    const desired = hasValue || existing.data === null ? body : { ...body, Data: existing.data }
    return planExistingObject(
      { kind, name, body: desired, live: existing, newName },
      data !== '',
      isSame,
      sizeProblem,
    )
  })
  return {
    items: planned.map(({ item }) => item),
    findings: [...planned.flatMap(({ findings }) => findings), ...findUnverifiedSecrets(planned)],
    desired: planned.map(({ desired }) => desired),
  }
}

function findUnverifiedSecrets(planned: readonly PlannedObject[]): PlanFinding[] {
  const names = planned.flatMap(({ isUnknown, item }) => (isUnknown ? [item.name] : []))
  if (names.length === 0) return []
  const [noun, pronoun] = names.length === 1 ? ['value', 'it'] : ['values', 'them']
  return [
    {
      severity: 'note',
      code: 'plan.secretUnread',
      message: `Swarmdeck cannot tell whether the ${noun} of ${formatList(names)} changed, because Swarm never reveals secrets.`,
      hint: `Docker will check ${pronoun} before any service is updated. If a value has changed, the deploy will fail.`,
      item: null,
      place: null,
    },
  ]
}

interface PlannedObject {
  readonly item: PlanItem
  readonly findings: readonly PlanFinding[]
  readonly desired: DesiredObject
  readonly isUnknown?: boolean
}

/**
 * Checks the size in advance, so that Docker does not reject the secret or config in the middle of a deploy.
 * An object that gets its value from a driver has no data to check.
 */
function checkSize(kind: DesiredObject['kind'], name: string, body: Json): PlanFinding | null {
  const bytes = Buffer.byteLength(textOf(body['Data']), 'base64')
  if (body['Driver'] !== undefined || (bytes > 0 && bytes <= MAX_OBJECT_BYTES[kind])) return null
  const limitKiB = (MAX_OBJECT_BYTES[kind] + 1) / 1024
  return {
    severity: 'error',
    code: 'plan.objectSize',
    message:
      bytes === 0
        ? `The ${kind} ${name} is empty, which Swarm does not allow.`
        : `The ${kind} ${name} is ${Math.ceil(bytes / 1024)} KiB. It must be smaller than ${limitKiB} KiB.`,
    hint: bytes === 0 ? `Add content to the ${kind}’s file.` : 'Put large files in the image or on a volume.',
    item: name,
    kind,
    place: null,
  }
}

const objectGone = (kind: DesiredObject['kind'], name: string): PlanFinding => ({
  severity: 'error',
  code: 'plan.secretGone',
  message:
    kind === 'secret'
      ? `Secret ${name} no longer exists, and Swarmdeck does not store its value.`
      : `Config ${name} no longer exists, and Swarmdeck does not store its file, because a secret uses it too.`,
  hint: `Add the ${kind}’s file to the stack’s files and deploy again.`,
  item: name,
  place: null,
})

function planNewObject(
  kind: DesiredObject['kind'],
  name: string,
  body: Json,
  problem: PlanFinding | null,
): PlannedObject {
  const labels = labelFields({}, recordOf(body['Labels']))
  return {
    item: {
      kind,
      name,
      id: null,
      verb: 'create',
      fields: labels,
      fieldCount: labels.length + 1,
      note: '',
      ...noRestart,
    },
    findings: problem === null ? [] : [problem],
    desired: { kind, name, body, live: null, verb: 'create' },
  }
}

/**
 * @param isSame whether a secret's content matches the deployed value, or null if that is unknown
 * @param sizeProblem the result of `checkSize`
 */
function planExistingObject(
  object: Omit<DesiredObject, 'verb'> & { readonly live: LiveObject; readonly newName: NewObjectName },
  hasData: boolean,
  isSame: boolean | null,
  sizeProblem: PlanFinding | null,
): PlannedObject {
  const { kind, name, body, live, newName } = object
  const change = objectChange(kind, { ID: live.id, Version: { Index: live.version }, Spec: live.spec }, body)
  const fields = change.labels ? labelFields(live.labels, recordOf(body['Labels'])) : []
  const changes = change.labels || change.driver
  const isChecked = kind === 'secret' && hasData
  const verb = changes ? 'update' : isChecked ? 'check' : 'leave'
  const hasDataChanged = change.data === true || isSame === false || (isChecked && sizeProblem !== null)
  const note = hasDataChanged
    ? sizeProblem === null
      ? 'The content changed, so a new name is required'
      : 'The content is empty or exceeds Swarm’s size limit'
    : changes
      ? 'Only the labels will change'
      : !isChecked
        ? ''
        : isSame === null
          ? 'The value cannot be read; Docker will check for changes during the deploy'
          : 'The value is unchanged since the last deploy'
  const item: PlanItem = {
    kind,
    name,
    id: live.id,
    verb: changes ? 'update' : 'leave',
    fields,
    fieldCount: fields.length + 1,
    note,
    ...noRestart,
  }
  return {
    item,
    // Report a size error instead of suggesting a new name, because a new name would not fix the size.
    findings: hasDataChanged ? [sizeProblem ?? dataChanged(name, newName)] : [],
    desired: { ...object, verb },
    isUnknown: isChecked && isSame === null && !hasDataChanged,
  }
}

const dataChanged = (name: string, newName: NewObjectName): PlanFinding => ({
  severity: 'error',
  code: 'plan.dataChanged',
  message:
    newName.kind === 'config'
      ? `The content of config ${name} differs from the deployed content, and Swarm configs cannot be modified.`
      : `The value of secret ${name} differs from the deployed value, and Swarm secrets cannot be modified.`,
  hint: `Give the ${newName.kind} a new name in the file (“name: ${newName.name}”). The deploy will create the new ${newName.kind} and switch the services to it. The old ${newName.kind} will be kept.`,
  item: name,
  kind: newName.kind,
  place: null,
  newName,
})

function labelFields(now: Json, after: Json): PlanItem['fields'] {
  const names = [...new Set([...Object.keys(now), ...Object.keys(after)])]
  const formatLabel = (name: string, value: unknown): string | null =>
    typeof value === 'string' ? (mayBeSecret(name, value) ? MASKED_VALUE : value) : null
  return names
    .filter((name) => now[name] !== after[name] && name !== STACK_LABEL)
    .map((name) => ({
      name: `labels.${name}`,
      now: formatLabel(name, now[name]),
      after: formatLabel(name, after[name]),
      drift: false,
    }))
}
