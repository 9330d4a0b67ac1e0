// Reads the Docker CLI's registry credentials on this computer. Like the CLI, it checks
// DOCKER_AUTH_CONFIG, ~/.docker/config.json and credential helpers.
import { join } from 'node:path'
import { z } from 'zod'
import { normalizeRegistry } from '#shared/model/containers/registry.ts'
import type { AppDeps } from '#core/deps.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { isProgramMissing, runProcess, type ProcessResult } from '#core/platform/processes.ts'
import { readTextFile } from '#core/platform/textFiles.ts'
import type { RegistryAuthConfig } from '#core/images/credentials.ts'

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

const DOCKER_HUB_AUTH_ADDRESS = 'https://index.docker.io/v1/'

/** Describes a set of stored credentials, without the password or token. */
export interface DockerCredentialEntry {
  /**
   * Empty in the placeholder entry that reports a failure of the default credential helper (`credsStore`).
   */
  readonly server: string
  readonly username: string
  readonly source: 'dockerConfig' | 'helper'
  /** Where the credentials are stored: a credential helper's name, a file path or a variable name. */
  readonly from: string
  /** The credential helper's error message, or null. */
  readonly trouble: string | null
}

export interface CredentialLookup {
  readonly login: RegistryAuthConfig | null
  /** The credential helper's error message, or null. */
  readonly trouble: string | null
}

/** Nothing is cached, and credentials are never logged. */
export interface DockerCredentials {
  /** @param server the registry as written in image names, such as `docker.io` or `example.com:5000` */
  get(server: string): Promise<CredentialLookup>
  /** Sorted by server. */
  list(): Promise<readonly DockerCredentialEntry[]>
}

/** Docker identifies Docker Hub credentials by the legacy index URL instead of `docker.io`. */
export const toAuthAddress = (server: string): string =>
  server === 'docker.io' ? DOCKER_HUB_AUTH_ADDRESS : server

export function createDockerCredentials(deps: HelperDeps): DockerCredentials {
  const path = join(deps.env['DOCKER_CONFIG'] ?? join(deps.homeDir, '.docker'), 'config.json')
  // This environment variable has the same format as config.json. As in the Docker CLI, its credentials take
  // precedence over the credentials in the file.
  const variable = 'DOCKER_AUTH_CONFIG'
  const envConfig = parseConfig(deps.env[variable] ?? '')
  return {
    get: async (server) => {
      const fromEnv = envConfig === null ? null : readFromConfig(envConfig, server)
      if (fromEnv !== null) return { login: fromEnv, trouble: null }
      const config = await readConfig(path)
      if (config === null) return { login: null, trouble: null }
      const helper = findRegistryEntry(config.credHelpers, server)?.[1] ?? config.credsStore
      return helper
        ? readFromHelper(helper, server, deps)
        : { login: readFromConfig(config, server), trouble: null }
    },
    list: async () => {
      const config = (await readConfig(path)) ?? {}
      const { credHelpers, credsStore } = config
      const [perRegistryEntries, all] = await Promise.all([
        Promise.all(
          Object.entries(credHelpers ?? {}).map(([key, helper]) =>
            listRegistryHelperEntry(key, helper, deps),
          ),
        ),
        credsStore ? listHelperEntries(credsStore, deps) : listFileEntries(config, path),
      ])
      const found = new Map<string, DockerCredentialEntry>()
      const fromEnv = envConfig === null ? [] : listFileEntries(envConfig, variable)
      for (const each of [...fromEnv, ...perRegistryEntries.flat(), ...all])
        if (!found.has(each.server)) found.set(each.server, each)
      return [...found.values()].sort((a, b) => a.server.localeCompare(b.server, 'en'))
    },
  }
}

async function listRegistryHelperEntry(
  key: string,
  helper: string,
  deps: HelperDeps,
): Promise<DockerCredentialEntry[]> {
  const server = normalizeRegistry(key)
  const { login: credentials, trouble: helperError } = await readFromHelper(helper, server, deps)
  if (credentials === null && helperError === null) return []
  return [
    { server, username: credentials?.username ?? '', source: 'helper', from: helper, trouble: helperError },
  ]
}

async function listHelperEntries(helper: string, deps: HelperDeps): Promise<DockerCredentialEntry[]> {
  const { value, trouble: helperError } = await listHelper(helper, deps)
  const common = { source: 'helper', from: helper, trouble: helperError } as const
  if (helperError !== null) return [{ server: '', username: '', ...common }]
  return Object.entries(value ?? {})
    // Skip Docker Desktop's access and refresh tokens, which are not registry credentials.
    .filter(([key]) => key !== '' && !/\/(?:access|refresh)-token\/?$/.test(key))
    .map(([key, username]) => ({
      server: normalizeRegistry(key),
      username: username === '<token>' ? '' : username,
      ...common,
    }))
}

function listFileEntries(config: ConfigFile, from: string): DockerCredentialEntry[] {
  return Object.keys(config.auths ?? {}).flatMap((key): DockerCredentialEntry[] => {
    const server = normalizeRegistry(key)
    const credentials = server === '' ? null : readFromConfig(config, server)
    return credentials === null
      ? []
      : [{ server, username: credentials.username ?? '', source: 'dockerConfig', from, trouble: null }]
  })
}

async function readFromHelper(helper: string, server: string, deps: HelperDeps): Promise<CredentialLookup> {
  const serveraddress = toAuthAddress(server)
  const { value, trouble: helperError } = await getFromHelper(helper, serveraddress, deps)
  if (value === null) return { login: null, trouble: helperError }
  const { username, secret } = value
  return {
    login:
      username === '<token>'
        ? { identitytoken: secret, serveraddress }
        : { username, password: secret, serveraddress },
    trouble: null,
  }
}

/** Returns null if the file is missing or invalid. */
const readConfig = async (path: string): Promise<ConfigFile | null> =>
  parseConfig((await readTextFile(path)) ?? '')

/** Returns null for a config that Docker would reject. */
const parseConfig = (json: string): ConfigFile | null => configFile.safeParse(tryParseJson(json)).data ?? null

/**
 * Finds a registry's entry in config.json. The same registry can appear under several spellings of its
 * address. The spelling that `docker login` writes is preferred.
 */
function findRegistryEntry<T>(entries: Readonly<Record<string, T>> | null | undefined, server: string) {
  const all = Object.entries(entries ?? {})
  return (
    all.find(([key]) => key === toAuthAddress(server)) ??
    all.find(([key]) => normalizeRegistry(key) === server)
  )
}

function readFromConfig({ auths }: ConfigFile, server: string): RegistryAuthConfig | null {
  const entry = findRegistryEntry(auths, server)?.[1]
  if (entry === undefined) return null
  const decoded = entry.auth ? Buffer.from(entry.auth, 'base64').toString() : ''
  const colon = decoded.indexOf(':')
  const username = colon === -1 ? entry.username : decoded.slice(0, colon)
  const password = colon === -1 ? entry.password : decoded.slice(colon + 1).replace(/\0+$/, '')
  const credentials = {
    ...(username ? { username } : {}),
    ...(password ? { password } : {}),
    ...(entry.identitytoken ? { identitytoken: entry.identitytoken } : {}),
    ...(entry.registrytoken ? { registrytoken: entry.registrytoken } : {}),
  }
  return Object.keys(credentials).length === 0
    ? null
    : { ...credentials, serveraddress: toAuthAddress(server) }
}

// Credential helpers are programs named docker-credential-NAME. If a helper hangs, fails or is missing,
// the result includes the reason. It is not an error if a helper has no credentials for a server.

interface HelperDeps extends Pick<AppDeps, 'homeDir' | 'env'> {
  /** Defaults to 10 s. */
  readonly timeoutMs?: number
}

/** `value` is null if nothing was found. If the helper failed, `trouble` is the error message. */
interface HelperResult<T> {
  readonly value: T | null
  readonly trouble: string | null
}

interface HelperCredentials {
  /** The literal text `<token>` if `secret` is an identity token instead of a password. */
  readonly username: string
  readonly secret: string
}

const credentialsSchema = z.looseObject({ Username: z.string(), Secret: z.string() })
/** Usernames by server. */
const usernamesSchema = z.record(z.string(), z.string())

async function getFromHelper(
  name: string,
  server: string,
  deps: HelperDeps,
): Promise<HelperResult<HelperCredentials>> {
  const { value, trouble: helperError } = await runHelper(name, 'get', server, deps, credentialsSchema)
  // Some helpers return an empty secret instead of a not-found error.
  if (value === null || value.Secret === '') return { value: null, trouble: helperError }
  return { value: { username: value.Username, secret: value.Secret }, trouble: null }
}

const listHelper = (
  name: string,
  deps: HelperDeps,
): Promise<HelperResult<Readonly<Record<string, string>>>> =>
  runHelper(name, 'list', '', deps, usernamesSchema)

async function runHelper<T>(
  name: string,
  verb: 'get' | 'list',
  input: string,
  deps: HelperDeps,
  schema: z.ZodType<T>,
): Promise<HelperResult<T>> {
  // The name becomes part of a program name, so allow only safe characters.
  if (!/^[A-Za-z0-9._-]+$/.test(name))
    return { value: null, trouble: 'the credential helper’s name is invalid' }
  const program = `docker-credential-${name}`
  const timeoutMs = deps.timeoutMs ?? 10_000
  let result: ProcessResult
  try {
    result = await runProcess([program, verb], { env: deps.env, input, timeoutMs })
  } catch (error) {
    const helperError = isProgramMissing(error)
      ? `${program} is not installed on this computer`
      : `${program} cannot be started`
    return { value: null, trouble: helperError }
  }
  if (result.stopped)
    return { value: null, trouble: `${program} did not respond within ${timeoutMs / 1000} s` }
  if (result.code === 0) {
    const parsed = schema.safeParse(tryParseJson(result.stdout))
    return parsed.success
      ? { value: parsed.data, trouble: null }
      : { value: null, trouble: `${program} returned an invalid response` }
  }
  const [message = ''] = `${result.stdout}\n${result.stderr}`.trim().split(/\r?\n/, 1)
  const isNotFound = /credentials not found|not found in native keychain|no credentials/i.test(message)
  return { value: null, trouble: isNotFound ? null : `${program} failed: ${message.slice(0, 200)}` }
}
