// Builds the entries for a query that names an object and a part of its page, such as `shop_api logs`.
import { actionsGroup, type AddEntry, type ExtraObjectNames, type PaletteClusterState } from './entryTypes.ts'
import { matchVerb } from './matchVerb.ts'
import { findTaskCandidates } from './objectEntries.ts'
import {
  appPages,
  configPages,
  databasePages,
  networkPages,
  nodePages,
  secretPages,
  servicePages,
  stackPages,
  taskPages,
  volumePages,
  type ObjectPage,
} from './objectPages.ts'
import { findMatches } from './search.ts'
import {
  isNameMatch,
  toAppItems,
  toDatabaseItems,
  toNameItems,
  toNodeItems,
  toServiceItems,
  toStackItems,
  type SearchItem,
} from './searchItems.ts'
import { getCapabilities } from '#shared/swarm/capabilities.ts'

/** Among equally good verbs, the object with the closest name comes first. */
const NAME_WEIGHT = 0.01

export function addObjectPageEntries(
  state: PaletteClusterState,
  { secrets, configs, volumes }: ExtraObjectNames,
  words: readonly string[],
  addEntry: AddEntry,
): void {
  const { connection, services, nodes, networks, problem } = state
  const isReadOnly = connection.readOnly || problem !== null
  const { hasServers } = getCapabilities(connection, nodes)
  function add<Value, Target>(
    pages: readonly ObjectPage<Target>[],
    getItems: (names: readonly string[]) => readonly SearchItem<Value>[],
    toTarget: (item: SearchItem<Value>) => Target,
  ): void {
    for (const { label, keywords, to, key, isChange, isInMenu, ...control } of pages.filter(
      ({ needsServers }) => hasServers || !needsServers,
    )) {
      const verb = isReadOnly && isChange ? null : matchVerb(words, label, keywords)
      if (verb === null) continue
      for (const { item, distance } of findMatches(getItems(verb.rest), verb.rest).filter(isNameMatch)) {
        const url = to(connection.id, toTarget(item))
        const menu = isInMenu && { buttons: [`More actions for ${item.label}`, ...(control.buttons ?? [])] }
        addEntry(
          {
            id: `${label} ${url}`,
            group: actionsGroup,
            label: `${label} ${item.label}${control.buttons === undefined ? '' : '…'}`,
            note: connection.name,
            status: null,
            effect: { kind: 'open', to: url, ...control, ...menu },
            ...(key !== undefined && { keys: [key] }),
          },
          verb.distance + distance * NAME_WEIGHT,
        )
      }
    }
  }
  const nameOf = ({ label }: SearchItem<unknown>): string => label
  add(stackPages, () => toStackItems(services), nameOf)
  add(servicePages, () => toServiceItems(services), nameOf)
  add(databasePages, () => toDatabaseItems(services), nameOf)
  add(appPages, () => toAppItems(services), nameOf)
  add(
    nodePages,
    () => toNodeItems(nodes),
    ({ value }) => value.id,
  )
  add(
    taskPages,
    (names) => findTaskCandidates(state, names),
    ({ value }) => value,
  )
  add(secretPages, () => toNameItems(secrets), nameOf)
  add(configPages, () => toNameItems(configs), nameOf)
  add(volumePages, () => toNameItems(volumes), nameOf)
  add(networkPages, () => toNameItems(networks.map(({ name }) => name)), nameOf)
}
