// Builds the command palette entries for a query that contains a verb, such as `restart web` or `logs shop`.
import { offers, type ActionInput } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import { address } from '../../api/pageUrls.ts'
import { actionsGroup, type PaletteEffect, type PaletteClusterState, type AddEntry } from './entryTypes.ts'
import { matchVerb, type VerbMatch } from './matchVerb.ts'
import { findMatches } from './search.ts'
import { toServiceItems, toNodeItems, toStackItems, isNameMatch, type SearchItem } from './searchItems.ts'
import { addTerminalEntries } from './terminalEntries.ts'

/** A command such as "Logs of" or "Edit" that opens a page for a stack, service or node. */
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

/** Keyboard shortcuts by action label. They work on a service's page and on its row in the services table. */
const shortcutsByAction: Readonly<Record<string, string>> = { Scale: 'S', Restart: 'R' }

export function addActionEntries(
  state: PaletteClusterState,
  words: readonly string[],
  addEntry: AddEntry,
): void {
  const { connection, services, nodes, info, problem } = state
  const { id: connectionId, name: note } = connection
  const isReadOnly = connection.readOnly || problem !== null
  const add = (label: string, effect: PaletteEffect, { rest, distance }: VerbMatch, key?: string): void => {
    // A query such as `re` could be the start of a verb (`restart`) or of a name (`redis`). Rank the action
    // lower unless the query clearly contains the verb.
    const isClearlyVerb = rest.length > 0 || label.toLowerCase().startsWith(`${words[0] ?? ''} `)
    const entry = {
      id: `${label} ${connectionId}`,
      group: actionsGroup,
      label,
      note,
      status: null,
      effect,
    }
    addEntry(key === undefined ? entry : { ...entry, keys: [key] }, distance + (isClearlyVerb ? 0 : 2))
  }
  for (const { label, keywords, key, needsWriteAccess, stack, service, node } of pageVerbs) {
    const verbMatch = isReadOnly && needsWriteAccess === true ? null : matchVerb(words, label, keywords)
    if (verbMatch === null) continue
    const open = (name: string, to: string, shortcut?: string): void =>
      add(`${label} ${name}`, { kind: 'open', to }, verbMatch, shortcut)
    const { rest } = verbMatch
    const candidates = [
      ...(stack === undefined ? [] : findMatches(toStackItems(services), rest)).map(({ item, distance }) => ({
        distance,
        open: () => open(item.label, stack?.(connectionId, item.value) ?? ''),
      })),
      ...(service === undefined ? [] : findMatches(toServiceItems(services), rest)).map(
        ({ item, distance }) => ({
          distance,
          open: () => open(item.label, service?.(connectionId, item.label) ?? '', key),
        }),
      ),
      ...(node === undefined ? [] : findMatches(toNodeItems(nodes), rest)).map(({ item, distance }) => ({
        distance,
        open: () => open(item.label, node?.(connectionId, item.value.id) ?? ''),
      })),
    ]
    for (const each of candidates.filter(isNameMatch).toSorted((a, b) => a.distance - b.distance)) each.open()
  }
  if (isReadOnly) return
  const managers = nodes.filter(({ role }) => role === 'manager').length
  for (const offer of offers) {
    const verbMatch = matchVerb(words, offer.label, offer.keywords)
    if (verbMatch === null) continue
    const last = verbMatch.rest.at(-1) ?? ''
    const number = verbMatch.rest.length > 1 && /^\d+$/.test(last) ? Number(last) : null
    const names = number === null ? verbMatch.rest : verbMatch.rest.slice(0, -1)
    const context = { number, managers, connectedNode: info?.nodeId ?? null }
    const addAction = (name: string, action: ActionInput | null, key?: string): void => {
      if (action !== null)
        add(`${offer.label}${name}…`, { kind: 'act', connectionId, action }, verbMatch, key)
    }
    if (offer.on === 'cluster') {
      if (names.length === 0) addAction('', offer.toAction(null, context))
    } else if (offer.on === 'stack') {
      const byStack = Map.groupBy(services, ({ stack }) => stack)
      const toAction = (name: string) => offer.toAction({ name, services: byStack.get(name) ?? [] }, context)
      const isApplicable = ({ value }: SearchItem<string>): boolean => toAction(value) !== null
      for (const { item } of findMatches(toStackItems(services), names, isApplicable).filter(isNameMatch))
        addAction(` ${item.label}`, toAction(item.value))
    } else if (offer.on === 'service') {
      const isApplicable = ({ value }: SearchItem<Service>): boolean =>
        offer.toAction(value, context) !== null
      for (const { item } of findMatches(toServiceItems(services), names, isApplicable).filter(isNameMatch))
        addAction(` ${item.label}`, offer.toAction(item.value, context), shortcutsByAction[offer.label])
    } else {
      const isApplicable = ({ value }: SearchItem<SwarmNode>): boolean =>
        offer.toAction(value, context) !== null
      for (const { item } of findMatches(toNodeItems(nodes), names, isApplicable).filter(isNameMatch))
        addAction(` ${item.label}`, offer.toAction(item.value, context))
    }
  }
  const terminal = matchVerb(words, 'Terminal', 'shell exec console')
  if (terminal !== null) {
    addTerminalEntries(state, terminal.rest, (entry) =>
      addEntry(entry, terminal.distance + (terminal.rest.length > 0 ? 0 : 2)),
    )
  }
}
