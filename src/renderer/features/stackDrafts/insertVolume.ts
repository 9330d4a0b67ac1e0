// Adds a volume declaration or mount to a Compose file. The text is edited line by line instead of being parsed
// and serialized, which preserves the user's comments, key order and spacing.
import { isMap, isNode, isScalar, parseDocument } from 'yaml'
import { getPath, recordOf, type Json } from '../../../shared/util/json.ts'

/** A key and the lines nested under it. */
interface Block {
  /** The zero-based line of the key. */
  readonly at: number
  readonly indent: number
  /** The line index just past the block. Trailing blank lines and comments are not part of the block. */
  readonly end: number
  /** The indentation of the children, or `indent + 2` if there are none. */
  readonly child: number
}

const indentOf = (line: string): number => line.length - line.trimStart().length
const hasContent = (line: string): boolean => line.trim() !== '' && !line.trimStart().startsWith('#')

function findBlock(
  lines: readonly string[],
  key: string,
  within: { readonly from: number; readonly to: number; readonly indent: number },
): Block | null {
  const names = new Set([`${key}:`, `"${key}":`, `'${key}':`])
  for (let lineIndex = within.from; lineIndex < within.to; lineIndex += 1) {
    const line = lines[lineIndex] ?? ''
    if (
      indentOf(line) !== within.indent ||
      !names.has(/^\s*((?:"[^"]*"|'[^']*'|[^\s:]+):)(?=\s|$)/.exec(line)?.[1] ?? '')
    )
      continue
    let end = lineIndex + 1
    for (let next = lineIndex + 1; next < within.to; next += 1) {
      const below = lines[next] ?? ''
      if (!hasContent(below)) continue
      // List items may have the same indentation as their parent key.
      const isItem = indentOf(below) === within.indent && below.trimStart().startsWith('- ')
      if (indentOf(below) <= within.indent && !isItem) break
      end = next + 1
    }
    const first = lines.slice(lineIndex + 1, end).find(hasContent)
    return {
      at: lineIndex,
      indent: within.indent,
      end,
      child: first === undefined ? within.indent + 2 : indentOf(first),
    }
  }
  return null
}

const spaces = (count: number): string => ' '.repeat(count)
const topLevel = (lines: readonly string[]) => ({ from: 0, to: lines.length, indent: 0 })
/** Returns the text after the colon, without any comment. */
const getInlineValue = (line: string): string =>
  line
    .replace(/^[^:]*:/, '')
    .replace(/(?:^|\s)#.*$/, '')
    .trim()
/** True if the key's value starts on the next line. An anchor such as `&web` may follow the key. */
const opensBlock = (line: string): boolean => /^(?:&\S+)?$/.test(getInlineValue(line))
const insertLines = (lines: readonly string[], lineIndex: number, newLines: readonly string[]): string[] => [
  ...lines.slice(0, lineIndex),
  ...newLines,
  ...lines.slice(lineIndex),
]

/** Applies `change` to the lines of `text`. Keeps the file's line endings and drops trailing blank lines. */
function editLines(text: string, change: (lines: readonly string[]) => readonly string[]): string {
  const ending = text.includes('\r\n') ? '\r\n' : '\n'
  const lines = text.split(/\r?\n/)
  while (lines.length > 0 && lines.at(-1)?.trim() === '') lines.pop()
  return `${change(lines).join(ending)}${ending}`
}

/** Inserts the volume into an inline mapping such as `volumes: { a: {} }`. Returns null for other YAML styles. */
function insertIntoFlowMapping(text: string, name: string, entry: readonly string[]): string | null {
  const volumes = parseDocument(text).get('volumes')
  if (!isMap(volumes) || volumes.flow !== true || volumes.items.length === 0) return null
  const value = parseDocument(entry.join('\n') || '{}').toString({ collectionStyle: 'flow', lineWidth: 0 })
  const declaration = `${name}: ${value.trim()}`
  const existing = volumes.items.find(({ key }) => isScalar(key) && key.source === name)
  const key = rangeOf((existing ?? volumes.items[0])?.key)
  if (key === null) return null
  const rest =
    existing === undefined ? `, ${text.slice(key[0])}` : text.slice((rangeOf(existing.value) ?? key)[1])
  return `${text.slice(0, key[0])}${declaration}${rest}`
}

const rangeOf = (node: unknown) => (isNode(node) ? (node.range ?? null) : null)

/**
 * Adds a top-level volume declaration, replacing any with the same name.
 * @param entry the YAML lines that define the volume, such as `driver: local`. Indent nested lines by two spaces.
 */
export const withVolume = (text: string, name: string, entry: readonly string[]): string =>
  insertIntoFlowMapping(text, name, entry) ??
  editLines(text, (lines) => {
    const volumes = findBlock(lines, 'volumes', topLevel(lines))
    const declaration = (indent: number): string[] => [
      `${spaces(indent)}${name}:`,
      ...entry.map((line) => `${spaces(indent + 2)}${line}`),
    ]
    if (volumes === null)
      return [...lines, ...(lines.length === 0 ? [] : ['']), 'volumes:', ...declaration(2)]
    const { at: lineIndex, child: childIndent, end } = volumes
    const value = getInlineValue(lines[lineIndex] ?? '')
    if (value !== '' && /^(?:\{\s*\}|null|~)$/.test(value))
      return [...lines.slice(0, lineIndex), 'volumes:', ...declaration(2), ...lines.slice(lineIndex + 1)]
    const existing = findBlock(lines, name, { from: lineIndex + 1, to: end, indent: childIndent })
    if (existing !== null)
      return [...lines.slice(0, existing.at), ...declaration(childIndent), ...lines.slice(existing.end)]
    return insertLines(lines, end, declaration(childIndent))
  })

/** Returns the services with aliases and merge keys expanded, or null if an alias cannot be resolved. */
function readServices(text: string): Json | null {
  try {
    return recordOf(getPath(parseDocument(text, { merge: true }).toJS({ maxAliasCount: 10_000 }), 'services'))
  } catch {
    return null
  }
}

/**
 * Mounts the volume in the service. Does nothing if the file does not define the service, defines it in a form that
 * cannot be edited line by line, such as `web: { image: nginx }`, or shares it with others through a YAML anchor.
 */
export function withMount(text: string, service: string, volume: string, target: string): string {
  const mounted = insertMount(text, service, `${volume}:${target}`)
  const [before, after] = [text, mounted].map((each) =>
    JSON.stringify({ ...readServices(each), [service]: null }),
  )
  return before === after ? mounted : text
}

const insertMount = (text: string, service: string, mount: string): string =>
  editLines(text, (lines) => {
    const services = findBlock(lines, 'services', topLevel(lines))
    if (services === null) return lines
    const serviceBlock = findBlock(lines, service, {
      from: services.at + 1,
      to: services.end,
      indent: services.child,
    })
    if (serviceBlock === null || !opensBlock(lines[serviceBlock.at] ?? '')) return lines
    const mounts = findBlock(lines, 'volumes', {
      from: serviceBlock.at + 1,
      to: serviceBlock.end,
      indent: serviceBlock.child,
    })
    // Leave the service unchanged if it may inherit its mounts, because a new `volumes` key would replace
    // them.
    const expanded = readServices(text)
    if (mounts === null && (expanded === null || Array.isArray(getPath(expanded, service, 'volumes'))))
      return lines
    if (mounts === null)
      return insertLines(lines, serviceBlock.end, [
        `${spaces(serviceBlock.child)}volumes:`,
        `${spaces(serviceBlock.child + 2)}- ${mount}`,
      ])
    const line = lines[mounts.at] ?? ''
    const flow = /^(.*:\s*\[)(.*)(\].*)$/.exec(line)
    if (flow !== null) {
      const [, head = '', items = '', tail = ''] = flow
      const existingItems = items.trim() === '' ? '' : `${items.trimEnd()}, `
      return [
        ...lines.slice(0, mounts.at),
        `${head}${existingItems}"${mount}"${tail}`,
        ...lines.slice(mounts.at + 1),
      ]
    }
    return opensBlock(line) ? insertLines(lines, mounts.end, [`${spaces(mounts.child)}- ${mount}`]) : lines
  })
