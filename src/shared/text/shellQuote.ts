// Quotes arguments in the commands that Swarmdeck shows for copying. Besides POSIX shell quoting, some flag
// values need their own quoting, because the Docker CLI splits them into words or CSV fields.

/** Quotes an argument for a POSIX shell, unless it has no special characters. */
export function shellQuote(word: string): string {
  if (/^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+:,./=-]*$/.test(word)) return word
  return `'${word.replaceAll("'", `'\\''`)}'`
}

export const shellLine = (words: readonly string[]): string => words.map(shellQuote).join(' ')

/** Joins arguments into one value for a flag such as `--entrypoint`, which the Docker CLI splits again. */
export function shlexJoin(words: readonly string[]): string {
  return words
    .map((word) =>
      /^[A-Za-z0-9_@%+=:,./-]+$/.test(word) ? word : `"${word.replaceAll(/(["\\])/g, '\\$1')}"`,
    )
    .join(' ')
}

/** The value of a flag that takes `key=value` pairs as one CSV record (`--mount`, `--publish`, `--network`). */
export function csvFlag(
  pairs: ReadonlyArray<readonly [key: string, value: string] | readonly [key: string]>,
): string {
  return pairs
    .map((pair) => pair.join('='))
    .map((field) => (/[",\r\n]|^\s/.test(field) ? `"${field.replaceAll('"', '""')}"` : field))
    .join(',')
}
