// Registries: the logins that are kept here, and those of docker on this machine.
import type { Core } from '../../core/core.ts'
import { dockerLogins } from './dockerLogins.ts'
import type { Login, RegistryLogins } from '../../core/images/credentials.ts'
import { registriesHandlers } from './handlers.ts'
import { registries } from './registries.ts'
import { registryLogins } from './registryLogin.ts'
import { registryTable } from './registryTable.ts'

declare module '../../core/actions/accepted.ts' {
  interface ActionTools {
    readonly logins: RegistryLogins
    /** The registry login that is kept here for a server, as in `docker.io`; null where there is none. */
    keptLogin(server: string): Login | null
  }
}

export function openRegistries({ store, clusters, deps }: Core) {
  const kept = registries({
    table: registryTable(store.database),
    secrets: store.secrets,
    docker: dockerLogins(deps),
  })
  const keptLogin = (server: string): Login | null => kept.saved(server)
  const engine = clusters.engine.bind(clusters)
  return {
    adoptLogin: kept.adopt.bind(kept),
    tools: { logins: registryLogins(deps, keptLogin), keptLogin },
    handlers: { registries: registriesHandlers({ registries: kept, engine, audit: store.audit }) },
  }
}
