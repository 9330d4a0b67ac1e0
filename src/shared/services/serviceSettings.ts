// Reads and changes individual settings in a Docker API service spec, leaving the rest of the spec untouched.
import { at, isRecord, listOf, numberOf, recordOf, stable, textOf, withAt, type Json } from '../util/json.ts'
import type {
  FileSetting,
  LogSetting,
  MountSetting,
  PairField,
  PortSetting,
  ServiceChange,
  SettingField,
} from '../model/serviceChange.ts'
import { isSingle, settings, type SingleField } from './settings.ts'

const container = ['TaskTemplate', 'ContainerSpec'] as const
const task = ['TaskTemplate'] as const
const lists = {
  networks: [...task, 'Networks'],
  spreadOver: [...task, 'Placement', 'Preferences'],
  ports: ['EndpointSpec', 'Ports'],
  mounts: [...container, 'Mounts'],
  secrets: [...container, 'Secrets'],
  configs: [...container, 'Configs'],
} as const
const pairs = {
  env: [...container, 'Env'],
  labels: ['Labels'],
  containerLabels: [...container, 'Labels'],
} as const
const log = [...task, 'LogDriver'] as const

/** Settings that need no conversion and are not in the `settings` table. */
const others = {
  image: [...container, 'Image'],
  replicas: ['Mode', 'Replicated', 'Replicas'],
  constraints: [...task, 'Placement', 'Constraints'],
  'healthcheck.test': [...container, 'Healthcheck', 'Test'],
} as const
const placeOf = (field: SingleField | keyof typeof others): readonly string[] =>
  isSingle(field) ? settings[field].at : others[field]

/** Names for the objects that a spec references by ID. */
export interface SpecNames {
  readonly networks: readonly Named[]
  readonly secrets: readonly Named[]
  readonly configs: readonly Named[]
}
interface Named {
  readonly id: string
  readonly name: string
}

export const portsIn = (spec: Json): PortSetting[] => listOf(at(spec, ...lists.ports)).flatMap(portOf)
export const mountsIn = (spec: Json): MountSetting[] => listOf(at(spec, ...lists.mounts)).flatMap(mountOf)
export const filesIn = (spec: Json, kind: 'secrets' | 'configs'): FileSetting[] =>
  listOf(at(spec, ...lists[kind])).flatMap((each) => fileOf(each, kind))
export const networksIn = (spec: Json, { networks }: SpecNames): string[] =>
  listOf(at(spec, ...lists.networks)).map((each) => networkOf(each, networks))
export const logIn = (spec: Json): LogSetting | null => {
  const driver = textOf(at(spec, ...log, 'Name'))
  return driver === '' ? null : { driver, options: texts(at(spec, ...log, 'Options')) }
}

/** Returns the pairs in spec order, omitting variables without a value. */
export function pairsIn(spec: Json, field: PairField): Array<readonly [name: string, value: string]> {
  const value = at(spec, ...pairs[field])
  if (field !== 'env') return Object.entries(texts(value))
  const lines = listOf(value).flatMap((each) => {
    const [, name, rest] = /^([^=]+)=(.*)$/s.exec(textOf(each)) ?? []
    return name === undefined || rest === undefined ? [] : [[name, rest] as const]
  })
  // If a variable is set twice, the last value wins.
  return [...new Map(lines)]
}

/** Returns a field's value in the form that `ServiceChange` uses, or null if it is not set. */
export function settingIn(
  spec: Json,
  { field, name }: { readonly field: SettingField; readonly name?: string },
  names: SpecNames,
): unknown {
  switch (field) {
    case 'env':
    case 'labels':
    case 'containerLabels':
      return pairsIn(spec, field).find(([each]) => each === name)?.[1] ?? null
    case 'networks':
      return networksIn(spec, names)
    case 'spreadOver':
      return listOf(at(spec, ...lists.spreadOver)).map(spreadOf)
    case 'ports':
      return portsIn(spec)
    case 'mounts':
      return mountsIn(spec)
    case 'secrets':
    case 'configs':
      return filesIn(spec, field)
    case 'logging':
      return logIn(spec)
    default:
      return at(spec, ...placeOf(field)) ?? null
  }
}

/** Unlike other settings, an empty variable or label is different from an unset one. */
export const isSameSetting = (
  { field }: { readonly field: SettingField },
  one: unknown,
  other: unknown,
): boolean =>
  field === 'env' || field === 'labels' || field === 'containerLabels'
    ? (one ?? null) === (other ?? null)
    : isSameValue(one, other)

/** Docker treats most empty values as unset. */
export const isSameValue = (one: unknown, other: unknown): boolean => meaning(one) === meaning(other)

function meaning(value: unknown): string {
  if (value === undefined || value === '' || value === 0 || value === false) return 'null'
  if (!Array.isArray(value)) return stable(value)
  return value.length === 0
    ? 'null'
    : stable(value.map((each: unknown) => (isRecord(each) ? without(each, 'was') : each)))
}

export function withSetting(spec: Json, change: ServiceChange, names: SpecNames): Json {
  const relist = (field: keyof typeof lists, items: readonly unknown[]): Json =>
    put(spec, lists[field], items.length === 0 ? null : items)
  switch (change.field) {
    case 'env':
      return put(spec, pairs.env, withVariable(listOf(at(spec, ...pairs.env)), change.name, change.to))
    case 'labels':
    case 'containerLabels': {
      const labels = recordOf(at(spec, ...pairs[change.field]))
      const after =
        change.to === null ? without(labels, change.name) : { ...labels, [change.name]: change.to }
      return put(spec, pairs[change.field], after)
    }
    case 'networks': {
      const now = listOf(at(spec, ...lists.networks))
      const made = (name: string): unknown =>
        now.find((each) => networkOf(each, names.networks) === name) ?? { Target: idOf(names.networks, name) }
      return relist('networks', (change.to ?? []).map(made))
    }
    case 'spreadOver':
      return relist(
        'spreadOver',
        (change.to ?? []).map((each) => ({ Spread: { SpreadDescriptor: each } })),
      )
    case 'ports':
      return relist('ports', keeping(listOf(at(spec, ...lists.ports)), portOf, change.to ?? [], rawPort))
    case 'mounts': {
      const now = listOf(at(spec, ...lists.mounts))
      const made = (mount: MountSetting): Json => {
        const origin = now.find((each) => mount.was !== undefined && at(each, 'Target') === mount.was)
        return rawMount(recordOf(origin), mount)
      }
      return relist('mounts', keeping(now, mountOf, change.to ?? [], made))
    }
    case 'secrets':
    case 'configs': {
      const kind = change.field
      const now = listOf(at(spec, ...lists[kind]))
      const made = (file: FileSetting): Json => rawFile(kind, file, idOf(names[kind], file.name))
      return relist(
        kind,
        keeping(now, (each) => fileOf(each, kind), change.to ?? [], made),
      )
    }
    case 'logging': {
      if (change.to === null) return put(spec, log, null)
      return put(spec, log, {
        ...recordOf(at(spec, ...log)),
        Name: change.to.driver,
        Options: change.to.options,
      })
    }
    default:
      return put(spec, placeOf(change.field), isEmpty(change.to) ? null : change.to)
  }
}

const isEmpty = (value: unknown): boolean => value === '' || (Array.isArray(value) && value.length === 0)

/** @param value null deletes the field */
function put(spec: Json, path: readonly string[], value: unknown): Json {
  if (value === null) return at(spec, ...path) === undefined ? spec : cleared(spec, path)
  const [first = ''] = path
  // Without a policy, Docker replaces one task at a time. A policy without Parallelism replaces all at once.
  const isNewPolicy = (first === 'UpdateConfig' || first === 'RollbackConfig') && !isRecord(spec[first])
  return withAt(isNewPolicy ? { ...spec, [first]: { Parallelism: 1 } } : spec, path, value)
}

/** Deletes a value and any parents left empty, because Docker treats an empty policy differently from none. */
function cleared(spec: Json, path: readonly string[]): Json {
  const after = withAt(spec, path, undefined)
  const parent = path.slice(0, -1)
  const isEmptied = parent.length > 0 && Object.keys(recordOf(at(after, ...parent))).length === 0
  return isEmptied ? cleared(after, parent) : after
}

function withVariable(
  lines: readonly unknown[],
  name: string,
  value: string | null,
): readonly unknown[] | null {
  const isIt = (line: unknown): boolean => textOf(line).startsWith(`${name}=`)
  if (value === null) {
    const others = lines.filter((line) => !isIt(line))
    return others.length === 0 ? null : others
  }
  const index = lines.findLastIndex(isIt)
  return index === -1 ? [...lines, `${name}=${value}`] : lines.with(index, `${name}=${value}`)
}

/** Builds the desired list. Unchanged items, and items that `read` cannot parse, are preserved exactly. */
function keeping<Item extends object>(
  now: readonly unknown[],
  read: (raw: unknown) => readonly Item[],
  wanted: readonly Item[],
  make: (item: Item) => Json,
): unknown[] {
  const unread = now.filter((raw) => read(raw).length === 0)
  const isIt = (item: Item) => (raw: unknown) => {
    const [known] = read(raw)
    return known !== undefined && isSameValue([known], [item])
  }
  return [...unread, ...wanted.map((item) => now.find(isIt(item)) ?? make(item))]
}

function portOf(raw: unknown): PortSetting[] {
  const protocol = textOf(at(raw, 'Protocol')).toLowerCase()
  return [
    {
      published: numberOf(at(raw, 'PublishedPort')) || null,
      target: numberOf(at(raw, 'TargetPort')),
      protocol: protocol === 'udp' || protocol === 'sctp' ? protocol : 'tcp',
      mode: at(raw, 'PublishMode') === 'host' ? 'host' : 'ingress',
    },
  ]
}
const rawPort = ({ published, target, protocol, mode }: PortSetting): Json => ({
  Protocol: protocol,
  TargetPort: target,
  ...(published === null ? {} : { PublishedPort: published }),
  PublishMode: mode,
})

/** Skips types that the form does not support, such as cluster volumes. */
function mountOf(raw: unknown): MountSetting[] {
  const type = textOf(at(raw, 'Type')) || 'volume'
  if (type !== 'volume' && type !== 'bind' && type !== 'tmpfs') return []
  return [
    {
      type,
      source: textOf(at(raw, 'Source')),
      target: textOf(at(raw, 'Target')),
      readOnly: at(raw, 'ReadOnly') === true,
      sizeBytes: numberOf(at(raw, 'TmpfsOptions', 'SizeBytes')) || null,
    },
  ]
}
const optionsOf = { volume: 'VolumeOptions', bind: 'BindOptions', tmpfs: 'TmpfsOptions' } as const

/** @param origin the mount before the edit. Its options for other mount types are dropped. */
function rawMount(origin: Json, { type, source, target, readOnly, sizeBytes }: MountSetting): Json {
  const key = optionsOf[type]
  const others = without(origin, 'Type', 'Source', 'ReadOnly', ...Object.values(optionsOf))
  const kept = without(recordOf(origin[key]), 'SizeBytes')
  const options = type === 'tmpfs' && sizeBytes !== null ? { ...kept, SizeBytes: sizeBytes } : kept
  return {
    ...others,
    Type: type,
    ...(source === '' || type === 'tmpfs' ? {} : { Source: source }),
    Target: target,
    ...(readOnly ? { ReadOnly: true } : {}),
    ...(Object.keys(options).length === 0 ? {} : { [key]: options }),
  }
}

/** Skips entries that are not mounted as a file, such as credential specs. */
function fileOf(raw: unknown, kind: 'secrets' | 'configs'): FileSetting[] {
  const file = at(raw, 'File')
  if (!isRecord(file)) return []
  return [
    {
      name: textOf(at(raw, kind === 'secrets' ? 'SecretName' : 'ConfigName')),
      target: textOf(file['Name']),
      uid: textOf(file['UID']) || '0',
      gid: textOf(file['GID']) || '0',
      mode: numberOf(file['Mode']),
    },
  ]
}
function rawFile(
  kind: 'secrets' | 'configs',
  { name, target, uid, gid, mode }: FileSetting,
  id: string,
): Json {
  const File = { Name: target, UID: uid, GID: gid, Mode: mode }
  return kind === 'secrets'
    ? { File, SecretID: id, SecretName: name }
    : { File, ConfigID: id, ConfigName: name }
}

const networkOf = (raw: unknown, networks: readonly Named[]): string => {
  const id = textOf(at(raw, 'Target'))
  return networks.find((each) => each.id === id)?.name ?? id
}
const spreadOf = (raw: unknown): string => textOf(at(raw, 'Spread', 'SpreadDescriptor'))
const idOf = (named: readonly Named[], name: string): string =>
  named.find((each) => each.name === name)?.id ?? name

const texts = (value: unknown): Record<string, string> =>
  Object.fromEntries(Object.entries(recordOf(value)).map(([key, each]) => [key, textOf(each)]))

const without = (record: Json, ...keys: readonly string[]): Json =>
  Object.fromEntries(Object.entries(record).filter(([key]) => !keys.includes(key)))

/** The parts of the spec that no setting covers. Edits never change them. */
export function unshownIn(spec: Json): Json {
  let rest: Json = without(spec, 'Name', 'Labels')
  for (const path of [
    ...Object.values(settings).map((row) => row.at),
    ...Object.values(others),
    lists.networks,
    lists.spreadOver,
    lists.ports,
    pairs.containerLabels,
  ]) {
    rest = put(rest, path, null)
  }
  const leave = (path: readonly string[], kept: readonly unknown[]): void => {
    rest = put(rest, path, kept.length === 0 ? null : kept)
  }
  leave(
    pairs.env,
    listOf(at(spec, ...pairs.env)).filter((line) => !/^[^=]+=/.test(textOf(line))),
  )
  leave(lists.mounts, listOf(at(spec, ...lists.mounts)).flatMap(unshownOfMount))
  const network = listOf(at(spec, ...lists.networks)).flatMap((each) => besides(each, 'Target', ['Target']))
  leave(lists.networks, network)
  const known = ['Protocol', 'TargetPort', 'PublishedPort', 'PublishMode']
  leave(
    lists.ports,
    listOf(at(spec, ...lists.ports)).flatMap((each) => besides(each, 'TargetPort', known)),
  )
  for (const kind of ['secrets', 'configs'] as const) {
    leave(
      lists[kind],
      listOf(at(spec, ...lists[kind])).filter((each) => fileOf(each, kind).length === 0),
    )
  }
  if (logIn(spec) !== null) rest = put(rest, log, null)
  return recordOf(pruned(rest))
}

const unshownOfMount = (raw: unknown): readonly unknown[] =>
  mountOf(raw).length === 0
    ? [raw]
    : besides(put(recordOf(raw), ['TmpfsOptions', 'SizeBytes'], null), 'Target', [
        'Type',
        'Source',
        'ReadOnly',
        'Target',
      ])

/** Returns an item's unknown keys, along with the key that identifies the item. */
function besides(raw: unknown, id: string, known: readonly string[]): readonly Json[] {
  const more = recordOf(pruned(without(recordOf(raw), ...known)))
  return Object.keys(more).length === 0 ? [] : [{ [id]: at(raw, id), ...more }]
}

/** Recursively removes empty objects. */
function pruned(value: unknown): unknown {
  if (!isRecord(value)) return value
  const entries = Object.entries(value).flatMap(([key, each]) => {
    const kept = pruned(each)
    return kept === undefined || kept === null ? [] : [[key, kept] as const]
  })
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}
