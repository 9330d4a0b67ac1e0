// Splits a command line into words using POSIX quoting rules, without expanding anything.

/**
 * If `asDocker` is set, uses the Docker CLI's rules for commands in stack files: a word starting with # begins a
 * comment, and a backslash in double quotes escapes any character.
 * @returns the words, or an error message if the line is incomplete
 */
export function shellWords(
  line: string,
  { asDocker = false } = {},
): { readonly words: readonly string[] } | { readonly problem: string } {
  const words: string[] = []
  let word: string | null = null
  let quote: '"' | "'" | null = null
  for (let index = 0; index < line.length; index++) {
    const char = line.charAt(index)
    if (quote === "'") {
      if (char === "'") quote = null
      else word = (word ?? '') + char
    } else if (char === '\\') {
      const next = line.charAt(index + 1)
      if (next === '') return { problem: 'The command ends with an unescaped backslash.' }
      // Within double quotes, a backslash escapes only `"`, `\`, `$` and the backtick (POSIX 2.2.3).
      word = (word ?? '') + (quote === '"' && !asDocker && !'"\\$`'.includes(next) ? `\\${next}` : next)
      index++
    } else if (quote === '"') {
      if (char === '"') quote = null
      else word = (word ?? '') + char
    } else if (char === '"' || char === "'") {
      quote = char
      word ??= ''
    } else if (asDocker && char === '#' && word === null) {
      const end = line.indexOf('\n', index)
      index = end === -1 ? line.length : end
    } else if (/\s/.test(char)) {
      if (word !== null) words.push(word)
      word = null
    } else {
      word = (word ?? '') + char
    }
  }
  if (quote !== null) return { problem: `The closing quote (${quote}) is missing.` }
  if (word !== null) words.push(word)
  return { words }
}
