// Edits a YAML file in place. Untouched content keeps its comments, order and formatting.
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
import { MAX_FILE_CHARS } from '../text/sizeLimits.ts'
import type { ComposeLocation, StackFile } from '../model/swarm/stack.ts'
import { parseYamlDocument } from './yamlDocument.ts'
import { keyOf, plainScalar } from './yamlNodes.ts'

/** Limits the expansion of aliases and merge keys, to guard against alias bombs. */
const MAX_EXPANDED_NODES = 100_000

export class YamlFile {
  readonly path: string
  /** The text before any edits. */
  readonly source: string
  readonly document: Document
  /** True if an alias refers to an anchor that does not exist. */
  hasUnknownAlias = false
  readonly #lines: LineCounter
  readonly #unindentedLists: boolean
  readonly #byteOrderMark: string
  readonly #crlf: boolean
  /** Any YAML documents after the first. Docker ignores them, so they are written back unchanged. */
  #trailingDocuments: string
  #expandedNodeCount = 0
  /** Cached because `Alias.resolve` walks the whole document on every call. */
  readonly #aliasTargets = new Map<Alias, Node>()

  constructor(path: string, source: string) {
    this.path = path
    // A lone carriage return is also a line break, but the parser does not treat it as one.
    const text = source.replace(/\r(?!\n)/g, '\n')
    this.source = text
    this.#byteOrderMark = text.startsWith('\uFEFF') ? '\uFEFF' : ''
    this.#crlf = /\r\n/.test(text)
    this.#unindentedLists = /^( *)[^\s#-][^\n]*:[ \t]*\r?\n\1- /m.test(text)
    // Keep scalars as strings, so that values such as 0644, yes and 1_000 are written back unchanged.
    const { document, lines, endsAt, nextAt } = parseYamlDocument(text, { nulls: true })
    this.document = document
    this.#lines = lines
    this.#trailingDocuments = nextAt === null ? '' : text.slice(endsAt)
    const anchors = new Map<string, Node>()
    visit(document, {
      Alias: (_, alias) => {
        const target = anchors.get(alias.source)
        if (target === undefined) this.hasUnknownAlias = true
        else this.#aliasTargets.set(alias, target)
      },
      Value: (_, node) => {
        if (node.anchor !== undefined) anchors.set(node.anchor, node)
      },
    })
  }

  /** Null if the file is not a valid YAML mapping. The error is reported when the stack is validated. */
  get root(): YAMLMap | null {
    const { contents, errors } = this.document
    return errors.length === 0 && isMap(contents) ? contents : null
  }

  /** Parses the file's next document. Its lines keep their numbers. */
  next(): YamlFile | undefined {
    const rest = this.#trailingDocuments
    if (rest === '') return undefined
    return new YamlFile(this.path, this.source.slice(0, -rest.length).replaceAll(/[^\n]/g, '') + rest)
  }

  /** Makes `root` the file's only document, and expands each alias whose anchor is gone. Returns the text. */
  replaceRoot(root: YAMLMap): string {
    const anchors = new Map<string, Node>()
    this.#expandedNodeCount = 0
    visit(root, {
      Alias: (_, alias) =>
        anchors.get(alias.source) === this.#aliasTargets.get(alias) ? undefined : this.expand(alias),
      Value: (_, node) => {
        if (node.anchor !== undefined) anchors.set(node.anchor, node)
      },
    })
    this.document.contents = root
    this.#trailingDocuments = ''
    return this.text()
  }

  text(): string {
    const { contents } = this.document
    const flow = isMap(contents) && contents.flow
    const isInFlow = (path: readonly unknown[]): boolean =>
      path.some((each) => isCollection(each) && each.flow === true)
    // Work around two Docker CLI quirks inside `[…]` and `{…}`. The CLI reads `a:,` as a string, so empty
    // values are written as `null`. It rejects an unquoted `?`, so strings that contain one are quoted.
    visit(this.document, {
      Pair: (_, { value }, path) => {
        const isEmpty = isScalar(value) && value.value === null && !value.source
        if (isEmpty && isInFlow(path)) value.source = 'null'
      },
      Scalar: (_, node, path) => {
        if (/^:|\?/.test(String(node.value)) && isInFlow(path)) node.type = Scalar.QUOTE_DOUBLE
      },
    })
    const text = this.document.toString({
      lineWidth: 0,
      indentSeq: !this.#unindentedLists,
      flowCollectionPadding: flow === true,
      nullStr: '',
    })
    return this.#byteOrderMark + (this.#crlf ? text.replaceAll('\n', '\r\n') : text) + this.#trailingDocuments
  }

  locate(node: unknown): ComposeLocation | null {
    if (typeof node !== 'object' || node === null || !('range' in node) || !Array.isArray(node.range))
      return null
    const range: readonly unknown[] = node.range
    const [from, to] = range
    if (typeof from !== 'number' || typeof to !== 'number') return null
    const start = this.#lines.linePos(from)
    const end = this.#lines.linePos(to)
    return { file: this.path, line: start.line, column: start.col, endLine: end.line, endColumn: end.col }
  }

  /** Returns a copy with aliases and merge keys expanded. Throws a RangeError if the result is too large. */
  expand(node: Node, isInAlias = false): Node {
    if (isInAlias && ++this.#expandedNodeCount > MAX_EXPANDED_NODES)
      throw new RangeError('The YAML aliases expand to too much data.')
    if (isAlias(node)) {
      const target = this.#aliasTargets.get(node)
      return target === undefined ? plainScalar('') : this.expand(target, true)
    }
    if (isScalar(node)) {
      const copy = new Scalar(node.value)
      Object.assign(copy, node)
      delete copy.anchor
      return copy
    }
    if (isSeq(node)) {
      const copy = copyFormatting(new YAMLSeq(), node)
      copy.items = node.items.map((item) => (isNode(item) ? this.expand(item, isInAlias) : item))
      return copy
    }
    if (!isMap(node)) return node
    const copy = copyFormatting(new YAMLMap(), node)
    const ownKeys = new Set(node.items.map(({ key }) => keyOf(key)))
    const merged = new Map<string, Pair>()
    for (const pair of node.items) {
      if (keyOf(pair.key) !== '<<') {
        const [key, value] = [pair.key, pair.value].map((each) =>
          isNode(each) ? this.expand(each, isInAlias) : each,
        )
        copy.items.push(new Pair(key, value))
        continue
      }
      const value = isNode(pair.value) ? this.expand(pair.value, isInAlias) : null
      // If several mappings are merged, the first one wins.
      for (const each of isSeq(value) ? value.items : [value]) {
        if (!isMap(each)) continue
        for (const inherited of each.items) {
          const key = keyOf(inherited.key)
          if (ownKeys.has(key) || merged.has(key)) continue
          merged.set(key, inherited)
          copy.items.push(inherited)
        }
      }
    }
    return copy
  }
}

/**
 * Returns a function that parses and caches a file. That function returns null if the file is missing or is
 * not a mapping.
 */
export function createYamlReader(files: ReadonlyMap<string, StackFile>): (path: string) => YamlFile | null {
  const cache = new Map<string, YamlFile>()
  return (path) => {
    const file = files.get(path)
    if (file === undefined || file.encoding !== 'utf8' || file.text.length > MAX_FILE_CHARS) return null
    const yaml = cache.get(path) ?? new YamlFile(path, file.text)
    cache.set(path, yaml)
    return yaml.root === null ? null : yaml
  }
}

/** Copies comments, position and style, but not the anchor. */
function copyFormatting<T extends YAMLMap | YAMLSeq>(copy: T, node: YAMLMap | YAMLSeq): T {
  const { comment, commentBefore, spaceBefore, flow, range, tag } = node
  Object.assign(copy, { comment, commentBefore, spaceBefore, flow, range, tag })
  return copy
}
