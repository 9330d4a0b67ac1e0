// Converts services, nodes and stacks into items that the palette can search.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Searchable } from './search.ts'

export interface SearchItem<T> extends Searchable {
  readonly value: T
  readonly label: string
  /** Keywords such as `port 9093`. If the query matches a keyword but not the name, the result shows that keyword. */
  readonly traits: readonly string[]
}

export const toSearchItem = <T>(value: T, label: string, traits: readonly string[] = []): SearchItem<T> => ({
  value,
  label,
  name: label.toLowerCase(),
  // Remove the leading word "address", which the query `add node` would otherwise match.
  keywords: traits
    .join('\n')
    .toLowerCase()
    .replace(/^address /, ''),
  traits,
})

/**
 * Caches results by object identity. This works because a list in the cluster state is replaced only when its
 * contents change.
 */
function memoize<Item extends object, Result>(make: (items: Item) => Result): (items: Item) => Result {
  const cache = new WeakMap<Item, Result>()
  return (items) => {
    const found = cache.get(items) ?? make(items)
    cache.set(items, found)
    return found
  }
}

const labelsOf = (labels: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(labels).map(([name, value]) => `label ${name}=${value}`)

const serviceName = memoize((service: Service) =>
  toSearchItem(service, service.name, [
    `image ${service.image.split('@')[0] ?? ''}`,
    ...service.ports.flatMap(({ published }) => (published === null ? [] : `port ${published}`)),
    ...labelsOf(service.labels),
  ]),
)
export const serviceNames = memoize((services: readonly Service[]) => services.map(serviceName))
export const nodeNames = memoize((nodes: readonly SwarmNode[]) =>
  nodes.map((node) =>
    toSearchItem(node, node.hostname, [`address ${node.address}`, `id ${node.id}`, ...labelsOf(node.labels)]),
  ),
)
export const stackNames = memoize((services: readonly Service[]) =>
  [...new Set(services.flatMap(({ stack }) => stack ?? []))].map((stack) => toSearchItem(stack, stack)),
)

/**
 * Actions are offered for an object only if the query matches its name. A match on a label or image is not
 * enough.
 */
export const isNameMatch = ({ distance }: { readonly distance: number }): boolean => distance < 4
