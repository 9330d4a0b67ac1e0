// Plans a stack's secrets and configs. Once they exist, only their labels can change.
import type { NewObjectName, PlanFinding, PlanItem } from '../../../shared/model/stack.ts'
import { mayBeSecret } from '../../../shared/access/mayBeSecret.ts'
import { nextVersionName } from '../../../shared/swarm/objectVersion.ts'
import { objectChange } from '../../core/compose/convert/updateSpec.ts'
import type { Json, StackRequests } from '../../core/compose/stackRequests.ts'
import { mostBytes } from '../secrets/index.ts'
import { listed } from '../../core/actions/consequence.ts'
import type { WantedObject } from './heldPlans.ts'
import { recordOf, textOf } from '../../../shared/util/json.ts'
import type { LiveObject, LiveSwarm } from './liveStack.ts'
import { hidden } from '../services/index.ts'

export interface Planned<T> {
  readonly items: readonly PlanItem[]
  readonly findings: readonly PlanFinding[]
  readonly wanted: readonly T[]
}

const still = { restarts: false, tasks: 0 } as const

export interface ObjectFacts {
  /** Whether a secret's value is available. It is not in a rollback. */
  readonly given: (name: string) => boolean
  /** Whether Swarmdeck deployed the secret with this data. Returns null if unknown. */
  readonly isSame: (id: string, data: string) => boolean | null
  /** Returns the object's key in the Compose file. */
  readonly keyOf: (kind: WantedObject['kind'], name: string) => string
}

export function planObjects(
  kind: WantedObject['kind'],
  requests: StackRequests['secrets'],
  live: LiveSwarm,
  facts: ObjectFacts,
): Planned<WantedObject> {
  const all = kind === 'secret' ? live.secrets : live.configs
  const names = [...all, ...requests].map(({ name }) => name)
  const planned = requests.map(({ name, body }) => {
    const there = all.find((each) => each.name === name)
    const given = facts.given(name)
    const size = given ? impossibleSize(kind, name, body) : null
    if (there === undefined) return created(kind, name, body, given ? size : secretGone(name))
    const newName = { kind, key: facts.keyOf(kind, name), name: nextVersionName(name, names) }
    const data = given ? textOf(body['Data']) : ''
    const isSame = kind === 'secret' && data !== '' ? facts.isSame(there.id, data) : null
    return kept({ kind, name, body, live: there, newName }, data !== '', isSame, size)
  })
  return {
    items: planned.map(({ item }) => item),
    findings: [...planned.flatMap(({ findings }) => findings), ...unknown(planned)],
    wanted: planned.map(({ wanted }) => wanted),
  }
}

function unknown(planned: readonly PlannedObject[]): PlanFinding[] {
  const names = planned.flatMap(({ isUnknown, item }) => (isUnknown ? [item.name] : []))
  if (names.length === 0) return []
  const [whose, which] = names.length === 1 ? ['value', 'it'] : ['values', 'them']
  return [
    {
      severity: 'note',
      code: 'plan.secretUnread',
      message: `Swarmdeck cannot tell whether the ${whose} of ${listed(names)} changed, because Swarm never reveals secrets.`,
      hint: `Docker compares ${which} during the deploy, before any service is updated, and rejects a changed value.`,
      item: null,
      place: null,
    },
  ]
}

interface PlannedObject {
  readonly item: PlanItem
  readonly findings: readonly PlanFinding[]
  readonly wanted: WantedObject
  readonly isUnknown?: boolean
}

/** Docker would reject an invalid size only partway through the deploy. Objects with a driver have no data. */
function impossibleSize(kind: WantedObject['kind'], name: string, body: Json): PlanFinding | null {
  const bytes = Buffer.byteLength(textOf(body['Data']), 'base64')
  if (body['Driver'] !== undefined || (bytes > 0 && bytes <= mostBytes[kind])) return null
  const most = (mostBytes[kind] + 1) / 1024
  return {
    severity: 'error',
    code: 'plan.objectSize',
    message:
      bytes === 0
        ? `The ${kind} ${name} is empty, which Swarm does not allow.`
        : `The ${kind} ${name} is ${Math.ceil(bytes / 1024)} KiB. It must be smaller than ${most} KiB.`,
    hint: bytes === 0 ? 'Add content to its file.' : 'Put large files in the image or on a volume.',
    item: name,
    kind,
    place: null,
  }
}

const secretGone = (name: string): PlanFinding => ({
  severity: 'error',
  code: 'plan.secretGone',
  message: `Secret ${name} no longer exists, and Swarmdeck does not store its value.`,
  hint: 'Add the secret’s file to the stack’s files and deploy again.',
  item: name,
  place: null,
})

function created(
  kind: WantedObject['kind'],
  name: string,
  body: Json,
  obstacle: PlanFinding | null,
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
      ...still,
    },
    findings: obstacle === null ? [] : [obstacle],
    wanted: { kind, name, body, live: null, verb: 'create' },
  }
}

/**
 * @param isSame whether a secret's content matches the live value, or null if unknown
 * @param sizeProblem ignored for an empty secret, which keeps its live value
 */
function kept(
  object: Omit<WantedObject, 'verb'> & { readonly live: LiveObject; readonly newName: NewObjectName },
  hasData: boolean,
  isSame: boolean | null,
  size: PlanFinding | null,
): PlannedObject {
  const { kind, name, body, live, newName } = object
  const change = objectChange(kind, { ID: live.id, Version: { Index: live.version }, Spec: live.spec }, body)
  const fields = change.labels ? labelFields(live.labels, recordOf(body['Labels'])) : []
  const changes = change.labels || change.driver
  const isChecked = kind === 'secret' && hasData
  const verb = changes ? 'update' : isChecked ? 'check' : 'leave'
  const isOther = change.data === true || isSame === false || (isChecked && size !== null)
  const note = isOther
    ? size === null
      ? 'Its content changed, so it needs a new name'
      : 'Swarm does not allow content of this size'
    : changes
      ? 'Only its labels change'
      : !isChecked
        ? ''
        : isSame === null
          ? 'Its value cannot be read; Docker will compare it'
          : 'Its value matches the last deploy'
  const item: PlanItem = {
    kind,
    name,
    id: live.id,
    verb: changes ? 'update' : 'leave',
    fields,
    fieldCount: fields.length + 1,
    note,
    ...still,
  }
  return {
    item,
    // A new name would not fix an invalid size.
    findings: isOther ? [size ?? dataChanged(name, newName)] : [],
    wanted: { ...object, verb },
    isUnknown: isChecked && isSame === null && !isOther,
  }
}

const dataChanged = (name: string, newName: NewObjectName): PlanFinding => ({
  severity: 'error',
  code: 'plan.dataChanged',
  message:
    newName.kind === 'config'
      ? `The content of config ${name} differs from the deployed content, and Swarm cannot change it.`
      : `The value of secret ${name} differs from the deployed value, and Swarm cannot change it.`,
  hint: `Give it a new name in the file (name: ${newName.name}). The deploy then creates it and switches the services over. The old one is kept.`,
  item: name,
  kind: newName.kind,
  place: null,
  newName,
})

function labelFields(now: Json, after: Json): PlanItem['fields'] {
  const names = [...new Set([...Object.keys(now), ...Object.keys(after)])]
  const shown = (name: string, value: unknown): string | null =>
    typeof value === 'string' ? (mayBeSecret(name, value) ? hidden : value) : null
  return names
    .filter((name) => now[name] !== after[name] && name !== 'com.docker.stack.namespace')
    .map((name) => ({
      name: `labels.${name}`,
      now: shown(name, now[name]),
      after: shown(name, after[name]),
      drift: false,
    }))
}
