// Registry credentials, saved in Swarmdeck or read from the Docker CLI.
import type { Core } from '../../core/core.ts'
import { dockerLogins } from './dockerLogins.ts'
import type { Login } from '../../core/images/credentials.ts'
import { registriesHandlers } from './handlers.ts'
import { registries } from './registries.ts'
import { registryLogins } from './registryLogin.ts'
import { registryTable } from './registryTable.ts'

export { checkLogin } from './checkLogin.ts'
export { loginSent, ownLogin, ownLoginOf, type OwnLogin } from './ownLogin.ts'
export type { Registries } from './registries.ts'
export { decodedLogin, encodedLogin } from './registryLogin.ts'

export function createRegistriesFeature({ store, clusters, deps }: Core) {
  const kept = registries({
    table: registryTable(store.database),
    secrets: store.secrets,
    docker: dockerLogins(deps),
  })
  const keptLogin = (server: string): Login | null => kept.saved(server)
  const engine = clusters.engine.bind(clusters)
  return {
    adoptLogin: kept.adopt.bind(kept),
    logins: registryLogins(deps, keptLogin),
    keptLogin,
    tools: () => ({ keptLogin }),
    handlers: { registries: registriesHandlers({ registries: kept, engine, audit: store.audit }) },
  }
}
