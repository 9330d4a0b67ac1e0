// Splits YAML source into keyed entries, so that a merge can combine the text of two files without reformatting it.
import { isAlias, isCollection, isMap, isNode, isPair, isScalar, visit, type Node } from 'yaml'
import { stableStringify } from '#shared/util/json.ts'
import { splitMount } from '#core/compose/resolve/shortSyntax.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { keyOf, plainOf, type PlainValue } from '#shared/yaml/yamlNodes.ts'

export interface Style {
  readonly isMap: boolean
  readonly isFlow: boolean
  /** The indentation of the entries, or of the line on which a flow collection starts. */
  readonly column: number
}

/** A mapping's pair or a list's item. Its source is `lead + head + body + trail`. */
export interface Entry {
  readonly key: string
  /** Aliases and merge keys are expanded. In a list, the value of `NAME=value` is the part after the name. */
  readonly value: PlainValue
  /** The comments and blank lines before the entry. */
  readonly lead: string
  /** The key or dash, and any anchor. */
  readonly head: string
  readonly body: string
  /** The rest of the last line. */
  readonly trail: string
  /** The style of the collection that contains the entry. */
  readonly style: Style
  readonly isAlias: boolean
  /** True if the entry comes from a `<<` merge key. */
  readonly isInherited: boolean
  /** Returns null if the value cannot be merged by key. */
  readonly split: (byValue?: boolean) => Collection | null
}

export interface Collection extends Style {
  readonly entries: readonly Entry[]
  /** The text after a flow collection's last entry, including the bracket. */
  readonly close: string
}

const LEAD_PATTERN = /^(?:[ \t]*(?:#.*)?\n|---[ \t]*(?:#.*)?\n|%.*\n)*/

/**
 * Returns the document as one entry, or null if it is not a valid mapping. Throws a RangeError if its aliases
 * expand to too much data.
 * @param text must have LF line endings, and end with one
 */
export function readYamlEntry(text: string): Entry | null {
  const file = new YamlFile('', text)
  const { root } = file
  const targets = new Map<Node, Node | undefined>()
  const anchors = new Map<string, Node>()
  visit(file.document, {
    Alias: (_, alias) => void targets.set(alias, anchors.get(alias.source)),
    Value: (_, node) => void (node.anchor !== undefined && anchors.set(node.anchor, node)),
  })
  if (root === null || [...targets.values()].includes(undefined)) return null

  const resolve = (node: unknown): unknown => (isAlias(node) ? targets.get(node) : node)
  const rangeOf = (node: unknown) => (isNode(node) && node.range) || [0, 0]
  const isBlock = (node: unknown): boolean => isCollection(node) && node.flow !== true
  const lineEnd = (offset: number): number => text.indexOf('\n', Math.max(offset - 1, 0)) + 1
  const isEmpty = (node: unknown): boolean => rangeOf(node)[0] === rangeOf(node)[1]
  /** A block collection's own range would include the comments after it. */
  const endOf = (node: unknown): number => {
    if (isPair(node)) return isEmpty(node.value) ? endOf(node.key) : endOf(node.value)
    return isCollection(node) && isBlock(node) ? endOf(node.items.at(-1)) : rangeOf(node)[1]
  }
  /** The offset of each block collection's first line, including the comments above its first entry. */
  const starts = new Map<unknown, number>([[root, 0]])
  visit(file.document, {
    Pair: (_, { key, value }) => void starts.set(value, lineEnd(endOf(key))),
  })

  function split(node: unknown, path: readonly string[], byValue = false): Collection | null {
    if (!isCollection(node)) return null
    const isFlow = node.flow === true
    let offset = isFlow ? rangeOf(node)[0] + 1 : starts.get(node)
    if (offset === undefined) return null
    const firstLine = isFlow ? text.lastIndexOf('\n', offset - 1) + 1 : offset
    const column = text.slice(firstLine).replace(LEAD_PATTERN, '').search(/\S/)
    const style = { isMap: isMap(node), isFlow, column }
    const entries: Entry[] = []
    const inherited: Entry[] = []
    for (const item of node.items) {
      if (isPair(item) !== style.isMap || (isPair(item) ? !isScalar(item.key) : isEmpty(item))) return null
      const content = isPair(item) ? item.value : item
      const valueEnd = endOf(item)
      const end: number = isFlow
        ? valueEnd + (/^\s*:/.exec(text.slice(valueEnd, valueEnd + 9))?.[0].length ?? 0)
        : lineEnd(valueEnd)
      const chunk: string = text.slice(offset, end)
      const gap = (isFlow ? /^(?:[\s,]|#.*)*/ : LEAD_PATTERN).exec(chunk)?.[0] ?? ''
      const bodyStart = isBlock(content) ? (starts.get(content) ?? rangeOf(content)[0]) : rangeOf(content)[0]
      const [from, to] = isEmpty(content) ? [end, end] : [bodyStart, isBlock(content) ? end : valueEnd]
      const plain = isNode(content) ? plainOf(file.expand(content)) : null
      const [key, value] = isPair(item) ? [keyOf(item.key), plain] : identify(plain, path, byValue)
      const isSplittable = style.isMap && key !== '<<'
      entries.push({
        key,
        value,
        lead: isFlow ? gap.replace(/^((?:\s|#.*)*),/, '$1') : gap,
        head: text.slice(offset + gap.length, from),
        body: text.slice(from, to),
        trail: text.slice(to, end),
        style,
        isAlias: isAlias(content),
        isInherited: false,
        split: (isByValue) => (isSplittable ? split(resolve(content), [...path, key], isByValue) : null),
      })
      offset = end
      if (key !== '<<') continue
      const merged = resolve(content)
      for (const source of isCollection(merged) && !isMap(merged) ? merged.items : [merged])
        inherited.push(...(split(resolve(source), path)?.entries ?? []))
    }
    const keys = new Set(entries.map(({ key }) => key))
    if (keys.size < entries.length || (!style.isMap && isOrdered(path, entries))) return null
    for (const entry of inherited) {
      if (!keys.has(entry.key)) entries.push({ ...entry, isInherited: true })
      keys.add(entry.key)
    }
    return { ...style, entries, close: isFlow ? text.slice(offset, rangeOf(node)[1]) : '' }
  }

  const [from, to] = root.flow === true ? rangeOf(root) : [0, lineEnd(endOf(root))]
  return {
    key: '',
    value: plainOf(file.expand(root)),
    lead: text.slice(0, from),
    head: '',
    body: text.slice(from, to),
    trail: text.slice(to),
    style: { isMap: true, isFlow: false, column: 0 },
    isAlias: false,
    isInherited: false,
    split: () => split(root, []),
  }
}

export const isCommand = (path: string): boolean => /(?:^|\.)(?:command|entrypoint|test)$/.test(path)

/** A command can be merged only if it is a list of options. Other arguments depend on their position. */
const isOrdered = (path: readonly string[], entries: readonly Entry[]): boolean =>
  isCommand(path.at(-1) ?? '') && entries.some(({ key }, index) => index > 0 && !key.startsWith('--'))

/**
 * Returns a list item's key and value. Mounts and ports are identified by their target in the container.
 * @param byValue identifies the item by its whole content, for lists in which keys repeat
 */
function identify(written: PlainValue, path: readonly string[], byValue: boolean): [string, PlainValue] {
  // Docker ignores the spaces around a constraint's operator.
  const item =
    path.at(-1) === 'constraints' && typeof written === 'string'
      ? written.replace(/\s*([=!]=)\s*/, '$1')
      : written
  const whole = typeof item === 'string' ? item : stableStringify(item)
  if (byValue || item === null || (path.at(-1) === 'constraints' && whole.includes('!=')))
    return [whole, null]
  const list = path.at(-1)
  if (typeof item !== 'string') {
    const { target, source = whole, protocol = 'tcp' } = Object.fromEntries(Object.entries(item))
    const key = typeof target === 'string' ? target : typeof source === 'string' ? source : whole
    return [list === 'ports' && protocol === 'udp' ? `${key}/udp` : key, item]
  }
  if (isCommand(list ?? '') && !item.startsWith('--')) return ['argument', item]
  const parts = splitMount(item)
  if (list === 'volumes') return [parts[1] ?? item, item]
  if (list === 'ports') return [(parts.at(-1) ?? '').replace(/\/tcp$/, ''), item]
  const [, name, value = ''] = /^([^\s=]+)\s*=(.*)$/s.exec(item) ?? []
  return name === undefined ? [item, null] : [name, value]
}

/** Returns the source of a collection with the given entries, in the style of `model`. */
export function formatCollection(entries: readonly Entry[], model: Collection): string {
  const sources = entries.map((entry) => formatEntry(entry, model))
  if (!model.isFlow) return sources.join('')
  const padding = /^ */.exec(model.entries[0]?.lead ?? '')?.[0] ?? ''
  const spaced = sources.map((each, index) => each.replace(/^ *(?![ \n#])/, index === 0 ? padding : ' '))
  return `${model.isMap ? '{' : '['}${spaced.join(',')}${model.close}`
}

/** Returns the entry's source for use in a collection with the given style. */
export function formatEntry(entry: Entry, to: Style): string {
  const { key, value, style: from } = entry
  const content =
    from.isMap === to.isMap
      ? entry.head + entry.body
      : // `environment`, `labels` and `networks` can be either lists or mappings.
        `${/^[\w.-]+$/.test(key) ? key : JSON.stringify(key)}:${value === null ? '' : ` ${JSON.stringify(value)}`}`
  const shift = to.column - from.column
  if (to.isFlow)
    return `${from.isFlow ? entry.lead : ' '}${content}`.replaceAll(
      '\n',
      `\n${' '.repeat(Math.max(shift, 0))}`,
    )
  const indent = ' '.repeat(to.column)
  if (from.isFlow) return `${indent}${to.isMap ? '' : '- '}${content.replace(/\n(?!$)/g, `\n${indent}  `)}\n`
  const source =
    from.isMap === to.isMap
      ? entry.lead + content + entry.trail
      : entry.lead + ' '.repeat(from.column) + content + (entry.trail || '\n')
  return shift >= 0
    ? source.replace(/^(?=.)/gm, ' '.repeat(shift))
    : source.replace(new RegExp(`^ {1,${-shift}}`, 'gm'), '')
}
