// Over `docker system dial-stdio`, each socket starts a 12 MB process on the server, and sudo logs three lines.
// Requests therefore take turns on one socket, unless there are many or the link is slow.
import type { ClientRequest } from 'node:http'

/** From this round trip, taking turns or starting processes again would noticeably slow down a plan. */
const SLOW_LINK_MS = 80
/** If the queue does not become empty in this time, a request has stalled or the load is steady. */
const MAX_QUEUE_AGE_MS = 750
/** Background work sends fewer requests at once. */
const BURST_REQUESTS = 7
/** Longer than a minute, so that a job that runs every minute reuses its sockets. */
const KEEP_SOCKETS_MS = 90_000
const QUICK_PATH =
  /^(?:\/v[\d.]+)?\/(?:_ping|version|info|swarm|nodes|services|tasks|networks|configs|secrets|volumes|(?:containers|exec)\/(?:[^/]+\/)?json)\b(?!\/[^/]+\/logs)/

/** Whether Docker normally responds at once, and without a stream. */
export const isQuickRequest = ({ path }: ClientRequest): boolean => QUICK_PATH.test(path)

interface SocketPool {
  countIdleSockets(): number
  closeIdleSocket(): boolean
}

export class SocketRationer {
  readonly #pool: SocketPool
  readonly #waiting: Array<{ readonly request: ClientRequest; readonly send: () => void }> = []
  readonly #quickRequests = new Set<ClientRequest>()
  #roundTripMs: number | null = null
  /** Until this time, no request waits and no socket is closed. */
  #burstEndsAt = 0
  #queuedSince = 0
  #lastRequestAt = 0
  #lastOpenedAt = 0

  constructor(pool: SocketPool) {
    this.#pool = pool
  }

  /** Whether a socket is idle, or will be soon. */
  get hasSocket(): boolean {
    return this.#quickRequests.size > 0 || this.#pool.countIdleSockets() > 0
  }

  add(request: ClientRequest, send: () => void): void {
    const now = performance.now()
    this.#lastRequestAt = now
    if (this.#waiting.length === 0) this.#queuedSince = now
    this.#waiting.push({ request, send })
    const count = this.#waiting.length + this.#quickRequests.size
    if (count >= BURST_REQUESTS || (this.#roundTripMs ?? 0) >= SLOW_LINK_MS)
      this.#burstEndsAt = now + KEEP_SOCKETS_MS
    this.#sendWaiting()
  }

  /** Call this several times a second. */
  check(): void {
    const now = performance.now()
    if (this.#waiting.length > 0 && now - this.#queuedSince > MAX_QUEUE_AGE_MS)
      this.#burstEndsAt = now + KEEP_SOCKETS_MS
    this.#sendWaiting()
    if (now < this.#burstEndsAt || now - this.#lastOpenedAt < KEEP_SOCKETS_MS) return
    const spareCount = now - this.#lastRequestAt < KEEP_SOCKETS_MS ? 1 : 0
    if (this.#pool.countIdleSockets() > spareCount) this.#pool.closeIdleSocket()
  }

  /** Removes and returns the requests that have not been sent. */
  takeWaiting(): ClientRequest[] {
    return this.#waiting.splice(0).map(({ request }) => request)
  }

  #sendWaiting(): void {
    const now = performance.now()
    while (now < this.#burstEndsAt || this.#quickRequests.size === 0 || this.#pool.countIdleSockets() > 0) {
      const next = this.#waiting.shift()
      if (next === undefined) return
      if (this.#pool.countIdleSockets() === 0) this.#lastOpenedAt = now
      if (isQuickRequest(next.request)) this.#trackQuick(next.request, now)
      next.send()
    }
  }

  #trackQuick(request: ClientRequest, sentAt: number): void {
    this.#quickRequests.add(request)
    // The response time of a new socket includes the start of its process.
    if (this.#pool.countIdleSockets() > 0)
      request.once('response', () => {
        this.#roundTripMs = Math.min(this.#roundTripMs ?? Infinity, performance.now() - sentAt)
      })
    // Node returns the socket to the pool just after this event.
    request.once('close', () =>
      queueMicrotask(() => {
        this.#quickRequests.delete(request)
        this.#sendWaiting()
      }),
    )
  }
}
