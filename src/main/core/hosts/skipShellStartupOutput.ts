// Skips output that precedes a script's start marker, such as messages from the user's shell profile.
import type { ShellCommand } from './shellCommand.ts'

export interface ScriptOutput {
  readonly chunks: AsyncIterable<Uint8Array>
  hasStarted(): boolean
  /** Whether /bin/sh started, even if the script did not. */
  reachedShell(): boolean
  /** Returns sudo's output: everything printed between the start of `sh` and the start of the script. */
  preamble(): string
}

const MAX_PREAMBLE_BYTES = 64 * 1024

export function skipPreamble(
  stream: AsyncIterable<unknown>,
  { scriptMarker, shellMarker }: ShellCommand,
): ScriptOutput {
  let head = Buffer.alloc(0)
  let hasStarted = false
  async function* readChunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of stream) {
      if (!(chunk instanceof Uint8Array)) continue
      if (hasStarted) {
        yield chunk
        continue
      }
      head = Buffer.concat([head, chunk])
      const markerIndex = head.indexOf(`${scriptMarker}\n`)
      if (markerIndex >= 0) {
        hasStarted = true
        const rest = head.subarray(markerIndex + scriptMarker.length + 1)
        head = head.subarray(0, markerIndex)
        if (rest.length > 0) yield rest
      } else if (head.length > MAX_PREAMBLE_BYTES) head = head.subarray(head.length - MAX_PREAMBLE_BYTES)
    }
  }
  const text = (): string => head.toString('utf8')
  return {
    chunks: readChunks(),
    hasStarted: () => hasStarted,
    reachedShell: () => hasStarted || text().includes(`${shellMarker}\n`),
    preamble: () => text().split(`${shellMarker}\n`).at(-1) ?? '',
  }
}
