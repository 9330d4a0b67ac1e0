export const toLine = (text: string): string => text.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim()

/** Other words keep their case, because they can be the name of a node or service. */
const SENTENCE_START =
  /(?<=^|\. )(?=(?:the|an?|its?|this|no|none|one|too|port|encrypted|exited|exits|job(?! is | has )) )[a-z]/g

/** Rewords a clause or an error message for a summary, without error codes and chains of colons. */
export function toSentences(because: string | null): string {
  if (!because) return ''
  return toLine(because)
    .replaceAll(/ \(E[A-Z_]{3,}\)|rpc error: code = \w+ desc = /g, '')
    .replace(/^heartbeat failure.*/, 'It has stopped reporting to the managers')
    .split('. ')
    .map((sentence) => sentence.replaceAll(/: (?=.*?: )/g, '. '))
    .join('. ')
    .replaceAll(SENTENCE_START, (letter) => letter.toUpperCase())
    .replace(/(?<![.!?…])$/, '.')
}
