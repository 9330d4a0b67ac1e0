// Compose's rules for merging two definitions, which apply to later files, `extends` and `include` alike. By default,
// mappings are merged, lists are joined, and any other value is replaced.
import { isMap, isNode, isScalar, isSeq, Pair, YAMLMap, type YAMLSeq } from 'yaml'
import { keyOf, list, mapping, plainScalar, quoted, textIn, textOf } from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { cleanPath } from '../load/paths.ts'
import { resolvePlain } from '../load/scalars.ts'
import type { Scope } from './scope.ts'
import { parseBinding, splitMount } from './shortSyntax.ts'

type Expander = Pick<Scope, 'expand'>

// These patterns match key paths in which `*` stands for a name that the user chose.
const HAS_NAMES = /^(services|networks|volumes|services\.\*\.(networks|ulimits))$/
const REPLACED =
  /^services\.\*\.(command|entrypoint|healthcheck\.test|ulimits\.\*)$|^networks\.\*\.ipam\.config$/
/** These can also be written as a mapping or as one string. */
const JOINED_AS_LISTS =
  /^\w+\.\*\.(annotations|dns(_opt|_search)?|(env|label)_file|environment|sysctls|tmpfs|(build\.)?extra_hosts|(build\.|deploy\.)?labels|build\.(args|additional_contexts))$/
/** Lists in which a later entry replaces an earlier one with the same text before `=`. */
const UNIQUE_NAMES =
  /^\w+\.\*\.(annotations|cap_(add|drop)|dns(_opt|_search)?|environment|expose|links|profiles|sysctls|tmpfs|(build\.|deploy\.)?labels|build\.(args|additional_contexts|tags)|networks\.\*\.(aliases|link_local_ips))$/

export const childPath = (path: string, key: string): string =>
  path === '' ? key : `${path}.${HAS_NAMES.test(path) ? '*' : key}`

const isNull = (node: unknown): boolean => !isNode(node) || (isScalar(node) && node.value === null)

/** Returns the result, for which it changes and reuses the nodes of both values. */
export function merge(scope: Expander, earlier: unknown, later: unknown, path = ''): unknown {
  if (REPLACED.test(path) || isNull(earlier)) return later
  const toForm = (node: unknown) =>
    JOINED_AS_LISTS.test(path) ? toList(node) : toMergeForm(scope, node, path)
  if (isNull(later)) return toForm(earlier)
  const [base, other] = [toForm(earlier), toForm(later)]
  if (isSeq(base) && isSeq(other)) {
    // A host can have several addresses.
    const known = new Set(path.endsWith('.extra_hosts') ? base.items.map(textOf) : [])
    base.items = [...base.items, ...other.items.filter((item) => !known.has(textOf(item)))]
    return base
  }
  if (!isMap(base) || !isMap(other)) return later
  const drivers = [base, other].flatMap((map) => textIn(map, 'driver') ?? []).map(scope.expand)
  if (path === 'services.*.logging' && new Set(drivers).size > 1) return later
  const pairs = new Map(base.items.map((pair) => [keyOf(pair.key), pair]))
  for (const pair of other.items) {
    const existing = pairs.get(keyOf(pair.key))
    if (existing === undefined) base.items.push(pair)
    else existing.value = merge(scope, existing.value, pair.value, childPath(path, keyOf(pair.key)))
    if (isNode(existing?.key) && isNode(pair.key)) existing.key.range = pair.key.range
  }
  return Object.assign(base, { range: other.range })
}

/** Converts the short syntax of a key that Compose merges as a mapping. */
export function toMergeForm(scope: Expander, node: unknown, path: string): unknown {
  if (path === 'services.*.build' && isScalar(node) && !isNull(node)) return mapping({ context: node })
  if (!/^services\.\*\.(depends_on|networks|models)$/.test(path) || !isSeq(node)) return node
  const map = new YAMLMap()
  for (const item of node.items.filter(isScalar)) {
    const value = path.endsWith('.depends_on')
      ? mapping({ condition: plainScalar('service_started'), required: plainScalar('true') })
      : null
    // Variables are not expanded in keys.
    map.items.push(new Pair(Object.assign(item, { value: scope.expand(keyOf(item)) }), value))
  }
  return map
}

export function toList(node: unknown): YAMLSeq {
  if (isSeq(node)) return node
  if (!isMap(node)) return list(isScalar(node) && !isNull(node) ? [node] : [])
  const toEntry = (key: unknown, value: unknown) => {
    const isTyped = isScalar(value) && value.type === 'PLAIN' && value.tag === undefined
    const text = isTyped ? resolvePlain(textOf(value) ?? '').shown : textOf(value)
    // The loader rejects a nested mapping.
    if (isMap(value)) return value
    const entry = quoted(`${escapeDollars(keyOf(key))}${isNull(value) ? '' : `=${text}`}`)
    return Object.assign(entry, { range: isNode(key) ? key.range : null })
  }
  return list(
    node.items.flatMap(({ key, value }) =>
      (isSeq(value) ? value.items : [value]).map((each) => toEntry(key, each)),
    ),
  )
}

/** If two entries of a list define the same thing, the later one takes the position of the earlier one. */
export function removeDuplicates(scope: Expander, node: unknown, path = ''): void {
  if (isMap(node))
    for (const { key, value } of node.items) removeDuplicates(scope, value, childPath(path, keyOf(key)))
  if (!isSeq(node)) return
  const identities = node.items.map((item) => identify(scope, item, path))
  const inRanges = new Set(identities.filter((each) => each.length > 1).flat())
  const entries = node.items.flatMap((item, index) => {
    const identity = identities[index] ?? []
    return identity.length === 1 && inRanges.has(identity[0] ?? '')
      ? []
      : [[identity.join() || index, item] as const]
  })
  node.items = [...new Map(entries).values()]
}

/** Returns one value for each port of a range, and none if the list can have duplicates. */
function identify({ expand }: Expander, item: unknown, path: string): string[] {
  const read = (key: string) => expand(textOf(item) ?? textIn(isMap(item) ? item : null, key) ?? '')
  if (UNIQUE_NAMES.test(path)) return read('').split('=', 1)
  switch (path) {
    case 'services.*.env_file':
    case 'services.*.label_file':
      return [read('path')]
    case 'services.*.deploy.placement.preferences':
      return [read('spread')]
    case 'services.*.volumes':
    case 'services.*.devices': {
      const [source = '', target = source] = isMap(item) ? [read('target')] : splitMount(read(''))
      return target === '' ? [] : [cleanPath(target)]
    }
    case 'services.*.configs':
    case 'services.*.secrets':
      return [
        (isMap(item) && read('target')) ||
          `${path.endsWith('secrets') ? '/run/secrets' : ''}/${read('source')}`,
      ]
    case 'services.*.ports': {
      const { address = '', ports = [] } = parseBinding(item, expand) ?? {}
      return ports.map(({ published, target, protocol }) => `${address}:${published}:${target}/${protocol}`)
    }
    default:
      return []
  }
}
