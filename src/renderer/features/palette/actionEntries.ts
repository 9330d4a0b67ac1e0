// Builds the command palette entries for a query that contains a verb, such as `restart web`.
import { offers, type ActionInput } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { getCapabilities } from '#shared/swarm/capabilities.ts'
import { actionsGroup, type PaletteEffect, type PaletteClusterState, type AddEntry } from './entryTypes.ts'
import { matchVerb, type VerbMatch } from './matchVerb.ts'
import { findMatches } from './search.ts'
import { toServiceItems, toStackItems, toNodeItems, isNameMatch, type SearchItem } from './searchItems.ts'
import { addTerminalEntries } from './terminalEntries.ts'

export function addActionEntries(
  state: PaletteClusterState,
  words: readonly string[],
  addEntry: AddEntry,
): void {
  const { connection, services, nodes, info, problem } = state
  const { id: connectionId, name: note } = connection
  if (connection.readOnly || problem !== null) return
  const add = (label: string, effect: PaletteEffect, { distance }: VerbMatch, key?: string): void => {
    const entry = {
      id: `${label} ${connectionId}`,
      group: actionsGroup,
      label,
      note,
      status: null,
      effect,
    }
    addEntry(key === undefined ? entry : { ...entry, keys: [key] }, distance)
  }
  const managers = nodes.filter(({ role }) => role === 'manager').length
  for (const offer of offers) {
    const verbMatch = matchVerb(words, offer.label, offer.keywords)
    if (verbMatch === null) continue
    const last = verbMatch.rest.at(-1) ?? ''
    const number = verbMatch.rest.length > 1 && /^\d+$/.test(last) ? Number(last) : null
    const names = number === null ? verbMatch.rest : verbMatch.rest.slice(0, -1)
    const context = { number, managers, connectedNode: info?.nodeId ?? null }
    const addAction = (name: string, action: ActionInput | null, key?: string): void => {
      if (action?.kind === 'node.update' && !getCapabilities(connection, nodes).hasServers) return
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
        addAction(` ${item.label}`, offer.toAction(item.value, context), offer.shortcut)
    } else {
      const isApplicable = ({ value }: SearchItem<SwarmNode>): boolean =>
        offer.toAction(value, context) !== null
      for (const { item } of findMatches(toNodeItems(nodes), names, isApplicable).filter(isNameMatch))
        addAction(` ${item.label}`, offer.toAction(item.value, context))
    }
  }
  const terminal = matchVerb(words, 'Terminal', 'shell exec console bash ssh')
  if (terminal !== null)
    addTerminalEntries(state, terminal.rest, (entry) => addEntry(entry, terminal.distance))
  const debug = matchVerb(words, 'Debug shell', 'distroless')
  if (debug !== null) addTerminalEntries(state, debug.rest, (entry) => addEntry(entry, debug.distance), true)
}
