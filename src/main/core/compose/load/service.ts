// Defines how each service key is read, merged across files and named in the Docker API. As in the CLI, an empty
// value does not override a non-empty value unless noted.
import { serviceKeys } from '../../../../shared/compose/serviceKeys.ts'
import { shellWords } from '../../../../shared/text/shellWords.ts'
import { formatDuration } from '../../../../shared/text/units.ts'
import type {
  ComposeDeploy,
  ComposeHealthcheck,
  ComposeNetworkUse,
  ComposeResources,
  ComposeService,
  ComposeUpdateConfig,
  Mapping,
  OpenMapping,
} from '../composeFile.ts'
import { ifGiven, type Json, unlessEmpty } from '../convert/converting.ts'
import { environmentOf, type EnvironmentContext } from './environmentOf.ts'
import type { Path } from './problems.ts'
import {
  flagOf,
  given,
  mappingOf,
  numberOf,
  type Reading,
  set,
  textOf,
  textOrTextsOf,
  textsOf,
} from './reading.ts'
import { at, entriesOf, itemsOf, type Tree } from './tree.ts'
import { mountsOf, networkUsesOf, objectUsesOf, portsOf } from './usesOf.ts'

interface Place {
  readonly tree: Tree | undefined
  readonly path: Path
  readonly above: Tree
  readonly reading: Reading
  readonly context: EnvironmentContext
}

type Merge<T> = (base: T | undefined, over: T | undefined) => T | undefined
interface Row<T> {
  readonly read: (place: Place) => T | undefined
  readonly merge: Merge<T>
  /** The matching Docker API field. Omitted if the conversion needs more than a rename. */
  readonly field?: string
  readonly isExact?: boolean
  /** Converts the API value to stack file syntax. */
  readonly written?: (held: unknown) => unknown
}
type Rows<T> = { readonly [K in keyof T]-?: Row<NonNullable<T[K]>> }

export function serviceOf(
  reading: Reading,
  context: EnvironmentContext,
  name: string,
  tree: Tree,
): ComposeService {
  const ignored = serviceKeys.filter((key) => key.ignored !== '' && at(tree, key.name) !== undefined)
  return {
    name,
    image: '',
    ...readRows(rows, { tree, path: ['services', name], above: tree, reading, context }),
    ignored: ignored.map((key) => key.name),
  }
}

export const mergeService = (base: ComposeService, over: ComposeService): ComposeService => ({
  name: base.name,
  image: '',
  ...mergeRows(rows, base, over),
  ignored: [...new Set([...base.ignored, ...over.ignored])],
})

function readRows<T extends object>(of: Rows<T>, { tree, path, ...rest }: Place): Partial<T> {
  const found: Partial<T> = {}
  if (tree === undefined) return found
  for (const key in of) {
    const value = of[key].read({ ...rest, tree: at(tree, key), path: [...path, key], above: tree })
    if (value !== undefined) found[key] = value
  }
  return found
}

function mergeRows<T extends object>(of: Rows<T>, base: Partial<T>, over: Partial<T>): Partial<T> {
  const found: Partial<T> = {}
  for (const key in of) {
    const value = of[key].merge(base[key] ?? undefined, over[key] ?? undefined)
    if (value !== undefined) found[key] = value
  }
  return found
}

const called = <T>(field: string, row: Row<T>): Row<T> => ({ ...row, field })
const exactly = <T>(field: string, row: Row<T>): Row<T> => ({ ...row, field, isExact: true })

/** Converts the keys that map directly to a Docker API field. */
function toEngine<T extends object>(of: Rows<T>, value: Partial<T>): Json {
  const found: Record<string, unknown> = {}
  for (const key in of) {
    const { field, isExact } = of[key]
    if (field !== undefined) Object.assign(found, (isExact ? ifGiven : unlessEmpty)(field, value[key]))
  }
  return found
}

/** The reverse of `toEngine`. Omits empty values. */
function fromEngine<T extends object>(of: Rows<T>, held: Json): Record<string, unknown> {
  const found: Record<string, unknown> = {}
  for (const key in of) {
    const { field, isExact, written = (same: unknown) => same } = of[key]
    if (field === undefined) continue
    const value = held[field] ?? undefined
    const isSaid = isExact ? value !== undefined : Object.keys(unlessEmpty(field, value)).length > 0
    if (isSaid) found[key] = written(value)
  }
  return found
}

// Merge strategies

/** The later value wins unless it is empty, 0 or false. */
const filled = <T extends string | number | boolean>(base: T | undefined, over: T | undefined) =>
  over === undefined || (base !== undefined && (over === '' || over === 0 || over === false)) ? base : over

const later = <T>(base: T | undefined, over: T | undefined): T | undefined => over ?? base

const both =
  <T>(merge: (base: T, over: T) => T): Merge<T> =>
  (base, over) =>
    base === undefined ? over : over === undefined ? base : merge(base, over)

const nonEmpty: Merge<readonly string[]> = (base, over) =>
  over === undefined || (base !== undefined && over.length === 0) ? base : over

const append = <T>(base: readonly T[] | undefined, over: readonly T[] | undefined) =>
  over === undefined || over.length === 0 ? base : [...(base ?? []), ...over]

/** The last entry for each key wins, even within the first file. The result is sorted. */
const byKey =
  <T>(keyOf: (one: T) => string, orderOf: (one: T) => string | number = keyOf): Merge<readonly T[]> =>
  (base, over) => {
    if (base === undefined) return over
    const found = new Map<string, T>()
    for (const one of [...base, ...(over ?? [])]) found.set(keyOf(one), one)
    return [...found.values()].sort((a, b) =>
      orderOf(a) < orderOf(b) ? -1 : orderOf(a) > orderOf(b) ? 1 : 0,
    )
  }

/** Unlike the other strategies, this lets an empty string override a value. */
const allOf = both(<T extends object>(base: T, over: T): T => ({ ...base, ...over }))

function mergeOpen(base: OpenMapping, over: OpenMapping): OpenMapping {
  const found: Record<string, string | null> = { ...base }
  for (const [key, value] of Object.entries(over)) {
    // Anything overrides an empty value, but an empty value never overrides a non-empty one.
    if ((found[key] ?? '') === '' || (value ?? '') !== '') set(found, key, value)
  }
  return found
}

// Rules by value type

const text: Row<string> = { read: ({ tree }) => textOf(tree), merge: filled }
const flag: Row<boolean> = { read: ({ tree }) => flagOf(tree), merge: filled }
const number: Row<number> = { read: ({ tree }) => numberOf(tree), merge: filled }
const duration: Row<number> = {
  read: ({ reading, tree, path }) => reading.duration(tree, path),
  merge: filled,
  written: (held) => (typeof held === 'number' ? formatDuration(held) : undefined),
}
const count: Row<number> = { read: ({ reading, tree, path }) => reading.count(tree, path), merge: later }
const texts: Row<readonly string[]> = { read: ({ tree }) => textsOf(tree), merge: append }
const textOrTexts: Row<readonly string[]> = { read: ({ tree }) => textOrTextsOf(tree), merge: append }
const mapping: Row<Mapping> = { read: ({ tree }) => mappingOf(tree), merge: allOf }
const command: Row<readonly string[]> = { read: commandOf, merge: nonEmpty }

const map = <T extends object>(of: Rows<T>): Row<Partial<T>> => ({
  read: (place) => (place.tree?.kind === 'map' ? readRows(of, place) : undefined),
  merge: both((base, over) => mergeRows(of, base, over)),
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
  memory: { read: ({ reading, tree, path }) => reading.size(tree, path), merge: filled },
  pids: { read: ({ reading, tree }) => reading.whole(tree), merge: filled },
  generic_resources: {
    read: ({ reading, tree }) =>
      tree?.kind === 'list' ? itemsOf(tree).map((each) => genericOf(reading, each)) : undefined,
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
    max_replicas_per_node: { ...count, merge: filled },
  }),
  endpoint_mode: text,
})

const healthcheckRows: Rows<ComposeHealthcheck> = {
  test: {
    field: 'Test',
    read: ({ tree }) => {
      const line = textOf(tree)
      return line === undefined ? textsOf(tree) : ['CMD-SHELL', line]
    },
    // Surprisingly, the CLI concatenates the commands.
    merge: append,
  },
  interval: called('Interval', duration),
  timeout: called('Timeout', duration),
  retries: called('Retries', count),
  start_period: called('StartPeriod', duration),
  start_interval: called('StartInterval', duration),
  disable: flag,
}

const rows: Rows<Omit<ComposeService, 'name' | 'ignored'>> = {
  image: text,
  entrypoint: called('Command', command),
  command: called('Args', command),
  working_dir: called('Dir', text),
  user: called('User', text),
  hostname: called('Hostname', text),
  init: exactly('Init', flag),
  tty: called('TTY', flag),
  stdin_open: called('OpenStdin', flag),
  read_only: called('ReadOnly', flag),
  stop_signal: called('StopSignal', text),
  stop_grace_period: exactly('StopGracePeriod', duration),
  sysctls: called('Sysctls', mapping),
  // `default` is implied, so it is not exported.
  isolation: { ...called('Isolation', text), written: (held) => (held === 'default' ? undefined : held) },
  cap_add: texts,
  cap_drop: texts,
  configs: {
    read: ({ reading, tree, path }) => objectUsesOf(reading, tree, path),
    merge: byKey((one) => one.source),
  },
  secrets: {
    read: ({ reading, tree, path }) => objectUsesOf(reading, tree, path),
    merge: byKey((one) => one.source),
  },
  credential_spec: map({ config: text, file: text, registry: text }),
  deploy,
  dns: textOrTexts,
  dns_search: textOrTexts,
  domainname: text,
  environment: {
    read: ({ context, above, path }) => environmentOf(context, above, path.slice(0, -1)),
    merge: both(mergeOpen),
  },
  extra_hosts: { read: ({ tree }) => hostsOf(tree), merge: append },
  healthcheck: map(healthcheckRows),
  labels: mapping,
  logging: { read: map({ driver: text, options: mapping }).read, merge: both(mergeLogging) },
  network_mode: text,
  networks: { read: ({ tree }) => networkUsesOf(tree), merge: both(mergeNetworks) },
  ports: {
    read: ({ reading, tree, path }) => portsOf(reading, tree, path),
    // Keeps one entry per published port, regardless of protocol. An unset port counts as 0.
    merge: byKey(
      (one) => String(one.published),
      (one) => one.published,
    ),
  },
  restart: text,
  tmpfs: textOrTexts,
  ulimits: { read: ulimitsOf, merge: allOf },
  volumes: {
    read: ({ reading, context, tree, path }) => mountsOf(reading, context, tree, path),
    merge: byKey((one) => one.target ?? ''),
  },
}

export const containerFields = {
  toEngine: (service: ComposeService): Json => toEngine(rows, service),
  fromEngine: (held: Json) => fromEngine(rows, held),
}
export const healthcheckFields = {
  toEngine: (check: ComposeHealthcheck): Json => toEngine(healthcheckRows, check),
  fromEngine: (held: Json) => fromEngine(healthcheckRows, held),
}

function mergeLogging(
  base: NonNullable<ComposeService['logging']>,
  over: NonNullable<ComposeService['logging']>,
) {
  const [before = '', after = ''] = [base.driver, over.driver]
  if (before !== after && before !== '' && after !== '') return over
  return {
    ...given('driver', filled(base.driver, over.driver)),
    // As in the CLI, the later file's options are lost if the first file has none.
    ...given('options', base.options && { ...base.options, ...over.options }),
  }
}

function mergeNetworks(
  base: NonNullable<ComposeService['networks']>,
  over: NonNullable<ComposeService['networks']>,
) {
  const found: Record<string, ComposeNetworkUse | null> = { ...base }
  for (const [name, use] of Object.entries(over)) {
    const before = found[name]
    if (before === undefined || before === null || use === null) set(found, name, use ?? before ?? null)
    else {
      // Aliases come from the later file, even if it has none. Driver options come from the first file.
      set(found, name, {
        ...given('aliases', use.aliases),
        ...given('driver_opts', before.driver_opts),
        ...given('ipv4_address', filled(before.ipv4_address, use.ipv4_address)),
        ...given('ipv6_address', filled(before.ipv6_address, use.ipv6_address)),
      })
    }
  }
  return found
}

function commandOf({ reading, tree, path }: Place): readonly string[] | undefined {
  const line = textOf(tree)
  if (line === undefined || tree === undefined) return textsOf(tree)
  const read = shellWords(line, { asDocker: true })
  if ('words' in read) return read.words
  reading.problems.error(
    'command',
    path,
    tree.span,
    `${String(path.at(-1))} has a quote that is not closed, or ends with a backslash.`,
    'Close the quote, or write the command as a list.',
  )
  return undefined
}

/** A list keeps its order. A mapping is sorted. */
function hostsOf(tree: Tree | undefined): readonly string[] | undefined {
  if (tree?.kind !== 'map') return textsOf(tree)
  return entriesOf(tree)
    .flatMap(({ key, value }) => {
      const address = textOf(value)
      return address === undefined ? [] : [`${key}:${address}`]
    })
    .sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))
}

function ulimitsOf({ reading, tree, path }: Place): ComposeService['ulimits'] {
  if (tree?.kind !== 'map') return undefined
  const found: Record<string, { readonly soft: number; readonly hard: number }> = {}
  for (const { key, value } of tree.entries.values()) {
    // Unlike other integer keys, ulimits do not accept 1e3 or 1.0.
    const whole = (part: Tree | undefined) =>
      part?.kind === 'leaf' && part.type === 'whole' ? reading.whole(part) : undefined
    const single = whole(value)
    const soft = single ?? whole(at(value, 'soft'))
    const hard = single ?? whole(at(value, 'hard'))
    if (soft === undefined || hard === undefined) {
      reading.problems.error(
        'type',
        [...path, key],
        value.span,
        `The limit ${key} must be a whole number or have soft and hard values.`,
        'Use a number, or both soft and hard.',
      )
    } else set(found, key, { soft, hard })
  }
  return found
}

function genericOf(reading: Reading, tree: Tree): NonNullable<ComposeResources['generic_resources']>[number] {
  const spec = at(tree, 'discrete_resource_spec')
  if (spec?.kind !== 'map') return {}
  const kind = textOf(at(spec, 'kind')) ?? ''
  return { discrete_resource_spec: { kind, value: reading.whole(at(spec, 'value')) ?? 0 } }
}
