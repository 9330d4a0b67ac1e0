import { assertNever } from '#shared/errors.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import type { OpenHost } from './host.ts'
import { EngineHost } from './engineHost.ts'
import { SshHost } from './sshHost.ts'
import { RejectedPasswords } from './sudoPassword.ts'

/**
 * Returns a factory for hosts, which connect on first use. Authentication may require user input, such as a
 * one-time code. In that case, the host reuses an authenticated SSH session or prompts the user through
 * `getPrompter`. If neither is available, the host throws AppError `ssh.secretNeeded`.
 */
export function openHost(deps: TransportDeps): OpenHost {
  const rejectedPasswords = new RejectedPasswords()
  return (endpoint, secrets, getPrompter = () => null) => {
    switch (endpoint.kind) {
      case 'ssh':
        return new SshHost(endpoint, secrets, deps, { rejectedPasswords, getPrompter })
      case 'local':
      case 'tls':
      case 'demo':
        return new EngineHost(endpoint, secrets, deps, rejectedPasswords)
      default:
        return assertNever(endpoint)
    }
  }
}
