// Flattens a service spec into fields. Each field has its Compose name and a human-readable value.
import { mayBeSecret, maskSecrets } from '#shared/access/mayBeSecret.ts'
import { settingKinds } from '#shared/services/settingKinds.ts'
import { settings } from '#shared/services/settings.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { formatPreciseBytes, formatDuration } from '#shared/text/units.ts'
import { maskOptionValue } from '#shared/storage/volumeOptions.ts'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import type { MountSpec } from '#shared/services/dockerSpec.ts'
import {
  getPath,
  isRecord,
  numberOf,
  recordOf,
  textOf,
  listOf,
  stableStringify,
  withPath,
} from '#shared/util/json.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'

/**
 * A service's fields by name, such as `update_config.parallelism`. In each value, `shown` is the text to
 * display and `compare` is the text used to detect changes.
 */
export type Fields = ReadonlyMap<string, FieldValue>
export interface FieldValue {
  readonly shown: string
  readonly compare: string
}

type Formatter = (value: unknown) => string

const formatPlain: Formatter = (value) =>
  typeof value === 'string'
    ? value === ''
      ? '""'
      : value
    : isRecord(value)
      ? stableStringify(value)
      : String(value)
const formatCommand: Formatter = (value) => maskSecrets(shellLine(listOf(value).map(String)), MASKED_VALUE)
const formatList: Formatter = (value) => listOf(value).map(formatPlain).join(', ')
const formatImage: Formatter = (value) => textOf(value).replace(/(@sha256:[0-9a-f]{12})[0-9a-f]+$/, '$1…')

const CONTAINER_SPEC_PATH = ['TaskTemplate', 'ContainerSpec'] as const
const TASK_TEMPLATE_PATH = ['TaskTemplate'] as const

const getFormatter = ({ kind }: (typeof settings)[keyof typeof settings]): Formatter =>
  kind === 'words'
    ? formatCommand
    : kind === 'texts'
      ? formatList
      : kind === 'switch' || kind === 'ratio'
        ? formatPlain
        : settingKinds[kind].format

/**
 * Fields with a single value. Each entry has the field's path in the spec, its Compose name and a formatter.
 * The entries for most editable fields are derived from `settings`.
 */
const scalarFields: ReadonlyArray<readonly [readonly string[], string, Formatter]> = [
  [[...CONTAINER_SPEC_PATH, 'Image'], 'image', formatImage],
  [['Mode', 'Replicated', 'Replicas'], 'replicas', formatPlain],
  [['Mode', 'ReplicatedJob', 'MaxConcurrent'], 'replicas', formatPlain],
  [['Mode', 'ReplicatedJob', 'TotalCompletions'], 'total_completions', formatPlain],
  ...Object.values(settings).map((row) => [row.at, row.file, getFormatter(row)] as const),
  [[...CONTAINER_SPEC_PATH, 'OpenStdin'], 'stdin_open', formatPlain],
  [[...CONTAINER_SPEC_PATH, 'Isolation'], 'isolation', formatPlain],
  [[...CONTAINER_SPEC_PATH, 'Groups'], 'group_add', formatList],
  [[...CONTAINER_SPEC_PATH, 'Hosts'], 'extra_hosts', formatList],
  [[...CONTAINER_SPEC_PATH, 'DNSConfig', 'Search'], 'dns_search', formatList],
  [[...CONTAINER_SPEC_PATH, 'DNSConfig', 'Options'], 'dns_opt', formatList],
  [[...CONTAINER_SPEC_PATH, 'CapabilityAdd'], 'cap_add', formatList],
  [[...CONTAINER_SPEC_PATH, 'CapabilityDrop'], 'cap_drop', formatList],
  [[...CONTAINER_SPEC_PATH, 'Healthcheck', 'Test'], 'healthcheck.test', formatCommand],
  [
    [...CONTAINER_SPEC_PATH, 'Healthcheck', 'StartInterval'],
    'healthcheck.start_interval',
    (value) => formatDuration(numberOf(value)),
  ],
  [[...TASK_TEMPLATE_PATH, 'Placement', 'Constraints'], 'placement.constraints', formatList],
  [[...TASK_TEMPLATE_PATH, 'LogDriver', 'Name'], 'logging.driver', formatPlain],
  [[...TASK_TEMPLATE_PATH, 'ForceUpdate'], 'force_update', formatPlain],
]

/** Maps with user-defined keys. Each key becomes a field. */
const mapFields: ReadonlyArray<readonly [readonly string[], string]> = [
  [['Labels'], 'deploy.labels'],
  [[...CONTAINER_SPEC_PATH, 'Labels'], 'labels'],
  [[...CONTAINER_SPEC_PATH, 'Sysctls'], 'sysctls'],
  [[...TASK_TEMPLATE_PATH, 'LogDriver', 'Options'], 'logging.options'],
]

/** Lists of named items. Each item becomes a field. */
const listFields: ReadonlyArray<readonly [readonly string[], (item: Json) => readonly [string, string]]> = [
  [[...CONTAINER_SPEC_PATH, 'Mounts'], (item) => [`volumes.${textOf(item['Target'])}`, formatMount(item)]],
  [
    [...CONTAINER_SPEC_PATH, 'Secrets'],
    (item) => [`secrets.${textOf(item['SecretName'])}`, formatObjectReference(item)],
  ],
  [
    [...CONTAINER_SPEC_PATH, 'Configs'],
    (item) => [`configs.${textOf(item['ConfigName'])}`, formatObjectReference(item)],
  ],
  [
    [...CONTAINER_SPEC_PATH, 'Ulimits'],
    (item) => [`ulimits.${textOf(item['Name'])}`, `${numberOf(item['Soft'])}:${numberOf(item['Hard'])}`],
  ],
  [
    [...TASK_TEMPLATE_PATH, 'Networks'],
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
    [...TASK_TEMPLATE_PATH, 'Placement', 'Platforms'],
    (item) => [`platforms.${textOf(item['OS'])}/${textOf(item['Architecture']) || 'arm'}`, 'supported'],
  ],
  [
    [...TASK_TEMPLATE_PATH, 'Placement', 'Preferences'],
    (item) => [`placement.preferences.${textOf(getPath(item, 'Spread', 'SpreadDescriptor'))}`, 'spread'],
  ],
]

/** @param spec the result of `canonicalizeSpec` */
export function serviceFields(spec: Json): Fields {
  const fields = new Map<string, FieldValue>()
  let rest: Json = withPath(spec, ['Name'], undefined)
  const add = (name: string, shown: string, compare: string): void => {
    const existing = fields.get(name)
    const merged =
      existing === undefined
        ? { shown, compare }
        : { shown: `${existing.shown}; ${shown}`, compare: `${existing.compare};${compare}` }
    fields.set(name, merged)
  }
  const take = (path: readonly string[]): unknown => {
    const value = getPath(rest, ...path)
    if (value !== undefined) rest = withPath(rest, path, undefined)
    return value
  }
  const mode = Object.keys(recordOf(spec['Mode']))[0] ?? 'Replicated'
  add('mode', modes[mode] ?? mode, mode)
  for (const [path, name, format] of scalarFields) {
    const value = take(path)
    if (value !== undefined) add(name, format(value), stableStringify(value))
  }
  for (const [path, name] of mapFields) {
    for (const [key, value] of Object.entries(recordOf(take(path)))) {
      if (key === STACK_LABEL) continue
      add(
        `${name}.${key}`,
        mayBeSecret(key, String(value)) ? MASKED_VALUE : formatPlain(value),
        stableStringify(value),
      )
    }
  }
  for (const each of listOf(take([...CONTAINER_SPEC_PATH, 'Env']))) {
    const text = textOf(each)
    const equals = text.indexOf('=')
    const key = equals === -1 ? text : text.slice(0, equals)
    const value = equals === -1 ? null : text.slice(equals + 1)
    const shown = value === null ? 'unset' : mayBeSecret(key, value) ? MASKED_VALUE : formatPlain(value)
    add(`environment.${key}`, shown, stableStringify(value))
  }
  for (const [path, format] of listFields) {
    for (const item of listOf(take(path))) {
      const [name, shown] = format(recordOf(item))
      add(name, shown, stableStringify(item))
    }
  }
  rest = withPath(rest, ['Mode'], undefined)
  for (const [path, value] of flattenValues(rest, '')) add(path, formatPlain(value), stableStringify(value))
  return fields
}

/** Displayed instead of a value that may be a password. */
export const MASKED_VALUE = '••••••'

const modes: Readonly<Record<string, string>> = {
  Replicated: 'replicated',
  Global: 'global',
  ReplicatedJob: 'replicated-job',
  GlobalJob: 'global-job',
}

/** Yields each nested value with its dotted path. Used for spec fields that have no Compose name. */
function* flattenValues(value: unknown, path: string): Generator<readonly [string, unknown]> {
  if (!isRecord(value)) {
    yield [path, value]
    return
  }
  for (const [key, each] of Object.entries(value)) {
    if (isRecord(each) && Object.keys(each).length === 0) continue
    yield* flattenValues(each, path === '' ? key : `${path}.${key}`)
  }
}

/** For example, `volume shop_data, read-only` or `volume media (nfs :/export, addr=10.0.0.5)`. */
function formatMount(mount: MountSpec): string {
  const type = mount.Type || 'volume'
  const source = mount.Source ?? ''
  const driver = mount.VolumeOptions?.DriverConfig
  const options = Object.entries(driver?.Options ?? {}).map(
    ([key, value]) => `${key}=${withoutPassword(key, value)}`,
  )
  const name = driver?.Name ?? ''
  const driverDetails = [...(name === '' || name === 'local' ? [] : [name]), ...options]
  const size = mount.TmpfsOptions?.SizeBytes ?? 0
  const subpath = mount.VolumeOptions?.Subpath ?? ''
  const propagation = mount.BindOptions?.Propagation ?? ''
  return [
    `${type}${source === '' ? '' : ` ${source}`}${driverDetails.length === 0 ? '' : ` (${driverDetails.join(', ')})`}`,
    ...(subpath === '' ? [] : [`subpath ${subpath}`]),
    ...(mount.ReadOnly === true ? ['read-only'] : []),
    ...(mount.VolumeOptions?.NoCopy === true ? ['nocopy'] : []),
    ...(size > 0 ? [formatPreciseBytes(size)] : []),
    ...(propagation === '' ? [] : [propagation]),
  ].join(', ')
}

/** Mount options can contain passwords, such as `username=web,password=…`. */
const withoutPassword = (key: string, value: string): string =>
  mayBeSecret(key) ? '…' : maskOptionValue(value).replace(/(credentials=)[^,]*/gi, '$1…')

/** Formats the target, owner and mode of a secret or config. */
function formatObjectReference(use: Json): string {
  const file = use['File']
  if (!isRecord(file)) return 'used'
  const mode = numberOf(file['Mode'])
  const owner = [textOf(file['UID']), textOf(file['GID'])].map((each) => (each === '' ? '0' : each)).join(':')
  return `${textOf(file['Name'])}, ${owner}, 0${mode.toString(8)}`
}
