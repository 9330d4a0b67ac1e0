// A keep-alive http.Agent for the Docker API that gets its sockets from a custom dial function.
import http from 'node:http'
import type { Duplex } from 'node:stream'
import { inspect } from 'node:util'
import { AppError } from '#shared/errors.ts'
import type { NegotiatedVersions } from '../connection/negotiateApiVersion.ts'
import { isQuickRequest, SocketRationer } from './socketRationer.ts'

declare module 'node:http' {
  interface Agent {
    /** Called for every request that uses this agent. Missing from Node's types. */
    addRequest(request: http.ClientRequest, options: object): void
  }
}

/** Must return a socket synchronously. The socket may connect later. */
export type Dial = () => Duplex

/** Node does not expose why a queued request was destroyed. It may be in the queue of a lender. */
const endReasons = new WeakMap<http.ClientRequest, AppError>()

function endRequest(request: http.ClientRequest, reason: AppError): void {
  endReasons.set(request, reason)
  request.destroy(reason)
}

const QUEUE_CHECK_INTERVAL_MS = 200
/** Timeout for a request that is waiting for a free socket. */
const MAX_QUEUE_WAIT_MS = 8000
const RECENT_RESPONSE_MS = 2000

/**
 * All sockets come from `dial`, regardless of the request's host. Requests over the `maxSockets` limit wait
 * up to 8 s for a free socket. `dial` must be synchronous for Node to enforce that limit.
 */
export class TransportAgent extends http.Agent {
  versions: NegotiatedVersions | undefined
  readonly #dial: Dial
  readonly #waitingSince = new WeakMap<http.ClientRequest, number>()
  readonly #queueTimer: NodeJS.Timeout | null
  readonly #lenders: Iterable<TransportAgent>
  readonly #rationer: SocketRationer | null
  /** Sockets taken over by an HTTP upgrade, as for a terminal. Node removes these from `Agent.sockets`. */
  readonly #upgradedSockets = new Set<Duplex>()
  readonly #activeRequests = new Set<http.ClientRequest>()
  /** GET and HEAD requests that have no response yet. */
  readonly #pendingReads = new Set<http.ClientRequest>()
  #respondedAt = -Infinity

  /** @param lenders other agents for the same engine. Quick reads use their sockets if possible. */
  constructor(dial: Dial, maxSockets = Infinity, lenders: Iterable<TransportAgent> = []) {
    super({ keepAlive: true, maxSockets, maxFreeSockets: 16, scheduling: 'lifo' })
    this.#dial = dial
    this.#lenders = lenders
    this.#rationer = Number.isFinite(maxSockets) ? new SocketRationer(this) : null
    const check = (): void => {
      this.#rationer?.check()
      this.#expireQueuedRequests()
    }
    this.#queueTimer = this.#rationer && setInterval(check, QUEUE_CHECK_INTERVAL_MS).unref()
  }

  /** Whether a request, stream or terminal is active. */
  get inUse(): boolean {
    return this.#upgradedSockets.size > 0 || Object.keys(this.sockets).length > 0
  }

  /** Whether Docker has just responded, and has not closed its sockets since, as it does when it stops. */
  get isAlive(): boolean {
    return performance.now() - this.#respondedAt < RECENT_RESPONSE_MS && this.countIdleSockets() > 0
  }

  /** These sockets do not count toward `maxSockets`. */
  get upgradedCount(): number {
    return this.#upgradedSockets.size
  }

  // docker-modem does not listen for errors on a response, so it would wait forever for a truncated response
  // to end. Forward response errors to the request, where docker-modem handles them.
  override addRequest(request: http.ClientRequest, options: object): void {
    this.#activeRequests.add(request)
    if (request.method === 'GET' || request.method === 'HEAD') this.#pendingReads.add(request)
    request.once('close', () => {
      this.#activeRequests.delete(request)
      this.#pendingReads.delete(request)
    })
    // If the response ends before this event, Node.js 24.14 frees the socket twice, and two requests then share it.
    request.prependOnceListener('finish', () => {
      if (request.destroyed) request.shouldKeepAlive = false
    })
    request.prependOnceListener('response', (response) => {
      // docker-modem follows redirects without this agent, so a node could make this computer request any address.
      delete response.headers.location
      this.#pendingReads.delete(request)
      response.once('error', (error) => {
        if (request.listenerCount('error') > 0) request.emit('error', error)
      })
    })
    const canBorrow = request.method === 'GET' && isQuickRequest(request)
    const lender = canBorrow ? [...this.#lenders].find((each) => each.#rationer?.hasSocket) : undefined
    const agent = lender ?? this
    agent.#send(request, options)
  }

  #send(request: http.ClientRequest, options: object): void {
    const send = (): void => super.addRequest(request, options)
    if (this.#rationer) this.#rationer.add(request, send)
    else send()
  }

  override createConnection(): Duplex {
    const socket = this.#dial()
    // After a response ends, Node leaves the socket without an error listener until the socket is back in the
    // pool. Add a permanent listener, so that an abort during that gap does not cause an uncaught exception.
    socket.on('error', () => {})
    socket.once('agentRemove', () => this.#trackUpgraded(socket))
    return socket
  }

  #trackUpgraded(socket: Duplex): void {
    if (socket.destroyed) return
    this.#upgradedSockets.add(socket)
    socket.once('close', () => this.#upgradedSockets.delete(socket))
  }

  /**
   * Call with true when the host stops responding, and with false when it responds again. Passing true fails
   * all pending read requests. In both cases, every terminal stream emits a `silent` event with the new
   * value.
   */
  setSilent(isSilent: boolean): void {
    if (isSilent) for (const request of this.#pendingReads) endRequest(request, createClosedError())
    for (const socket of this.#upgradedSockets) socket.emit('silent', isSilent)
  }

  /** Returns false if no socket is idle. */
  closeIdleSocket(): boolean {
    return this.#idleSockets()[0]?.destroy() !== undefined
  }

  countIdleSockets(): number {
    return this.#idleSockets().length
  }

  /** Fails all requests and upgraded streams, except for terminals, which show the outage to their user. */
  endRequests(reason: AppError): void {
    for (const request of this.#activeRequests) endRequest(request, reason)
    for (const socket of this.#upgradedSockets)
      if (socket.listenerCount('silent') === 0) socket.destroy(reason)
  }

  // Docker closes a socket after five idle minutes. Over SSH, this only half-closes the channel, which would
  // then stay in the pool. Destroy the channel as soon as Docker closes its side.
  override keepSocketAlive(socket: Duplex): void {
    this.#respondedAt = performance.now()
    socket.once('end', destroyThis)
    return super.keepSocketAlive(socket)
  }

  // A Docker restart closes all pooled sockets. Drop the whole pool on the first connection reset. Otherwise,
  // each stale socket would cause another failed request.
  override reuseSocket(socket: Duplex, request: http.ClientRequest): void {
    socket.off('end', destroyThis)
    super.reuseSocket(socket, request)
    request.once('error', (error) => {
      if (!('code' in error && (error.code === 'ECONNRESET' || error.code === 'EPIPE'))) return
      for (const pooled of this.#idleSockets()) pooled.destroy()
    })
  }

  override destroy(): void {
    if (this.#queueTimer) clearInterval(this.#queueTimer)
    for (const request of [...this.#queued(), ...(this.#rationer?.takeWaiting() ?? [])])
      failRequest(request, createClosedError())
    super.destroy()
    for (const socket of this.#upgradedSockets) socket.destroy()
  }

  // docker-modem calls util.inspect on its options for every request. Without this method, that call would
  // traverse the whole SSH client.
  [inspect.custom](): string {
    return 'TransportAgent {}'
  }

  /**
   * Fails queued requests that were aborted or have waited too long for a socket. Node never fails a queued
   * request, so the caller could otherwise wait forever.
   */
  #expireQueuedRequests(): void {
    const now = performance.now()
    for (const request of this.#queued()) {
      const since = this.#waitingSince.get(request) ?? now
      this.#waitingSince.set(request, since)
      const isAborted = request.destroyed
      if (!isAborted && now - since < MAX_QUEUE_WAIT_MS) continue
      for (const [name, waiting] of Object.entries(this.requests)) {
        const index = waiting?.indexOf(request) ?? -1
        if (index >= 0) waiting?.splice(index, 1)
        // Node's `removeSocket` throws if it finds an empty queue.
        if (waiting?.length === 0) Reflect.deleteProperty(this.requests, name)
      }
      const busyMessage = `No SSH channel became free within ${MAX_QUEUE_WAIT_MS / 1000} s. This connection allows only ${this.maxSockets} at a time.`
      failRequest(
        request,
        isAborted
          ? (endReasons.get(request) ?? new DOMException('The operation was aborted.', 'AbortError'))
          : new AppError('timeout', busyMessage, { hint: busyHint }),
      )
    }
  }

  #idleSockets(): Duplex[] {
    return Object.values(this.freeSockets).flatMap(
      (sockets) => sockets?.filter(({ destroyed }) => !destroyed) ?? [],
    )
  }

  #queued(): http.ClientRequest[] {
    return Object.values(this.requests).flatMap((waiting) => waiting ?? [])
  }
}

const createClosedError = (): AppError => new AppError('link.lost', 'The connection was closed.')

function destroyThis(this: Duplex): void {
  this.destroy()
}

export const SESSION_LIMIT_HINT =
  'The limit does not apply if the SSH user is in the docker group and sshd allows stream-local forwarding.'
const busyHint = `Close a log view or another live view. ${SESSION_LIMIT_HINT}`

function failRequest(request: http.ClientRequest, error: Error): void {
  request.destroy()
  request.emit('error', error)
  request.emit('close')
}
