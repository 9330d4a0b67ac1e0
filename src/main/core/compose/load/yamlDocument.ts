// The first document of a YAML text, parsed with the few liberties that the CLI's parser takes.
import { Composer, CST, type Document, Lexer, LineCounter, Parser, visit, type YAMLParseError } from 'yaml'

export interface YamlDocument {
  readonly document: Document
  /** Where each line begins. */
  readonly lines: LineCounter
  /** Where it ends, with the comments after it. */
  readonly endsAt: number
  /** Where a second document begins; null where none does. */
  readonly nextAt: number | null
}

/** With `nulls`, what stands for nothing is null and not its text. Throws where it is nested too deeply. */
export function yamlDocument(text: string, { nulls = false } = {}): YamlDocument {
  // Failsafe: scalars stay the text that they are, since what they mean is told by Go's rules
  const composer = new Composer({
    schema: 'failsafe',
    uniqueKeys: false,
    logLevel: 'silent',
    ...(nulls ? { customTags: ['null' as const] } : {}),
  })
  const lines = new LineCounter()
  const documents = composer.compose(tokens(text, lines), true, text.length)
  const first = documents.next()
  // One always comes, as asked for
  if (first.done === true) throw new Error('The YAML parser gave no document.')
  const second = documents.next()
  const document = first.value
  document.errors = document.errors.filter((error) => !isGluedComment(error))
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

/** A comment right after a quote or bracket, as in "x"#y: read as one all the same. */
const isGluedComment = ({ code, message }: YAMLParseError): boolean =>
  code === 'MISSING_CHAR' && message.startsWith('Comments must be separated')

function* tokens(text: string, lines: LineCounter): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine)
  // Fed lexeme by lexeme, it does not tell where the first line begins.
  lines.addNewLine(0)
  for (const lexeme of lexemes(text)) yield* parser.next(lexeme)
  yield* parser.end()
}

/**
 * In `[tar, -, -]` a dash is text, and in `[a:, b]` the colon belongs to it, since no blank follows. The parser would take them
 * for an item of a list by indentation, and for a key.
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

/** How many lexemes a sign in brackets takes up that is text; 0 where it is none. */
function lengthAsText(all: readonly string[], at: number): number {
  // Before a comma the lexer finds an empty text after it
  if (all[at + 1] === CST.SCALAR && all[at + 2] === '') return 3
  return /^[[\]{}]/.test(all[at + 1] ?? '') ? 1 : 0
}

/** No text that is read has this character, and as a pair it is as long as what it stands for. */
const escapedQuote = "\u0001'"

/** In double quotes the CLI's parser knows \' and no \/; the one here has it the other way round. */
const withGoEscapes = (quoted: string): string =>
  quoted.replace(/\\(.)/gs, (pair, sign) => (sign === "'" ? escapedQuote : sign === '/' ? "\\'" : pair))
