// Sends terminal input one chunk at a time, waiting for each acknowledgment. This preserves key order on any transport
// and applies backpressure to long pastes.
import { maxTyped } from '../../../shared/contract/terminals.ts'

export function typist(
  send: (text: string) => Promise<unknown>,
  onFailure: (error: unknown) => void,
): (text: string) => void {
  let waiting = ''
  let isSending = false
  const sendAll = async (): Promise<void> => {
    isSending = true
    try {
      while (waiting !== '') {
        const piece = waiting.slice(0, maxTyped)
        waiting = waiting.slice(piece.length)
        await send(piece)
      }
    } catch (error) {
      // Discard pending input. Sending it later would surprise the user.
      waiting = ''
      onFailure(error)
    } finally {
      isSending = false
    }
  }
  return (text) => {
    waiting += text
    if (!isSending) void sendAll()
  }
}
