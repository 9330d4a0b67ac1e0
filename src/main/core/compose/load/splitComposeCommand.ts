// Splits a string `command` or `entrypoint` like go-shellwords, which Docker Compose uses.

export interface ComposeCommand {
  readonly words: readonly string[]
  /** The unquoted shell operator at which Compose stops reading. */
  readonly operator?: string
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' }

/** Returns null if Compose rejects the command. */
export function splitComposeCommand(line: string): ComposeCommand | null {
  const words: string[] = []
  let word = null as string | null
  /** The character that ends the open quote or substitution. */
  let closer: string | null = null
  const append = (text: string) => (word = (word ?? '') + text)
  for (let index = 0; index < line.length; index++) {
    const char = line.charAt(index)
    if (char === '\\' && closer !== "'") {
      const next = line.charAt(++index)
      if (next === '') return null
      append(ESCAPES[next] ?? next)
    } else if (closer !== null) {
      // A substitution is not run. It stays in its word, with its delimiters.
      if (char !== closer || '`)'.includes(char)) append(char)
      if (char === closer) closer = null
    } else if (`"'\``.includes(char)) {
      closer = char
      append(char === '`' ? char : '')
    } else if ('()'.includes(char)) {
      if (char === ')' || !word?.endsWith('$')) return null
      closer = ')'
      append(char)
    } else if (';&|<>'.includes(char)) {
      const isDescriptor = char === '>' && /^\d+$/.test(word ?? '')
      return { words: word === null || isDescriptor ? words : [...words, word], operator: char }
    } else if (' \t\r\n'.includes(char)) {
      if (word !== null) words.push(word)
      word = null
    } else append(char)
  }
  return closer === null ? { words: word === null ? words : [...words, word] } : null
}
