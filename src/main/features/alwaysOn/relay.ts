// Relays RPC frames between the UI and the always-on host without parsing them. The host validates them itself.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { Relayed } from '../../../shared/model/alwaysOn.ts'
import type { Wire } from '../../../shared/rpc/wire.ts'
import { changesOf } from '../../core/jobs/changesOf.ts'

export class Relay {
  readonly #wires = new Map<string, Wire>()

  /**
   * Yields the connection id, then the host's frames until either side closes. The buffer is bounded, because the
   * host sends only responses and stream items for which the UI has granted credit.
   */
  async *carry(open: () => Promise<Wire>, signal: AbortSignal): AsyncGenerator<Relayed> {
    const wire = await open()
    const id = randomUUID()
    const waiting: string[] = []
    const closed = new AbortController()
    wire.onMessage((frame) => waiting.push(frame))
    wire.onClose(() => closed.abort())
    this.#wires.set(id, wire)
    try {
      yield { id }
      const either = AbortSignal.any([signal, closed.signal])
      for await (const _ of changesOf((listener) => wire.onMessage(listener), either))
        if (waiting.length > 0) yield { frames: waiting.splice(0) }
      if (waiting.length > 0) yield { frames: waiting }
    } finally {
      this.#wires.delete(id)
      wire.close()
    }
  }

  /** @throws AppError `rpc.disconnected` */
  send(id: string, frame: string): void {
    const wire = this.#wires.get(id)
    if (wire === undefined)
      throw new AppError('rpc.disconnected', 'The connection to the always-on host is closed.')
    wire.send(frame)
  }
}
