// Reads the labels of a service as they are written in a stack file, with their variables.
import { isMap, isSeq } from 'yaml'
import { keyOf, textOf } from '#shared/yaml/yamlNodes.ts'

export interface WrittenLabel {
  readonly key: string
  readonly value: string
  /** The list item or mapping entry. */
  readonly item: unknown
  /** In a list, both are the item. */
  readonly keyNode: unknown
  readonly valueNode: unknown
}

const VARIABLE = /\$\{[^}]*\}|\$\w+/g
/** Keeps all offsets, and hides the dots and equal signs inside variables. */
const maskVariables = (text: string): string => text.replaceAll(VARIABLE, ({ length }) => '$'.repeat(length))

export function readLabels(node: unknown): WrittenLabel[] {
  if (isMap(node))
    return node.items.map((item) => ({
      key: keyOf(item.key),
      value: textOf(item.value) ?? '',
      item,
      keyNode: item.key,
      valueNode: item.value,
    }))
  return (isSeq(node) ? node.items : []).map((item) => {
    const text = textOf(item) ?? ''
    const end = `${maskVariables(text)}=`.indexOf('=')
    return { key: text.slice(0, end), value: text.slice(end + 1), item, keyNode: item, valueNode: item }
  })
}

/** Whether a written key can expand to `label`, or to a key below it. */
export function startsWithLabel(key: string, label: string): boolean {
  const written = maskVariables(key).toLowerCase().split('.')
  return label
    .toLowerCase()
    .split('.')
    .every((segment, index) => {
      const [start, ...others] = written[index]?.split('$') ?? []
      if (start === undefined || others.length === 0) return start === segment
      return segment.startsWith(start) && segment.slice(start.length).endsWith(others.at(-1) ?? '')
    })
}

/** If keys with variables match too, the key with the most literal text wins. */
export function findLabel(labels: readonly WrittenLabel[], label: string): WrittenLabel | undefined {
  const depth = label.split('.').length
  const literalLength = ({ key }: WrittenLabel): number =>
    maskVariables(key).split('.').slice(0, depth).join('').replaceAll('$', '').length
  return labels
    .filter(({ key }) => startsWithLabel(key, label))
    .toSorted((a, b) => literalLength(b) - literalLength(a))[0]
}
