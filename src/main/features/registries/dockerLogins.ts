// The logins of the docker CLI on this machine: DOCKER_AUTH_CONFIG, ~/.docker/config.json and the credential helpers it names,
// as the CLI reads them.
import { join } from 'node:path'
import { z } from 'zod'
import { registryNamed } from '../../../shared/model/registry.ts'
import type { AppDeps } from '../../core/deps.ts'
import { jsonOf } from '../../core/platform/jsonOf.ts'
import { isProgramMissing, runProcess, type ProcessResult } from '../../core/platform/processes.ts'
import { readTextFile } from '../../core/platform/textFiles.ts'
import type { Login } from '../../core/images/credentials.ts'

const text = z.string().nullish()
const configFile = z.looseObject({
  auths: z
    .record(
      z.string(),
      z.looseObject({ auth: text, username: text, password: text, identitytoken: text, registrytoken: text }),
    )
    .nullish(),
  credsStore: text,
  credHelpers: z.record(z.string(), z.string()).nullish(),
})
type ConfigFile = z.infer<typeof configFile>

const dockerHub = 'https://index.docker.io/v1/'

/** A login of the docker CLI on this machine, without its secret. */
export interface DockerLogin {
  /** Empty where a helper for all registries could not say which it knows. */
  readonly server: string
  readonly username: string
  readonly source: 'dockerConfig' | 'helper'
  /** The helper's name, the path of config.json, or the environment variable. */
  readonly from: string
  /** Why the helper could not tell, as a clause; null where it did. */
  readonly trouble: string | null
}

export interface FoundLogin {
  readonly login: Login | null
  /** Why a helper could not tell, as a clause. */
  readonly trouble: string | null
}

/** What the docker CLI on this machine has, read afresh each time. No login is ever logged. */
export interface DockerLogins {
  /** @param server as images name it: `docker.io`, `registry.example.com:5000` */
  of(server: string): Promise<FoundLogin>
  /** By server. */
  list(): Promise<readonly DockerLogin[]>
}

/** `docker.io` is logged in to by the address of its old index. */
export const addressToLogIn = (server: string): string => (server === 'docker.io' ? dockerHub : server)

export function dockerLogins(deps: HelperDeps): DockerLogins {
  const path = join(deps.env['DOCKER_CONFIG'] ?? join(deps.homeDir, '.docker'), 'config.json')
  // It holds the text of a config.json, of which the CLI reads only `auths`, before those of the file.
  const variable = 'DOCKER_AUTH_CONFIG'
  const given = parseConfig(deps.env[variable] ?? '')
  return {
    of: async (server) => {
      const first = given === null ? null : fromFile(given, server)
      if (first !== null) return { login: first, trouble: null }
      const config = await readConfig(path)
      if (config === null) return { login: null, trouble: null }
      const helper = entryOf(config.credHelpers, server)?.[1] ?? config.credsStore
      return helper ? fromHelper(helper, server, deps) : { login: fromFile(config, server), trouble: null }
    },
    list: async () => {
      const config = (await readConfig(path)) ?? {}
      const { credHelpers, credsStore } = config
      const [single, all] = await Promise.all([
        Promise.all(Object.entries(credHelpers ?? {}).map(([key, helper]) => oneOfHelper(key, helper, deps))),
        credsStore ? allOfHelper(credsStore, deps) : allOfFile(config, path),
      ])
      const found = new Map<string, DockerLogin>()
      const first = given === null ? [] : allOfFile(given, variable)
      for (const each of [...first, ...single.flat(), ...all])
        if (!found.has(each.server)) found.set(each.server, each)
      return [...found.values()].sort((a, b) => a.server.localeCompare(b.server, 'en'))
    },
  }
}

async function oneOfHelper(key: string, helper: string, deps: HelperDeps): Promise<DockerLogin[]> {
  const server = registryNamed(key)
  const { login, trouble } = await fromHelper(helper, server, deps)
  if (login === null && trouble === null) return []
  return [{ server, username: login?.username ?? '', source: 'helper', from: helper, trouble }]
}

async function allOfHelper(helper: string, deps: HelperDeps): Promise<DockerLogin[]> {
  const { value, trouble } = await listHelper(helper, deps)
  const made = { source: 'helper', from: helper, trouble } as const
  if (trouble !== null) return [{ server: '', username: '', ...made }]
  return (
    Object.entries(value ?? {})
      // Docker Desktop keeps its own tokens beside the login.
      .filter(([key]) => key !== '' && !/\/(?:access|refresh)-token\/?$/.test(key))
      .map(([key, username]) => ({
        server: registryNamed(key),
        username: username === '<token>' ? '' : username,
        ...made,
      }))
  )
}

function allOfFile(config: ConfigFile, from: string): DockerLogin[] {
  return Object.keys(config.auths ?? {}).flatMap((key): DockerLogin[] => {
    const server = registryNamed(key)
    const login = server === '' ? null : fromFile(config, server)
    return login === null
      ? []
      : [{ server, username: login.username ?? '', source: 'dockerConfig', from, trouble: null }]
  })
}

async function fromHelper(helper: string, server: string, deps: HelperDeps): Promise<FoundLogin> {
  const serveraddress = addressToLogIn(server)
  const { value, trouble } = await askHelper(helper, serveraddress, deps)
  if (value === null) return { login: null, trouble }
  const { username, secret } = value
  return {
    login:
      username === '<token>'
        ? { identitytoken: secret, serveraddress }
        : { username, password: secret, serveraddress },
    trouble: null,
  }
}

/** Null without a file. */
const readConfig = async (path: string): Promise<ConfigFile | null> =>
  parseConfig((await readTextFile(path)) ?? '')

/** Null for what docker itself would not take. */
const parseConfig = (json: string): ConfigFile | null => configFile.safeParse(jsonOf(json)).data ?? null

/** The entry under the address that docker itself writes, else under any other name of the same registry. */
function entryOf<T>(entries: Readonly<Record<string, T>> | null | undefined, server: string) {
  const all = Object.entries(entries ?? {})
  return (
    all.find(([key]) => key === addressToLogIn(server)) ?? all.find(([key]) => registryNamed(key) === server)
  )
}

function fromFile({ auths }: ConfigFile, server: string): Login | null {
  const entry = entryOf(auths, server)?.[1]
  if (entry === undefined) return null
  const decoded = entry.auth ? Buffer.from(entry.auth, 'base64').toString() : ''
  const colon = decoded.indexOf(':')
  const username = colon === -1 ? entry.username : decoded.slice(0, colon)
  const password = colon === -1 ? entry.password : decoded.slice(colon + 1).replace(/\0+$/, '')
  const login = {
    ...(username ? { username } : {}),
    ...(password ? { password } : {}),
    ...(entry.identitytoken ? { identitytoken: entry.identitytoken } : {}),
    ...(entry.registrytoken ? { registrytoken: entry.registrytoken } : {}),
  }
  return Object.keys(login).length === 0 ? null : { ...login, serveraddress: addressToLogIn(server) }
}

// Docker's credential helpers on this machine: programs named docker-credential-NAME that know logins. One that hangs, is not
// there or breaks is told with the reason, apart from one that simply knows no login.

interface HelperDeps extends Pick<AppDeps, 'homeDir' | 'env'> {
  /** A helper has this long; milliseconds, 10 s where left out. */
  readonly patienceMs?: number
}

/** `value` is null where it knows none; `trouble` then says, as a clause, why it could not tell. */
interface HelperAnswer<T> {
  readonly value: T | null
  readonly trouble: string | null
}

interface HelperLogin {
  /** `<token>` where the secret is an identity token. */
  readonly username: string
  readonly secret: string
}

const loginAnswer = z.looseObject({ Username: z.string(), Secret: z.string() })
/** The servers that a helper knows, each with the user's name. */
const listAnswer = z.record(z.string(), z.string())

/** What `docker-credential-NAME get` knows of a server. */
async function askHelper(name: string, server: string, deps: HelperDeps): Promise<HelperAnswer<HelperLogin>> {
  const { value, trouble } = await runHelper(name, 'get', server, deps, loginAnswer)
  // Some answer with nothing in it instead of saying that they know none.
  if (value === null || value.Secret === '') return { value: null, trouble }
  return { value: { username: value.Username, secret: value.Secret }, trouble: null }
}

/** What `docker-credential-NAME list` knows: user names by server. */
const listHelper = (
  name: string,
  deps: HelperDeps,
): Promise<HelperAnswer<Readonly<Record<string, string>>>> => runHelper(name, 'list', '', deps, listAnswer)

async function runHelper<T>(
  name: string,
  verb: 'get' | 'list',
  input: string,
  deps: HelperDeps,
  schema: z.ZodType<T>,
): Promise<HelperAnswer<T>> {
  // The name becomes part of a program's: only what docker's own helpers are called.
  if (!/^[A-Za-z0-9._-]+$/.test(name)) return { value: null, trouble: 'its name cannot be a helper’s' }
  const program = `docker-credential-${name}`
  const patienceMs = deps.patienceMs ?? 10_000
  let result: ProcessResult
  try {
    result = await runProcess([program, verb], { env: deps.env, input, timeoutMs: patienceMs })
  } catch (error) {
    const trouble = isProgramMissing(error)
      ? `there is no ${program} on this machine`
      : `${program} cannot be started`
    return { value: null, trouble }
  }
  if (result.stopped)
    return { value: null, trouble: `${program} does not answer within ${patienceMs / 1000} s` }
  if (result.code === 0) {
    const parsed = schema.safeParse(jsonOf(result.stdout))
    return parsed.success
      ? { value: parsed.data, trouble: null }
      : { value: null, trouble: `${program} answers what is not understood` }
  }
  const [message = ''] = `${result.stdout}\n${result.stderr}`.trim().split(/\r?\n/, 1)
  const knowsNone = /credentials not found|not found in native keychain|no credentials/i.test(message)
  return { value: null, trouble: knowsNone ? null : `${program} failed: ${message.slice(0, 200)}` }
}
