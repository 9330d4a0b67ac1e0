// Registry credentials, saved in Swarmdeck or read from the Docker CLI.
import type { Core } from '#core/core.ts'
import { createDockerCredentials } from './dockerCredentials.ts'
import type { RegistryAuthConfig, RegistryAuthProvider } from '#core/images/credentials.ts'
import { registriesHandlers } from './handlers.ts'
import { createRegistries } from './registryCredentials.ts'
import { createRegistryAuthLookup } from './registryAuth.ts'
import { createRegistryTable } from './registryTable.ts'

export { checkCredentials } from './checkCredentials.ts'
export {
  getUpdateAuth,
  getRegistryAuthSource,
  registryAuthSourceOf,
  type RegistryAuthSource,
} from './registryAuthSource.ts'
export type { Registries } from './registryCredentials.ts'
export { decodeRegistryAuth, encodeRegistryAuth } from './registryAuth.ts'

export function createRegistriesFeature({ store, clusters, deps, isIsolatedDemo }: Core) {
  const credentials = createRegistries({
    table: createRegistryTable(store.database),
    secrets: store.secrets,
    docker: createDockerCredentials(deps),
  })
  const savedCredentials = (server: string): RegistryAuthConfig | null => credentials.saved(server)
  const engine = clusters.engine.bind(clusters)
  const lookUpLogin = createRegistryAuthLookup(deps, savedCredentials)
  const logins: RegistryAuthProvider = deps.sendsRegistryAuth === false ? async () => null : lookUpLogin
  return {
    adoptLogin: credentials.adopt.bind(credentials),
    logins,
    /** The demo gets no credentials, because a credential helper may contact its provider. */
    loginsOf:
      (connectionId: string): RegistryAuthProvider =>
      async (image) =>
        isIsolatedDemo(connectionId) ? null : logins(image),
    savedCredentials,
    tools: ({ id }: { readonly id: string }) => ({
      savedCredentials,
      buildLogins: async (image: string) => (isIsolatedDemo(id) ? null : lookUpLogin(image)),
    }),
    handlers: { registries: registriesHandlers({ registries: credentials, engine, audit: store.audit }) },
  }
}
