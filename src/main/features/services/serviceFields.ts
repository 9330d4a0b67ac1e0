// Flattens a service spec into fields with stack file names and human-readable values.
import { mayBeSecret, withoutSecretParts } from '../../../shared/access/mayBeSecret.ts'
import { kinds } from '../../../shared/services/settingKinds.ts'
import { settings } from '../../../shared/services/settings.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import { preciseBytes, formatDuration } from '../../../shared/text/units.ts'
import { maskedText } from '../../../shared/storage/volumeOptions.ts'
import type { Json } from '../../core/compose/stackRequests.ts'
import {
  at,
  isRecord,
  numberOf,
  recordOf,
  textOf,
  listOf,
  stable,
  withAt,
} from '../../../shared/util/json.ts'

/** Keyed by name, such as `update_config.parallelism`. `compare` distinguishes values that display the same. */
export type Fields = ReadonlyMap<string, FieldValue>
export interface FieldValue {
  readonly shown: string
  readonly compare: string
}

type Words = (value: unknown) => string

const plain: Words = (value) =>
  typeof value === 'string' ? (value === '' ? '""' : value) : isRecord(value) ? stable(value) : String(value)
const line: Words = (value) => withoutSecretParts(shellLine(listOf(value).map(String)), hidden)
const joined: Words = (value) => listOf(value).map(plain).join(', ')
const shortImage: Words = (value) => textOf(value).replace(/(@sha256:[0-9a-f]{12})[0-9a-f]+$/, '$1…')

const C = ['TaskTemplate', 'ContainerSpec'] as const
const T = ['TaskTemplate'] as const

const shownOf = ({ kind }: (typeof settings)[keyof typeof settings]): Words =>
  kind === 'words'
    ? line
    : kind === 'texts'
      ? joined
      : kind === 'switch' || kind === 'ratio'
        ? plain
        : kinds[kind].shown

/** Spec path, stack file name and formatter. Individually editable fields come from the settings table. */
const singles: ReadonlyArray<readonly [readonly string[], string, Words]> = [
  [[...C, 'Image'], 'image', shortImage],
  [['Mode', 'Replicated', 'Replicas'], 'replicas', plain],
  [['Mode', 'ReplicatedJob', 'MaxConcurrent'], 'replicas', plain],
  [['Mode', 'ReplicatedJob', 'TotalCompletions'], 'total_completions', plain],
  ...Object.values(settings).map((row) => [row.at, row.file, shownOf(row)] as const),
  [[...C, 'OpenStdin'], 'stdin_open', plain],
  [[...C, 'Isolation'], 'isolation', plain],
  [[...C, 'Groups'], 'group_add', joined],
  [[...C, 'Hosts'], 'extra_hosts', joined],
  [[...C, 'DNSConfig', 'Search'], 'dns_search', joined],
  [[...C, 'DNSConfig', 'Options'], 'dns_opt', joined],
  [[...C, 'CapabilityAdd'], 'cap_add', joined],
  [[...C, 'CapabilityDrop'], 'cap_drop', joined],
  [[...C, 'Healthcheck', 'Test'], 'healthcheck.test', line],
  [
    [...C, 'Healthcheck', 'StartInterval'],
    'healthcheck.start_interval',
    (value) => formatDuration(numberOf(value)),
  ],
  [[...T, 'Placement', 'Constraints'], 'placement.constraints', joined],
  [[...T, 'LogDriver', 'Name'], 'logging.driver', plain],
  [[...T, 'ForceUpdate'], 'force_update', plain],
]

/** Maps with user-defined keys. Each key becomes a field. */
const maps: ReadonlyArray<readonly [readonly string[], string]> = [
  [['Labels'], 'deploy.labels'],
  [[...C, 'Labels'], 'labels'],
  [[...C, 'Sysctls'], 'sysctls'],
  [[...T, 'LogDriver', 'Options'], 'logging.options'],
]

/** Lists of named items. Each item becomes a field. */
const lists: ReadonlyArray<readonly [readonly string[], (item: Json) => readonly [string, string]]> = [
  [[...C, 'Mounts'], (item) => [`volumes.${textOf(item['Target'])}`, mountInWords(item)]],
  [[...C, 'Secrets'], (item) => [`secrets.${textOf(item['SecretName'])}`, objectUseInWords(item)]],
  [[...C, 'Configs'], (item) => [`configs.${textOf(item['ConfigName'])}`, objectUseInWords(item)]],
  [
    [...C, 'Ulimits'],
    (item) => [`ulimits.${textOf(item['Name'])}`, `${numberOf(item['Soft'])}:${numberOf(item['Hard'])}`],
  ],
  [
    [...T, 'Networks'],
    (item) => {
      const aliases = listOf(item['Aliases']).map(String)
      return [
        `networks.${textOf(item['Target'])}`,
        aliases.length === 0 ? 'attached' : `as ${aliases.join(', ')}`,
      ]
    },
  ],
  [
    ['EndpointSpec', 'Ports'],
    (item) => {
      const published = numberOf(item['PublishedPort'])
      const protocol = textOf(item['Protocol']) || 'tcp'
      const name = `ports.${published === 0 ? 'any' : published}:${numberOf(item['TargetPort'])}/${protocol}`
      return [name, textOf(item['PublishMode']) || 'ingress']
    },
  ],
  [
    [...T, 'Placement', 'Platforms'],
    (item) => [`platforms.${textOf(item['OS'])}/${textOf(item['Architecture']) || 'arm'}`, 'supported'],
  ],
  [
    [...T, 'Placement', 'Preferences'],
    (item) => [`placement.preferences.${textOf(at(item, 'Spread', 'SpreadDescriptor'))}`, 'spread'],
  ],
]

/** @param spec the result of `canonicalizeSpec` */
export function serviceFields(spec: Json): Fields {
  const fields = new Map<string, FieldValue>()
  let rest: Json = withAt(spec, ['Name'], undefined)
  const add = (name: string, shown: string, compare: string): void => {
    const known = fields.get(name)
    const both =
      known === undefined
        ? { shown, compare }
        : { shown: `${known.shown}; ${shown}`, compare: `${known.compare};${compare}` }
    fields.set(name, both)
  }
  const pull = (path: readonly string[]): unknown => {
    const value = at(rest, ...path)
    if (value !== undefined) rest = withAt(rest, path, undefined)
    return value
  }
  const mode = Object.keys(recordOf(spec['Mode']))[0] ?? 'Replicated'
  add('mode', modes[mode] ?? mode, mode)
  for (const [path, name, words] of singles) {
    const value = pull(path)
    if (value !== undefined) add(name, words(value), stable(value))
  }
  for (const [path, name] of maps) {
    for (const [key, value] of Object.entries(recordOf(pull(path)))) {
      if (key === 'com.docker.stack.namespace') continue
      add(`${name}.${key}`, mayBeSecret(key, String(value)) ? hidden : plain(value), stable(value))
    }
  }
  for (const each of listOf(pull([...C, 'Env']))) {
    const text = textOf(each)
    const equals = text.indexOf('=')
    const key = equals === -1 ? text : text.slice(0, equals)
    const value = equals === -1 ? null : text.slice(equals + 1)
    const shown = value === null ? 'unset' : mayBeSecret(key, value) ? hidden : plain(value)
    add(`environment.${key}`, shown, stable(value))
  }
  for (const [path, words] of lists) {
    for (const item of listOf(pull(path))) {
      const [name, shown] = words(recordOf(item))
      add(name, shown, stable(item))
    }
  }
  rest = withAt(rest, ['Mode'], undefined)
  for (const [path, value] of leaves(rest, '')) add(path, plain(value), stable(value))
  return fields
}

/** Displayed instead of a value that may be a password. */
export const hidden = '••••••'

const modes: Readonly<Record<string, string>> = {
  Replicated: 'replicated',
  Global: 'global',
  ReplicatedJob: 'replicated-job',
  GlobalJob: 'global-job',
}

/** Fields with no stack file name are listed under their Engine API path. */
function* leaves(value: unknown, path: string): Generator<readonly [string, unknown]> {
  if (!isRecord(value)) {
    yield [path, value]
    return
  }
  for (const [key, each] of Object.entries(value)) {
    if (isRecord(each) && Object.keys(each).length === 0) continue
    yield* leaves(each, path === '' ? key : `${path}.${key}`)
  }
}

/** For example, `volume shop_data, read-only` or `volume media (nfs :/export, addr=10.0.0.5)`. */
function mountInWords(mount: Json): string {
  const type = textOf(mount['Type']) || 'volume'
  const source = textOf(mount['Source'])
  const driver = recordOf(at(mount, 'VolumeOptions', 'DriverConfig'))
  const options = Object.entries(recordOf(driver['Options'])).map(
    ([key, value]) => `${key}=${withoutPassword(key, String(value))}`,
  )
  const name = textOf(driver['Name'])
  const made = [...(name === '' || name === 'local' ? [] : [name]), ...options]
  const size = numberOf(at(mount, 'TmpfsOptions', 'SizeBytes'))
  const part = textOf(at(mount, 'VolumeOptions', 'Subpath'))
  const propagation = textOf(at(mount, 'BindOptions', 'Propagation'))
  return [
    `${type}${source === '' ? '' : ` ${source}`}${made.length === 0 ? '' : ` (${made.join(', ')})`}`,
    ...(part === '' ? [] : [`subpath ${part}`]),
    ...(mount['ReadOnly'] === true ? ['read-only'] : []),
    ...(at(mount, 'VolumeOptions', 'NoCopy') === true ? ['nocopy'] : []),
    ...(size > 0 ? [preciseBytes(size)] : []),
    ...(propagation === '' ? [] : [propagation]),
  ].join(', ')
}

/** Mount options can contain passwords, such as `username=web,password=…`. */
const withoutPassword = (key: string, value: string): string =>
  mayBeSecret(key) ? '…' : maskedText(value).replace(/(credentials=)[^,]*/gi, '$1…')

/** Formats the target, owner and mode of a secret or config. */
function objectUseInWords(use: Json): string {
  const file = use['File']
  if (!isRecord(file)) return 'used'
  const mode = numberOf(file['Mode'])
  const owner = [textOf(file['UID']), textOf(file['GID'])].map((each) => (each === '' ? '0' : each)).join(':')
  return `${textOf(file['Name'])}, ${owner}, 0${mode.toString(8)}`
}
