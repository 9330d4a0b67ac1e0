// Opens the link that an endpoint asks for, within one time limit.
import { assertNever } from '../../../shared/errors.ts'
import type { Endpoint, SshEndpoint } from '../../../shared/model/connection.ts'
import { withinAttempt, type AttemptOptions } from './attempt.ts'
import { addressOf } from '../endpoints/endpoint.ts'
import type { EngineLink } from './engineLink.ts'
import type { Attempt, LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { openLocal } from './localLink.ts'
import { openSsh } from './sshAgent.ts'
import { SshLink } from './sshLink.ts'
import { openTls } from './tlsLink.ts'

/**
 * Opens a link: connects, proves who we are, finds the engine, agrees on an API version.
 * Takes at most 9 s, not counting the time in which the user answers questions.
 * @throws AppError whatever went wrong, or `timeout`; the signal's reason where the caller gave up
 */
export async function openLink(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  deps: LinkDeps,
  options: AttemptOptions,
): Promise<EngineLink> {
  return withinAttempt(`Connecting to ${addressOf(endpoint)}`, options, (attempt) =>
    open(endpoint, secrets, deps, attempt),
  )
}

/** Opens SSH alone, on the same terms, for a machine that may have no engine. @throws AppError ssh.*, timeout */
export function openSshLink(
  endpoint: SshEndpoint,
  secrets: EndpointSecrets,
  deps: LinkDeps,
  options: AttemptOptions,
): Promise<SshLink> {
  return withinAttempt(`Connecting to ${addressOf(endpoint)}`, options, (attempt) =>
    SshLink.open(endpoint, secrets, deps, attempt),
  )
}

async function open(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  deps: LinkDeps,
  attempt: Attempt,
): Promise<EngineLink> {
  switch (endpoint.kind) {
    case 'local':
      return openLocal(endpoint.socket, deps, attempt.signal)
    case 'tls':
      return openTls(endpoint, deps, attempt.signal)
    case 'ssh':
      return openSsh(endpoint, secrets, deps, attempt)
    case 'demo': {
      // A thousand services take a busy machine longer than an attempt may last.
      const demo = await attempt.unhurried(() =>
        deps.startDemo({ nodes: endpoint.nodes, services: endpoint.services }),
      )
      const stop = (): void =>
        void demo
          .close()
          .catch((error: unknown) => deps.log('warn', 'the demo did not stop', { error: String(error) }))
      try {
        const link = await openLocal(demo.socketPath, deps, attempt.signal, 'demo')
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
