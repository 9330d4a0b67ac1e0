// Builds the command palette entries that open an object, such as a service, a node or a secret.
import type { Connection } from '#shared/model/connection.ts'
import { address } from '#api/pageUrls.ts'
import { nodeStatus, serviceStatus, type Status } from '#ui/status/status.ts'
import type { PaletteClusterState, ExtraObjectNames, AddEntry } from './entryTypes.ts'
import { Distance, findMatches, type Searchable, type SearchMatch } from './search.ts'
import {
  toAppItems,
  toNameItems,
  toSearchItem,
  toServiceItems,
  toNodeItems,
  toStackItems,
  type SearchItem,
} from './searchItems.ts'
import type { TaskReference } from './objectPages.ts'

const MIN_VARIABLE_QUERY_LENGTH = 4
const MAX_VARIABLES = 100

type FindMatches = <T extends Searchable>(items: Iterable<T>) => readonly SearchMatch<T>[]

export function addObjectEntries(
  state: PaletteClusterState,
  find: FindMatches,
  words: readonly string[],
  addEntry: AddEntry,
): void {
  const { connection, services, nodes, networks, tasksByNode } = state
  const { id } = connection
  const addMatches = <T>(
    group: string,
    matches: readonly SearchMatch<SearchItem<T>>[],
    to: (item: T) => string,
    status: (item: T) => Status | null = () => null,
  ): void => {
    for (const { item, distance } of matches) {
      const { value, label, name, traits } = item
      const matchesName = words.every((word) => name.includes(word))
      const matchedTrait = matchesName
        ? undefined
        : traits.find((trait) => words.every((word) => trait.toLowerCase().includes(word)))
      const note = matchedTrait === undefined ? connection.name : `${matchedTrait} · ${connection.name}`
      const effect = { kind: 'open', to: to(value) } as const
      addEntry({ id: `${group} ${effect.to}`, group, label, note, status: status(value), effect }, distance)
    }
  }
  addMatches(
    'Services',
    find(toServiceItems(services)),
    ({ name }) => address.service(id, name),
    (service) => serviceStatus(service).status,
  )
  addMatches(
    'Nodes',
    find(toNodeItems(nodes)),
    (node) => address.node(id, node.id),
    (node) => nodeStatus(node, tasksByNode.get(node.id)?.length ?? 0).status,
  )
  addMatches('Stacks', find(toStackItems(services)), (stack) => address.stack(id, stack))
  addMatches('Apps', find(toAppItems(services)), ({ name }) => address.app(id, name))
  addMatches('Tasks', findMatches(findTaskCandidates(state, words), words), ({ service, task }) =>
    address.task(id, service, task),
  )
  addMatches('Networks', find(networks.map((each) => toSearchItem(each, each.name))), ({ name }) =>
    address.network(id, name),
  )
}

/**
 * Returns tasks only if the query contains a slot number (`web.2`) or a task ID. A search for `web` should list
 * the service, not each of its tasks.
 */
export function findTaskCandidates(
  { services, tasksByService }: PaletteClusterState,
  words: readonly string[],
): readonly SearchItem<TaskReference>[] {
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

export function addExtraObjectEntries(
  { id, name: note }: Connection,
  { secrets, configs, volumes, variables = [], rules }: ExtraObjectNames,
  words: readonly string[],
  addEntry: AddEntry,
): void {
  for (const [group, items, to] of [
    ['Secrets', toNameItems(secrets), address.secret],
    ['Configs', toNameItems(configs), address.config],
    ['Volumes', toNameItems(volumes), address.volume],
    ['Automation rules', rules?.map((rule) => toSearchItem(rule.id, rule.name)) ?? [], address.rule],
  ] as const)
    for (const { item, distance } of findMatches(items, words)) {
      const effect = { kind: 'open', to: to(id, item.value) } as const
      addEntry(
        { id: `${group} ${item.value}`, group, label: item.label, note, status: null, effect },
        distance,
      )
    }
  // Short words would match most variables.
  if (words.join('').length < MIN_VARIABLE_QUERY_LENGTH) return
  const matches = variables.filter(({ name, value }) => {
    const text = `${name}=${value}`.toLowerCase()
    return words.every((word) => text.includes(word))
  })
  for (const { service, name, value } of matches.slice(0, MAX_VARIABLES)) {
    const effect = { kind: 'open', to: address.service(id, service) } as const
    const label = value === '' ? name : `${name}=${value}`
    addEntry(
      { id: `Variables ${service} ${name}`, group: 'Variables', label, note: service, status: null, effect },
      name.toLowerCase() === words.join('') ? Distance.start : Distance.keyword,
    )
  }
}
