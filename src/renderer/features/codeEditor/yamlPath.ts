// Finds the YAML keys that enclose the cursor. Uses indentation instead of a parser, because YAML is often
// invalid while the user is typing.

export interface YamlPosition {
  /**
   * The parent keys, such as `['services', 'web', 'ports', '[]']`, where `[]` marks a list item. Excludes the
   * key at the cursor.
   */
  readonly path: readonly string[]
  /** Whether the cursor is on a key or on the value of `key`. */
  readonly at: 'key' | 'value'
  /** The key whose value the cursor is in. Null if the cursor is on a key or a list item. */
  readonly key: string | null
  /** The part of the current key or value that is to the left of the cursor. */
  readonly typed: string
  /** The zero-based column where `typed` starts. */
  readonly from: number
}

interface Segment {
  readonly indent: number
  readonly kind: 'key' | 'item'
  readonly name: string
  /** The column at which the segment's value starts. */
  readonly value: number
}

const keyPattern = /^("[^"]*"|'[^']*'|[^\s#:'"{}[\],&*!|>%@`-][^:#]*?|-[^\s:#][^:#]*?|<<)\s*:(?=\s|$)/

/** Splits a line into the nesting levels that it opens. For example, `- name: x` opens a list item and a key. */
export function segmentsOf(line: string): readonly Segment[] {
  const segments: Segment[] = []
  let index = line.length - line.trimStart().length
  for (;;) {
    const rest = line.slice(index)
    const dash = /^-(\s+|$)/.exec(rest)
    if (dash !== null) {
      const value = index + dash[0].length
      segments.push({ indent: index, kind: 'item', name: '[]', value })
      index = value
      continue
    }
    const key = keyPattern.exec(rest)
    if (key === null) return segments
    const after = rest.slice(key[0].length)
    const value = index + key[0].length + (after.length - after.trimStart().length)
    segments.push({ indent: index, kind: 'key', name: unquote(key[1] ?? ''), value })
    return segments
  }
}

const unquote = (text: string): string => text.replace(/^(["'])(.*)\1$/, '$2')

/** Returns the indentation for the children of a line's key, or null if the key has an inline value. */
export function getChildIndent(line: string): number | null {
  const last = segmentsOf(line).at(-1)
  const isOpen = last?.kind === 'key' && /^(?:[|>][-+\d]*)?\s*(?:#.*)?$/.test(line.slice(last.value))
  return isOpen ? last.indent + 2 : null
}

/** Lines and columns are zero-based. */
export function getYamlPosition(
  lineAt: (line: number) => string,
  line: number,
  column: number,
): YamlPosition {
  const text = lineAt(line)
  const before = segmentsOf(text).filter((each) => each.value <= column && each.indent < column)
  const key = before.find((each) => each.kind === 'key')
  const items = before.filter((each) => each.kind === 'item')
  const indent = before[0]?.indent ?? Math.min(column, text.length - text.trimStart().length)
  const parents = findParents(lineAt, line, text.trim() === '' ? column : indent, items.length > 0)
  const path = [...parents, ...items.map((each) => each.name)]
  if (key !== undefined) {
    return { path, at: 'value', key: key.name, typed: text.slice(key.value, column), from: key.value }
  }
  const from = items.at(-1)?.value ?? text.length - text.trimStart().length
  const start = Math.min(from, column)
  return { path, at: 'key', key: null, typed: text.slice(start, column), from: start }
}

/**
 * Finds the parent keys of a line that is indented by `indent`. `isItem` matters because YAML allows a list item
 * to have the same indentation as its parent key.
 */
function findParents(
  lineAt: (line: number) => string,
  line: number,
  indent: number,
  isItem: boolean,
): readonly string[] {
  const path: string[] = []
  let limit = indent
  let allowsSameIndent = isItem
  for (let index = line - 1; index >= 0 && (limit > 0 || allowsSameIndent); index -= 1) {
    const text = lineAt(index)
    if (text.trim() === '' || text.trimStart().startsWith('#')) continue
    for (const segment of [...segmentsOf(text)].reverse()) {
      const isParent =
        segment.indent < limit || (allowsSameIndent && segment.kind === 'key' && segment.indent === limit)
      if (!isParent) continue
      path.unshift(segment.name)
      limit = segment.indent
      allowsSameIndent = segment.kind === 'item'
    }
  }
  return path
}

export function findKeyAt(
  lineAt: (line: number) => string,
  line: number,
  column: number,
): {
  readonly path: readonly string[]
  readonly key: string
  readonly from: number
  readonly to: number
} | null {
  const segment = segmentsOf(lineAt(line)).find((each) => each.kind === 'key')
  if (segment === undefined || column < segment.indent || column > segment.indent + segment.name.length)
    return null
  const { path } = getYamlPosition(lineAt, line, segment.indent)
  return { path, key: segment.name, from: segment.indent, to: segment.indent + segment.name.length }
}
