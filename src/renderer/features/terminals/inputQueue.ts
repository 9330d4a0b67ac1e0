// Sends terminal input one chunk at a time, and waits until each chunk is acknowledged. This keeps keystrokes
// in order on any transport, and prevents a long paste from flooding the backend.
import { MAX_INPUT_CHARS } from '#shared/contract/terminals.ts'

export function createInputQueue(
  send: (text: string) => Promise<unknown>,
  onFailure: (error: unknown) => void,
): (text: string) => void {
  let pendingInput = ''
  let isSending = false
  const sendAll = async (): Promise<void> => {
    isSending = true
    try {
      while (pendingInput !== '') {
        const chunk = pendingInput.slice(0, MAX_INPUT_CHARS)
        pendingInput = pendingInput.slice(chunk.length)
        await send(chunk)
      }
    } catch (error) {
      // Discard the queued input after a failure, because sending it later could run commands unexpectedly.
      pendingInput = ''
      onFailure(error)
    } finally {
      isSending = false
    }
  }
  return (text) => {
    pendingInput += text
    if (!isSending) void sendAll()
  }
}
