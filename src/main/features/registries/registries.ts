// Manages the registry credentials saved in Swarmdeck, and lists those of the local Docker CLI.
import { AppError } from '../../../shared/errors.ts'
import { registrySecret, type RegistryLogin, type RegistrySecret } from '../../../shared/model/registry.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { owners, type Secrets } from '../../core/store/secrets.ts'
import { addressToLogIn, type DockerLogins, type FoundLogin } from './dockerLogins.ts'
import type { Login } from '../../core/images/credentials.ts'
import { checkLogin } from './checkLogin.ts'
import type { KeptRegistry, RegistryTable } from './registryTable.ts'

export interface Registries {
  list(): Promise<RegistryLogin[]>
  /** Returns null if no credentials are saved or they can no longer be decrypted. */
  saved(server: string): Login | null
  /** Saves nothing on failure. Errors: `registry.*` and connection errors. */
  logIn(engine: Engine, given: GivenLogin, signal: AbortSignal): Promise<RegistryLogin>
  /** Saves credentials that another Swarmdeck has verified. Returns false instead of overwriting existing ones. */
  adopt(server: string, username: string, secret: RegistrySecret): Promise<boolean>
  /** Errors: `engine.notFound` if there are no credentials, `registry.helperFailed`, `registry.*`. */
  test(engine: Engine, server: string, signal: AbortSignal): Promise<{ detail: string }>
  /** Errors: `engine.notFound`. */
  logOut(server: string): void
}

export interface GivenLogin {
  readonly server: string
  readonly username: string
  readonly password: string
}

export function registries(parts: {
  readonly table: RegistryTable
  readonly secrets: Pick<Secrets, 'keep' | 'one' | 'forgetAll' | 'persistent'>
  readonly docker: DockerLogins
}): Registries {
  const { table, secrets, docker } = parts

  const saved = (server: string): Login | null => {
    const known = table.get(server)
    const sealed = known === null ? null : secrets.one(owners.registry(server))
    if (known === null || sealed === null) return null
    const secret = registrySecret.parse(JSON.parse(sealed))
    return { username: known.username, ...secret, serveraddress: addressToLogIn(server) }
  }

  const known = async (server: string): Promise<FoundLogin> => {
    const own = saved(server)
    return own === null ? docker.of(server) : { login: own, trouble: null }
  }

  const shown = ({ server, username, addedAt }: KeptRegistry): RegistryLogin => ({
    server,
    username,
    source: 'saved',
    from: '',
    kept:
      secrets.one(owners.registry(server)) === null ? 'missing' : secrets.persistent ? 'saved' : 'session',
    shadowed: false,
    trouble: null,
    addedAt,
  })

  const keep = async (server: string, username: string, secret: RegistrySecret): Promise<KeptRegistry> => {
    await secrets.keep(owners.registry(server), 0, JSON.stringify(secret))
    const registry = { server, username, addedAt: new Date().toISOString() }
    table.put(registry)
    return registry
  }

  return {
    saved,
    adopt: async (server, username, secret) => {
      if (saved(server) !== null) return false
      await keep(server, username, secret)
      return true
    },
    list: async () => {
      const own = table.all().map(shown)
      const usable = new Set(own.filter((each) => each.kept !== 'missing').map(({ server }) => server))
      const others = (await docker.list()).map((each) => ({
        ...each,
        kept: null,
        shadowed: usable.has(each.server),
        addedAt: null,
      }))
      return [...own, ...others]
    },
    logIn: async (engine, { server, username, password }, signal) => {
      const login = { username, password, serveraddress: addressToLogIn(server) }
      const { identityToken } = await checkLogin(engine, server, login, signal)
      const secret = identityToken === null ? { password } : { identitytoken: identityToken }
      return shown(await keep(server, username, secret))
    },
    test: async (engine, server, signal) => {
      const { login, trouble } = await known(server)
      if (trouble !== null)
        throw new AppError(
          'registry.helperFailed',
          `Could not get the credentials for ${server}: ${trouble}.`,
        )
      if (login === null) throw noLogin(server)
      const { detail } = await checkLogin(engine, server, login, signal)
      return { detail }
    },
    logOut: (server) => {
      if (table.get(server) === null) throw noLogin(server)
      table.remove(server)
      secrets.forgetAll(owners.registry(server))
    },
  }
}

const noLogin = (server: string): AppError =>
  new AppError('engine.notFound', `There are no credentials for ${server}.`, {
    hint: 'Log in to it first.',
  })
