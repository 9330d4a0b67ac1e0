import { assertNever } from '#shared/errors.ts'
import type { Endpoint, SshEndpoint } from '#shared/model/connection.ts'
import { runAttempt, type AttemptOptions } from '../connection/connectionAttempt.ts'
import { addressOf } from '../../dockerEndpoints/endpoint.ts'
import type { EngineLink } from './engineTransport.ts'
import type { Attempt, TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../../store/endpointSecrets.ts'
import { openLocalConnection } from './localTransport.ts'
import { openSsh } from './engineOverSsh.ts'
import { SshLink } from './sshTransport.ts'
import { openTlsConnection } from './tlsTransport.ts'

/**
 * Connects, authenticates, locates the engine and negotiates the API version.
 * See `runAttempt` for the timeout.
 * @throws AppError if connecting fails or times out. If the caller aborts, the signal's reason is thrown.
 */
export async function openEngineTransport(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  deps: TransportDeps,
  options: AttemptOptions,
): Promise<EngineLink> {
  return runAttempt(`Connecting to ${addressOf(endpoint)}`, options, (attempt) =>
    open(endpoint, secrets, deps, attempt),
  )
}

/**
 * Like `openEngineTransport`, but opens only the SSH connection, so it also works for a server without Docker.
 * @throws AppError ssh.*, timeout
 */
export function openSshLink(
  endpoint: SshEndpoint,
  secrets: EndpointSecrets,
  deps: TransportDeps,
  options: AttemptOptions,
): Promise<SshLink> {
  return runAttempt(`Connecting to ${addressOf(endpoint)}`, options, (attempt) =>
    SshLink.open(endpoint, secrets, deps, attempt),
  )
}

async function open(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  deps: TransportDeps,
  attempt: Attempt,
): Promise<EngineLink> {
  switch (endpoint.kind) {
    case 'local':
      return openLocalConnection(endpoint.socket, deps, attempt.signal)
    case 'tls':
      return openTlsConnection(endpoint, deps, attempt.signal)
    case 'ssh':
      return openSsh(endpoint, secrets, deps, attempt)
    case 'demo': {
      // Pause the connection timeout, because a demo with a thousand services can take longer than the
      // timeout to start on a busy computer.
      const demo = await attempt.withTimeoutPaused(() =>
        deps.startDemo({ nodes: endpoint.nodes, services: endpoint.services }),
      )
      const stop = (): void =>
        void demo
          .close()
          .catch((error: unknown) => deps.log('warn', 'failed to stop the demo', { error: String(error) }))
      try {
        const link = await openLocalConnection(demo.socketPath, deps, attempt.signal, 'demo')
        return {
          ...link,
          close: (abrupt) => {
            link.close(abrupt)
            stop()
          },
        }
      } catch (error) {
        stop()
        throw error
      }
    }
    default:
      return assertNever(endpoint)
  }
}
