// Edits a YAML file by replacing parts of its text, so that all other text stays exactly as it is.
import {
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  parseDocument,
  Scalar,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml'
import { YamlFile } from './yamlFile.ts'
import { hasKey, keyOf, mapIn, pairOf } from './yamlNodes.ts'

export type Collection = YAMLMap | YAMLSeq

/** A list item or mapping entry to insert. `text` is YAML, without a list item's dash. */
export interface NewItem {
  readonly text: string
  /** The lines of a mapping that is nested under `text`, indented by two spaces per level. */
  readonly lines?: readonly string[]
  readonly commentsBefore?: readonly string[]
  readonly comment?: string
}

/** Thrown if an edit could change more than intended. */
export class UnsafeEdit extends Error {}

export class YamlTextEditor {
  readonly file: YamlFile
  readonly #text: string
  readonly #newline: string
  readonly #indentStep: string
  readonly #splices: { from: number; to: number; text: string }[] = []

  constructor(path: string, text: string) {
    this.file = new YamlFile(path, text)
    this.#text = text
    this.#newline = /\r\n?|\n/.exec(text)?.[0] ?? '\n'
    this.#indentStep = /^ +(?=[^\s#-])/m.exec(text)?.[0] ?? '  '
  }

  text(): string {
    return this.#splices
      .toSorted((a, b) => b.from - a.from || b.to - a.to)
      .reduce((text, splice) => text.slice(0, splice.from) + splice.text + text.slice(splice.to), this.#text)
  }

  sourceOf(item: unknown): string {
    return this.#text.slice(startOf(item), this.#endOf(item))
  }

  /** Keeps the scalar's quotes. */
  replace(node: unknown, value: string): void {
    if (!isScalar(node) || this.sourceOf(node) === '') throw new UnsafeEdit()
    this.#splices.push({ from: startOf(node), to: this.#endOf(node), text: toScalarText(value, node) })
  }

  append(collection: Collection, items: readonly NewItem[]): void {
    const last = collection.items.at(-1)
    const end = last === undefined ? startOf(collection) + 1 : this.#endOf(last)
    if (collection.flow === true) {
      const text = toFlowText(items)
      // The Docker CLI reads `a:,` as a string.
      const separator = this.#text[end - 1] === ':' ? ' , ' : ', '
      this.#splices.push({ from: end, to: end, text: last === undefined ? text : separator + text })
    } else this.#insertLines(collection, this.#toLines(items, !isMap(collection)))
  }

  /** Appends to the collection at a path of keys, and creates the collection and its parents if needed. */
  appendAt(map: YAMLMap, path: readonly string[], items: readonly NewItem[], isList: boolean): void {
    const [key = '', ...rest] = path
    const pair = pairOf(map, key)
    if (isMap(pair?.value) && rest.length > 0) return this.appendAt(pair.value, rest, items, isList)
    // Nested mappings would be hard to read inside `{}`, so they replace it with a block.
    const isReplaced =
      isMap(pair?.value) && pair.value.items.length === 0 && !map.flow && items.some(({ lines }) => lines)
    if (isCollection(pair?.value) && rest.length === 0 && !isReplaced) return this.append(pair.value, items)
    if (pair !== undefined && !isReplaced && !(isScalar(pair.value) && pair.value.value === null))
      throw new UnsafeEdit()
    // A new key would replace the whole value that a merge key (`<<`) provides.
    const expanded = hasKey(map, '<<') ? this.file.expand(map) : null
    if (pair === undefined && isMap(expanded) && hasKey(expanded, key)) throw new UnsafeEdit()
    if (map.flow === true) {
      if (pair !== undefined) throw new UnsafeEdit()
      const content = toFlowText(items)
      const value = rest.reduceRight(
        (inner, name) => `{ ${name}: ${inner} }`,
        isList ? `[${content}]` : `{ ${content} }`,
      )
      return this.append(map, [{ text: `${key}: ${value}` }])
    }
    const lines = path.reduceRight(
      (inner, name) => [`${name}:`, ...inner.map((line) => this.#indentStep + line)],
      this.#toLines(items, isList),
    )
    if (pair === undefined) return this.#insertLines(map, map === this.file.root ? ['', ...lines] : lines)
    const to = this.#endOf(pair)
    const from = this.#text.slice(0, Math.min(startOf(pair.value), to)).trimEnd().length
    this.#splices.push({ from, to, text: '' })
    this.#insertLines(map, lines.slice(1), pair)
  }

  /** Sets a key of the mapping at `path` to a string, or to the `lines` of a nested mapping. */
  setAt(root: YAMLMap, path: readonly string[], key: string, value: string | readonly string[]): void {
    const map = mapIn(root, ...path)
    const pair = pairOf(map, key)
    if (typeof value === 'string' && isScalar(pair?.value)) return this.replace(pair.value, value)
    const keyText = pair === undefined ? toScalarText(key) : this.sourceOf(pair.key)
    const item =
      typeof value === 'string'
        ? { text: `${keyText}: ${toScalarText(value)}` }
        : { text: `${keyText}:`, lines: value }
    if (map === null || pair === undefined) return this.appendAt(root, path, [item], false)
    const text = map.flow
      ? toFlowText([item])
      : this.#toLines([item], false).join(this.#newline + this.#indentOf(map))
    this.#splices.push({ from: startOf(pair), to: this.#endOf(pair), text })
  }

  /** Returns an item with the comments above it and beside it. */
  cut(collection: Collection, item: unknown): NewItem {
    const text = this.sourceOf(item)
    if (collection.flow === true) return { text, commentsBefore: [], comment: '' }
    const before = this.#text.slice(this.#commentsStart(item), this.#lineStart(startOf(item)))
    return {
      text,
      commentsBefore: before.match(/#[^\r\n]*/g) ?? [],
      comment: this.#text.slice(this.#endOf(item), this.#lineEnd(this.#endOf(item))),
    }
  }

  remove(collection: Collection, items: readonly unknown[], { withComments = false } = {}): void {
    const all: readonly unknown[] = collection.items
    const removed = new Set(items)
    const lastKept = all.findLastIndex((item) => !removed.has(item))
    for (const [index, item] of all.entries()) {
      if (!removed.has(item)) continue
      let [from, to] = [startOf(item), this.#endOf(item)]
      if (collection.flow !== true) {
        const start = withComments ? this.#commentsStart(item) : this.#lineStart(from)
        from = start - (this.#text[start - 2] === '\r' && this.#text[start - 1] === '\n' ? 2 : 1)
        to = this.#lineEnd(to)
      } else if (index < lastKept) to = startOf(all[index + 1])
      else if (index > 0) from = this.#endOf(all[index - 1])
      this.#splices.push({ from, to, text: '' })
    }
  }

  #insertLines(collection: Collection, lines: readonly string[], after: unknown = collection): void {
    const indent = this.#indentOf(collection)
    let end = this.#lineEnd(this.#endOf(after))
    // Comments that are indented further belong to the previous item. A new top-level key follows all comments.
    const depth = after === this.file.root ? 0 : indent.length + 1
    end +=
      new RegExp(`^(?:\\s*[\\r\\n] {${depth},}#[^\\r\\n]*)*`).exec(this.#text.slice(end))?.[0].length ?? 0
    const text = lines.map((line) => this.#newline + indent + line).join('')
    // Of two insertions at one position, the one that is applied last ends up first in the text.
    this.#splices.unshift({ from: end, to: end, text })
  }

  #indentOf(collection: Collection): string {
    const start = isMap(collection) ? startOf(collection.items[0]) : startOf(collection)
    return /^ */.exec(this.#text.slice(this.#lineStart(start), start))?.[0] ?? ''
  }

  #toLines(items: readonly NewItem[], isList: boolean): string[] {
    return items.flatMap(({ text, lines = [], commentsBefore = [], comment = '' }) => [
      ...commentsBefore,
      `${isList ? '- ' : ''}${text}${comment}`,
      ...lines.map((line) => `  ${line}`.replace(/ {2}/gy, this.#indentStep)),
    ])
  }

  /** The parser's ranges include trailing line breaks and comments. */
  #endOf(item: unknown): number {
    if (isPair(item)) {
      if (!isNode(item.value)) return this.#endOf(item.key)
      const isEmpty = item.value.range?.[0] === item.value.range?.[1]
      return isEmpty ? this.#text.indexOf(':', this.#endOf(item.key)) + 1 : this.#endOf(item.value)
    }
    if (isCollection(item) && item.flow !== true) return this.#endOf(item.items.at(-1))
    const [from = 0, to = 0] = (isNode(item) && item.range) || []
    const source = this.#text.slice(from, to)
    // A block scalar's value can end with spaces or, after `|+`, with blank lines.
    const keepsBlanks =
      /^[|>]/.test(source) && isScalar(item) && /(?:[ \t]\n?|\n\n)$/.test(String(item.value))
    return from + (keepsBlanks ? source.replace(/(?:\r\n?|\n)$/, '') : source.trimEnd()).length
  }

  #lineStart(offset: number): number {
    let start = offset
    while (start > 0 && !/[\r\n]/.test(this.#text.charAt(start - 1))) start -= 1
    return start
  }

  #lineEnd(offset: number): number {
    let end = offset
    while (end < this.#text.length && !/[\r\n]/.test(this.#text.charAt(end))) end += 1
    return end
  }

  #commentsStart(item: unknown): number {
    let start = this.#lineStart(startOf(item))
    while (start > 0) {
      const previous = this.#lineStart(start - this.#newline.length)
      if (!this.#text.slice(previous, start).trimStart().startsWith('#')) break
      start = previous
    }
    return start
  }
}

function startOf(item: unknown): number {
  const node = isPair(item) ? item.key : item
  return (isNode(node) && node.range?.[0]) || 0
}

const toFlowText = (items: readonly NewItem[]): string =>
  items
    .map(({ text, lines }) =>
      lines
        ? `${text} ${parseDocument(lines.join('\n') || '{}')
            .toString({ collectionStyle: 'flow', lineWidth: 0 })
            .trim()}`
        : text,
    )
    .join(', ')

/**
 * Writes a string with the same quotes as the scalar `like`. Without an example, it quotes any text that would
 * be unsafe in a flow collection.
 */
export function toScalarText(value: string, like?: unknown): string {
  const type = isScalar(like) ? like.type : undefined
  if (type === Scalar.QUOTE_SINGLE) return `'${value.replaceAll("'", "''")}'`
  const newSyntax = [',', '[', ']', '{', '}', '?'].some(
    (each) => value.includes(each) && !keyOf(like).includes(each),
  )
  const isPlain =
    /^[a-z].*$/i.test(value) && !/: | #|[\s:]$|^(?:true|false|yes|no|y|n|on|off|null)$/i.test(value)
  return type !== Scalar.QUOTE_DOUBLE && isPlain && !newSyntax ? value : JSON.stringify(value)
}
