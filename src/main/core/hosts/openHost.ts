// Opens the way to one machine, whatever kind of endpoint leads there.
import { assertNever } from '../../../shared/errors.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import type { OpenHost } from './host.ts'
import { EngineHost } from './engineHost.ts'
import { SshHost } from './sshHost.ts'
import { WrongPasswords } from './sudoPassword.ts'

/**
 * Nothing is connected before it is used. A login that needs an answer (a one-time code) uses the session that
 * an earlier answer opened; where there is none, it is refused as `ssh.secretNeeded`.
 */
export function openHost(deps: LinkDeps): OpenHost {
  const wrong = new WrongPasswords()
  return (endpoint, secrets, asker = () => null) => {
    switch (endpoint.kind) {
      case 'ssh':
        return new SshHost(endpoint, secrets, deps, { wrong, asker })
      case 'local':
      case 'tls':
      case 'demo':
        return new EngineHost(endpoint, secrets, deps, wrong)
      default:
        return assertNever(endpoint)
    }
  }
}
