// Converts services, nodes and stacks into items that the command palette can search.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { Distance, type Searchable } from './search.ts'
import { isApp } from '#shared/apps/appStateLabels.ts'
import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'

export interface SearchItem<T> extends Searchable {
  readonly value: T
  readonly label: string
  /**
   * Searchable details such as `port 9093`. If the query matches a detail instead of the name, the result shows
   * that detail to explain the match.
   */
  readonly traits: readonly string[]
}

export const toSearchItem = <T>(value: T, label: string, traits: readonly string[] = []): SearchItem<T> => ({
  value,
  label,
  name: label.toLowerCase(),
  // A node's first trait is `address <IP>`. Drop the word "address", so that a search for `add` does not
  // match every node.
  keywords: traits
    .join('\n')
    .toLowerCase()
    .replace(/^address /, ''),
  traits,
})

/**
 * Caches results by the identity of the argument. Objects and lists in the cluster state are immutable, so a
 * cached result never becomes stale.
 */
function memoize<Item extends object, Result>(compute: (items: Item) => Result): (items: Item) => Result {
  const cache = new WeakMap<Item, Result>()
  return (items) => {
    const result = cache.get(items) ?? compute(items)
    cache.set(items, result)
    return result
  }
}

const formatLabels = (labels: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(labels).map(([name, value]) => `label ${name}=${value}`)

const toServiceItem = memoize((service: Service) =>
  toSearchItem(service, service.name, [
    `image ${service.image.split('@')[0] ?? ''}`,
    ...service.ports.flatMap(({ published }) => (published === null ? [] : `port ${published}`)),
    ...formatLabels(service.labels),
  ]),
)
export const toServiceItems = memoize((services: readonly Service[]) => services.map(toServiceItem))
export const toAppItems = memoize((services: readonly Service[]) =>
  services.filter(({ labels }) => isApp(labels)).map((service) => toSearchItem(service, service.name)),
)
export const toDatabaseItems = memoize((services: readonly Service[]) =>
  services.filter(({ labels }) => readDatabaseRecord(labels) !== null).map(toServiceItem),
)
export const toNameItems = memoize((names: readonly string[]) =>
  names.map((name) => toSearchItem(name, name)),
)
export const toNodeItems = memoize((nodes: readonly SwarmNode[]) =>
  nodes.map((node) =>
    toSearchItem(node, node.hostname, [
      `address ${node.address}`,
      `id ${node.id}`,
      ...formatLabels(node.labels),
    ]),
  ),
)
export const toStackItems = memoize((services: readonly Service[]) =>
  [...new Set(services.flatMap(({ stack }) => stack ?? []))].map((stack) => toSearchItem(stack, stack)),
)

/**
 * Whether the query matched the object's name, as opposed to a keyword such as a label or image. The palette
 * offers actions only for objects that match by name.
 */
export const isNameMatch = ({ distance }: { readonly distance: number }): boolean =>
  distance < Distance.keyword
