// Skips output that precedes a script's start marker, such as messages from the user's shell profile.
import type { ShellCommand } from './shellCommand.ts'

export interface Marked {
  readonly pieces: AsyncIterable<Uint8Array>
  /** Whether the script has started. */
  begun(): boolean
  /** Whether sh ran at all. */
  reached(): boolean
  /** The output between the start of sh and the start of the script, which comes from sudo. */
  before(): string
}

const mostBefore = 64 * 1024

export function afterMark(stream: AsyncIterable<unknown>, { started, reached }: ShellCommand): Marked {
  let head = Buffer.alloc(0)
  let begun = false
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for await (const chunk of stream) {
      if (!(chunk instanceof Uint8Array)) continue
      if (begun) {
        yield chunk
        continue
      }
      head = Buffer.concat([head, chunk])
      const at = head.indexOf(`${started}\n`)
      if (at >= 0) {
        begun = true
        const rest = head.subarray(at + started.length + 1)
        head = head.subarray(0, at)
        if (rest.length > 0) yield rest
      } else if (head.length > mostBefore) head = head.subarray(head.length - mostBefore)
    }
  }
  const text = (): string => head.toString('utf8')
  return {
    pieces: pieces(),
    begun: () => begun,
    reached: () => begun || text().includes(`${reached}\n`),
    before: () => text().split(`${reached}\n`).at(-1) ?? '',
  }
}
