// Searches all connected clusters for the command palette's query, then groups and ranks the results.
import { getAffectedResources } from '../../../shared/actions/index.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import { canOpenPage } from '../../api/useStackScope.ts'
import { addActionEntries } from './actionEntries.ts'
import {
  actionsGroup,
  terminalsGroup,
  type PaletteEffect,
  type PaletteEntry,
  type PaletteClusterState,
  type ExtraObjectNames,
  type AddEntry,
} from './entryTypes.ts'
import { addObjectEntries, addExtraObjectEntries } from './objectEntries.ts'
import { findFuzzyMatches, MAX_RESULTS, findMatches } from './search.ts'
import { clusterEntry, pageEntries, commandEntries } from './staticEntries.ts'

/** If several groups of results match the query equally well, they are listed in this order. */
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

/** Added to the match distance of results from other clusters, so that the current cluster's results come first. */
const OTHER_CLUSTER_PENALTY = 10

/**
 * @param query the search text. It may combine a verb and a target, as in `scale shop` or `shop restart`.
 * @param currentConnectionId identifies the cluster that is open. Results from this cluster come first.
 */
export function findPaletteEntries(
  states: readonly PaletteClusterState[],
  connections: readonly Connection[],
  query: string,
  currentConnectionId: string | null,
  extraNames: ExtraObjectNames = { secrets: [], configs: [], volumes: [] },
): readonly PaletteEntry[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean)
  const orderedStates = states.toSorted(
    (a, b) =>
      Number(a.connection.id !== currentConnectionId) - Number(b.connection.id !== currentConnectionId),
  )
  const current = orderedStates.find(({ connection }) => connection.id === currentConnectionId)
  const groups = new Map<string, { readonly entry: PaletteEntry; readonly distance: number }[]>()
  /** Returns a function that adds a cluster's entries. Entries from the current cluster rank highest. */
  const addEntryFor =
    ({ connection }: PaletteClusterState): AddEntry =>
    (entry, distance) =>
      addEntry(entry, distance + (connection.id === currentConnectionId ? 0 : OTHER_CLUSTER_PENALTY))
  const stacks = connections[0]?.stacks
  const addEntry: AddEntry = (entry, distance) => {
    if (stacks !== undefined && !isAllowedForStacks(entry.effect, stacks)) return
    const group = groups.get(entry.group) ?? []
    group.push({ entry, distance })
    groups.set(entry.group, group)
  }
  const staticEntries = [
    ...commandEntries,
    ...connections.map(clusterEntry),
    ...(current === undefined ? [] : pageEntries(current.connection)),
  ]
  if (words.length === 0) {
    for (const { entry } of staticEntries) if (entry.group !== actionsGroup) addEntry(entry, 0)
  } else {
    for (const state of orderedStates) {
      addActionEntries(state, words, addEntryFor(state))
      addObjectEntries(state, (items) => findMatches(items, words), words, addEntryFor(state))
    }
    if (current !== undefined) addExtraObjectEntries(current.connection, extraNames, words, addEntry)
    const found = findMatches(staticEntries, words)
    for (const { item, distance } of found.length === 0 ? findFuzzyMatches(staticEntries, words) : found)
      addEntry(item.entry, distance)
  }
  if (groups.size === 0) {
    for (const state of orderedStates)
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

/** Whether the entry is available to a user whose access token is limited to the given stacks. */
function isAllowedForStacks(effect: PaletteEffect, stacks: string[]): boolean {
  if (effect.kind === 'act') return getAffectedResources([effect.action]) !== null
  if (effect.kind === 'terminal') return effect.target.kind === 'task'
  if (effect.kind === 'command') return effect.command.startsWith('scheme')
  return effect.kind !== 'setUp' && (!effect.to.startsWith('/c/') || canOpenPage({ stacks }, effect.to))
}
