// Resolves a host's effective SSH settings with `ssh -G`: address, keys, agent, jump hosts and known_hosts files.
import { isAbsolute, join, win32 } from 'node:path'
import { expandPath } from '../platform/paths.ts'
import { isProgramMissing, runProcess } from '../platform/processes.ts'
import { bareHost } from '../dockerEndpoints/endpoint.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import {
  accountHome,
  configuredOptions,
  isHomeOfAccount,
  isNamedHost,
  listNamedHosts,
  getOsUsername,
  type SshOptions,
} from './sshConfig.ts'

type SshSettingsDeps = Pick<TransportDeps, 'homeDir' | 'env' | 'log'>

/** If `user` is null, the user from the SSH config applies. */
interface HopTarget {
  readonly host: string
  readonly port: number
  readonly user: string | null
}

export interface SshSettings {
  readonly hostName: string
  readonly port: number
  readonly user: string
  /**
   * The key files, in the order in which ssh offers them. Falls back to the default keys if none are
   * configured.
   */
  readonly identityFiles: readonly string[]
  readonly certificateFiles: readonly string[]
  /** If true, agent keys that are not in `identityFiles` are not offered. */
  readonly identitiesOnly: boolean
  /** The agent's socket path, `DEFAULT_AGENT` if unset, or null if disabled. */
  readonly identityAgent: string | null
  /** The name to look up in known_hosts, or null to use the hostname. */
  readonly hostKeyAlias: string | null
  /** Null if ssh is not installed, in which case the default files apply. */
  readonly knownHostsFiles: readonly string[] | null
  /** Jump hosts in order, for example `ops@bastion:2200`. */
  readonly proxyJump: readonly string[]
  /** A shell command with its tokens expanded. Null if unset or if ProxyJump is used. */
  readonly proxyCommand: string | null
  /** The names of configured options that Swarmdeck does not support. */
  readonly unsupportedOptions: readonly string[]
}

/** Selects the agent at SSH_AUTH_SOCK, or the default agent on Windows. */
export const DEFAULT_AGENT = 'SSH_AUTH_SOCK'

/** The key files that ssh tries by default. */
const defaultKeyNames = [
  'id_rsa',
  'id_ecdsa',
  'id_ecdsa_sk',
  'id_ed25519',
  'id_ed25519_sk',
  'id_mldsa44_ed25519',
  'id_xmss',
  'id_dsa',
]

/** Returns the configured key files, excluding the defaults. */
export const getCustomIdentityFiles = ({ identityFiles }: SshSettings, homeDir: string): readonly string[] =>
  identityFiles.filter((file) => !defaultKeyNames.some((name) => file === join(homeDir, '.ssh', name)))

/**
 * Returns the SSH config settings for `hop`. A port other than 22 overrides the config. If no Host line
 * matches, looks for an alias with this address, because earlier Swarmdeck releases saved the address instead
 * of the alias.
 */
export async function resolveSshSettings(hop: HopTarget, deps: SshSettingsDeps): Promise<SshSettings> {
  const host = bareHost(hop.host)
  const name = (await findAlias({ ...hop, host }, deps)) ?? host
  return toSshSettings(await querySshOptions({ ...hop, host: name }, deps), { ...hop, host: name }, deps)
}

async function findAlias(hop: HopTarget, deps: SshSettingsDeps): Promise<string | null> {
  if (hop.user === null || (await isNamedHost(hop.host, deps))) return null
  const getOption = (options: SshOptions, name: string): string | undefined => options.get(name)?.[0]
  const found = (await listNamedHosts(deps)).find(
    ({ options }) =>
      getOption(options, 'hostname') === hop.host &&
      (getOption(options, 'user') ?? getOsUsername(deps)) === hop.user &&
      Number(getOption(options, 'port') ?? 22) === hop.port,
  )
  return found?.alias ?? null
}

/** Allows time for `Match exec` commands in the config. */
const SSH_TIMEOUT_MS = 5000
/** The output of `ssh -G` is cached briefly, because many connections look up the same jump host at once. */
const CACHE_TTL_MS = 1000
const optionsCache = new Map<string, Promise<SshOptions>>()

function querySshOptions(hop: HopTarget, deps: SshSettingsDeps): Promise<SshOptions> {
  const args = [
    '-G',
    ...(isHomeOfAccount(deps.homeDir) ? [] : ['-F', join(deps.homeDir, '.ssh', 'config')]),
    ...(hop.user === null ? [] : ['-l', hop.user]),
    ...(hop.port === 22 ? [] : ['-p', String(hop.port)]),
    '--',
    hop.host,
  ]
  const key = JSON.stringify(args)
  const known = optionsCache.get(key)
  if (known) return known
  const warn = (reason: string): null => {
    deps.log('warn', 'ssh cannot read its configuration', { host: hop.host, reason })
    return null
  }
  // Do not warn if ssh is not installed or the configuration file does not exist.
  const result = runProcess(['ssh', ...args], { env: deps.env, timeoutMs: SSH_TIMEOUT_MS })
    .then(
      ({ code, stdout, stderr, stopped }) => {
        if (code === 0) return stdout
        if (/Can't open user config file/.test(stderr)) return null
        return warn(stderr.trim() || (stopped ? 'timed out' : `exit code ${code}`))
      },
      (error: unknown) => (isProgramMissing(error) ? null : warn(String(error))),
    )
    .then((text) => (text === null ? configuredOptions(hop.host, deps) : parseOptions(text)))
  optionsCache.set(key, result)
  setTimeout(() => optionsCache.delete(key), CACHE_TTL_MS).unref()
  return result
}

/** Parses the output of `ssh -G`, which has one option per line. Options may repeat. */
export function parseOptions(text: string): SshOptions {
  const options = new Map<string, string[]>()
  for (const line of text.split(/\r?\n/)) {
    const [, name, value] = /^(\S+) (.*)$/.exec(line) ?? []
    if (name === undefined || value === undefined) continue
    options.set(name.toLowerCase(), [...(options.get(name.toLowerCase()) ?? []), value])
  }
  return options
}

export function toSshSettings(
  options: SshOptions,
  hop: HopTarget,
  deps: Pick<SshSettingsDeps, 'homeDir' | 'env'>,
  platform = process.platform,
): SshSettings {
  const getValues = (name: string): string[] =>
    (options.get(name) ?? []).filter((value) => value !== '' && value.toLowerCase() !== 'none')
  const [configuredHost = hop.host] = getValues('hostname')
  const [configuredPort = '22'] = getValues('port')
  const [hostKeyAlias = null] = getValues('hostkeyalias')
  const [jump = null] = getValues('proxyjump')
  const [command = null] = getValues('proxycommand')
  const user = hop.user ?? getValues('user')[0] ?? getOsUsername(deps)
  const hostName = bareHost(configuredHost)
  const port = hop.port === 22 && /^\d{1,5}$/.test(configuredPort) ? Number(configuredPort) : hop.port
  const tokens: Readonly<Record<string, string>> = {
    '%%': '%',
    '%d': deps.homeDir,
    '%h': hostName,
    '%k': hostKeyAlias ?? hostName,
    '%n': hop.host,
    '%p': String(port),
    '%r': user,
    '%u': getOsUsername(deps),
  }
  const expand = (text: string): string => text.replace(/%[%dhknpru]/g, (token) => tokens[token] ?? token)
  const file = (text: string): string => {
    const substituted = text
      .replace(/^"(.*)"$/, '$1')
      .replace(/\$\{(\w+)\}/g, (_, name: string) => deps.env[name] ?? '')
    const path = expandPath(expand(substituted), deps.homeDir)
    // Git for Windows' ssh prints C:\Users as /c/Users.
    if (platform === 'win32' && /^\/[a-z]\//i.test(path))
      return win32.normalize(`${path.charAt(1).toUpperCase()}:${path.slice(2)}`)
    if (!isAbsolute(path)) return join(deps.homeDir, '.ssh', path)
    // Make `~` mean `homeDir`. ssh has already expanded it to the OS account's home directory, ignoring HOME.
    const home = accountHome()
    return path.startsWith(`${home}/`) ? join(deps.homeDir, path.slice(home.length)) : path
  }
  const identityFiles = getValues('identityfile').map(file)
  const known = [...getValues('userknownhostsfile'), ...getValues('globalknownhostsfile')]
  return {
    hostName,
    port,
    user,
    identityFiles:
      identityFiles.length > 0
        ? identityFiles
        : defaultKeyNames.map((name) => join(deps.homeDir, '.ssh', name)),
    certificateFiles: getValues('certificatefile').map(file),
    identitiesOnly: /^(?:yes|true)$/i.test(getValues('identitiesonly')[0] ?? ''),
    identityAgent: resolveAgent(options.get('identityagent')?.[0] ?? '', file, deps.env),
    hostKeyAlias,
    // `ssh -G` prints all paths on one line without quotes, and a path can contain spaces. Split only at a
    // space that is followed by the start of a new path.
    knownHostsFiles:
      known.length === 0 ? null : known.flatMap((line) => line.split(/ (?=[/~%$]|[A-Za-z]:)/)).map(file),
    proxyJump: jump === null ? [] : jump.split(',').map((each) => expand(each.trim())),
    proxyCommand: jump === null && command !== null ? expand(command) : null,
    unsupportedOptions: unsupportedOptions
      .filter(({ option, is }) => is.test(getValues(option.toLowerCase())[0] ?? ''))
      .map(({ option }) => option),
  }
}

const unsupportedOptions = [
  { option: 'GSSAPIAuthentication', is: /^yes$/i },
  { option: 'PKCS11Provider', is: /./ },
  { option: 'KnownHostsCommand', is: /./ },
]

/** IdentityAgent is a path or one of the special values `SSH_AUTH_SOCK`, `$NAME` and `none`. */
function resolveAgent(
  value: string,
  file: (path: string) => string,
  env: SshSettingsDeps['env'],
): string | null {
  if (value === 'none') return null
  if (value === '' || value === 'SSH_AUTH_SOCK') return DEFAULT_AGENT
  return value.startsWith('$') && !value.startsWith('${') ? (env[value.slice(1)] ?? null) : file(value)
}
