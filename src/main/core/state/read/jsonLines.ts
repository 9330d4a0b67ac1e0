// Parses newline-delimited JSON, as sent by /events.
import type { Readable } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import { toSwarmError } from '../../docker/swarmError.ts'

/**
 * Yields each object as it arrives. Aborting destroys the stream without throwing.
 * @throws AppError `link.lost` if the connection drops, `engine.failed` if a line is not JSON
 */
export async function* jsonLines(
  stream: Readable,
  signal: AbortSignal,
  subject = 'the events',
): AsyncGenerator<unknown, void, undefined> {
  const decoder = new TextDecoder()
  let rest = ''
  try {
    for await (const chunk of stream) {
      if (!(chunk instanceof Uint8Array)) continue
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) if (line.trim() !== '') yield parse(line)
    }
    if (rest.trim() !== '') yield parse(rest)
  } catch (error) {
    if (signal.aborted) return
    throw toSwarmError(error, subject)
  } finally {
    stream.destroy()
  }
}

function parse(line: string): unknown {
  try {
    const value: unknown = JSON.parse(line)
    return value
  } catch (error) {
    throw new AppError('engine.failed', 'Docker sent an event that is not JSON.', { cause: error })
  }
}
