// Limits each channel's data in flight to about what the network path holds. SSH allows 2 MiB, which takes
// almost 2 s at 10 Mbit/s, and keystrokes and API requests on the same connection would wait behind it.
import type { Client, ClientChannel } from 'ssh2'
import { getObjectField } from './ssh2Internals.ts'

const MAX_WINDOW_BYTES = 2 * 1024 * 1024
const MIN_WINDOW_BYTES = 48 * 1024
const INITIAL_UPLOAD_WINDOW_BYTES = 256 * 1024
const INITIAL_DOWNLOAD_WINDOW_BYTES = 1024 * 1024
/** A fixed addition favors small windows, so that transfers on one path converge to equal shares. */
const HEADROOM_BYTES = 8 * 1024
/** A transfer may delay other traffic by this time or by this share of the round trip, whichever is longer. */
const MAX_QUEUE_DELAY_MS = 40
const MAX_QUEUE_DELAY_RATIO = 0.4
/** A shorter delay is jitter, such as a busy CPU, and does not shrink the window. */
const CONGESTED_AFTER_ROUND_TRIPS = 3
/** A local network empties a full window quickly, and its delays usually come from a busy CPU. */
const MAX_LOCAL_ROUND_TRIP_MS = 10
/** Data is released in this many steps per window, because a burst would fill the queue. */
const STEPS_PER_WINDOW = 8

interface Path {
  minRoundTripMs: number
}

/** The limit for one direction of one channel: its measured rate times the acceptable round-trip time. */
class FlowWindow {
  bytes: number
  readonly #path: Path
  #baseMs: number
  #previousIdeal = 0
  #congestedSince: number | null = null

  constructor(bytes: number, path: Path) {
    this.bytes = bytes
    this.#path = path
    this.#baseMs = path.minRoundTripMs
  }

  get stepBytes(): number {
    return Math.ceil(this.bytes / STEPS_PER_WINDOW)
  }

  update(deliveredBytes: number, roundTripMs: number): void {
    const now = performance.now()
    this.#baseMs = Math.min(this.#baseMs, roundTripMs)
    const targetMs = this.#baseMs + Math.max(MAX_QUEUE_DELAY_MS, this.#baseMs * MAX_QUEUE_DELAY_RATIO)
    const ideal = Math.round((deliveredBytes * targetMs) / Math.max(1, roundTripMs)) + HEADROOM_BYTES
    this.#congestedSince = roundTripMs <= targetMs ? null : (this.#congestedSince ?? now)
    if (this.#path.minRoundTripMs < MAX_LOCAL_ROUND_TRIP_MS) this.bytes = MAX_WINDOW_BYTES
    else if (ideal >= this.bytes) this.bytes = Math.min(ideal, MAX_WINDOW_BYTES)
    else if (now - (this.#congestedSince ?? now) >= CONGESTED_AFTER_ROUND_TRIPS * targetMs) {
      // A delay that remains at the smallest window comes from other traffic or a new route, so it is the new baseline.
      if (this.bytes === MIN_WINDOW_BYTES) this.#baseMs = roundTripMs
      // One sample can be far too low, for example while TCP resends a lost packet.
      this.bytes = Math.max(ideal, Math.min(this.#previousIdeal, this.bytes), MIN_WINDOW_BYTES)
    }
    this.#previousIdeal = ideal
  }
}

export class FlowControl {
  readonly #client: Client
  readonly #path: Path = { minRoundTripMs: Infinity }

  constructor(client: Client) {
    this.#client = client
  }

  /**
   * Asks the server to cancel a port forward that does not exist, which needs no channel. SSH keeps the order
   * of messages, so the response also confirms that all earlier data has arrived.
   * @throws if the connection is closed
   */
  ping(onResponse: (roundTripMs: number) => void): void {
    const sentAt = performance.now()
    this.#client.unforwardIn('127.0.0.1', 1, () => {
      const roundTripMs = performance.now() - sentAt
      this.#path.minRoundTripMs = Math.min(this.#path.minRoundTripMs, roundTripMs)
      onResponse(roundTripMs)
    })
  }

  limit(channel: ClientChannel): ClientChannel {
    this.#limitUpload(channel)
    this.#limitDownload(channel)
    // ssh2 defers closing until ended input is sent, which is never if the server has stopped reading.
    const close = channel.close.bind(channel)
    channel.close = () => {
      Object.assign(channel, { _chunk: undefined, _chunkcb: undefined })
      close()
    }
    return channel
  }

  #measure(onResponse: (roundTripMs: number) => void): void {
    try {
      this.ping(onResponse)
    } catch {
      // The connection is closed, which also closes its channels.
    }
  }

  #limitUpload(channel: ClientChannel): void {
    const window = new FlowWindow(INITIAL_UPLOAD_WINDOW_BYTES, this.#path)
    const write = channel._write.bind(channel)
    const bytes = { sent: 0, pinged: 0, confirmed: 0 }
    let blockedWrite: (() => void) | null = null
    const requestConfirmation = (): void => {
      const { sent, confirmed } = bytes
      bytes.pinged = sent
      this.#measure((roundTripMs) => {
        bytes.confirmed = sent
        window.update(sent - confirmed, roundTripMs)
        const resume = blockedWrite
        blockedWrite = null
        resume?.()
      })
    }
    const send = (chunk: Buffer, done: () => void): void => {
      if (chunk.length === 0) return done()
      if (bytes.sent - bytes.confirmed >= window.bytes) {
        blockedWrite = () => send(chunk, done)
        if (bytes.pinged < bytes.sent) requestConfirmation()
        return
      }
      const part = chunk.subarray(0, window.stepBytes)
      write(part, 'binary', () => {
        bytes.sent += part.length
        if (bytes.sent - bytes.pinged >= window.stepBytes) requestConfirmation()
        send(chunk.subarray(part.length), done)
      })
    }
    // ssh2 calls `_write` without an encoding to continue a part that did not fit the server's own window.
    channel._write = (chunk: Buffer, encoding: BufferEncoding | null, done) =>
      encoding === null ? write(chunk, 'binary', done) : send(chunk, done)
  }

  /** Takes over ssh2's window adjustments, which tell the server how much more it may send. */
  #limitDownload(channel: ClientChannel): void {
    const protocol = getObjectField(this.#client, '_protocol')
    const adjustWindow: unknown = protocol && Reflect.get(protocol, 'channelWindowAdjust')
    const incoming = getObjectField(channel, 'incoming')
    const outgoing = getObjectField(channel, 'outgoing')
    if (typeof adjustWindow !== 'function' || incoming === null || outgoing === null) return
    const window = new FlowWindow(INITIAL_DOWNLOAD_WINDOW_BYTES, this.#path)
    const bytes = { received: 0, pinged: 0, allowed: Number(Reflect.get(incoming, 'window')) }
    Reflect.set(incoming, 'window', Infinity)
    const fullStreams = new Set<object>()
    let isMeasuring = false
    const allowMore = (): void => {
      const extra = window.bytes - (bytes.allowed - bytes.received)
      const isClosed = String(Reflect.get(outgoing, 'state')).startsWith('clos')
      if (extra < window.stepBytes || fullStreams.size > 0 || isClosed) return
      bytes.allowed += extra
      Reflect.apply(adjustWindow, protocol, [Reflect.get(outgoing, 'id'), extra])
    }
    const measure = (): void => {
      if (isMeasuring || bytes.received - bytes.pinged < window.stepBytes) return
      isMeasuring = true
      bytes.pinged = bytes.received
      this.#measure((roundTripMs) => {
        isMeasuring = false
        window.update(bytes.received - bytes.pinged, roundTripMs)
      })
    }
    for (const stream of [channel, channel.stderr]) {
      const push = stream.push.bind(stream)
      stream.push = (chunk: Buffer | null) => {
        const hasRoom = push(chunk)
        if (chunk === null) return hasRoom
        bytes.received += chunk.length
        if (!hasRoom) fullStreams.add(stream)
        allowMore()
        measure()
        return hasRoom
      }
      stream._read = () => {
        if (fullStreams.delete(stream)) allowMore()
      }
    }
  }
}
