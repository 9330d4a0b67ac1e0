// Logging in to and out of a registry is written to the audit log, without the password.
import type { Caller, Handlers } from '../../../shared/contract/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Registries } from './registries.ts'
import type { AuditLog } from '../../core/store/auditLog.ts'

export interface RegistriesParts {
  readonly registries: Registries
  readonly engine: (connectionId: string, signal: AbortSignal) => Promise<Engine>
  readonly audit: Pick<AuditLog, 'add'>
}

export function registriesHandlers(parts: RegistriesParts): Handlers['registries'] {
  const { registries, engine } = parts
  const record = (
    { user: who, via }: Caller,
    what: string,
    server: string,
    text: string,
    refusal: unknown = null,
  ): void => {
    parts.audit.add({
      connectionId: null,
      connectionName: '',
      who,
      via,
      what,
      target: server,
      text,
      command: null,
      outcome: refusal === null ? 'done' : 'refused',
      detail: refusal instanceof Error ? refusal.message : '',
    })
  }
  return {
    list: () => registries.list(),
    logIn: async ({ connectionId, server, username, password }, { signal, caller }) => {
      try {
        const login = await registries.logIn(
          await engine(connectionId, signal),
          { server, username, password },
          signal,
        )
        record(caller, 'registry.logIn', server, `logged in as ${username}`)
        return login
      } catch (error) {
        record(caller, 'registry.logIn', server, `log in as ${username}`, error)
        throw error
      }
    },
    test: async ({ connectionId, server }, { signal }) =>
      registries.test(await engine(connectionId, signal), server, signal),
    logOut: async ({ server }, { caller }) => {
      registries.logOut(server)
      record(caller, 'registry.logOut', server, 'logged out')
    },
  }
}
