// Defines how each service key is read, how it is merged across files, and what it is called in the Docker
// API. Merging follows the Docker CLI: for most keys, an empty value in a later file does not override an
// earlier value.
import { serviceKeys } from '#shared/compose/serviceKeys.ts'
import { shellWords } from '#shared/text/shellWords.ts'
import { formatDuration } from '#shared/text/units.ts'
import type {
  ComposeDeploy,
  ComposeHealthcheck,
  ComposeNetworkUse,
  ComposeResources,
  ComposeService,
  ComposeUpdateConfig,
  Mapping,
  NullableMapping,
} from '../composeFile.ts'
import { ifDefined, type Json, fieldIfNotEmpty } from '../convert/conversionContext.ts'
import { environmentOf, type EnvironmentContext } from './serviceEnvironment.ts'
import type { Path } from './problems.ts'
import {
  flagOf,
  optionalField,
  mappingOf,
  numberOf,
  type ValueReader,
  setOwn,
  textOf,
  textOrTextsOf,
  textsOf,
} from './valueReader.ts'
import { at, entriesOf, itemsOf, type Tree } from './yamlTree.ts'
import { mountsOf, serviceNetworksOf, objectReferencesOf, portsOf } from './serviceAttachments.ts'
import { splitComposeCommand } from './splitComposeCommand.ts'

interface ServiceContext extends EnvironmentContext {
  readonly splitsLikeCompose: boolean
}

interface ReadContext {
  readonly tree: Tree | undefined
  readonly path: Path
  readonly parent: Tree
  readonly reader: ValueReader
  readonly context: ServiceContext
}

type Merge<T> = (base: T | undefined, override: T | undefined) => T | undefined
interface FieldRule<T> {
  readonly read: (input: ReadContext) => T | undefined
  readonly merge: Merge<T>
  /**
   * The Docker API field that the value is copied to. Omitted for keys that have their own conversion code.
   */
  readonly field?: string
  readonly sendIfEmpty?: boolean
  /** Converts the API value to stack file syntax. */
  readonly format?: (apiValue: unknown) => unknown
}
type FieldRules<T> = { readonly [K in keyof T]-?: FieldRule<NonNullable<T[K]>> }

export function serviceOf(
  reader: ValueReader,
  context: ServiceContext,
  name: string,
  tree: Tree,
): ComposeService {
  const ignored = serviceKeys.filter((key) => key.ignored !== '' && at(tree, key.name) !== undefined)
  return {
    name,
    image: '',
    ...readFields(serviceRules, { tree, path: ['services', name], parent: tree, reader, context }),
    ignored: ignored.map((key) => key.name),
  }
}

export const mergeService = (base: ComposeService, override: ComposeService): ComposeService => ({
  name: base.name,
  image: '',
  ...mergeFields(serviceRules, base, override),
  ignored: [...new Set([...base.ignored, ...override.ignored])],
})

function readFields<T extends object>(
  rules: FieldRules<T>,
  { tree, path, ...rest }: ReadContext,
): Partial<T> {
  const result: Partial<T> = {}
  if (tree === undefined) return result
  for (const key in rules) {
    const value = rules[key].read({ ...rest, tree: at(tree, key), path: [...path, key], parent: tree })
    if (value !== undefined) result[key] = value
  }
  return result
}

function mergeFields<T extends object>(
  rules: FieldRules<T>,
  base: Partial<T>,
  override: Partial<T>,
): Partial<T> {
  const result: Partial<T> = {}
  for (const key in rules) {
    const value = rules[key].merge(base[key] ?? undefined, override[key] ?? undefined)
    if (value !== undefined) result[key] = value
  }
  return result
}

const apiField = <T>(field: string, rule: FieldRule<T>): FieldRule<T> => ({ ...rule, field })
const apiFieldEvenIfEmpty = <T>(field: string, rule: FieldRule<T>): FieldRule<T> => ({
  ...rule,
  field,
  sendIfEmpty: true,
})

/** Converts the keys that map directly to a Docker API field. */
function toEngine<T extends object>(rules: FieldRules<T>, value: Partial<T>): Json {
  const result: Record<string, unknown> = {}
  for (const key in rules) {
    const { field, sendIfEmpty } = rules[key]
    if (field !== undefined)
      Object.assign(result, (sendIfEmpty ? ifDefined : fieldIfNotEmpty)(field, value[key]))
  }
  return result
}

/** The reverse of `toEngine`. Omits empty values. */
function fromEngine<T extends object>(rules: FieldRules<T>, apiValue: Json): Record<string, unknown> {
  const result: Record<string, unknown> = {}
  for (const key in rules) {
    const { field, sendIfEmpty, format = (same: unknown) => same } = rules[key]
    if (field === undefined) continue
    const value = apiValue[field] ?? undefined
    const isSet = sendIfEmpty ? value !== undefined : Object.keys(fieldIfNotEmpty(field, value)).length > 0
    if (isSet) result[key] = format(value)
  }
  return result
}

// Merge strategies

/** A later value that is empty, 0 or false does not override the earlier value. */
const lastNonEmpty = <T extends string | number | boolean>(base: T | undefined, override: T | undefined) =>
  override === undefined || (base !== undefined && (override === '' || override === 0 || override === false))
    ? base
    : override

const lastDefined = <T>(base: T | undefined, override: T | undefined): T | undefined => override ?? base

const mergeIfBoth =
  <T>(merge: (base: T, override: T) => T): Merge<T> =>
  (base, override) =>
    base === undefined ? override : override === undefined ? base : merge(base, override)

const lastNonEmptyList: Merge<readonly string[]> = (base, override) =>
  override === undefined || (base !== undefined && override.length === 0) ? base : override

const append = <T>(base: readonly T[] | undefined, override: readonly T[] | undefined) =>
  override === undefined || override.length === 0 ? base : [...(base ?? []), ...override]

/**
 * Merges two lists and sorts the result. If entries have the same key, the last one wins. This also applies
 * to duplicates within the first file.
 */
const mergeByKey =
  <T>(keyOf: (item: T) => string, orderOf: (item: T) => string | number = keyOf): Merge<readonly T[]> =>
  (base, override) => {
    if (base === undefined) return override
    const result = new Map<string, T>()
    for (const item of [...base, ...(override ?? [])]) result.set(keyOf(item), item)
    return [...result.values()].sort((a, b) =>
      orderOf(a) < orderOf(b) ? -1 : orderOf(a) > orderOf(b) ? 1 : 0,
    )
  }

/** Merges two mappings key by key. A later value always wins, even if it is an empty string. */
const mergeShallow = mergeIfBoth(<T extends object>(base: T, override: T): T => ({ ...base, ...override }))

function mergeEnvironment(base: NullableMapping, override: NullableMapping): NullableMapping {
  const result: Record<string, string | null> = { ...base }
  for (const [key, value] of Object.entries(override)) {
    // An empty value never overwrites a non-empty one.
    if ((result[key] ?? '') === '' || (value ?? '') !== '') setOwn(result, key, value)
  }
  return result
}

// Rules by value type

const text: FieldRule<string> = { read: ({ tree }) => textOf(tree), merge: lastNonEmpty }
const flag: FieldRule<boolean> = { read: ({ tree }) => flagOf(tree), merge: lastNonEmpty }
const number: FieldRule<number> = { read: ({ tree }) => numberOf(tree), merge: lastNonEmpty }
const duration: FieldRule<number> = {
  read: ({ reader, tree, path }) => reader.duration(tree, path),
  merge: lastNonEmpty,
  format: (apiValue) => (typeof apiValue === 'number' ? formatDuration(apiValue) : undefined),
}
const count: FieldRule<number> = {
  read: ({ reader, tree, path }) => reader.count(tree, path),
  merge: lastDefined,
}
const texts: FieldRule<readonly string[]> = { read: ({ tree }) => textsOf(tree), merge: append }
const textOrTexts: FieldRule<readonly string[]> = { read: ({ tree }) => textOrTextsOf(tree), merge: append }
const mapping: FieldRule<Mapping> = { read: ({ tree }) => mappingOf(tree), merge: mergeShallow }
const command: FieldRule<readonly string[]> = { read: commandOf, merge: lastNonEmptyList }

const map = <T extends object>(rules: FieldRules<T>): FieldRule<Partial<T>> => ({
  read: (input) => (input.tree?.kind === 'map' ? readFields(rules, input) : undefined),
  merge: mergeIfBoth((base, override) => mergeFields(rules, base, override)),
})

const updateConfig = map<ComposeUpdateConfig>({
  parallelism: count,
  delay: duration,
  failure_action: text,
  monitor: duration,
  max_failure_ratio: number,
  order: text,
})

const resources = map<ComposeResources>({
  cpus: text,
  memory: { read: ({ reader, tree, path }) => reader.size(tree, path), merge: lastNonEmpty },
  pids: { read: ({ reader, tree }) => reader.integer(tree), merge: lastNonEmpty },
  generic_resources: {
    read: ({ reader, tree }) =>
      tree?.kind === 'list' ? itemsOf(tree).map((each) => readGenericResource(reader, each)) : undefined,
    merge: append,
  },
})

const deploy = map<ComposeDeploy>({
  mode: text,
  replicas: count,
  labels: mapping,
  update_config: updateConfig,
  rollback_config: updateConfig,
  resources: map({ limits: resources, reservations: resources }),
  restart_policy: map({ condition: text, delay: duration, max_attempts: count, window: duration }),
  placement: map<NonNullable<ComposeDeploy['placement']>>({
    constraints: texts,
    preferences: {
      read: ({ tree }) =>
        tree?.kind === 'list'
          ? tree.items.map((each) => ({ spread: textOf(at(each, 'spread')) ?? '' }))
          : undefined,
      merge: append,
    },
    max_replicas_per_node: { ...count, merge: lastNonEmpty },
  }),
  endpoint_mode: text,
})

const healthcheckRules: FieldRules<ComposeHealthcheck> = {
  test: {
    field: 'Test',
    read: ({ tree }) => {
      const line = textOf(tree)
      return line === undefined ? textsOf(tree) : ['CMD-SHELL', line]
    },
    // Surprisingly, the CLI concatenates the health check commands when it merges two files.
    merge: append,
  },
  interval: apiField('Interval', duration),
  timeout: apiField('Timeout', duration),
  retries: apiField('Retries', count),
  start_period: apiField('StartPeriod', duration),
  start_interval: apiField('StartInterval', duration),
  disable: flag,
}

const serviceRules: FieldRules<Omit<ComposeService, 'name' | 'ignored'>> = {
  image: text,
  entrypoint: apiField('Command', command),
  command: apiField('Args', command),
  working_dir: apiField('Dir', text),
  user: apiField('User', text),
  hostname: apiField('Hostname', text),
  init: apiFieldEvenIfEmpty('Init', flag),
  tty: apiField('TTY', flag),
  stdin_open: apiField('OpenStdin', flag),
  read_only: apiField('ReadOnly', flag),
  stop_signal: apiField('StopSignal', text),
  stop_grace_period: apiFieldEvenIfEmpty('StopGracePeriod', duration),
  sysctls: apiField('Sysctls', mapping),
  // `isolation: default` is the same as no value, so it is omitted from exported stack files.
  isolation: {
    ...apiField('Isolation', text),
    format: (apiValue) => (apiValue === 'default' ? undefined : apiValue),
  },
  cap_add: texts,
  cap_drop: texts,
  configs: {
    read: ({ reader, tree, path }) => objectReferencesOf(reader, tree, path),
    merge: mergeByKey((item) => item.source),
  },
  secrets: {
    read: ({ reader, tree, path }) => objectReferencesOf(reader, tree, path),
    merge: mergeByKey((item) => item.source),
  },
  credential_spec: map({ config: text, file: text, registry: text }),
  deploy,
  dns: textOrTexts,
  dns_search: textOrTexts,
  domainname: text,
  environment: {
    read: ({ context, parent, path }) => environmentOf(context, parent, path.slice(0, -1)),
    merge: mergeIfBoth(mergeEnvironment),
  },
  extra_hosts: { read: ({ tree }) => hostsOf(tree), merge: append },
  healthcheck: map(healthcheckRules),
  labels: mapping,
  logging: { read: map({ driver: text, options: mapping }).read, merge: mergeIfBoth(mergeLogging) },
  network_mode: text,
  networks: { read: ({ tree }) => serviceNetworksOf(tree), merge: mergeIfBoth(mergeNetworks) },
  ports: {
    read: ({ reader, tree, path }) => portsOf(reader, tree, path),
    // As in the Docker CLI, merging keeps one entry per published port, even if the protocols differ. Entries
    // without a published port all count as port 0.
    merge: mergeByKey(
      (item) => String(item.published),
      (item) => item.published,
    ),
  },
  restart: text,
  security_opt: {
    read: ({ context, tree }) => (context.followsCompose ? textsOf(tree) : undefined),
    merge: append,
  },
  tmpfs: textOrTexts,
  ulimits: { read: ulimitsOf, merge: mergeShallow },
  volumes: {
    read: ({ reader, context, tree, path }) => mountsOf(reader, context, tree, path),
    merge: mergeByKey((item) => item.target ?? ''),
  },
}

export const containerFields = {
  toEngine: (service: ComposeService): Json => toEngine(serviceRules, service),
  fromEngine: (apiValue: Json) => fromEngine(serviceRules, apiValue),
}
export const healthcheckFields = {
  toEngine: (check: ComposeHealthcheck): Json => toEngine(healthcheckRules, check),
  fromEngine: (apiValue: Json) => fromEngine(healthcheckRules, apiValue),
}

function mergeLogging(
  base: NonNullable<ComposeService['logging']>,
  override: NonNullable<ComposeService['logging']>,
) {
  const [before = '', after = ''] = [base.driver, override.driver]
  if (before !== after && before !== '' && after !== '') return override
  return {
    ...optionalField('driver', lastNonEmpty(base.driver, override.driver)),
    // As in the CLI, the later file's options are lost if the first file has none.
    ...optionalField('options', base.options && { ...base.options, ...override.options }),
  }
}

function mergeNetworks(
  base: NonNullable<ComposeService['networks']>,
  override: NonNullable<ComposeService['networks']>,
) {
  const result: Record<string, ComposeNetworkUse | null> = { ...base }
  for (const [name, use] of Object.entries(override)) {
    const before = result[name]
    if (before === undefined || before === null || use === null) setOwn(result, name, use ?? before ?? null)
    else {
      // The aliases always come from `override`, even if it defines none. Driver options come from `base`.
      setOwn(result, name, {
        ...optionalField('aliases', use.aliases),
        ...optionalField('driver_opts', before.driver_opts),
        ...optionalField('ipv4_address', lastNonEmpty(before.ipv4_address, use.ipv4_address)),
        ...optionalField('ipv6_address', lastNonEmpty(before.ipv6_address, use.ipv6_address)),
      })
    }
  }
  return result
}

function commandOf({ reader, tree, path, context }: ReadContext): readonly string[] | undefined {
  const line = textOf(tree)
  if (line === undefined || tree === undefined) return textsOf(tree)
  const split = context.splitsLikeCompose ? splitComposeCommand(line) : null
  if (split?.operator !== undefined)
    reader.problems.warning(
      'commandOperator',
      path,
      tree.span,
      `As in Compose, the ${String(path.at(-1))} of ${String(path.at(-2))} ends at the first unquoted “${split.operator}”.`,
      'To use shell syntax, write sh -c "COMMAND". Otherwise, put the argument in quotes.',
    )
  // Compose also rejects unquoted parentheses, which are harmless without a shell.
  const read = split ?? shellWords(line, { asDocker: true })
  if ('words' in read) return read.words
  reader.problems.error(
    'command',
    path,
    tree.span,
    `${String(path.at(-1))} has an unclosed quote or ends with a backslash.`,
    'Close the quote, or write the command as a list.',
  )
  return undefined
}

/** Hosts written as a YAML list keep their order. Hosts written as a mapping are sorted. */
function hostsOf(tree: Tree | undefined): readonly string[] | undefined {
  if (tree?.kind !== 'map') return textsOf(tree)
  return entriesOf(tree)
    .flatMap(({ key, value }) => {
      const address = textOf(value)
      return address === undefined ? [] : [`${key}:${address}`]
    })
    .sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))
}

function ulimitsOf({ reader, tree, path }: ReadContext): ComposeService['ulimits'] {
  if (tree?.kind !== 'map') return undefined
  const result: Record<string, { readonly soft: number; readonly hard: number }> = {}
  for (const { key, value } of tree.entries.values()) {
    // Unlike other integer keys, ulimits do not accept 1e3 or 1.0.
    const readInteger = (part: Tree | undefined) =>
      part?.kind === 'leaf' && part.type === 'whole' ? reader.integer(part) : undefined
    const single = readInteger(value)
    const soft = single ?? readInteger(at(value, 'soft'))
    const hard = single ?? readInteger(at(value, 'hard'))
    if (soft === undefined || hard === undefined) {
      reader.problems.error(
        'type',
        [...path, key],
        value.span,
        `The ulimit “${key}” must be a whole number or have soft and hard values.`,
        'Use a number, or set both the soft and hard limits.',
      )
    } else setOwn(result, key, { soft, hard })
  }
  return result
}

function readGenericResource(
  reader: ValueReader,
  tree: Tree,
): NonNullable<ComposeResources['generic_resources']>[number] {
  const spec = at(tree, 'discrete_resource_spec')
  if (spec?.kind !== 'map') return {}
  const kind = textOf(at(spec, 'kind')) ?? ''
  return { discrete_resource_spec: { kind, value: reader.integer(at(spec, 'value')) ?? 0 } }
}
