// Searches all connected clusters for the command palette's query, then groups and ranks the results.
import { getAffectedResources } from '#shared/actions/index.ts'
import type { Connection } from '#shared/model/connection.ts'
import { canOpenPage } from '#api/useStackScope.ts'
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
import { Distance, findFuzzyMatches, MAX_RESULTS, findMatches, matchLabel } from './search.ts'
import { clusterEntry, pageEntries, commandEntries, settingsEntries, settingsGroup } from './staticEntries.ts'
import { addObjectPageEntries } from './objectPageEntries.ts'

/** If several groups of results match the query equally well, they are listed in this order. */
const groupOrder: readonly string[] = [
  actionsGroup,
  terminalsGroup,
  'Services',
  'Nodes',
  'Stacks',
  'Apps',
  'Tasks',
  'Secrets',
  'Configs',
  'Volumes',
  'Networks',
  'Automation rules',
  'Variables',
  'Pages',
  settingsGroup,
  'Clusters',
  'Swarmdeck',
]

/** Added to the match distance of results from other clusters, so that the current cluster's results come first. */
const OTHER_CLUSTER_PENALTY = 10

const noExtraNames: ExtraObjectNames = { secrets: [], configs: [], volumes: [] }

/**
 * @param query the search text. It may combine a verb and a target, as in `scale shop` or `shop restart`.
 * @param currentConnectionId identifies the cluster that is open. Results from this cluster come first.
 */
export function findPaletteEntries(
  states: readonly PaletteClusterState[],
  connections: readonly Connection[],
  query: string,
  currentConnectionId: string | null,
  extraNames = noExtraNames,
  isDesktop = true,
): readonly PaletteEntry[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean)
  const orderedStates = states.toSorted(
    (a, b) =>
      Number(a.connection.id !== currentConnectionId) - Number(b.connection.id !== currentConnectionId),
  )
  const current = orderedStates.find(({ connection }) => connection.id === currentConnectionId)
  const stacks = connections[0]?.stacks
  const found: { readonly entry: PaletteEntry; readonly distance: number; readonly isTypo: boolean }[] = []
  const addEntryWith =
    (penalty: number): AddEntry =>
    (entry, distance) => {
      if (stacks === undefined || isAllowedForStacks(entry.effect, stacks))
        found.push({ entry, distance: distance + penalty, isTypo: distance >= Distance.typo })
    }
  const addEntry = addEntryWith(0)
  const addEntryFor = (state: PaletteClusterState) =>
    addEntryWith(state === current ? 0 : OTHER_CLUSTER_PENALTY)
  const staticEntries = [
    ...commandEntries,
    ...connections.map(clusterEntry),
    ...(current === undefined ? [] : pageEntries(current)),
    ...settingsEntries(isDesktop),
  ]
  if (words.length === 0) {
    for (const { entry } of staticEntries)
      if (entry.group !== actionsGroup && entry.group !== settingsGroup) addEntry(entry, 0)
  } else {
    for (const state of orderedStates) {
      addActionEntries(state, words, addEntryFor(state))
      addObjectPageEntries(state, state === current ? extraNames : noExtraNames, words, addEntryFor(state))
      addObjectEntries(state, (items) => findMatches(items, words), words, addEntryFor(state))
    }
    if (current !== undefined) addExtraObjectEntries(current.connection, extraNames, words, addEntry)
    for (const { entry, keywords } of staticEntries) {
      const distance = matchLabel(words, entry.label, keywords)
      if (distance !== null) addEntry(entry, distance)
    }
  }
  // Guess at typos only if nothing matches the query as it was typed.
  const exact = found.filter(({ isTypo }) => !isTypo)
  if (exact.length === 0) {
    for (const state of orderedStates)
      addObjectEntries(state, (items) => findFuzzyMatches(items, words), words, addEntryFor(state))
  }
  return [...Map.groupBy(exact.length === 0 ? found : exact, ({ entry }) => entry.group)]
    .map(([group, matches]) => {
      const sorted = matches.toSorted((a, b) => a.distance - b.distance)
      // A search for a variable must find every service that has it.
      const limit = group === 'Variables' ? Infinity : MAX_RESULTS
      return { group, entries: sorted.slice(0, limit), nearest: sorted[0]?.distance ?? 0 }
    })
    .sort((a, b) => a.nearest - b.nearest || groupOrder.indexOf(a.group) - groupOrder.indexOf(b.group))
    .flatMap(({ entries }) => entries.map(({ entry }) => entry))
}

/** Whether the entry is available to a user whose access token is limited to the given stacks. */
function isAllowedForStacks(effect: PaletteEffect, stacks: string[]): boolean {
  if (effect.kind === 'act') return getAffectedResources([effect.action]) !== null
  if (effect.kind === 'terminal') return effect.target.kind === 'task'
  if (effect.kind === 'command') return effect.command !== 'add' && effect.command !== 'demo'
  return effect.kind === 'open' && (!effect.to.startsWith('/c/') || canOpenPage({ stacks }, effect.to))
}
