// Reads and changes individual settings in a Docker API service spec, leaving the rest of the spec untouched.
import { mountsOf, type MountSpec, type PortSpec, type ServiceSpec } from './dockerSpec.ts'
import {
  getPath,
  isRecord,
  listOf,
  numberOf,
  recordOf,
  stableStringify,
  textOf,
  withPath,
  type Json,
} from '../util/json.ts'
import type {
  FileSetting,
  LogSetting,
  MountSetting,
  PairField,
  PortSetting,
  ServiceChange,
  SettingField,
} from './serviceChange.ts'
import { isSingleField, settings, type SingleField } from './settings.ts'

const container = ['TaskTemplate', 'ContainerSpec'] as const
const task = ['TaskTemplate'] as const
const listPaths = {
  networks: [...task, 'Networks'],
  spreadOver: [...task, 'Placement', 'Preferences'],
  ports: ['EndpointSpec', 'Ports'],
  mounts: [...container, 'Mounts'],
  secrets: [...container, 'Secrets'],
  configs: [...container, 'Configs'],
} as const
const pairPaths = {
  env: [...container, 'Env'],
  labels: ['Labels'],
  containerLabels: [...container, 'Labels'],
} as const
const logPath = [...task, 'LogDriver'] as const

/**
 * Spec paths of settings that are not in the `settings` table. Their values are read and written without
 * conversion.
 */
const others = {
  image: [...container, 'Image'],
  replicas: ['Mode', 'Replicated', 'Replicas'],
  constraints: [...task, 'Placement', 'Constraints'],
  'healthcheck.test': [...container, 'Healthcheck', 'Test'],
} as const
const pathOf = (field: SingleField | keyof typeof others): readonly string[] =>
  isSingleField(field) ? settings[field].at : others[field]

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

const listPorts = (spec: ServiceSpec): readonly PortSpec[] => spec.EndpointSpec?.Ports ?? []

export const readPorts = (spec: ServiceSpec): PortSetting[] => listPorts(spec).flatMap(portOf)
export const readMounts = (spec: ServiceSpec): MountSetting[] => mountsOf(spec).flatMap(mountOf)
export const readSpecFiles = (spec: Json, kind: 'secrets' | 'configs'): FileSetting[] =>
  listOf(getPath(spec, ...listPaths[kind])).flatMap((each) => fileOf(each, kind))
export const readSpecNetworks = (spec: Json, { networks }: SpecNames): string[] =>
  listOf(getPath(spec, ...listPaths.networks)).map((each) => networkOf(each, networks))
export const readLogSetting = (spec: ServiceSpec): LogSetting | null => {
  const { Name, Options } = spec.TaskTemplate?.LogDriver ?? {}
  return Name ? { driver: Name, options: toStringRecord(Options) } : null
}

/** Returns environment variables or labels in spec order. Variables that have no `=` are omitted. */
export function readSpecPairs(spec: Json, field: PairField): Array<readonly [name: string, value: string]> {
  const value = getPath(spec, ...pairPaths[field])
  if (field !== 'env') return Object.entries(toStringRecord(value))
  const lines = listOf(value).flatMap((each) => {
    const [, name, rest] = /^([^=]+)=(.*)$/s.exec(textOf(each)) ?? []
    return name === undefined || rest === undefined ? [] : [[name, rest] as const]
  })
  // If a variable is set twice, the last value wins.
  return [...new Map(lines)]
}

/** Returns a field's value in the form that `ServiceChange` uses, or null if it is not set. */
export function readSetting(
  spec: Json,
  { field, name }: { readonly field: SettingField; readonly name?: string },
  names: SpecNames,
): unknown {
  switch (field) {
    case 'env':
    case 'labels':
    case 'containerLabels':
      return readSpecPairs(spec, field).find(([each]) => each === name)?.[1] ?? null
    case 'networks':
      return readSpecNetworks(spec, names)
    case 'spreadOver':
      return listOf(getPath(spec, ...listPaths.spreadOver)).map(spreadOf)
    case 'ports':
      return readPorts(spec)
    case 'mounts':
      return readMounts(spec)
    case 'secrets':
    case 'configs':
      return readSpecFiles(spec, field)
    case 'logging':
      return readLogSetting(spec)
    default:
      return getPath(spec, ...pathOf(field)) ?? null
  }
}

/**
 * Compares two values of a setting. For most settings, an empty value equals an unset value. For environment
 * variables and labels, the two are different.
 */
export const isSameSetting = (
  { field }: { readonly field: SettingField },
  one: unknown,
  other: unknown,
): boolean =>
  field === 'env' || field === 'labels' || field === 'containerLabels'
    ? (one ?? null) === (other ?? null)
    : isSameValue(one, other)

/** Treats '', 0, false and [] as equal to an unset value, as Docker does for most settings. */
export const isSameValue = (one: unknown, other: unknown): boolean => normalize(one) === normalize(other)

function normalize(value: unknown): string {
  if (value === undefined || value === '' || value === 0 || value === false) return 'null'
  if (!Array.isArray(value)) return stableStringify(value)
  return value.length === 0
    ? 'null'
    : stableStringify(
        value.map((each: unknown) =>
          isRecord(each) ? without(each, 'was', ...(each['noCopy'] === true ? [] : ['noCopy'])) : each,
        ),
      )
}

export function withSetting(spec: Json, change: ServiceChange, names: SpecNames): Json {
  const setList = (field: keyof typeof listPaths, items: readonly unknown[]): Json =>
    put(spec, listPaths[field], items.length === 0 ? null : items)
  switch (change.field) {
    case 'env':
      return put(
        spec,
        pairPaths.env,
        withVariable(listOf(getPath(spec, ...pairPaths.env)), change.name, change.to),
      )
    case 'labels':
    case 'containerLabels': {
      const labels = recordOf(getPath(spec, ...pairPaths[change.field]))
      const after =
        change.to === null ? without(labels, change.name) : { ...labels, [change.name]: change.to }
      return put(spec, pairPaths[change.field], after)
    }
    case 'networks': {
      const current = listOf(getPath(spec, ...listPaths.networks))
      const toRaw = (name: string): unknown =>
        current.find((each) => networkOf(each, names.networks) === name) ?? {
          Target: idOf(names.networks, name),
        }
      return setList('networks', (change.to ?? []).map(toRaw))
    }
    case 'spreadOver':
      return setList(
        'spreadOver',
        (change.to ?? []).map((each) => ({ Spread: { SpreadDescriptor: each } })),
      )
    case 'ports':
      return setList('ports', mergeItems(listPorts(spec), portOf, change.to ?? [], rawPort))
    case 'mounts': {
      const current = mountsOf(spec)
      const toRaw = (mount: MountSetting): Json => {
        const originalMount = current.find((each) => mount.was !== undefined && each.Target === mount.was)
        return rawMount(originalMount ?? {}, mount)
      }
      const desired = change.to ?? []
      const merged = mergeItems(current, (raw) => withoutNoCopy(mountOf(raw)), withoutNoCopy(desired), toRaw)
      const applyNoCopy = (raw: MountSpec): MountSpec => {
        const mount = desired.find(({ target }) => target === raw.Target)
        if (mount?.type !== 'volume' || mount.noCopy === undefined) return raw
        return put(raw, ['VolumeOptions', 'NoCopy'], mount.noCopy || null)
      }
      return setList('mounts', merged.map(applyNoCopy))
    }
    case 'secrets':
    case 'configs': {
      const kind = change.field
      const current = listOf(getPath(spec, ...listPaths[kind]))
      const toRaw = (file: FileSetting): Json => rawFile(kind, file, idOf(names[kind], file.name))
      return setList(
        kind,
        mergeItems(current, (each) => fileOf(each, kind), change.to ?? [], toRaw),
      )
    }
    case 'logging': {
      if (change.to === null) return put(spec, logPath, null)
      return put(spec, logPath, {
        ...recordOf(getPath(spec, ...logPath)),
        Name: change.to.driver,
        Options: change.to.options,
      })
    }
    default:
      return put(spec, pathOf(change.field), isEmpty(change.to) ? null : change.to)
  }
}

const isEmpty = (value: unknown): boolean => value === '' || (Array.isArray(value) && value.length === 0)

/** @param value null deletes the field */
function put(spec: Json, path: readonly string[], value: unknown): Json {
  if (value === null) return getPath(spec, ...path) === undefined ? spec : deletePath(spec, path)
  const [first = ''] = path
  // Start a new update or rollback policy with Parallelism: 1, which is what Docker uses without a policy.
  // Omitting the field would make Docker replace all tasks at once.
  const isNewPolicy = (first === 'UpdateConfig' || first === 'RollbackConfig') && !isRecord(spec[first])
  return withPath(isNewPolicy ? { ...spec, [first]: { Parallelism: 1 } } : spec, path, value)
}

/**
 * Deletes a value, and then any parent objects that became empty. Empty parents must not remain, because
 * Docker treats an empty update or rollback policy differently from a missing one.
 */
function deletePath(spec: Json, path: readonly string[]): Json {
  const after = withPath(spec, path, undefined)
  const parent = path.slice(0, -1)
  const isEmptied = parent.length > 0 && Object.keys(recordOf(getPath(after, ...parent))).length === 0
  return isEmptied ? deletePath(after, parent) : after
}

function withVariable(
  lines: readonly unknown[],
  name: string,
  value: string | null,
): readonly unknown[] | null {
  const matches = (line: unknown): boolean => textOf(line).startsWith(`${name}=`)
  if (value === null) {
    const others = lines.filter((line) => !matches(line))
    return others.length === 0 ? null : others
  }
  const index = lines.findLastIndex(matches)
  return index === -1 ? [...lines, `${name}=${value}`] : lines.with(index, `${name}=${value}`)
}

/**
 * Converts the desired items to a list for the spec. Unchanged items keep their original JSON, so that fields
 * unknown to Swarmdeck are not lost. Items that `read` cannot parse also stay in the list.
 */
function mergeItems<Raw, Item extends object>(
  current: readonly Raw[],
  read: (raw: Raw) => readonly Item[],
  desired: readonly Item[],
  make: (item: Item) => Json,
): Array<Raw | Json> {
  const unparsed = current.filter((raw) => read(raw).length === 0)
  const matches = (item: Item) => (raw: Raw) => {
    const [known] = read(raw)
    return known !== undefined && isSameValue([known], [item])
  }
  return [...unparsed, ...desired.map((item) => current.find(matches(item)) ?? make(item))]
}

function portOf(raw: PortSpec): PortSetting[] {
  const protocol = raw.Protocol?.toLowerCase()
  return [
    {
      published: raw.PublishedPort || null,
      target: raw.TargetPort ?? 0,
      protocol: protocol === 'udp' || protocol === 'sctp' ? protocol : 'tcp',
      mode: raw.PublishMode === 'host' ? 'host' : 'ingress',
    },
  ]
}
const rawPort = ({ published, target, protocol, mode }: PortSetting): Json => ({
  Protocol: protocol,
  TargetPort: target,
  ...(published === null ? {} : { PublishedPort: published }),
  PublishMode: mode,
})

/** Returns an empty list for mount types that the service form does not support, such as cluster volumes. */
function mountOf(raw: MountSpec): MountSetting[] {
  const type = raw.Type || 'volume'
  if (type !== 'volume' && type !== 'bind' && type !== 'tmpfs') return []
  return [
    {
      type,
      source: raw.Source ?? '',
      target: raw.Target ?? '',
      readOnly: raw.ReadOnly === true,
      ...(raw.VolumeOptions?.NoCopy === true ? { noCopy: true } : {}),
      sizeBytes: raw.TmpfsOptions?.SizeBytes || null,
    },
  ]
}

/** A client that omits `noCopy` still refers to the same mounts. */
export const withoutNoCopy = (mounts: readonly MountSetting[]): MountSetting[] =>
  mounts.map((mount) => ({ ...mount, noCopy: undefined }))

const optionKeys = { volume: 'VolumeOptions', bind: 'BindOptions', tmpfs: 'TmpfsOptions' } as const

/** @param originalMount the mount before the edit. Options that do not apply to the new type are dropped. */
function rawMount(originalMount: Json, { type, source, target, readOnly, sizeBytes }: MountSetting): Json {
  const key = optionKeys[type]
  const others = without(originalMount, 'Type', 'Source', 'ReadOnly', ...Object.values(optionKeys))
  const preserved = without(recordOf(originalMount[key]), 'SizeBytes')
  const options = type === 'tmpfs' && sizeBytes !== null ? { ...preserved, SizeBytes: sizeBytes } : preserved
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
  const file = getPath(raw, 'File')
  if (!isRecord(file)) return []
  return [
    {
      name: textOf(getPath(raw, kind === 'secrets' ? 'SecretName' : 'ConfigName')),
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
  const id = textOf(getPath(raw, 'Target'))
  return networks.find((each) => each.id === id)?.name ?? id
}
const spreadOf = (raw: unknown): string => textOf(getPath(raw, 'Spread', 'SpreadDescriptor'))
const idOf = (named: readonly Named[], name: string): string =>
  named.find((each) => each.name === name)?.id ?? name

const toStringRecord = (value: unknown): Record<string, string> =>
  Object.fromEntries(Object.entries(recordOf(value)).map(([key, each]) => [key, textOf(each)]))

const without = (record: Json, ...keys: readonly string[]): Json =>
  Object.fromEntries(Object.entries(record).filter(([key]) => !keys.includes(key)))

/**
 * Returns the parts of the spec that cannot be edited in Swarmdeck. Editing a service leaves them unchanged.
 */
export function getUneditableFields(spec: Json): Json {
  let rest: Json = without(spec, 'Name', 'Labels')
  for (const path of [
    ...Object.values(settings).map((row) => row.at),
    ...Object.values(others),
    listPaths.networks,
    listPaths.spreadOver,
    listPaths.ports,
    pairPaths.containerLabels,
  ]) {
    rest = put(rest, path, null)
  }
  const retain = (path: readonly string[], preserved: readonly unknown[]): void => {
    rest = put(rest, path, preserved.length === 0 ? null : preserved)
  }
  retain(
    pairPaths.env,
    listOf(getPath(spec, ...pairPaths.env)).filter((line) => !/^[^=]+=/.test(textOf(line))),
  )
  retain(listPaths.mounts, mountsOf(spec).flatMap(getUneditableMountFields))
  const network = listOf(getPath(spec, ...listPaths.networks)).flatMap((each) =>
    getExtraFields(each, 'Target', ['Target']),
  )
  retain(listPaths.networks, network)
  const known = ['Protocol', 'TargetPort', 'PublishedPort', 'PublishMode']
  retain(
    listPaths.ports,
    listPorts(spec).flatMap((each) => getExtraFields(each, 'TargetPort', known)),
  )
  for (const kind of ['secrets', 'configs'] as const) {
    retain(
      listPaths[kind],
      listOf(getPath(spec, ...listPaths[kind])).filter((each) => fileOf(each, kind).length === 0),
    )
  }
  if (readLogSetting(spec) !== null) rest = put(rest, logPath, null)
  return recordOf(pruneEmpty(rest))
}

const getUneditableMountFields = (raw: MountSpec): readonly unknown[] =>
  mountOf(raw).length === 0
    ? [raw]
    : getExtraFields(
        put(put(raw, ['VolumeOptions', 'NoCopy'], null), ['TmpfsOptions', 'SizeBytes'], null),
        'Target',
        ['Type', 'Source', 'ReadOnly', 'Target'],
      )

/**
 * Returns an item's unknown fields, along with the field that identifies the item. `id` is that field's name.
 */
function getExtraFields(raw: unknown, id: string, known: readonly string[]): readonly Json[] {
  const more = recordOf(pruneEmpty(without(recordOf(raw), ...known)))
  return Object.keys(more).length === 0 ? [] : [{ [id]: getPath(raw, id), ...more }]
}

/** Recursively removes empty objects. */
function pruneEmpty(value: unknown): unknown {
  if (!isRecord(value)) return value
  const entries = Object.entries(value).flatMap(([key, each]) => {
    const preserved = pruneEmpty(each)
    return preserved === undefined || preserved === null ? [] : [[key, preserved] as const]
  })
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}
