// Collects the palette's results for a query from all connected clusters, then groups and ranks them.
import { getAffectedResources } from '../../../shared/actions/index.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import { canOpenPage } from '../people/useStackScope.ts'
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
    ...commandEntries,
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
