// Splits pasted sh, PowerShell or cmd text into commands and words. Nothing is run or expanded. The words use
// Compose's interpolation syntax: a variable is `${NAME}`, and a literal dollar sign is `$$`.
// Searches for a closing character are bounded, so that unbalanced text takes linear time too.

const WINDOWS_SYNTAX = /\s[`^][ \t]*\n|\s[`^] +-|^PS\b.*>|\$env:|[\s"=]([a-z]:|\.|\$\{?pwd\}?|%cd%)\\\w/im
const PROMPT = /^(PS\b[^>\n]{0,300}>|[A-Z]:\\[^>\n]{0,300}>|\[?[\w.-]+@[^\n$#]{0,300}[$#](?= )|[$%>❯](?= ))/
/** A single-line field turns the line break after a continuation into a space. */
const CONTINUATION = /^[\\`^]([^\S\n]*(#.*)?(\n\s*(#.*\n\s*)*(> )?|$)|[^\S\n]+)/
const CLOSING_QUOTES: Readonly<Record<string, string>> = { '"': '"', "'": "'", '“': '”', '‘': '’' }

export interface ShellScript {
  readonly commands: readonly (readonly string[])[]
  /** The closing quote that is missing, if any. */
  readonly missingQuote: string | null
}

export function parseShellScript(script: string): ShellScript {
  let rest = script
    .replace(/\r\n?/g, '\n')
    .replace(/^[ \t]*```.*|\u200b/gm, '')
    .trim()
    .replace(/^`([^`]+)`$/, '$1')
  const isWindows = WINDOWS_SYNTAX.test(rest)
  const take = (pattern: RegExp): string | null => {
    const match = pattern.exec(rest)?.[0] ?? null
    if (match !== null) rest = rest.slice(match.length)
    return match
  }
  const takeLiteral = (): string => (take(/^./s) ?? '').replace('$', () => '$$')
  const takeExpansion = (): string | null => {
    if (take(/^(\$\(pwd\)|`pwd`|\$\{pwd\}|\$pwd\b|%cd%)/i)) return '${PWD}'
    const variable = take(/^\$(env:)?[a-z_]\w*/i)
    if (variable !== null) return `\${${variable.replace(/^\$(env:)?/i, '')}}`
    const command = take(/^\$\(([^()]|\([^()]*\))*\)/) ?? (isWindows ? null : take(/^`[^`]*`/))
    return command === null ? take(/^\$\{[^}]{0,1000}\}/) : toRequiredVariable(command)
  }
  const takeUnquoted = (): string => {
    if (take(isWindows ? /^`[ \t]*\n/ : /^\\[ \t]*\n/)) return ''
    return take(isWindows ? /^`/ : /^\\/) ? takeLiteral() : (takeExpansion() ?? takeLiteral())
  }

  let words: string[] = []
  const commands = [words]
  while (rest !== '') {
    if (take(/^([^\S\n]+|#.*|`#[^`]*`)/) ?? take(CONTINUATION)) continue
    if (words.length === 0 && take(PROMPT)) continue
    // A line that starts with a flag belongs to the previous line, whose backslash is missing.
    if (take(/^\n\s*(?=-)/) ?? take(/^[\d&]?>>? *[^\s;]+/)) continue
    if (take(/^(\n\s*|[;&|])/)) {
      if (words.length > 0) commands.push((words = []))
      continue
    }
    let word = ''
    while (/^[^\s;&|]/.test(rest)) {
      const quote = CLOSING_QUOTES[rest.charAt(0)]
      if (quote === undefined) {
        // READMEs write placeholders such as <your password>.
        word += take(/^<\w[\w /.-]*>/) ?? takeUnquoted()
        continue
      }
      rest = rest.slice(1)
      while (!rest.startsWith(quote)) {
        if (rest === '') return { commands, missingQuote: quote }
        word += /['’]/.test(quote) || /^\\[^"\\$`\n]/.test(rest) ? takeLiteral() : takeUnquoted()
      }
      rest = rest.slice(1)
    }
    words.push(word)
  }
  return { commands: commands.filter((each) => each.length > 0), missingQuote: null }
}

/** Turns `$(id -u)` into a variable that the editor asks for. */
function toRequiredVariable(substitution: string): string {
  const name = (substitution.match(/[a-z][a-z\d]*/gi) ?? ['output']).join('_').toUpperCase()
  return `\${${name}?}`
}
