// A YAML file as plain data with source positions. Never mutate a tree: aliases and merge keys are resolved
// by sharing nodes, so one node can appear in several places.
import { LineCounter } from 'yaml'
import type { ComposeLocation } from '#shared/model/swarm/stack.ts'

/** Converts offsets in a file's text to lines and columns. */
export class SourceText {
  readonly file: string
  readonly text: string
  readonly lines = new LineCounter()
  /** `text` must not include a byte order mark, which would count as a column. */
  constructor(file: string, text: string) {
    this.file = file
    this.text = text
    let at = -1
    do {
      this.lines.addNewLine(at + 1)
      at = text.indexOf('\n', at + 1)
    } while (at !== -1)
  }

  locate(from: number, to: number): ComposeLocation {
    const start = this.lines.linePos(Math.min(from, this.text.length))
    const end = this.lines.linePos(Math.max(from, Math.min(to, this.text.length)))
    return { file: this.file, line: start.line, column: start.col, endLine: end.line, endColumn: end.col }
  }
}

export interface Span {
  readonly source: SourceText
  readonly from: number
  readonly to: number
}

export const placeOf = ({ source, from, to }: Span): ComposeLocation => source.locate(from, to)

export type Value = string | number | boolean | null

export interface Leaf {
  readonly kind: 'leaf'
  /** An integer that is too large is parsed as a float, as in the Docker CLI. */
  readonly value: Value
  /**
   * The value as the Docker CLI converts it to a string. For example, octal `0440` becomes `288`, and `1.0`
   * becomes `1`.
   */
  readonly shown: string
  /**
   * `time` is an unquoted date, which the Docker CLI does not treat as a string. `unknown` is an invalid value
   * that has already been reported.
   */
  readonly type: 'text' | 'whole' | 'float' | 'flag' | 'nothing' | 'time' | 'unknown'
  /** Set for unquoted `yes`, `off` and similar strings, which Docker CLIs before 28 read as booleans. */
  readonly legacyBoolean?: boolean
  readonly span: Span
}

export interface ListTree {
  readonly kind: 'list'
  readonly items: readonly Tree[]
  readonly span: Span
}

export interface Entry {
  readonly key: string
  readonly keySpan: Span
  readonly value: Tree
}

export interface MapTree {
  readonly kind: 'map'
  readonly entries: ReadonlyMap<string, Entry>
  readonly span: Span
}

export type Tree = Leaf | ListTree | MapTree

export const at = (tree: Tree | undefined, ...path: readonly string[]): Tree | undefined => {
  let current = tree
  for (const part of path) current = current?.kind === 'map' ? current.entries.get(part)?.value : undefined
  return current
}

export const entriesOf = (tree: Tree | undefined): readonly Entry[] =>
  tree?.kind === 'map' ? [...tree.entries.values()] : []

export const itemsOf = (tree: Tree | undefined): readonly Tree[] => (tree?.kind === 'list' ? tree.items : [])

export const isNullOrMissing = (tree: Tree | undefined): boolean =>
  tree === undefined || (tree.kind === 'leaf' && tree.type === 'nothing')

export const textLeaf = (value: string, span: Span): Leaf => ({
  kind: 'leaf',
  value,
  shown: value,
  type: 'text',
  span,
})
