// One YAML file that is edited in place: what is not touched keeps its comments, its order and the way it was written.
import {
  isAlias,
  isCollection,
  isMap,
  isNode,
  isScalar,
  isSeq,
  Pair,
  Scalar,
  visit,
  YAMLMap,
  YAMLSeq,
  type Alias,
  type Document,
  type LineCounter,
  type Node,
} from 'yaml'
import type { ComposePlace, StackFile } from '../../../../shared/model/stack.ts'
import { yamlDocument } from '../load/yamlDocument.ts'
import { keyOf, word } from './yamlNodes.ts'

/** What a merge key or an alias may grow to, in nodes; more is meant to hurt. */
const mostNodes = 100_000

export class YamlFile {
  readonly path: string
  readonly document: Document
  readonly #lines: LineCounter
  readonly #flatLists: boolean
  readonly #byteOrderMark: string
  readonly #crlf: boolean
  /** Further documents, which nobody reads: they stay as they are. */
  readonly #rest: string
  #nodes = 0
  /** What each alias stands for: to ask the alias itself takes a walk through the whole document. */
  readonly #meant = new Map<Alias, Node>()

  constructor(path: string, given: string) {
    this.path = path
    // A return alone ends a line, too, which the parser does not know.
    const text = given.replace(/\r(?!\n)/g, '\n')
    this.#byteOrderMark = text.startsWith('\uFEFF') ? '\uFEFF' : ''
    this.#crlf = /\r\n/.test(text)
    this.#flatLists = /^( *)[^\s#-][^\n]*:[ \t]*\r?\n\1- /m.test(text)
    // Every scalar stays the text that it is: 0644, yes and 1_000 mean something to whoever reads them later.
    const { document, lines, endsAt, nextAt } = yamlDocument(text, { nulls: true })
    this.document = document
    this.#lines = lines
    this.#rest = nextAt === null ? '' : text.slice(endsAt)
    const anchors = new Map<string, Node>()
    visit(document, {
      Alias: (_, alias) => {
        const meant = anchors.get(alias.source)
        if (meant !== undefined) this.#meant.set(alias, meant)
      },
      Value: (_, node) => {
        if (node.anchor !== undefined) anchors.set(node.anchor, node)
      },
    })
  }

  /** Null where it is no YAML, or no mapping: checking the file says why. */
  get root(): YAMLMap | null {
    const { contents, errors } = this.document
    return errors.length === 0 && isMap(contents) ? contents : null
  }

  text(): string {
    const { contents } = this.document
    const flow = isMap(contents) && contents.flow
    const inBrackets = (path: readonly unknown[]): boolean =>
      path.some((each) => isCollection(each) && each.flow === true)
    // In brackets the CLI takes `a:,` for a text: there, what is nothing is written out. It reads no `?` in a text there.
    visit(this.document, {
      Pair: (_, { value }, path) => {
        const isNothing = isScalar(value) && value.value === null && !value.source
        if (isNothing && inBrackets(path)) value.source = 'null'
      },
      Scalar: (_, node, path) => {
        if (/^:|\?/.test(String(node.value)) && inBrackets(path)) node.type = Scalar.QUOTE_DOUBLE
      },
    })
    const text = this.document.toString({
      lineWidth: 0,
      indentSeq: !this.#flatLists,
      flowCollectionPadding: flow === true,
      nullStr: '',
    })
    return this.#byteOrderMark + (this.#crlf ? text.replaceAll('\n', '\r\n') : text) + this.#rest
  }

  place(node: unknown): ComposePlace | null {
    if (typeof node !== 'object' || node === null || !('range' in node) || !Array.isArray(node.range))
      return null
    const range: readonly unknown[] = node.range
    const [from, to] = range
    if (typeof from !== 'number' || typeof to !== 'number') return null
    const start = this.#lines.linePos(from)
    const end = this.#lines.linePos(to)
    return { file: this.path, line: start.line, column: start.col, endLine: end.line, endColumn: end.col }
  }

  /** A copy with its own keys only: aliases replaced by what they stand for, merge keys spelled out. Throws a RangeError where that is too much. */
  spelledOut(node: Node, isMeant = false): Node {
    if (isMeant && ++this.#nodes > mostNodes) throw new RangeError('The aliases stand for too much.')
    if (isAlias(node)) {
      const meant = this.#meant.get(node)
      return meant === undefined ? word('') : this.spelledOut(meant, true)
    }
    if (isScalar(node)) {
      const copy = new Scalar(node.value)
      Object.assign(copy, node)
      delete copy.anchor
      return copy
    }
    if (isSeq(node)) {
      const copy = likeness(new YAMLSeq(), node)
      copy.items = node.items.map((item) => (isNode(item) ? this.spelledOut(item, isMeant) : item))
      return copy
    }
    if (!isMap(node)) return node
    const copy = likeness(new YAMLMap(), node)
    const own = new Set(node.items.map(({ key }) => keyOf(key)))
    const merged = new Map<string, Pair>()
    for (const pair of node.items) {
      if (keyOf(pair.key) !== '<<') {
        copy.items.push(
          new Pair(pair.key, isNode(pair.value) ? this.spelledOut(pair.value, isMeant) : pair.value),
        )
        continue
      }
      const value = isNode(pair.value) ? this.spelledOut(pair.value, isMeant) : null
      // Of several the first one wins.
      for (const each of isSeq(value) ? value.items : [value]) {
        if (!isMap(each)) continue
        for (const inherited of each.items) {
          const key = keyOf(inherited.key)
          if (own.has(key) || merged.has(key)) continue
          merged.set(key, inherited)
          copy.items.push(inherited)
        }
      }
    }
    return copy
  }
}

/** Reads each of `files` once, by its path. Null where it is not there or holds no mapping. */
export function yamlReader(files: ReadonlyMap<string, StackFile>): (path: string) => YamlFile | null {
  const known = new Map<string, YamlFile>()
  return (path) => {
    const file = files.get(path)
    if (file === undefined || file.encoding !== 'utf8') return null
    const yaml = known.get(path) ?? new YamlFile(path, file.text)
    known.set(path, yaml)
    return yaml.root === null ? null : yaml
  }
}

/** Its comments, place and form, without the anchor. */
function likeness<T extends YAMLMap | YAMLSeq>(copy: T, node: YAMLMap | YAMLSeq): T {
  const { comment, commentBefore, spaceBefore, flow, range, tag } = node
  Object.assign(copy, { comment, commentBefore, spaceBefore, flow, range, tag })
  return copy
}
