// The http.Agent that carries the Engine API over a link: kept-alive sockets from a dialler of its own.
import http from 'node:http'
import type { Duplex } from 'node:stream'
import { inspect } from 'node:util'
import { AppError } from '../../../shared/errors.ts'

declare module 'node:http' {
  interface Agent {
    /** Given each request that names this agent. Not among Node's types. */
    addRequest(request: http.ClientRequest, options: object): void
  }
}

/** Gives a socket at once; it may connect later. */
export type Dial = () => Duplex

const lookEveryMs = 200
/** How long a request may wait for one of a limited number of sockets. */
const longestWaitMs = 8000
/** So many of a limited number of sockets are never given to terminals. */
const leftForRequests = 2

/**
 * Sockets come from `dial` whatever host a request names. Because the dialler answers at once, Node's own
 * `maxSockets` counts them truly: requests over the limit wait for a free socket, 8 s at most.
 */
export class LinkAgent extends http.Agent {
  readonly #dial: Dial
  readonly #waitingSince = new WeakMap<http.ClientRequest, number>()
  readonly #looking: NodeJS.Timeout | null
  /** Upgraded, as a terminal's are: theirs until they end, and no longer among `sockets`. */
  readonly #held = new Set<Duplex>()
  readonly #underway = new Set<http.ClientRequest>()
  /** Those that change nothing and have no answer yet. */
  readonly #questions = new Set<http.ClientRequest>()

  constructor(dial: Dial, maxSockets = Infinity) {
    super({ keepAlive: true, maxSockets, maxFreeSockets: 8, scheduling: 'lifo' })
    this.#dial = dial
    this.#looking = Number.isFinite(maxSockets)
      ? setInterval(() => this.#endWaits(), lookEveryMs).unref()
      : null
  }

  /** Whether a request, a stream or a terminal is under way. */
  get inUse(): boolean {
    return this.#held.size > 0 || Object.keys(this.sockets).length > 0
  }

  /** Whether a terminal can have a socket for itself and leaves enough for requests. */
  get hasRoom(): boolean {
    return this.maxSockets > leftForRequests
  }

  // docker-modem waits for the end of an answer and for nothing else: one that breaks off has to fail its request.
  override addRequest(request: http.ClientRequest, options: object): void {
    this.#underway.add(request)
    if (request.method === 'GET' || request.method === 'HEAD') this.#questions.add(request)
    request.once('close', () => {
      this.#underway.delete(request)
      this.#questions.delete(request)
    })
    request.once('response', (response) => {
      this.#questions.delete(request)
      response.once('error', (error) => {
        if (request.listenerCount('error') > 0) request.emit('error', error)
      })
    })
    super.addRequest(request, options)
  }

  override createConnection(): Duplex {
    const socket = this.#dial()
    // Between the end of an answer and its return to the pool Node does not listen to it: an abort just then would be uncaught.
    socket.on('error', () => {})
    // Node forgets a socket that was upgraded, and would open another in its place.
    socket.once('agentRemove', () => this.#hold(socket))
    return socket
  }

  #hold(socket: Duplex): void {
    if (socket.destroyed) return
    this.#held.add(socket)
    this.maxSockets -= 1
    socket.once('close', () => {
      this.#held.delete(socket)
      this.maxSockets += 1
    })
  }

  /** As EngineLink.setSilent. A terminal's stream emits `silent` with the same word. */
  setSilent(isSilent: boolean): void {
    if (isSilent) for (const request of this.#questions) request.destroy(lost())
    for (const socket of this.#held) socket.emit('silent', isSilent)
  }

  endRequests(reason: AppError): void {
    for (const request of this.#underway) request.destroy(reason)
  }

  // An engine closes what was not used for five minutes. Over SSH only its half of the connection ends by itself.
  override keepSocketAlive(socket: Duplex): void {
    socket.once('end', destroyThis)
    return super.keepSocketAlive(socket)
  }

  // An engine that was started again has closed every kept connection: the first that shows it tells of all, or each of them
  // would break one more question.
  override reuseSocket(socket: Duplex, request: http.ClientRequest): void {
    socket.off('end', destroyThis)
    super.reuseSocket(socket, request)
    request.once('error', (error) => {
      if (!('code' in error && (error.code === 'ECONNRESET' || error.code === 'EPIPE'))) return
      for (const kept of Object.values(this.freeSockets).flatMap((sockets) => sockets ?? [])) kept.destroy()
    })
  }

  override destroy(): void {
    if (this.#looking) clearInterval(this.#looking)
    for (const request of this.#queued()) end(request, lost())
    super.destroy()
    for (const socket of this.#held) socket.destroy()
  }

  // docker-modem inspects its options to any depth on every request, which would walk through the whole SSH client.
  [inspect.custom](): string {
    return 'LinkAgent {}'
  }

  /** Node leaves a queued request alone even when it was aborted: nobody would ever hear of it. */
  #endWaits(): void {
    const now = performance.now()
    for (const request of this.#queued()) {
      const since = this.#waitingSince.get(request) ?? now
      this.#waitingSince.set(request, since)
      const given = request.destroyed
      if (!given && now - since < longestWaitMs) continue
      for (const waiting of Object.values(this.requests)) {
        const at = waiting?.indexOf(request) ?? -1
        if (at >= 0) waiting?.splice(at, 1)
      }
      const busy = `All ${this.maxSockets} channels of this link have been busy for ${longestWaitMs / 1000} s.`
      end(
        request,
        given
          ? new DOMException('The operation was aborted.', 'AbortError')
          : new AppError('timeout', busy, { hint: busyHint }),
      )
    }
  }

  #queued(): http.ClientRequest[] {
    return Object.values(this.requests).flatMap((waiting) => waiting ?? [])
  }
}

const lost = (): AppError => new AppError('link.lost', 'The link was closed.')

function destroyThis(this: Duplex): void {
  this.destroy()
}

const busyHint =
  'Close a log or another live view, or allow stream-local forwarding in sshd_config there: it has no such limit.'

function end(request: http.ClientRequest, error: Error): void {
  request.destroy()
  request.emit('error', error)
  request.emit('close')
}
