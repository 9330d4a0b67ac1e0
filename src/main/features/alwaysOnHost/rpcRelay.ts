// Relays RPC frames between the UI and the always-on host without parsing them. The host validates them
// itself.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { RelayMessage } from '../../../shared/state/alwaysOn.ts'
import type { RpcTransport } from '../../../shared/rpc/transport.ts'
import { watchChanges } from '../../core/jobs/watchChanges.ts'

export class RpcRelay {
  readonly #transports = new Map<string, RpcTransport>()

  /**
   * Yields an id for use with `send`, then the frames from the host until either side disconnects. The buffer
   * needs no size limit, because the host only sends data that the UI has requested.
   */
  async *forward(open: () => Promise<RpcTransport>, signal: AbortSignal): AsyncGenerator<RelayMessage> {
    const transport = await open()
    const id = randomUUID()
    const buffered: string[] = []
    const closed = new AbortController()
    transport.onMessage((frame) => buffered.push(frame))
    transport.onClose(() => closed.abort())
    this.#transports.set(id, transport)
    try {
      yield { id }
      const combinedSignal = AbortSignal.any([signal, closed.signal])
      for await (const _ of watchChanges((listener) => transport.onMessage(listener), combinedSignal))
        if (buffered.length > 0) yield { frames: buffered.splice(0) }
      if (buffered.length > 0) yield { frames: buffered }
    } finally {
      this.#transports.delete(id)
      transport.close()
    }
  }

  /** Throws AppError `rpc.disconnected` if the connection is closed. */
  send(id: string, frame: string): void {
    const transport = this.#transports.get(id)
    if (transport === undefined)
      throw new AppError('rpc.disconnected', 'The connection to the always-on host is closed.')
    transport.send(frame)
  }
}
