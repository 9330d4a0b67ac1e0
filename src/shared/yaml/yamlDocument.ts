// Parses the first document in a YAML file and reproduces the quirks of the Docker CLI's YAML parser.
import { Composer, CST, type Document, Lexer, LineCounter, Parser, visit, type YAMLParseError } from 'yaml'

export interface YamlDocument {
  readonly document: Document
  readonly lines: LineCounter
  /** The end offset of the document, including trailing comments. */
  readonly endsAt: number
  /** The start offset of a second document, if there is one. */
  readonly nextAt: number | null
}

interface YamlOptions {
  /** Parses null literals as null instead of strings. */
  readonly nulls?: boolean
  /** Parses all types and merge keys, for use with `toJS`. */
  readonly typed?: boolean
}

/** Throws if nesting is too deep. */
export function parseYamlDocument(text: string, options: YamlOptions = {}): YamlDocument {
  const strict = parseWith(new Lexer(), text, options)
  if (strict.document.errors.length === 0) return strict
  // Only the strict lexer can tell which quote or bracket is not closed.
  const lenient = parseWith(createLenientLexer(), text, options)
  return lenient.document.errors.length === 0 ? lenient : strict
}

/**
 * The CLI ignores indentation inside quotes and brackets. The `yaml` package has no option for that, so this
 * overrides two of its private methods.
 */
function createLenientLexer(): Lexer {
  const lexer = new Lexer()
  for (const name of ['parseQuotedScalar', 'parseFlowCollection'] as const) {
    // oxlint-disable-next-line typescript/no-unsafe-assignment -- Private members have no types.
    const parse: () => Generator<string, string> = lexer[name]
    lexer[name] = function* () {
      const indent: unknown = lexer['indentNext']
      lexer['indentNext'] = 0
      const next = yield* parse.call(lexer)
      lexer['indentNext'] = indent
      return next
    }
  }
  return lexer
}

function parseWith(lexer: Lexer, text: string, { nulls, typed = false }: YamlOptions): YamlDocument {
  // The failsafe schema keeps all scalars as strings. scalars.ts later assigns their types as the Docker CLI
  // does.
  const composer = new Composer({
    schema: typed ? 'core' : 'failsafe',
    merge: typed,
    uniqueKeys: false,
    logLevel: 'silent',
    ...(nulls ? { customTags: ['null' as const] } : {}),
  })
  const lines = new LineCounter()
  const documents = composer.compose(tokens([...lexer.lex(text)], lines), true, text.length)
  const first = documents.next()
  // This cannot happen: passing `true` (forceDoc) makes `compose` yield a document even for empty input.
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

function* tokens(allLexemes: readonly string[], lines: LineCounter): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine)
  // `parser.next` never reports the start of the first line to the line counter, so add it here.
  lines.addNewLine(0)
  for (const lexeme of lexemes(allLexemes)) yield* parser.next(lexeme)
  yield* parser.end()
}

/**
 * Tokenizes the text as the Docker CLI does. The CLI treats a dash or colon as plain text if no space follows
 * it, as in `[tar, -, -]` and `[a:, b]`. The `yaml` package would parse that dash as a list item, and `a:` as
 * a key.
 */
function* lexemes(allLexemes: readonly string[]): Generator<string> {
  for (let index = 0; index < allLexemes.length; index++) {
    const lexeme = allLexemes[index] ?? ''
    if (lexeme === CST.SCALAR) {
      let plain = allLexemes[++index] ?? ''
      while (allLexemes[index + 1] === ':' && lengthAsText(allLexemes, index + 1) > 0) {
        plain += ':'
        index += lengthAsText(allLexemes, index + 1)
      }
      yield CST.SCALAR
      yield plain
    } else if (lexeme === '-' && lengthAsText(allLexemes, index) > 0) {
      index += lengthAsText(allLexemes, index) - 1
      yield CST.SCALAR
      yield lexeme
    } else {
      yield lexeme.startsWith('"') ? withGoEscapes(lexeme) : lexeme
    }
  }
}

/**
 * A dash or colon is plain text if a comma or bracket follows it directly. Returns the number of lexemes that
 * form the text at `index`, or 0 if the character is YAML syntax.
 */
function lengthAsText(allLexemes: readonly string[], index: number): number {
  // Before a comma, the lexer emits an extra empty scalar.
  if (allLexemes[index + 1] === CST.SCALAR && allLexemes[index + 2] === '') return 3
  return /^[[\]{}]/.test(allLexemes[index + 1] ?? '') ? 1 : 0
}

/**
 * A placeholder for the escape `\'`, which the `yaml` package rejects. Valid input never contains U+0001. The
 * placeholder and the escape are both two characters long, so source offsets stay correct.
 */
const escapedQuote = "\u0001'"

/** In double quotes, the CLI accepts \' and rejects \/. The `yaml` parser does the opposite. */
const withGoEscapes = (quoted: string): string =>
  quoted.replace(/\\(.)/gs, (pair, character) =>
    character === "'" ? escapedQuote : character === '/' ? "\\'" : pair,
  )
