// Converts a parsed YAML document to a tree and resolves anchors, aliases and merge keys.
import { type Alias, isAlias, isMap, isScalar, isSeq, type Node, Scalar, type YAMLMap } from 'yaml'
import type { Problems } from './problems.ts'
import { matchesTag, isStringTag, plainLeaf } from './scalars.ts'
import {
  type Entry,
  type Leaf,
  type MapTree,
  type SourceText,
  type Span,
  textLeaf,
  type Tree,
} from './yamlTree.ts'

/** Limits the number of YAML nodes after alias expansion, to prevent a billion laughs attack. */
const MAX_EXPANDED_NODES = 200_000

/** Use one reader per document, because it tracks the anchors seen so far. */
export class TreeReader {
  readonly #source: SourceText
  /** A later anchor replaces an earlier one with the same name. */
  readonly #anchors = new Map<string, Node>()
  readonly #problems: Problems
  readonly #resolvedAnchors = new Map<Node, { readonly tree: Tree; readonly nodeCount: number }>()
  readonly #inProgress = new Set<Node>()
  #nodeCount = 0
  #limitExceeded = false

  constructor(source: SourceText, problems: Problems) {
    this.#source = source
    this.#problems = problems
  }

  read(node: Node): Tree {
    this.#nodeCount += 1
    if (isAlias(node)) return this.#readAlias(node)
    const countBefore = this.#nodeCount
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, node)
    this.#inProgress.add(node)
    const tree = this.#readValue(node)
    this.#inProgress.delete(node)
    if (node.anchor !== undefined)
      this.#resolvedAnchors.set(node, { tree, nodeCount: this.#nodeCount - countBefore + 1 })
    return tree
  }

  #readAlias(node: Alias): Tree {
    const span = this.#span(node)
    const target = this.#anchors.get(node.source)
    if (target === undefined) {
      this.#problems.error(
        'alias',
        [],
        span,
        `There is no anchor &${node.source} above this alias.`,
        'Define the anchor before you use it. Anchors do not work across files, so if the anchor is in another file, copy its content here.',
      )
      return invalidLeaf(span)
    }
    if (this.#inProgress.has(target)) {
      this.#problems.error(
        'cycle',
        [],
        span,
        `The anchor &${node.source} contains itself.`,
        'An alias cannot be used inside its own anchor.',
      )
      return invalidLeaf(span)
    }
    const resolved = this.#resolvedAnchors.get(target)
    if (resolved === undefined) return this.read(target)
    this.#nodeCount += resolved.nodeCount
    if (this.#nodeCount > MAX_EXPANDED_NODES) {
      if (!this.#limitExceeded) {
        this.#problems.error(
          'tooManyAliases',
          [],
          span,
          'The YAML aliases expand to too much data.',
          'Use fewer nested aliases. They expand exponentially.',
        )
      }
      this.#limitExceeded = true
      return invalidLeaf(span)
    }
    return resolved.tree
  }

  #readValue(node: Node): Tree {
    const span = this.#span(node)
    if (isScalar(node)) return this.#readScalar(node, span)
    if (isSeq(node)) return { kind: 'list', items: node.items.map((each) => this.#child(each, span)), span }
    if (isMap(node)) return this.#readMap(node, span)
    return nullLeaf(span)
  }

  #child(value: unknown, span: Span): Tree {
    return isNode(value) ? this.read(value) : nullLeaf(span)
  }

  #readScalar(node: Scalar, span: Span): Leaf {
    const text = typeof node.value === 'string' ? node.value : (node.source ?? '')
    const tag = node.tag === '!' ? null : (node.tag?.replace('tag:yaml.org,2002:', '') ?? null)
    if (tag === null ? node.type !== Scalar.PLAIN : isStringTag(tag)) {
      return textLeaf(this.#lacksFinalNewline(node) ? text.replace(/\n$/, '') : text, span)
    }
    const leaf = plainLeaf(tag === null ? text : (node.source ?? text), tag, span)
    if (tag !== null && !matchesTag(leaf, tag)) {
      this.#problems.error('tag', [], span, `“${text}” is not a valid !!${tag}.`, 'Remove the tag.')
      return invalidLeaf(span)
    }
    if (typeof leaf.value === 'number' && !Number.isFinite(leaf.value)) {
      this.#problems.error(
        'number',
        [],
        span,
        `${text} is not a finite number.`,
        'If the value is meant as text, put it in quotes.',
      )
    }
    return leaf
  }

  /**
   * Returns true if the file ends in a block scalar (`|` or `>`) without a final newline. The `yaml` package
   * adds a newline to such a value, but the Docker CLI does not.
   */
  #lacksFinalNewline({ type, range }: Scalar): boolean {
    const { text } = this.#source
    const block = type === Scalar.BLOCK_LITERAL || type === Scalar.BLOCK_FOLDED
    return block && range?.[1] === text.length && text.slice(text.lastIndexOf('\n') + 1).trim() !== ''
  }

  #readMap(node: YAMLMap, span: Span): MapTree {
    const entries = new Map<string, Entry>()
    const merged: MapTree[] = []
    let mergeKeyCount = 0
    for (const { key, value } of node.items) {
      const keySpan = isNode(key) ? this.#span(key) : span
      const name = this.#keyOf(key, keySpan)
      if (name === null) continue
      if (name === '<<' && isScalar(key) && key.type === Scalar.PLAIN) {
        mergeKeyCount += 1
        if (mergeKeyCount > 1) this.#reportDuplicateKey('<<', keySpan)
        merged.push(...this.#getMapsToMerge(this.#child(value, keySpan), keySpan))
        continue
      }
      if (entries.has(name)) {
        this.#reportDuplicateKey(name, keySpan)
        continue
      }
      entries.set(name, { key: name, keySpan, value: this.#child(value, keySpan) })
    }
    for (const { entries: inherited } of merged) {
      for (const [name, entry] of inherited) if (!entries.has(name)) entries.set(name, entry)
      this.#nodeCount += inherited.size
    }
    return { kind: 'map', entries, span }
  }

  #reportDuplicateKey(name: string, span: Span): void {
    this.#problems.error(
      'duplicateKey',
      [],
      span,
      `The key ${name} is defined twice.`,
      'Remove the duplicate.',
    )
  }

  #keyOf(key: unknown, span: Span): string | null {
    const tree = this.#child(key, span)
    if (tree.kind === 'leaf' && tree.type === 'text' && typeof tree.value === 'string') return tree.value
    const shown = tree.kind === 'leaf' ? tree.shown : ''
    this.#problems.error(
      'key',
      [],
      span,
      shown === '' ? 'A key must be a string.' : `The key ${shown} is not a string.`,
      'Put the key in quotes.',
    )
    return null
  }

  #getMapsToMerge(tree: Tree, span: Span): readonly MapTree[] {
    const trees = tree.kind === 'list' ? tree.items : [tree]
    const maps = trees.filter((each) => each.kind === 'map')
    if (maps.length < trees.length) {
      this.#problems.error(
        'merge',
        [],
        span,
        'The merge key (<<) takes a mapping, or a list of mappings.',
        'Use an alias of a mapping, such as “<<: *name”.',
      )
    }
    return maps
  }

  #span(node: Node): Span {
    const [from, to] = node.range ?? [0, 0]
    return { source: this.#source, from, to }
  }
}

const nullLeaf = (span: Span): Leaf => ({ kind: 'leaf', value: null, shown: '', type: 'nothing', span })

/** A placeholder for a value whose error has already been reported. */
const invalidLeaf = (span: Span): Leaf => ({ ...nullLeaf(span), type: 'unknown' })

const isNode = (value: unknown): value is Node =>
  isAlias(value) || isScalar(value) || isMap(value) || isSeq(value)
