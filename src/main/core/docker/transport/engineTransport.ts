// An open connection to a Docker engine, with its transport and liveness checks.
import type { Duplex } from 'node:stream'
import type { AppError } from '#shared/errors.ts'
import type { LinkVia } from '#shared/model/connection.ts'
import { createDockerClient } from './dockerClient.ts'
import type { Engine } from '../engine.ts'
import { TransportAgent } from './transportAgent.ts'
import { negotiate, ping } from '../connection/negotiateApiVersion.ts'
import { retryOnce } from '../retryOnce.ts'

export interface EngineLink {
  readonly engine: Engine
  readonly via: LinkVia
  /** The earliest expiry of the connection's certificates as an ISO time, or null if there are none. */
  readonly certificateUntil: string | null
  /** Returns the round-trip time in milliseconds. Uses a dedicated socket so that streams cannot block it. */
  ping(signal: AbortSignal): Promise<number>
  /** True if a recent response makes a ping unnecessary. */
  isAlive(): boolean
  /** Total bytes received. A rising count shows that the peer is alive, even if a large response delays a ping. */
  bytesRead(): number
  /** Whether a request, stream or terminal is active. */
  inUse(): boolean
  /**
   * Marks Docker as unresponsive (true) or as recovered (false), and notifies open terminals. Pending read
   * requests fail when Docker becomes unresponsive.
   */
  setSilent(isSilent: boolean): void
  /** Fails all active requests but leaves terminals open. */
  endRequests(reason: AppError): void
  /** The listener is called once if the transport closes unexpectedly. */
  onLost(listener: (error: AppError) => void): void
  /** Closes all requests, streams and terminals. `abrupt` skips the graceful shutdown if the peer is gone. */
  close(abrupt?: boolean): void
}

/** Opens sockets to the engine. Each kind of endpoint has its own implementation. */
export interface EngineTransport {
  readonly via: LinkVia
  readonly dial: () => Duplex
  /** See EngineLink.certificateUntil. Available once a socket has connected. */
  readonly certificateUntil?: () => string | null
  /** The maximum number of open sockets, not counting the ping socket. */
  readonly maxSockets?: number
  /** With `maxSockets`, the number of terminals that may be open in addition. */
  readonly maxTerminals?: () => number
  /** With `maxSockets`, registers a function that closes one idle socket. Returns an unsubscribe function. */
  onSocketsScarce?(closeIdle: () => boolean): () => void
  /** The link adds its agent to this set while it is open. */
  readonly lendTo?: Set<TransportAgent>
  /** The `lendTo` set of other links to the same engine. */
  readonly borrowFrom?: ReadonlySet<TransportAgent>
  bytesRead(): number
  onLost(listener: (error: AppError) => void): void
  close(abrupt: boolean): void
}

/**
 * Negotiates the API version and creates a Docker client. If this fails, the caller must close the transport.
 * Throws AppError `docker.tooOld`, `docker.tooNew` or `docker.notAnEngine`. Socket errors are
 * passed on.
 */
export async function createEngineLink(transport: EngineTransport, signal: AbortSignal): Promise<EngineLink> {
  const agent = new TransportAgent(transport.dial, transport.maxSockets, transport.borrowFrom)
  const pingAgent = new TransportAgent(transport.dial, 1, transport.borrowFrom)
  try {
    // If sockets are limited, the ping gets the first one. Otherwise, a wait for a socket would look like an outage.
    const isLimited = transport.maxSockets !== undefined
    const lender = isLimited ? undefined : transport.borrowFrom?.values().find((each) => each.isAlive)
    agent.versions = lender?.versions ?? (await negotiate(isLimited ? pingAgent : agent, signal))
    const { apiVersion, engineVersion } = agent.versions
    const unsubscribe = isLimited ? transport.onSocketsScarce?.(() => agent.closeIdleSocket()) : undefined
    transport.lendTo?.add(agent)
    return {
      engine: {
        docker: createDockerClient(agent, apiVersion),
        apiVersion,
        engineVersion,
        ...(transport.maxSockets === undefined ? {} : { maxSockets: transport.maxSockets }),
        hasCapacity: (count) =>
          !isLimited || agent.upgradedCount + count <= (transport.maxTerminals?.() ?? Infinity),
      },
      via: transport.via,
      certificateUntil: transport.certificateUntil?.() ?? null,
      // Retry once, because Docker closes sockets that have been idle for a few minutes.
      ping: (pingSignal) => retryOnce(() => ping(pingAgent, pingSignal), pingSignal),
      isAlive: () => agent.isAlive,
      bytesRead: () => transport.bytesRead(),
      inUse: () => agent.inUse,
      setSilent: (isSilent) => agent.setSilent(isSilent),
      endRequests: (reason) => agent.endRequests(reason),
      onLost: (listener) => transport.onLost(listener),
      close: (abrupt = false) => {
        unsubscribe?.()
        transport.lendTo?.delete(agent)
        agent.destroy()
        pingAgent.destroy()
        transport.close(abrupt)
      },
    }
  } catch (error) {
    agent.destroy()
    pingAgent.destroy()
    throw error
  }
}
