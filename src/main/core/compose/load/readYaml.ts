// Parses YAML into a tree as the Docker CLI does, and reports each error with its position.
import { type Document, isNode, visit, type Node, Scalar } from 'yaml'
import type { Problems } from './problems.ts'
import type { MapTree, SourceText } from './yamlTree.ts'
import { TreeReader } from './treeReader.ts'
import { type YamlDocument, parseYamlDocument } from '#shared/yaml/yamlDocument.ts'
import { describeYamlError } from './yamlErrors.ts'

/** Prevents deeply nested input from exhausting memory. */
const MAX_NESTING_DEPTH = 200

/**
 * Control characters that are forbidden in YAML, although they are allowed in env files. The non-ASCII
 * characters in this set usually come from a dash or umlaut that was encoded as UTF-8 twice.
 */
// oxlint-disable-next-line no-control-regex -- matching control characters is the purpose
const forbiddenCharacters = /[\u0001-\u0008\u000B\u000C\u000E-\u001F\u007F-\u0084\u0086-\u009F\uFFFE\uFFFF]/

/** Reports a problem and returns null if the text is not a valid YAML mapping. */
export function readYaml(source: SourceText, problems: Problems): MapTree | null {
  const tooDeepIndex = findExcessiveNesting(source.text)
  if (tooDeepIndex !== -1) {
    const [message, hint] = describeYamlError('RESOURCE_EXHAUSTION', '')
    problems.error('yaml', [], source.locate(tooDeepIndex, tooDeepIndex + 1), message, hint)
    return null
  }
  const controlIndex = source.text.search(forbiddenCharacters)
  if (controlIndex !== -1) {
    problems.error(
      'notText',
      [],
      source.locate(controlIndex, controlIndex + 1),
      `There is a control character here (code ${source.text.charCodeAt(controlIndex)}).`,
      'Remove the character, or save the file as UTF-8.',
    )
    return null
  }
  const document = parseOrReport(source, problems)
  if (document === null) return null
  const reader = new TreeReader(source, problems)
  const errorCountBefore = problems.errors
  const contents = document.contents
  const tree = contents === null ? null : reader.read(contents)
  if (tree?.kind === 'map') return tree
  if (problems.errors === errorCountBefore) {
    const empty = tree === null || (tree.kind === 'leaf' && tree.type === 'nothing')
    problems.error(
      empty ? 'empty' : 'notMapping',
      [],
      source.locate(0, 0),
      empty ? 'The file is empty.' : 'The file must be a mapping of keys to values.',
      'Start the file with “services:” and define a service below it.',
    )
  }
  return null
}

function parseOrReport(source: SourceText, problems: Problems): Document | null {
  let parsed: YamlDocument
  try {
    parsed = parseYamlDocument(source.text)
  } catch {
    problems.error(
      'yaml',
      [],
      source.locate(0, 0),
      'Lists and mappings are nested too deeply in this file.',
      'Reduce the nesting. Stack files need only a few levels.',
    )
    return null
  }
  const { document, nextAt } = parsed
  const hasBadDirective = document.warnings.some(({ code }) => code === 'BAD_DIRECTIVE')
  for (const { code, message, pos } of document.warnings) {
    if (code !== 'BAD_DIRECTIVE') continue
    const [sentence, hint] = describeYamlError(code, message)
    problems.error('yaml', [], source.locate(...pos), sentence, hint)
  }
  if (hasBadDirective) return null
  const { explicit, version } = document.directives?.yaml ?? {}
  if (explicit === true && version !== '1.1') {
    const from = source.text.indexOf('%YAML')
    problems.error(
      'yaml',
      [],
      source.locate(from, from + 5),
      `The file declares YAML ${version}, but docker stack deploy supports only 1.1.`,
      'Remove the line.',
    )
    return null
  }
  const [error] = document.errors
  const artifact = error === undefined ? null : findPasteArtifact(source.text, error.pos[0])
  if (artifact !== null) {
    const { at: offset, message, hint } = artifact
    problems.error('yaml', [], source.locate(offset, offset + 1), message, hint)
    return null
  }
  // If there is an unclosed bracket or tab indentation, report only that, because it causes follow-on errors
  // further down.
  const unclosed = document.errors.find(({ message }) => /end with a [\]}]/.test(message))
  const tabs = document.errors.filter(({ code }) => code === 'TAB_AS_INDENT')
  const causes = unclosed !== undefined ? [unclosed] : tabs.length > 0 ? tabs : document.errors
  for (const { code, message, pos } of causes) {
    const [sentence, hint] = describeYamlError(code, message)
    const [from, to] = findOpeningDelimiter(source.text, document, message, pos)
    problems.error('yaml', [], source.locate(from, Math.max(from + 1, to)), sentence, hint)
  }
  if (nextAt !== null) {
    problems.warning(
      'severalDocuments',
      [],
      source.locate(nextAt, nextAt + 3),
      'Everything after this line is ignored. Only the first YAML document in a file is used.',
      'Move each additional document to its own file.',
    )
  }
  if (document.errors.length > 0) return null
  const offset = findMultilineKey(source.text, document)
  if (offset === -1) return document
  problems.error(
    'yaml',
    [],
    source.locate(offset, offset + 1),
    'Inside braces, a key and its colon must be on one line.',
    'Put the key and colon on one line, or add the missing comma.',
  )
  return null
}

/** Returns the offset of a multiline key in a flow mapping, or -1. Such a key usually means a missing comma. */
function findMultilineKey(text: string, document: Document): number {
  let foundOffset = -1
  visit(document, {
    Map: (_, { flow, items }) => {
      if (flow !== true) return undefined
      for (const { key } of items) {
        const [from, to] = (isNode(key) ? key.range : null) ?? [0, 0]
        if (text.slice(from, to).includes('\n')) foundOffset = from
      }
      return foundOffset === -1 ? undefined : visit.BREAK
    },
  })
  return foundOffset
}

/**
 * Finds the start of an unclosed quote or bracket. The parser's own error position is much later in the file.
 */
function findOpeningDelimiter(
  text: string,
  document: Document,
  message: string,
  [from, to]: readonly [number, number],
): readonly [number, number] {
  const quote = /closing ['"]quote/.test(message)
  if (!quote && !/end with a [\]}]/.test(message)) return [from, to]
  let foundOffset = -1
  const consider = (node: Node): void => {
    const start = node.range?.[0] ?? Infinity
    const end = node.range?.[2] ?? 0
    if (start <= from && end >= from && start > foundOffset) foundOffset = start
  }
  visit(document, {
    Scalar: (_, node) => {
      if (quote && (node.type === Scalar.QUOTE_DOUBLE || node.type === Scalar.QUOTE_SINGLE)) consider(node)
    },
    Collection: (_, node) => {
      // Check that the collection starts with a bracket, because not every flow collection does. For example,
      // the inner mapping `a: b` in `[a: b]` has no brackets of its own.
      if (!quote && node.flow === true && /[[{]/.test(text.charAt(node.range?.[0] ?? 0))) consider(node)
    },
  })
  return foundOffset === -1 ? [from, to] : [foundOffset, foundOffset + 1]
}

/**
 * Returns the offset at which nesting exceeds the limit, or -1. The result is approximate, because brackets
 * inside strings are counted too.
 */
function findExcessiveNesting(text: string): number {
  let depth = 0
  let dashes = 0
  for (let offset = 0; offset < text.length; offset++) {
    switch (text.charCodeAt(offset)) {
      case 0x5b: // [
      case 0x7b: // {
        if (++depth > MAX_NESTING_DEPTH) return offset
        break
      case 0x5d: // ]
      case 0x7d: // }
        depth = Math.max(0, depth - 1)
        break
      case 0x2d: // -
      case 0x3f: // ?
        if (++dashes > MAX_NESTING_DEPTH && (text[offset + 1] === ' ' || text[offset + 1] === '\t'))
          return offset
        break
      case 0x20: // space
      case 0x09:
        break
      default:
        dashes = 0
    }
  }
  return -1
}

// Detects copy-and-paste artifacts, such as Markdown fences, which cause misleading parser errors.

interface PasteArtifact {
  readonly at: number
  readonly message: string
  readonly hint: string
}

/** `errorOffset` is the position of the first parser error. Lines after that position are not searched. */
function findPasteArtifact(text: string, errorOffset: number): PasteArtifact | null {
  const fence = /^\s*(```|~~~)/.exec(text)
  if (fence !== null) {
    return {
      at: fence[0].length - 3,
      message: `The file begins with ${fence[1]}, a Markdown code fence that was probably copied by mistake.`,
      hint: `Remove the lines that begin with ${fence[1]}.`,
    }
  }
  const lineEnd = text.indexOf('\n', errorOffset)
  const offset = text.slice(0, lineEnd === -1 ? undefined : lineEnd).search(/[\u00A0\u2007\u202F]/)
  return offset === -1
    ? null
    : {
        at: offset,
        message: 'There is a no-break space here. It looks like a space, but YAML does not treat it as one.',
        hint: 'Replace it with a regular space.',
      }
}
