// Passes a command's output to a slow reader without losing its end. Two seconds after a command exits, Docker
// silently drops the output that does not fit its buffer. Until then, it blocks requests to inspect the command.
// So while such a request is overdue, more output is read into memory.
const CHECK_INTERVAL_MS = 300
const READ_AHEAD_STEP_BYTES = 1024 * 1024
const MAX_READ_AHEAD_BYTES = 32 * 1024 * 1024

/** @param write must not reject */
export async function forwardOutput<Chunk extends { readonly bytes: Buffer }>(
  chunks: AsyncIterable<Chunk>,
  write: (chunk: Chunk) => void | Promise<void>,
  inspect: () => Promise<unknown>,
): Promise<void> {
  let [queuedBytes, allowedBytes, isInspecting] = [0, 0, false]
  let written = Promise.resolve()
  let resume = (): void => {}
  const timer = setInterval(() => {
    if (queuedBytes === 0) return
    if (isInspecting) {
      allowedBytes = Math.min(queuedBytes + READ_AHEAD_STEP_BYTES, MAX_READ_AHEAD_BYTES)
      return resume()
    }
    isInspecting = true
    void inspect()
      .catch(() => {})
      .finally(() => (isInspecting = false))
  }, CHECK_INTERVAL_MS)
  const isFull = () => queuedBytes > allowedBytes
  try {
    for await (const chunk of chunks) {
      queuedBytes += chunk.bytes.length
      written = written.then(async () => {
        await write(chunk)
        queuedBytes -= chunk.bytes.length
        return resume()
      })
      while (isFull()) await new Promise<void>((resolve) => (resume = resolve))
    }
  } finally {
    clearInterval(timer)
    await written
  }
}
