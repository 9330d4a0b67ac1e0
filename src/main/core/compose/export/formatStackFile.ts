// Writes stack files as YAML, quoted and escaped so that the Docker CLI reads back exactly the same values.
import { Document, isMap, isScalar, isSeq, type Pair, visit } from 'yaml'

/** Formats bytes in the largest binary unit that gives a whole number: `67108864` → `64M`. */
export function formatComposeBytes(bytes: number): string {
  for (const [unit, size] of [
    ['G', 1024 ** 3],
    ['M', 1024 ** 2],
    ['K', 1024],
  ] as const) {
    if (bytes >= size && bytes % size === 0) return `${bytes / size}${unit}`
  }
  return `${bytes}b`
}

/**
 * Returns a placeholder that `formatStackFile` turns into `${name}`. A value cannot contain `${name}`
 * directly, because `formatStackFile` escapes every `$`.
 */
export const variablePlaceholder = (name: string): string => `…{${name}}`

/** Removes undefined values and escapes `$` in strings to prevent interpolation. */
export function escapeValues(value: unknown): unknown {
  if (typeof value === 'string') return value.replaceAll('$', '$$$$')
  if (Array.isArray(value)) return value.map(escapeValues)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, inner]) => inner !== undefined)
      .map(([key, inner]) => [key, escapeValues(inner)]),
  )
}

/**
 * Serializes a stack file as YAML 1.1, which quotes strings such as `yes`, `08:00` and `0123`. Without
 * quotes, the Docker CLI might read them as booleans or numbers.
 *
 * Ports are quoted, file modes are octal, and short commands stay on one line. Blank lines separate sections
 * and services.
 */
export function formatStackFile(tree: unknown): string {
  const document = new Document(escapeValues(tree), {
    version: '1.1',
    schema: 'yaml-1.1',
    aliasDuplicateObjects: false,
  })
  visit(document, {
    Pair(_, { key, value }) {
      const name = isScalar(key) ? key.value : undefined
      if (name === 'ports' && isSeq(value)) {
        for (const item of value.items) if (isScalar(item)) item.type = 'QUOTE_DOUBLE'
      }
      if (name === 'mode' && isScalar(value) && typeof value.value === 'number') value.format = 'OCT'
      if (isSeq(value) && inlineListKeys.has(String(name)) && JSON.stringify(value.toJSON()).length <= 80) {
        value.flow = true
        for (const item of value.items) if (isScalar(item)) item.type = 'QUOTE_DOUBLE'
      }
    },
  })
  for (const section of itemsOf(document.contents)) {
    if (isScalar(section.key) && section.key.value !== 'version') section.key.spaceBefore = true
    if (!isScalar(section.key) || section.key.value !== 'services') continue
    for (const [index, service] of itemsOf(section.value).entries()) {
      if (index > 0 && isScalar(service.key)) service.key.spaceBefore = true
    }
  }
  return document
    .toString({ lineWidth: 0, nullStr: '', flowCollectionPadding: false })
    .replace(/^%YAML 1\.1\n---\n/, '')
    .replace(/…\{(\w+(?::\?)?)\}/g, '${$1}')
}

const inlineListKeys = new Set([
  'test',
  'command',
  'entrypoint',
  'constraints',
  'cap_add',
  'cap_drop',
  'dns',
  'dns_search',
])

const itemsOf = (node: unknown): readonly Pair[] => (isMap(node) ? node.items : [])
