import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { createInterface } from 'node:readline'

const START_TIMEOUT_MS = 60_000

/** Resolves to the time that reportPaint.cjs prints. */
export async function paintTime(child: ChildProcessWithoutNullStreams): Promise<number> {
  let errors = ''
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()))
  for await (const line of createInterface({
    input: child.stdout,
    signal: AbortSignal.timeout(START_TIMEOUT_MS),
  })) {
    if (line.startsWith('painted ')) return Number(line.slice('painted '.length))
  }
  throw new Error(`The window did not show the content that reportPaint.cjs waits for.\n${errors}`)
}
