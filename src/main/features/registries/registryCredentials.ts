// Manages the registry credentials saved in Swarmdeck. Also lists the local Docker CLI's credentials.
import { AppError } from '#shared/errors.ts'
import { registrySecret, type RegistryLogin, type RegistrySecret } from '#shared/model/containers/registry.ts'
import type { Engine } from '#core/docker/engine.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'
import { toAuthAddress, type DockerCredentials, type CredentialLookup } from './dockerCredentials.ts'
import type { RegistryAuthConfig } from '#core/images/credentials.ts'
import { checkCredentials } from './checkCredentials.ts'
import type { StoredRegistry, RegistryTable } from './registryTable.ts'

export interface Registries {
  list(): Promise<RegistryLogin[]>
  /** Returns null if no credentials are saved or they can no longer be decrypted. */
  saved(server: string): RegistryAuthConfig | null
  /** Verifies the credentials and saves them if they work. Throws AppError `registry.*` or a connection error. */
  logIn(engine: Engine, input: CredentialsInput, signal: AbortSignal): Promise<RegistryLogin>
  /**
   * Saves credentials that another Swarmdeck instance has verified. Returns false and saves nothing if
   * credentials for this registry are already saved.
   */
  adopt(server: string, username: string, secret: RegistrySecret): Promise<boolean>
  /**
   * Checks that the registry accepts the stored credentials. Throws AppError `engine.notFound`
   * if there are no credentials, `registry.helperFailed` if the credential helper fails, and other
   * `registry.*` errors if the login fails.
   */
  test(engine: Engine, server: string, signal: AbortSignal): Promise<{ detail: string }>
  /** Throws AppError `engine.notFound` if Swarmdeck has no saved credentials for the registry. */
  logOut(server: string): void
}

export interface CredentialsInput {
  readonly server: string
  readonly username: string
  readonly password: string
}

export function createRegistries(deps: {
  readonly table: RegistryTable
  readonly secrets: Pick<Secrets, 'save' | 'get' | 'forgetAll' | 'persistent'>
  readonly docker: DockerCredentials
}): Registries {
  const { table, secrets, docker } = deps

  const getSaved = (server: string): RegistryAuthConfig | null => {
    const registry = table.get(server)
    const secretJson = registry === null ? null : secrets.get(owners.registry(server))
    if (registry === null || secretJson === null) return null
    const secret = registrySecret.parse(JSON.parse(secretJson))
    return { username: registry.username, ...secret, serveraddress: toAuthAddress(server) }
  }

  const findCredentials = async (server: string): Promise<CredentialLookup> => {
    const stored = getSaved(server)
    return stored === null ? docker.get(server) : { login: stored, trouble: null }
  }

  const toEntry = ({ server, username, addedAt }: StoredRegistry): RegistryLogin => ({
    server,
    username,
    source: 'saved',
    from: '',
    kept:
      secrets.get(owners.registry(server)) === null ? 'missing' : secrets.persistent ? 'saved' : 'session',
    shadowed: false,
    trouble: null,
    addedAt,
  })

  const save = async (server: string, username: string, secret: RegistrySecret): Promise<StoredRegistry> => {
    await secrets.save(owners.registry(server), 0, JSON.stringify(secret))
    const registry = { server, username, addedAt: new Date().toISOString() }
    table.put(registry)
    return registry
  }

  return {
    saved: getSaved,
    adopt: async (server, username, secret) => {
      if (getSaved(server) !== null) return false
      await save(server, username, secret)
      return true
    },
    list: async () => {
      const stored = table.all().map(toEntry)
      const usable = new Set(stored.filter((each) => each.kept !== 'missing').map(({ server }) => server))
      const dockerCliEntries = (await docker.list()).map((each) => ({
        ...each,
        kept: null,
        shadowed: usable.has(each.server),
        addedAt: null,
      }))
      return [...stored, ...dockerCliEntries]
    },
    logIn: async (engine, { server, username, password }, signal) => {
      const credentials = { username, password, serveraddress: toAuthAddress(server) }
      const { identityToken } = await checkCredentials(engine, server, credentials, signal)
      const secret = identityToken === null ? { password } : { identitytoken: identityToken }
      return toEntry(await save(server, username, secret))
    },
    test: async (engine, server, signal) => {
      const { login: credentials, trouble: helperError } = await findCredentials(server)
      if (helperError !== null)
        throw new AppError(
          'registry.helperFailed',
          `Could not get the credentials for ${server}: ${helperError}.`,
        )
      if (credentials === null) throw createNotFoundError(server)
      const { detail } = await checkCredentials(engine, server, credentials, signal)
      return { detail }
    },
    logOut: (server) => {
      if (table.get(server) === null) throw createNotFoundError(server)
      table.remove(server)
      secrets.forgetAll(owners.registry(server))
    },
  }
}

const createNotFoundError = (server: string): AppError =>
  new AppError('engine.notFound', `There are no credentials for ${server}.`, {
    hint: 'Log in to the registry first.',
  })
