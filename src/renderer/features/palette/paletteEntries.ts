// Builds the palette's results for a query: objects in all connected clusters, and actions on them.
import { offers, getAffectedResources, type ActionInput } from '../../../shared/actions/index.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { TerminalTarget } from '../../../shared/model/terminal.ts'
import { address } from '../../api/addresses.ts'
import type { ClusterSnapshot } from '../../api/cluster.ts'
import { nodeStatus, serviceStatus, type Status } from '../../ui/status.ts'
import { commandKey } from '../frame/shortcuts.ts'
import {
  isMistyped,
  findFuzzyMatches,
  MAX_RESULTS,
  findMatches,
  type Searchable,
  type SearchMatch,
} from './search.ts'
import { pageButtons } from './pageButtons.ts'
import { canOpenPage } from '../people/useStackScope.ts'

export type PaletteEffect =
  | { readonly kind: 'open'; readonly to: string }
  /** Opens a page and presses a button there. */
  | { readonly kind: 'press'; readonly to: string; readonly button: string }
  | { readonly kind: 'act'; readonly connectionId: string; readonly action: ActionInput }
  | { readonly kind: 'command'; readonly command: PaletteCommand }
  | { readonly kind: 'terminal'; readonly connectionId: string; readonly target: TerminalTarget }
  /** Starts the setup wizard. It adds nodes to the given cluster, or creates a swarm if `connectionId` is null. */
  | { readonly kind: 'setUp'; readonly connectionId: string | null }

export type PaletteCommand = 'demo' | 'add' | 'schemeAuto' | 'schemeLight' | 'schemeDark'

export interface PaletteEntry {
  readonly id: string
  readonly group: string
  readonly label: string
  /** Secondary text, usually the cluster name. */
  readonly note: string
  readonly status: Status | null
  readonly effect: PaletteEffect
  /** The equivalent keyboard shortcut. */
  readonly keys?: readonly string[]
}

export type PaletteClusterState = Pick<
  ClusterSnapshot,
  'connection' | 'info' | 'nodes' | 'services' | 'networks' | 'tasksByNode' | 'tasksByService' | 'problem'
>

/** The names of the secrets, configs and volumes in the current cluster. They are not part of the cluster state. */
export interface ExtraObjectNames {
  readonly secrets: readonly string[]
  readonly configs: readonly string[]
  readonly volumes: readonly string[]
}

const actionsGroup = 'Actions'
const terminalsGroup = 'Terminals'

/** Breaks ties between groups that match equally well. */
const groupOrder: readonly string[] = [
  actionsGroup,
  terminalsGroup,
  'Services',
  'Nodes',
  'Stacks',
  'Tasks',
  'Secrets',
  'Configs',
  'Volumes',
  'Networks',
  'Pages',
  'Clusters',
  'Swarmdeck',
]

/** Ranks matches in other clusters below all matches in the current one. */
const OTHER_CLUSTER_PENALTY = 10

/**
 * @param query the search text. It may combine a verb and a target, as in `sca shop` or `shop restart`.
 * @param at the ID of the current cluster. Results from this cluster come first.
 */
export function paletteEntries(
  states: readonly PaletteClusterState[],
  connections: readonly Connection[],
  query: string,
  at: string | null,
  extraNames: ExtraObjectNames = { secrets: [], configs: [], volumes: [] },
): readonly PaletteEntry[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean)
  const ordered = states.toSorted((a, b) => Number(a.connection.id !== at) - Number(b.connection.id !== at))
  const current = ordered.find(({ connection }) => connection.id === at)
  const groups = new Map<string, { readonly entry: PaletteEntry; readonly distance: number }[]>()
  /** Ranks by cluster first, then by match quality. */
  const addEntryFor =
    ({ connection }: PaletteClusterState): AddEntry =>
    (entry, distance) =>
      offer(entry, distance + (connection.id === at ? 0 : OTHER_CLUSTER_PENALTY))
  const stacks = connections[0]?.stacks
  const offer: AddEntry = (entry, distance) => {
    if (stacks !== undefined && !isAllowedForStacks(entry.effect, stacks)) return
    const group = groups.get(entry.group) ?? []
    group.push({ entry, distance })
    groups.set(entry.group, group)
  }
  const staticEntries = [
    ...commands,
    ...connections.map(clusterEntry),
    ...(current === undefined ? [] : pageEntries(current.connection)),
  ]
  if (words.length === 0) {
    for (const { entry } of staticEntries) if (entry.group !== actionsGroup) offer(entry, 0)
  } else {
    for (const state of ordered) {
      addActionEntries(state, words, addEntryFor(state))
      addObjectEntries(state, (items) => findMatches(items, words), words, addEntryFor(state))
    }
    if (current !== undefined) addExtraObjectEntries(current.connection, extraNames, words, offer)
    const found = findMatches(staticEntries, words)
    for (const { item, distance } of found.length === 0 ? findFuzzyMatches(staticEntries, words) : found)
      offer(item.entry, distance)
  }
  if (groups.size === 0) {
    for (const state of ordered)
      addObjectEntries(state, (items) => findFuzzyMatches(items, words), words, addEntryFor(state))
  }
  return [...groups]
    .map(([group, found]) => {
      const sorted = found.toSorted((a, b) => a.distance - b.distance)
      return { group, entries: sorted.slice(0, MAX_RESULTS), nearest: sorted[0]?.distance ?? 0 }
    })
    .sort((a, b) => a.nearest - b.nearest || groupOrder.indexOf(a.group) - groupOrder.indexOf(b.group))
    .flatMap(({ entries }) => entries.map(({ entry }) => entry))
}

/** Whether a token limited to these stacks can use the entry. */
function isAllowedForStacks(effect: PaletteEffect, stacks: string[]): boolean {
  if (effect.kind === 'act') return getAffectedResources([effect.action]) !== null
  if (effect.kind === 'terminal') return effect.target.kind === 'task'
  if (effect.kind === 'command') return effect.command.startsWith('scheme')
  return effect.kind !== 'setUp' && (!effect.to.startsWith('/c/') || canOpenPage({ stacks }, effect.to))
}

type AddEntry = (entry: PaletteEntry, distance: number) => void

interface SearchItem<T> extends Searchable {
  readonly value: T
  readonly label: string
  /** Keywords such as `port 9093`. If the query matches a keyword but not the name, the result shows that keyword. */
  readonly traits: readonly string[]
}

const toSearchItem = <T>(value: T, label: string, traits: readonly string[] = []): SearchItem<T> => ({
  value,
  label,
  name: label.toLowerCase(),
  // Remove the leading word "address", which the query `add node` would otherwise match.
  keywords: traits
    .join('\n')
    .toLowerCase()
    .replace(/^address /, ''),
  traits,
})

/**
 * Caches results by object identity. This works because a list in the cluster state is replaced only when its
 * contents change.
 */
function memoize<Item extends object, Result>(make: (items: Item) => Result): (items: Item) => Result {
  const cache = new WeakMap<Item, Result>()
  return (items) => {
    const found = cache.get(items) ?? make(items)
    cache.set(items, found)
    return found
  }
}

const labelsOf = (labels: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(labels).map(([name, value]) => `label ${name}=${value}`)

const serviceName = memoize((service: Service) =>
  toSearchItem(service, service.name, [
    `image ${service.image.split('@')[0] ?? ''}`,
    ...service.ports.flatMap(({ published }) => (published === null ? [] : `port ${published}`)),
    ...labelsOf(service.labels),
  ]),
)
const serviceNames = memoize((services: readonly Service[]) => services.map(serviceName))
const nodeNames = memoize((nodes: readonly SwarmNode[]) =>
  nodes.map((node) =>
    toSearchItem(node, node.hostname, [`address ${node.address}`, `id ${node.id}`, ...labelsOf(node.labels)]),
  ),
)
const stackNames = memoize((services: readonly Service[]) =>
  [...new Set(services.flatMap(({ stack }) => stack ?? []))].map((stack) => toSearchItem(stack, stack)),
)

type Find = <T extends Searchable>(items: Iterable<T>) => readonly SearchMatch<T>[]

function addObjectEntries(
  state: PaletteClusterState,
  find: Find,
  words: readonly string[],
  offer: AddEntry,
): void {
  const { connection, services, nodes, networks, tasksByNode } = state
  const { id } = connection
  const addMatches = <T>(
    group: string,
    found: readonly SearchMatch<SearchItem<T>>[],
    to: (item: T) => string,
    status: (item: T) => Status | null = () => null,
  ): void => {
    for (const { item, distance } of found) {
      const { value, label, name, traits } = item
      const matchesName = words.every((word) => name.includes(word))
      const matchedTrait = matchesName
        ? undefined
        : traits.find((trait) => words.every((word) => trait.toLowerCase().includes(word)))
      const note = matchedTrait === undefined ? connection.name : `${matchedTrait} · ${connection.name}`
      const effect = { kind: 'open', to: to(value) } as const
      offer({ id: `${group} ${effect.to}`, group, label, note, status: status(value), effect }, distance)
    }
  }
  addMatches(
    'Services',
    find(serviceNames(services)),
    ({ name }) => address.service(id, name),
    (service) => serviceStatus(service).status,
  )
  addMatches(
    'Nodes',
    find(nodeNames(nodes)),
    (node) => address.node(id, node.id),
    (node) => nodeStatus(node, tasksByNode.get(node.id)?.length ?? 0).status,
  )
  addMatches('Stacks', find(stackNames(services)), (stack) => address.stack(id, stack))
  addMatches('Tasks', findMatches(findTaskCandidates(state, words), words), ({ service, task }) =>
    address.task(id, service, task),
  )
  addMatches('Networks', find(networks.map((each) => toSearchItem(each, each.name))), ({ name }) =>
    address.network(id, name),
  )
}

/** Returns tasks only if the query has a slot number or task ID. A plain service name should find the service. */
function findTaskCandidates(
  { services, tasksByService }: PaletteClusterState,
  words: readonly string[],
): readonly SearchItem<{ readonly service: string; readonly task: string }>[] {
  const serviceNamePart = words.find((word) => /\.\d*$/.test(word))?.replace(/\.\d*$/, '')
  const ids = words.filter((word) => /^[a-z0-9]{8,}$/.test(word))
  if (serviceNamePart === undefined && ids.length === 0) return []
  return services.flatMap((service) => {
    const isMatch = serviceNamePart !== undefined && service.name.toLowerCase().includes(serviceNamePart)
    if (!isMatch && ids.length === 0) return []
    return (tasksByService.get(service.id) ?? []).flatMap((task) =>
      task.phase === 'running' && (isMatch || ids.some((id) => task.id.startsWith(id)))
        ? [toSearchItem({ service: service.name, task: task.id }, task.name, [`id ${task.id}`])]
        : [],
    )
  })
}

function addExtraObjectEntries(
  { id, name: note }: Connection,
  { secrets, configs, volumes }: ExtraObjectNames,
  words: readonly string[],
  offer: AddEntry,
): void {
  for (const [group, names, to] of [
    ['Secrets', secrets, address.secret],
    ['Configs', configs, address.config],
    ['Volumes', volumes, address.volume],
  ] as const)
    for (const { item, distance } of findMatches(
      names.map((name) => toSearchItem(name, name)),
      words,
    )) {
      const effect = { kind: 'open', to: to(id, item.value) } as const
      offer({ id: `${group} ${item.value}`, group, label: item.value, note, status: null, effect }, distance)
    }
}

/** A query that matches an action. `rest` holds the remaining words, which name the target. */
interface VerbMatch {
  readonly rest: readonly string[]
  readonly distance: number
}

const stopWords: ReadonlySet<string> = new Set(['the', 'a', 'of', 'to', 'on', 'in', 'for'])

/**
 * Matches the first or last word of the query against the start of the action's verb.
 * A typo is tolerated in longer words. Returns null if neither word matches.
 * @param keywords space-separated synonyms
 */
function matchVerb(words: readonly string[], label: string, keywords = ''): VerbMatch | null {
  const own = label.toLowerCase().split(' ')
  const synonyms = keywords.split(' ').filter(Boolean)
  const distanceOf = (word: string): number => {
    if (own.some((each) => each.startsWith(word))) return 0
    if (synonyms.some((each) => each.startsWith(word))) return 1
    return word.length > 3 && [...own, ...synonyms].some((each) => isMistyped(word, each)) ? 2 : 9
  }
  const [first = '', ...rest] = words
  const distance = first.length < 2 || stopWords.has(first) ? 9 : distanceOf(first)
  if (distance < 9) {
    const targetIndex = rest.findIndex((word) => !stopWords.has(word) && distanceOf(word) === 9)
    const left = targetIndex === -1 ? [] : rest.slice(targetIndex)
    return { rest: left.filter((word) => !stopWords.has(word)), distance }
  }
  // The verb can also come last, as in `web restart`.
  const last = words.at(-1) ?? ''
  const isVerb = words.length > 1 && last.length > 2 && own[0]?.startsWith(last) === true
  return isVerb ? { rest: words.slice(0, -1), distance: 1 } : null
}

/** A verb that opens one of an object's pages. */
interface PageVerb {
  readonly label: string
  readonly keywords: string
  readonly key?: string
  readonly needsWriteAccess?: true
  readonly stack?: (connectionId: string, stack: string) => string
  readonly service?: (connectionId: string, service: string) => string
  readonly node?: (connectionId: string, nodeId: string) => string
}
const pageVerbs: readonly PageVerb[] = [
  {
    label: 'Logs of',
    keywords: 'log errors output',
    key: 'L',
    stack: address.stackLogs,
    service: (id, name) => address.service(id, name, 'logs'),
    node: (id, node) => address.node(id, node, 'logs'),
  },
  {
    label: 'Metrics of',
    keywords: 'figures charts cpu memory usage',
    stack: address.stackMetrics,
    service: (id, name) => address.service(id, name, 'metrics'),
    node: (id, node) => address.node(id, node, 'metrics'),
  },
  {
    label: 'Edit',
    keywords: 'change settings configure variable environment limit',
    key: 'E',
    needsWriteAccess: true,
    stack: address.editStack,
    service: address.editService,
  },
  {
    label: 'History of',
    keywords: 'changes versions revisions',
    stack: address.stackHistory,
    service: (id, name) => address.service(id, name, 'history'),
  },
]

/** Shortcuts that work on a service's page and table row. */
const actionKeys: Readonly<Record<string, string>> = { Scale: 'S', Restart: 'R' }

function addActionEntries(state: PaletteClusterState, words: readonly string[], addEntry: AddEntry): void {
  const { connection, services, nodes, info, problem } = state
  const { id: connectionId, name: note } = connection
  const isReadOnly = connection.readOnly || problem !== null
  const add = (label: string, effect: PaletteEffect, { rest, distance }: VerbMatch, key?: string): void => {
    // If the query is only the start of a verb, rank the action lower, because the user may be typing an object's name.
    const isMatch = rest.length > 0 || label.toLowerCase().startsWith(`${words[0] ?? ''} `)
    const entry = {
      id: `${label} ${connectionId}`,
      group: actionsGroup,
      label,
      note,
      status: null,
      effect,
    }
    addEntry(key === undefined ? entry : { ...entry, keys: [key] }, distance + (isMatch ? 0 : 2))
  }
  for (const { label, keywords, key, needsWriteAccess, stack, service, node } of pageVerbs) {
    const found = isReadOnly && needsWriteAccess === true ? null : matchVerb(words, label, keywords)
    if (found === null) continue
    const open = (name: string, to: string, own?: string): void =>
      add(`${label} ${name}`, { kind: 'open', to }, found, own)
    const { rest } = found
    const all = [
      ...(stack === undefined ? [] : findMatches(stackNames(services), rest)).map(({ item, distance }) => ({
        distance,
        open: () => open(item.label, stack?.(connectionId, item.value) ?? ''),
      })),
      ...(service === undefined ? [] : findMatches(serviceNames(services), rest)).map(
        ({ item, distance }) => ({
          distance,
          open: () => open(item.label, service?.(connectionId, item.label) ?? '', key),
        }),
      ),
      ...(node === undefined ? [] : findMatches(nodeNames(nodes), rest)).map(({ item, distance }) => ({
        distance,
        open: () => open(item.label, node?.(connectionId, item.value.id) ?? ''),
      })),
    ]
    for (const each of all.filter(isNameMatch).toSorted((a, b) => a.distance - b.distance)) each.open()
  }
  if (isReadOnly) return
  const managers = nodes.filter(({ role }) => role === 'manager').length
  for (const offer of offers) {
    const found = matchVerb(words, offer.label, offer.keywords)
    if (found === null) continue
    const last = found.rest.at(-1) ?? ''
    const number = found.rest.length > 1 && /^\d+$/.test(last) ? Number(last) : null
    const names = number === null ? found.rest : found.rest.slice(0, -1)
    const context = { number, managers, connectedNode: info?.nodeId ?? null }
    const act = (name: string, action: ActionInput | null, key?: string): void => {
      if (action !== null) add(`${offer.label}${name}…`, { kind: 'act', connectionId, action }, found, key)
    }
    if (offer.on === 'cluster') {
      if (names.length === 0) act('', offer.toAction(null, context))
    } else if (offer.on === 'service') {
      const isApplicable = ({ value }: SearchItem<Service>): boolean =>
        offer.toAction(value, context) !== null
      for (const { item } of findMatches(serviceNames(services), names, isApplicable).filter(isNameMatch))
        act(` ${item.label}`, offer.toAction(item.value, context), actionKeys[offer.label])
    } else {
      const isApplicable = ({ value }: SearchItem<SwarmNode>): boolean =>
        offer.toAction(value, context) !== null
      for (const { item } of findMatches(nodeNames(nodes), names, isApplicable).filter(isNameMatch))
        act(` ${item.label}`, offer.toAction(item.value, context))
    }
  }
  const terminal = matchVerb(words, 'Terminal', 'shell exec console')
  if (terminal !== null) {
    addTerminalEntries(state, terminal.rest, (entry) =>
      addEntry(entry, terminal.distance + (terminal.rest.length > 0 ? 0 : 2)),
    )
  }
}

/**
 * Actions are offered for an object only if the query matches its name. A match on a label or image is not
 * enough.
 */
const isNameMatch = ({ distance }: { readonly distance: number }): boolean => distance < 4

function addTerminalEntries(
  { connection, services, nodes, tasksByService }: PaletteClusterState,
  words: readonly string[],
  offer: (entry: PaletteEntry) => void,
): void {
  const add = (label: string, note: string, target: TerminalTarget): void =>
    offer({
      id: `terminal ${connection.id} ${target.id}`,
      group: terminalsGroup,
      label,
      note,
      status: null,
      effect: { kind: 'terminal', connectionId: connection.id, target },
      keys: ['T'],
    })
  const isRunning = ({ phase }: { readonly phase: string }): boolean => phase === 'running'
  for (const { item } of findMatches(nodeNames(nodes), words).filter(isNameMatch))
    add(`Terminal on ${item.label}`, connection.name, { kind: 'node', id: item.value.id })
  const matchingServices = findMatches(
    serviceNames(services),
    words.map((word) => word.replace(/\.\d*$/, '')),
    ({ value }) => tasksByService.get(value.id)?.some(isRunning) === true,
  )
  const tasks = matchingServices
    .filter(isNameMatch)
    .flatMap(({ item }) => (tasksByService.get(item.value.id) ?? []).filter(isRunning))
  for (const { item } of findMatches(
    tasks.map((task) => toSearchItem(task, task.name)),
    words,
  )) {
    const node = nodes.find(({ id }) => id === item.value.nodeId)?.hostname ?? ''
    add(`Terminal in ${item.label}`, `${node} · ${connection.name}`, { kind: 'task', id: item.value.id })
  }
}

interface StaticEntry extends Searchable {
  readonly entry: PaletteEntry
}

const toStaticEntry = (entry: Omit<PaletteEntry, 'status'>, keywords = ''): StaticEntry => ({
  entry: { ...entry, status: null },
  name: entry.label.toLowerCase().replace(/…$/, ''),
  keywords,
})

const clusterEntry = ({ id, name, demo, address: at }: Connection): StaticEntry =>
  toStaticEntry({
    id: `cluster ${id}`,
    group: 'Clusters',
    label: name,
    note: demo ? 'Demo' : at,
    effect: { kind: 'open', to: address.overview(id) },
  })

function pageEntries({ id, name: note, readOnly }: Connection): readonly StaticEntry[] {
  const pageEntry = (label: string, to: string, keywords = ''): StaticEntry =>
    toStaticEntry({ id: `place ${to}`, group: 'Pages', label, note, effect: { kind: 'open', to } }, keywords)
  const createEntry = (label: string, to: string, keywords: string): StaticEntry =>
    toStaticEntry(
      { id: `create ${to}`, group: actionsGroup, label, note, effect: { kind: 'open', to } },
      keywords,
    )
  return [
    ...(readOnly
      ? []
      : [
          toStaticEntry(
            {
              id: `machines ${id}`,
              group: actionsGroup,
              label: 'Add a node…',
              note,
              effect: { kind: 'setUp', connectionId: id },
            },
            'machines nodes join server worker manager scale out new',
          ),
          createEntry('Create a service', address.newService(id), 'new run add'),
          createEntry('Deploy a stack', address.newStack(id), 'compose file yaml new create add template'),
          createEntry('New app', address.newApp(id), 'create add git repository'),
          createEntry('New volume', address.newVolume(id), 'create add nfs cifs share'),
        ]),
    ...pageButtons
      .filter(({ allowedReadOnly }) => allowedReadOnly === true || !readOnly)
      .map(({ label, keywords, page, buttonLabel }) => {
        const to = page(id)
        const effect: PaletteEffect =
          buttonLabel === undefined ? { kind: 'open', to } : { kind: 'press', to, button: buttonLabel }
        return toStaticEntry(
          { id: `button ${id} ${label}`, group: actionsGroup, label, note, effect },
          keywords,
        )
      }),
    pageEntry('Overview', address.overview(id)),
    pageEntry('Topology', address.topology(id)),
    pageEntry('Nodes', address.nodes(id)),
    pageEntry('Network test', address.networkTest(id), 'firewall ports reach packets'),
    pageEntry('Services', address.services(id)),
    pageEntry('Stacks', address.stacks(id)),
    pageEntry('Apps', address.apps(id)),
    pageEntry('Storage', address.storage(id), 'volumes nfs cifs'),
    pageEntry('Secrets & configs', address.secrets(id), 'passwords'),
    pageEntry('Networks', address.networks(id)),
    pageEntry('Images', address.images(id), 'free space prune clean disk pull'),
    pageEntry('Activity', address.activity(id), 'events audit history'),
    pageEntry('Alerts', address.alerts(id)),
    pageEntry('Automation', address.automation(id)),
    pageEntry(
      'Cluster',
      address.cluster(id),
      'join token unlock key autolock back up backup restore certificate swarm',
    ),
  ]
}

const command = (
  label: string,
  note: string,
  effect: PaletteEffect,
  keys?: readonly string[],
  keywords = '',
): StaticEntry =>
  toStaticEntry(
    { id: label, group: 'Swarmdeck', label, note, effect, ...(keys === undefined ? {} : { keys }) },
    keywords,
  )
const commands: readonly StaticEntry[] = [
  command('Your clusters', 'Open', { kind: 'open', to: address.welcome }),
  command('Add a cluster by address…', '', { kind: 'command', command: 'add' }, undefined, 'connect ssh'),
  command('Set up a new swarm', '', { kind: 'setUp', connectionId: null }, undefined, 'create machines'),
  command('Open the demo swarm', '', { kind: 'command', command: 'demo' }),
  command(
    'Settings',
    'Open',
    { kind: 'open', to: address.settings },
    [commandKey, ','],
    'preferences options',
  ),
  command('Color scheme: system', '', { kind: 'command', command: 'schemeAuto' }, undefined, 'colour theme'),
  command('Color scheme: light', '', { kind: 'command', command: 'schemeLight' }, undefined, 'colour theme'),
  command(
    'Color scheme: dark',
    '',
    { kind: 'command', command: 'schemeDark' },
    undefined,
    'colour theme night',
  ),
]
