// Builds the palette's results for a query: objects in all connected clusters, and actions on them.
import { offers, partsOf, type ActionInput } from '../../../shared/actions/index.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { TerminalTarget } from '../../../shared/model/terminal.ts'
import { address } from '../../api/addresses.ts'
import type { ClusterPicture } from '../../api/cluster.ts'
import { nodeStatus, serviceStatus, type Status } from '../../ui/status.ts'
import { commandKey } from '../frame/shortcuts.ts'
import { isMistyped, meantBy, most, nearest, type Findable, type Found } from './find.ts'
import { pageButtons } from './pageButtons.ts'
import { mayOpen } from '../people/useOwnStacks.ts'

export type PaletteDeed =
  | { readonly kind: 'open'; readonly to: string }
  /** Opens a page and presses a button there. */
  | { readonly kind: 'press'; readonly to: string; readonly button: string }
  | { readonly kind: 'act'; readonly connectionId: string; readonly action: ActionInput }
  | { readonly kind: 'command'; readonly command: PaletteCommand }
  | { readonly kind: 'terminal'; readonly connectionId: string; readonly target: TerminalTarget }
  /** Starts the setup wizard for a new swarm, or to add nodes to the given connection. */
  | { readonly kind: 'setUp'; readonly connectionId: string | null }

export type PaletteCommand = 'demo' | 'add' | 'schemeAuto' | 'schemeLight' | 'schemeDark'

export interface PaletteEntry {
  readonly id: string
  readonly group: string
  readonly label: string
  /** Secondary text, usually the cluster name. */
  readonly note: string
  readonly status: Status | null
  readonly deed: PaletteDeed
  /** The equivalent keyboard shortcut. */
  readonly keys?: readonly string[]
}

export type PalettePicture = Pick<
  ClusterPicture,
  'connection' | 'info' | 'nodes' | 'services' | 'networks' | 'tasksByNode' | 'tasksByService' | 'problem'
>

/** Names in the current cluster that are not part of the cluster state. */
export interface OtherNames {
  readonly secrets: readonly string[]
  readonly configs: readonly string[]
  readonly volumes: readonly string[]
}

const doing = 'Actions'
const terminals = 'Terminals'

/** Breaks ties between groups that match equally well. */
const order: readonly string[] = [
  doing,
  terminals,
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
const elsewhere = 10

/**
 * @param query if it has a verb or verb prefix (`sca shop`, `shop restart`), the other words select the target
 * @param at id of the current cluster, whose objects come first
 */
export function paletteEntries(
  pictures: readonly PalettePicture[],
  connections: readonly Connection[],
  typed: string,
  at: string | null,
  others: OtherNames = { secrets: [], configs: [], volumes: [] },
): readonly PaletteEntry[] {
  const words = typed.toLowerCase().split(/\s+/).filter(Boolean)
  const ordered = pictures.toSorted((a, b) => Number(a.connection.id !== at) - Number(b.connection.id !== at))
  const here = ordered.find(({ connection }) => connection.id === at)
  const groups = new Map<string, { readonly entry: PaletteEntry; readonly distance: number }[]>()
  /** Ranks by cluster first, then by match quality. */
  const offerIn =
    ({ connection }: PalettePicture): Offer =>
    (entry, distance) =>
      offer(entry, distance + (connection.id === at ? 0 : elsewhere))
  const stacks = connections[0]?.stacks
  const offer: Offer = (entry, distance) => {
    if (stacks !== undefined && !isForStacks(entry.deed, stacks)) return
    const group = groups.get(entry.group) ?? []
    group.push({ entry, distance })
    groups.set(entry.group, group)
  }
  const fixed = [
    ...commands,
    ...connections.map(clusterEntry),
    ...(here === undefined ? [] : placeEntries(here.connection)),
  ]
  if (words.length === 0) {
    for (const { entry } of fixed) if (entry.group !== doing) offer(entry, 0)
  } else {
    for (const picture of ordered) {
      offerActions(picture, words, offerIn(picture))
      offerObjects(picture, (things) => nearest(things, words), words, offerIn(picture))
    }
    if (here !== undefined) offerOthers(here.connection, others, words, offer)
    const found = nearest(fixed, words)
    for (const { thing, distance } of found.length === 0 ? meantBy(fixed, words) : found)
      offer(thing.entry, distance)
  }
  if (groups.size === 0) {
    for (const picture of ordered)
      offerObjects(picture, (things) => meantBy(things, words), words, offerIn(picture))
  }
  return [...groups]
    .map(([group, found]) => {
      const sorted = found.toSorted((a, b) => a.distance - b.distance)
      return { group, entries: sorted.slice(0, most), nearest: sorted[0]?.distance ?? 0 }
    })
    .sort((a, b) => a.nearest - b.nearest || order.indexOf(a.group) - order.indexOf(b.group))
    .flatMap(({ entries }) => entries.map(({ entry }) => entry))
}

/** Whether a token limited to these stacks can use the entry. */
function isForStacks(deed: PaletteDeed, stacks: string[]): boolean {
  if (deed.kind === 'act') return partsOf([deed.action]) !== null
  if (deed.kind === 'terminal') return deed.target.kind === 'task'
  if (deed.kind === 'command') return deed.command.startsWith('scheme')
  return deed.kind !== 'setUp' && (!deed.to.startsWith('/c/') || mayOpen({ stacks }, deed.to))
}

type Offer = (entry: PaletteEntry, distance: number) => void

interface Named<Thing> extends Findable {
  readonly of: Thing
  readonly label: string
  /** Keywords such as `port 9093`. The matching one is shown if the name itself did not match. */
  readonly traits: readonly string[]
}

const named = <Thing>(of: Thing, label: string, traits: readonly string[] = []): Named<Thing> => ({
  of,
  label,
  name: label.toLowerCase(),
  // Strip the prefix, so that `add node` does not match the word "address".
  others: traits
    .join('\n')
    .toLowerCase()
    .replace(/^address /, ''),
  traits,
})

/** Caches by identity. The cluster state reuses its lists until their contents change. */
function once<Item extends object, Result>(make: (items: Item) => Result): (items: Item) => Result {
  const known = new WeakMap<Item, Result>()
  return (items) => {
    const found = known.get(items) ?? make(items)
    known.set(items, found)
    return found
  }
}

const labelsOf = (labels: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(labels).map(([name, value]) => `label ${name}=${value}`)

const serviceName = once((service: Service) =>
  named(service, service.name, [
    `image ${service.image.split('@')[0] ?? ''}`,
    ...service.ports.flatMap(({ published }) => (published === null ? [] : `port ${published}`)),
    ...labelsOf(service.labels),
  ]),
)
const serviceNames = once((services: readonly Service[]) => services.map(serviceName))
const nodeNames = once((nodes: readonly SwarmNode[]) =>
  nodes.map((node) =>
    named(node, node.hostname, [`address ${node.address}`, `id ${node.id}`, ...labelsOf(node.labels)]),
  ),
)
const stackNames = once((services: readonly Service[]) =>
  [...new Set(services.flatMap(({ stack }) => stack ?? []))].map((stack) => named(stack, stack)),
)

type Find = <Thing extends Findable>(things: Iterable<Thing>) => readonly Found<Thing>[]

function offerObjects(picture: PalettePicture, find: Find, words: readonly string[], offer: Offer): void {
  const { connection, services, nodes, networks, tasksByNode } = picture
  const { id } = connection
  const offerAll = <Thing>(
    group: string,
    found: readonly Found<Named<Thing>>[],
    to: (thing: Thing) => string,
    status: (thing: Thing) => Status | null = () => null,
  ): void => {
    for (const { thing, distance } of found) {
      const { of, label, name, traits } = thing
      const isNamed = words.every((word) => name.includes(word))
      const by = isNamed
        ? undefined
        : traits.find((trait) => words.every((word) => trait.toLowerCase().includes(word)))
      const note = by === undefined ? connection.name : `${by} · ${connection.name}`
      const deed = { kind: 'open', to: to(of) } as const
      offer({ id: `${group} ${deed.to}`, group, label, note, status: status(of), deed }, distance)
    }
  }
  offerAll(
    'Services',
    find(serviceNames(services)),
    ({ name }) => address.service(id, name),
    (service) => serviceStatus(service).status,
  )
  offerAll(
    'Nodes',
    find(nodeNames(nodes)),
    (node) => address.node(id, node.id),
    (node) => nodeStatus(node, tasksByNode.get(node.id)?.length ?? 0).status,
  )
  offerAll('Stacks', find(stackNames(services)), (stack) => address.stack(id, stack))
  offerAll('Tasks', nearest(tasksMeant(picture, words), words), ({ service, task }) =>
    address.task(id, service, task),
  )
  offerAll('Networks', find(networks.map((each) => named(each, each.name))), ({ name }) =>
    address.network(id, name),
  )
}

/** Tasks match only by slot number or id, because a plain service name means the service. */
function tasksMeant(
  { services, tasksByService }: PalettePicture,
  words: readonly string[],
): readonly Named<{ readonly service: string; readonly task: string }>[] {
  const numbered = words.find((word) => /\.\d*$/.test(word))?.replace(/\.\d*$/, '')
  const ids = words.filter((word) => /^[a-z0-9]{8,}$/.test(word))
  if (numbered === undefined && ids.length === 0) return []
  return services.flatMap((service) => {
    const isMeant = numbered !== undefined && service.name.toLowerCase().includes(numbered)
    if (!isMeant && ids.length === 0) return []
    return (tasksByService.get(service.id) ?? []).flatMap((task) =>
      task.phase === 'running' && (isMeant || ids.some((id) => task.id.startsWith(id)))
        ? [named({ service: service.name, task: task.id }, task.name, [`id ${task.id}`])]
        : [],
    )
  })
}

function offerOthers(
  { id, name: note }: Connection,
  { secrets, configs, volumes }: OtherNames,
  words: readonly string[],
  offer: Offer,
): void {
  for (const [group, names, to] of [
    ['Secrets', secrets, address.secret],
    ['Configs', configs, address.config],
    ['Volumes', volumes, address.volume],
  ] as const)
    for (const { thing, distance } of nearest(
      names.map((name) => named(name, name)),
      words,
    )) {
      const deed = { kind: 'open', to: to(id, thing.of) } as const
      offer({ id: `${group} ${thing.of}`, group, label: thing.of, note, status: null, deed }, distance)
    }
}

/** A query that matches an action. `rest` holds the remaining words, which name the target. */
interface Meant {
  readonly rest: readonly string[]
  readonly distance: number
}

const fillers: ReadonlySet<string> = new Set(['the', 'a', 'of', 'to', 'on', 'in', 'for'])

/**
 * Returns null unless the first or last word is a prefix of the action's verb. Longer words may have a typo.
 * @param keywords space-separated synonyms
 */
function meant(words: readonly string[], label: string, also = ''): Meant | null {
  const own = label.toLowerCase().split(' ')
  const synonyms = also.split(' ').filter(Boolean)
  const far = (word: string): number => {
    if (own.some((each) => each.startsWith(word))) return 0
    if (synonyms.some((each) => each.startsWith(word))) return 1
    return word.length > 3 && [...own, ...synonyms].some((each) => isMistyped(word, each)) ? 2 : 9
  }
  const [first = '', ...rest] = words
  const distance = first.length < 2 || fillers.has(first) ? 9 : far(first)
  if (distance < 9) {
    const taken = rest.findIndex((word) => !fillers.has(word) && far(word) === 9)
    const left = taken === -1 ? [] : rest.slice(taken)
    return { rest: left.filter((word) => !fillers.has(word)), distance }
  }
  // The verb can also come last, as in `web restart`.
  const last = words.at(-1) ?? ''
  const isVerb = words.length > 1 && last.length > 2 && own[0]?.startsWith(last) === true
  return isVerb ? { rest: words.slice(0, -1), distance: 1 } : null
}

/** A verb that opens one of an object's pages. */
interface Opener {
  readonly label: string
  readonly also: string
  readonly key?: string
  readonly changes?: true
  readonly stack?: (connectionId: string, stack: string) => string
  readonly service?: (connectionId: string, service: string) => string
  readonly node?: (connectionId: string, nodeId: string) => string
}
const openers: readonly Opener[] = [
  {
    label: 'Logs of',
    also: 'log errors output',
    key: 'L',
    stack: address.stackLogs,
    service: (id, name) => address.service(id, name, 'logs'),
    node: (id, node) => address.node(id, node, 'logs'),
  },
  {
    label: 'Metrics of',
    also: 'figures charts cpu memory usage',
    stack: address.stackMetrics,
    service: (id, name) => address.service(id, name, 'metrics'),
    node: (id, node) => address.node(id, node, 'metrics'),
  },
  {
    label: 'Edit',
    also: 'change settings configure variable environment limit',
    key: 'E',
    changes: true,
    stack: address.editStack,
    service: address.editService,
  },
  {
    label: 'History of',
    also: 'changes versions revisions',
    stack: address.stackHistory,
    service: (id, name) => address.service(id, name, 'history'),
  },
]

/** Shortcuts that work on a service's page and table row. */
const actionKeys: Readonly<Record<string, string>> = { Scale: 'S', Restart: 'R' }

function offerActions(picture: PalettePicture, words: readonly string[], offerAt: Offer): void {
  const { connection, services, nodes, info, problem } = picture
  const { id: connectionId, name: note } = connection
  const isFixed = connection.readOnly || problem !== null
  const say = (label: string, deed: PaletteDeed, { rest, distance }: Meant, key?: string): void => {
    // A verb with a target is unambiguous. A lone verb prefix ranks lower, because it may be the start of a name.
    const isMeant = rest.length > 0 || label.toLowerCase().startsWith(`${words[0] ?? ''} `)
    const entry = { id: `${label} ${connectionId}`, group: doing, label, note, status: null, deed }
    offerAt(key === undefined ? entry : { ...entry, keys: [key] }, distance + (isMeant ? 0 : 2))
  }
  for (const { label, also, key, changes, stack, service, node } of openers) {
    const found = isFixed && changes === true ? null : meant(words, label, also)
    if (found === null) continue
    const open = (name: string, to: string, own?: string): void =>
      say(`${label} ${name}`, { kind: 'open', to }, found, own)
    const { rest } = found
    const all = [
      ...(stack === undefined ? [] : nearest(stackNames(services), rest)).map(({ thing, distance }) => ({
        distance,
        open: () => open(thing.label, stack?.(connectionId, thing.of) ?? ''),
      })),
      ...(service === undefined ? [] : nearest(serviceNames(services), rest)).map(({ thing, distance }) => ({
        distance,
        open: () => open(thing.label, service?.(connectionId, thing.label) ?? '', key),
      })),
      ...(node === undefined ? [] : nearest(nodeNames(nodes), rest)).map(({ thing, distance }) => ({
        distance,
        open: () => open(thing.label, node?.(connectionId, thing.of.id) ?? ''),
      })),
    ]
    for (const each of all.filter(isByName).toSorted((a, b) => a.distance - b.distance)) each.open()
  }
  if (isFixed) return
  const managers = nodes.filter(({ role }) => role === 'manager').length
  for (const offer of offers) {
    const found = meant(words, offer.label, offer.also)
    if (found === null) continue
    const last = found.rest.at(-1) ?? ''
    const number = found.rest.length > 1 && /^\d+$/.test(last) ? Number(last) : null
    const names = number === null ? found.rest : found.rest.slice(0, -1)
    const around = { number, managers, connectedNode: info?.nodeId ?? null }
    const act = (name: string, action: ActionInput | null, key?: string): void => {
      if (action !== null) say(`${offer.label}${name}…`, { kind: 'act', connectionId, action }, found, key)
    }
    if (offer.on === 'cluster') {
      if (names.length === 0) act('', offer.wish(null, around))
    } else if (offer.on === 'service') {
      const fits = ({ of }: Named<Service>): boolean => offer.wish(of, around) !== null
      for (const { thing } of nearest(serviceNames(services), names, fits).filter(isByName))
        act(` ${thing.label}`, offer.wish(thing.of, around), actionKeys[offer.label])
    } else {
      const fits = ({ of }: Named<SwarmNode>): boolean => offer.wish(of, around) !== null
      for (const { thing } of nearest(nodeNames(nodes), names, fits).filter(isByName))
        act(` ${thing.label}`, offer.wish(thing.of, around))
    }
  }
  const terminal = meant(words, 'Terminal', 'shell exec console')
  if (terminal !== null) {
    offerTerminals(picture, terminal.rest, (entry) =>
      offerAt(entry, terminal.distance + (terminal.rest.length > 0 ? 0 : 2)),
    )
  }
}

/** Actions target only objects whose name matches, not those that match by label or image. */
const isByName = ({ distance }: { readonly distance: number }): boolean => distance < 4

function offerTerminals(
  { connection, services, nodes, tasksByService }: PalettePicture,
  words: readonly string[],
  offer: (entry: PaletteEntry) => void,
): void {
  const say = (label: string, note: string, target: TerminalTarget): void =>
    offer({
      id: `terminal ${connection.id} ${target.id}`,
      group: terminals,
      label,
      note,
      status: null,
      deed: { kind: 'terminal', connectionId: connection.id, target },
      keys: ['T'],
    })
  const isRunning = ({ phase }: { readonly phase: string }): boolean => phase === 'running'
  for (const { thing } of nearest(nodeNames(nodes), words).filter(isByName))
    say(`Terminal on ${thing.label}`, connection.name, { kind: 'node', id: thing.of.id })
  const ofServices = nearest(
    serviceNames(services),
    words.map((word) => word.replace(/\.\d*$/, '')),
    ({ of }) => tasksByService.get(of.id)?.some(isRunning) === true,
  )
  const tasks = ofServices
    .filter(isByName)
    .flatMap(({ thing }) => (tasksByService.get(thing.of.id) ?? []).filter(isRunning))
  for (const { thing } of nearest(
    tasks.map((task) => named(task, task.name)),
    words,
  )) {
    const node = nodes.find(({ id }) => id === thing.of.nodeId)?.hostname ?? ''
    say(`Terminal in ${thing.label}`, `${node} · ${connection.name}`, { kind: 'task', id: thing.of.id })
  }
}

interface Fixed extends Findable {
  readonly entry: PaletteEntry
}

const fixedEntry = (entry: Omit<PaletteEntry, 'status'>, also = ''): Fixed => ({
  entry: { ...entry, status: null },
  name: entry.label.toLowerCase().replace(/…$/, ''),
  others: also,
})

const clusterEntry = ({ id, name, demo, address: at }: Connection): Fixed =>
  fixedEntry({
    id: `cluster ${id}`,
    group: 'Clusters',
    label: name,
    note: demo ? 'Demo' : at,
    deed: { kind: 'open', to: address.overview(id) },
  })

function placeEntries({ id, name: note, readOnly }: Connection): readonly Fixed[] {
  const place = (label: string, to: string, also = ''): Fixed =>
    fixedEntry({ id: `place ${to}`, group: 'Pages', label, note, deed: { kind: 'open', to } }, also)
  const creation = (label: string, to: string, also: string): Fixed =>
    fixedEntry({ id: `create ${to}`, group: doing, label, note, deed: { kind: 'open', to } }, also)
  return [
    ...(readOnly
      ? []
      : [
          fixedEntry(
            {
              id: `machines ${id}`,
              group: doing,
              label: 'Add a node…',
              note,
              deed: { kind: 'setUp', connectionId: id },
            },
            'machines nodes join server worker manager scale out new',
          ),
          creation('Create a service', address.newService(id), 'new run add'),
          creation('Deploy a stack', address.newStack(id), 'compose file yaml new create add template'),
          creation('New app', address.newApp(id), 'create add git repository'),
          creation('New volume', address.newVolume(id), 'create add nfs cifs share'),
        ]),
    ...pageButtons
      .filter(({ reads }) => reads === true || !readOnly)
      .map(({ label, also, page, press }) => {
        const to = page(id)
        const deed: PaletteDeed =
          press === undefined ? { kind: 'open', to } : { kind: 'press', to, button: press }
        return fixedEntry({ id: `button ${id} ${label}`, group: doing, label, note, deed }, also)
      }),
    place('Overview', address.overview(id)),
    place('Topology', address.topology(id)),
    place('Nodes', address.nodes(id)),
    place('Network test', address.networkTest(id), 'firewall ports reach packets'),
    place('Services', address.services(id)),
    place('Stacks', address.stacks(id)),
    place('Apps', address.apps(id)),
    place('Storage', address.storage(id), 'volumes nfs cifs'),
    place('Secrets & configs', address.secrets(id), 'passwords'),
    place('Networks', address.networks(id)),
    place('Images', address.images(id), 'free space prune clean disk pull'),
    place('Activity', address.activity(id), 'events audit history'),
    place('Alerts', address.alerts(id)),
    place('Automation', address.automation(id)),
    place(
      'Cluster',
      address.cluster(id),
      'join token unlock key autolock back up backup restore certificate swarm',
    ),
  ]
}

const command = (
  label: string,
  note: string,
  deed: PaletteDeed,
  keys?: readonly string[],
  also = '',
): Fixed =>
  fixedEntry(
    { id: label, group: 'Swarmdeck', label, note, deed, ...(keys === undefined ? {} : { keys }) },
    also,
  )
const commands: readonly Fixed[] = [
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
