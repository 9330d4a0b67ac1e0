// Parses the first document in a YAML text and reproduces the quirks of the CLI's parser.
import { Composer, CST, type Document, Lexer, LineCounter, Parser, visit, type YAMLParseError } from 'yaml'

export interface YamlDocument {
  readonly document: Document
  readonly lines: LineCounter
  /** The end offset of the document, including trailing comments. */
  readonly endsAt: number
  /** The start offset of a second document, if there is one. */
  readonly nextAt: number | null
}

/** If `nulls` is true, null literals are parsed as null instead of strings. Throws if nesting is too deep. */
export function parseYamlDocument(text: string, { nulls = false } = {}): YamlDocument {
  // The failsafe schema keeps scalars as strings, so that they can be resolved with Go's rules later.
  const composer = new Composer({
    schema: 'failsafe',
    uniqueKeys: false,
    logLevel: 'silent',
    ...(nulls ? { customTags: ['null' as const] } : {}),
  })
  const lines = new LineCounter()
  const documents = composer.compose(tokens(text, lines), true, text.length)
  const first = documents.next()
  // Unreachable, because `compose` is called with forceDoc.
  if (first.done === true) throw new Error('The YAML parser gave no document.')
  const second = documents.next()
  const document = first.value
  document.errors = document.errors.filter((error) => !isUnspacedComment(error))
  if (text.includes("\\'")) {
    visit(document, {
      Scalar: (_, node) => {
        if (typeof node.value === 'string') node.value = node.value.replaceAll(escapedQuote, "'")
      },
    })
  }
  return {
    document,
    lines,
    endsAt: document.range[2],
    nextAt: second.done === true ? null : second.value.range[0],
  }
}

/** The CLI accepts a comment directly after a quote or bracket, as in "x"#y. */
const isUnspacedComment = ({ code, message }: YAMLParseError): boolean =>
  code === 'MISSING_CHAR' && message.startsWith('Comments must be separated')

function* tokens(text: string, lines: LineCounter): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine)
  // When fed individual lexemes, the parser does not report the start of the first line.
  lines.addNewLine(0)
  for (const lexeme of lexemes(text)) yield* parser.next(lexeme)
  yield* parser.end()
}

/**
 * For the CLI, the dashes in `[tar, -, -]` and the colon in `[a:, b]` are text, because no space follows them.
 * The `yaml` parser would read them as a block list item and a key.
 */
function* lexemes(text: string): Generator<string> {
  const all = [...new Lexer().lex(text)]
  for (let at = 0; at < all.length; at++) {
    const lexeme = all[at] ?? ''
    if (lexeme === CST.SCALAR) {
      let plain = all[++at] ?? ''
      while (all[at + 1] === ':' && lengthAsText(all, at + 1) > 0) {
        plain += ':'
        at += lengthAsText(all, at + 1)
      }
      yield CST.SCALAR
      yield plain
    } else if (lexeme === '-' && lengthAsText(all, at) > 0) {
      at += lengthAsText(all, at) - 1
      yield CST.SCALAR
      yield lexeme
    } else {
      yield lexeme.startsWith('"') ? withGoEscapes(lexeme) : lexeme
    }
  }
}

/**
 * Checks for a dash or colon that is plain text inside `[…]` or `{…}`. Returns the number of lexemes that
 * the text spans, or 0 if there is no such text.
 */
function lengthAsText(all: readonly string[], at: number): number {
  // Before a comma, the lexer emits an extra empty scalar.
  if (all[at + 1] === CST.SCALAR && all[at + 2] === '') return 3
  return /^[[\]{}]/.test(all[at + 1] ?? '') ? 1 : 0
}

/**
 * A placeholder for \'. Valid input never contains U+0001. The placeholder is also two characters long, so
 * offsets stay correct.
 */
const escapedQuote = "\u0001'"

/** In double quotes, the CLI accepts \' and rejects \/. The `yaml` parser does the opposite. */
const withGoEscapes = (quoted: string): string =>
  quoted.replace(/\\(.)/gs, (pair, character) =>
    character === "'" ? escapedQuote : character === '/' ? "\\'" : pair,
  )
