// Secrets and configs of the plan: of one that is there only the labels can change.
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

/** What planning knows of secrets and configs besides what is sent. */
export interface ObjectFacts {
  /** Whether the data of a secret is there; on going back to a revision it is not. */
  readonly given: (name: string) => boolean
  /** Whether a live secret, by its id, was deployed from here with this data; null where that is not known. */
  readonly isSame: (id: string, data: string) => boolean | null
  /** What the files call it. */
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

/** Secrets of which only the engine can say whether they changed. */
function unknown(planned: readonly PlannedObject[]): PlanFinding[] {
  const names = planned.flatMap(({ isUnknown, item }) => (isUnknown ? [item.name] : []))
  if (names.length === 0) return []
  const [whose, which] = names.length === 1 ? ['value', 'it'] : ['values', 'them']
  return [
    {
      severity: 'note',
      code: 'plan.secretUnread',
      message: `Whether the ${whose} of ${listed(names)} changed is not known here: Swarm gives no secret back.`,
      hint: `The engine compares ${which} on deploying, before any service changes, and refuses another one.`,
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

/** What the engine refuses, mostly after networks and other secrets were made. Null where it takes it, or asks a driver for it. */
function impossibleSize(kind: WantedObject['kind'], name: string, body: Json): PlanFinding | null {
  const bytes = Buffer.byteLength(textOf(body['Data']), 'base64')
  if (body['Driver'] !== undefined || (bytes > 0 && bytes <= mostBytes[kind])) return null
  const most = (mostBytes[kind] + 1) / 1024
  return {
    severity: 'error',
    code: 'plan.objectSize',
    message:
      bytes === 0
        ? `The ${kind} ${name} is empty, and Swarm takes none that is.`
        : `The ${kind} ${name} holds ${Math.ceil(bytes / 1024)} KiB, and Swarm takes less than ${most} KiB.`,
    hint:
      bytes === 0
        ? 'Write into its file what it is to hold.'
        : 'Put what is that large into the image or on a volume.',
    item: name,
    kind,
    place: null,
  }
}

const secretGone = (name: string): PlanFinding => ({
  severity: 'error',
  code: 'plan.secretGone',
  message: `Secret ${name} is no longer there, and its value was not kept.`,
  hint: 'Deploy from the files, with the secret’s file.',
  item: name,
  place: null,
})

/** @param obstacle why it cannot be made */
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
 * @param hasData whether its content is there to be sent
 * @param isSame of a secret, whether its content is still the live one; null where that is not known
 * @param size what is wrong with the size of its content; an empty secret leaves the live value as it is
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
      ? 'Its content changed, which needs a new name'
      : 'Swarm takes no content of that size'
    : changes
      ? 'Only its labels change'
      : !isChecked
        ? ''
        : isSame === null
          ? 'Its value cannot be read back; the engine compares it'
          : 'Its value is the one that was deployed from here'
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
    // Another name would not help against its size.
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
      ? `The content of config ${name} is another than the live one, and Swarm cannot change it.`
      : `The value of secret ${name} is another than the one it was deployed with, and Swarm cannot change it.`,
  hint: `With a new name in the file (name: ${newName.name}) it is made anew and the services move to it; the old one stays.`,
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
