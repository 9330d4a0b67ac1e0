// The audit log records each registry login and logout, without the password.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Registries } from './registryCredentials.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

export interface RegistriesDeps {
  readonly registries: Registries
  readonly engine: (connectionId: string, signal: AbortSignal) => Promise<Engine>
  readonly audit: Pick<AuditLog, 'add'>
}

export function registriesHandlers(deps: RegistriesDeps): Handlers['registries'] {
  const { registries, engine } = deps
  const recordAudit = (
    caller: Caller,
    what: string,
    server: string,
    text: string,
    failure: unknown = null,
  ): void => {
    addAuditEntry(deps.audit, caller, null, {
      what,
      target: server,
      text,
      outcome: failure === null ? 'done' : 'refused',
      detail: failure instanceof Error ? failure.message : '',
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
        recordAudit(caller, 'registry.logIn', server, `logged in as ${username}`)
        return login
      } catch (error) {
        recordAudit(caller, 'registry.logIn', server, `log in as ${username}`, error)
        throw error
      }
    },
    test: async ({ connectionId, server }, { signal }) =>
      registries.test(await engine(connectionId, signal), server, signal),
    logOut: async ({ server }, { caller }) => {
      registries.logOut(server)
      recordAudit(caller, 'registry.logOut', server, 'logged out')
    },
  }
}
