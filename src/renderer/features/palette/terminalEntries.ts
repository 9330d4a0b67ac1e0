// Builds the command palette entries that open a terminal on a node or in a running task.
import type { TerminalTarget } from '#shared/model/containers/terminal.ts'
import { getCapabilities } from '#shared/swarm/capabilities.ts'
import { terminalsGroup, type PaletteEntry, type PaletteClusterState } from './entryTypes.ts'
import { findMatches } from './search.ts'
import { toSearchItem, toServiceItems, toNodeItems, isNameMatch } from './searchItems.ts'

export function addTerminalEntries(
  { connection, services, nodes, tasksByService }: PaletteClusterState,
  words: readonly string[],
  addEntry: (entry: PaletteEntry) => void,
  isDebug = false,
): void {
  const add = (label: string, note: string, target: TerminalTarget): void =>
    addEntry({
      id: `${label} ${connection.id} ${target.id}`,
      group: terminalsGroup,
      label,
      note,
      status: null,
      effect: { kind: 'terminal', connectionId: connection.id, target },
      keys: isDebug ? [] : ['T'],
    })
  const isRunning = ({ phase }: { readonly phase: string }): boolean => phase === 'running'
  const offersNodes = !isDebug && getCapabilities(connection, nodes).hasServers
  for (const { item } of findMatches(offersNodes ? toNodeItems(nodes) : [], words).filter(isNameMatch))
    add(`Terminal on ${item.label}`, connection.name, { kind: 'node', id: item.value.id })
  const matchingServices = findMatches(
    toServiceItems(services),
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
    const target = { kind: 'task', id: item.value.id, ...(isDebug && { debug: true }) } as const
    add(`${isDebug ? 'Debug shell' : 'Terminal'} in ${item.label}`, `${node} · ${connection.name}`, target)
  }
}
