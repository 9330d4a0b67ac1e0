// What `ssh HOST` would do, as `ssh -G` says it: address, keys, agent, jump hosts, known_hosts.
import { isAbsolute, join } from 'node:path'
import { expandPath } from '../platform/paths.ts'
import { isProgramMissing, runProcess } from '../platform/processes.ts'
import { bareHost } from '../endpoints/endpoint.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import {
  accountHome,
  configuredOptions,
  isHomeOfAccount,
  isNamedHost,
  namedHosts,
  osLogin,
  type SshOptions,
} from './sshConfig.ts'

type Facts = Pick<LinkDeps, 'homeDir' | 'env' | 'log'>

/** Whose settings are wanted; without a login the one of the configuration. */
interface Wanted {
  readonly host: string
  readonly port: number
  readonly user: string | null
}

export interface SshSettings {
  readonly hostName: string
  readonly port: number
  readonly user: string
  /** In the order in which ssh offers them; the usual ones where the configuration names none. */
  readonly identityFiles: readonly string[]
  readonly certificateFiles: readonly string[]
  /** No other keys are to be offered, whatever the agent holds. */
  readonly identitiesOnly: boolean
  /** The agent's socket; `usualAgent` without a choice, null for none. */
  readonly identityAgent: string | null
  /** The name under which known_hosts holds the key; null for the host's own. */
  readonly hostKeyAlias: string | null
  /** Null where there is no ssh to ask: the usual ones. */
  readonly knownHostsFiles: readonly string[] | null
  /** As in `ops@bastion:2200`, in order. */
  readonly proxyJump: readonly string[]
  /** For a shell, with its tokens replaced; null where a jump host or nothing leads there. */
  readonly proxyCommand: string | null
  /** Options that this app does not follow, as the configuration names them. */
  readonly notFollowed: readonly string[]
}

/** The agent that SSH_AUTH_SOCK names, or Windows has. */
export const usualAgent = 'SSH_AUTH_SOCK'

/** Key files that ssh tries by itself. */
const usualKeys = ['id_rsa', 'id_ecdsa', 'id_ecdsa_sk', 'id_ed25519', 'id_ed25519_sk', 'id_xmss', 'id_dsa']

/** The files that the configuration names, without those that ssh tries anyway. */
export const namedIdentities = ({ identityFiles }: SshSettings, homeDir: string): readonly string[] =>
  identityFiles.filter((file) => !usualKeys.some((name) => file === join(homeDir, '.ssh', name)))

/**
 * The settings for one hop. A port other than 22 counts as given. An address that no Host names, but to which an alias leads
 * with the same login and port, has the settings of that alias: connections saved by earlier versions hold such addresses.
 */
export async function sshSettings(hop: Wanted, deps: Facts): Promise<SshSettings> {
  const host = bareHost(hop.host)
  const name = (await aliasOf({ ...hop, host }, deps)) ?? host
  return settingsFrom(await askSsh({ ...hop, host: name }, deps), { ...hop, host: name }, deps)
}

async function aliasOf(hop: Wanted, deps: Facts): Promise<string | null> {
  if (hop.user === null || (await isNamedHost(hop.host, deps))) return null
  const one = (options: SshOptions, name: string): string | undefined => options.get(name)?.[0]
  const found = (await namedHosts(deps)).find(
    ({ options }) =>
      one(options, 'hostname') === hop.host &&
      (one(options, 'user') ?? osLogin(deps)) === hop.user &&
      Number(one(options, 'port') ?? 22) === hop.port,
  )
  return found?.alias ?? null
}

/** A command of the configuration (Match exec) may take its time, but not for ever; milliseconds. */
const longestMs = 5000
/** Many machines behind one jump host ask for the same within a moment; milliseconds. */
const keptMs = 1000
const asked = new Map<string, Promise<SshOptions>>()

function askSsh(hop: Wanted, deps: Facts): Promise<SshOptions> {
  const words = [
    '-G',
    ...(isHomeOfAccount(deps.homeDir) ? [] : ['-F', join(deps.homeDir, '.ssh', 'config')]),
    ...(hop.user === null ? [] : ['-l', hop.user]),
    ...(hop.port === 22 ? [] : ['-p', String(hop.port)]),
    '--',
    hop.host,
  ]
  const key = JSON.stringify(words)
  const known = asked.get(key)
  if (known) return known
  const warn = (reason: string): null => {
    deps.log('warn', 'ssh cannot read its configuration', { host: hop.host, reason })
    return null
  }
  // A missing ssh or a missing configuration file needs no warning.
  const answer = runProcess(['ssh', ...words], { env: deps.env, timeoutMs: longestMs })
    .then(
      ({ code, stdout, stderr, stopped }) => {
        if (code === 0) return stdout
        if (/Can't open user config file/.test(stderr)) return null
        return warn(stderr.trim() || (stopped ? 'timed out' : `exit code ${code}`))
      },
      (error: unknown) => (isProgramMissing(error) ? null : warn(String(error))),
    )
    .then((text) => (text === null ? configuredOptions(hop.host, deps) : parseOptions(text)))
  asked.set(key, answer)
  setTimeout(() => asked.delete(key), keptMs).unref()
  return answer
}

/** The output of `ssh -G`: an option a line, some of them on several lines. Pure. */
export function parseOptions(text: string): SshOptions {
  const options = new Map<string, string[]>()
  for (const line of text.split(/\r?\n/)) {
    const [, name, value] = /^(\S+) (.*)$/.exec(line) ?? []
    if (name === undefined || value === undefined) continue
    options.set(name.toLowerCase(), [...(options.get(name.toLowerCase()) ?? []), value])
  }
  return options
}

/** What the options mean for this hop. Pure but for the name of this account. */
export function settingsFrom(
  options: SshOptions,
  hop: Wanted,
  deps: Pick<Facts, 'homeDir' | 'env'>,
): SshSettings {
  const all = (name: string): string[] =>
    (options.get(name) ?? []).filter((value) => value !== '' && value.toLowerCase() !== 'none')
  const [hostNamed = hop.host] = all('hostname')
  const [portNamed = '22'] = all('port')
  const [hostKeyAlias = null] = all('hostkeyalias')
  const [jump = null] = all('proxyjump')
  const [command = null] = all('proxycommand')
  const user = hop.user ?? all('user')[0] ?? osLogin(deps)
  const hostName = bareHost(hostNamed)
  const port = hop.port === 22 && /^\d{1,5}$/.test(portNamed) ? Number(portNamed) : hop.port
  const tokens: Readonly<Record<string, string>> = {
    '%%': '%',
    '%d': deps.homeDir,
    '%h': hostName,
    '%k': hostKeyAlias ?? hostName,
    '%n': hop.host,
    '%p': String(port),
    '%r': user,
    '%u': osLogin(deps),
  }
  const expand = (text: string): string => text.replace(/%[%dhknpru]/g, (token) => tokens[token] ?? token)
  const file = (text: string): string => {
    const named = text
      .replace(/^"(.*)"$/, '$1')
      .replace(/\$\{(\w+)\}/g, (_, name: string) => deps.env[name] ?? '')
    const path = expandPath(expand(named), deps.homeDir)
    if (!isAbsolute(path)) return join(deps.homeDir, '.ssh', path)
    // ssh has put the home of the account for ~, whatever HOME says.
    const home = accountHome()
    return path.startsWith(`${home}/`) ? join(deps.homeDir, path.slice(home.length)) : path
  }
  const identityFiles = all('identityfile').map(file)
  const known = [...all('userknownhostsfile'), ...all('globalknownhostsfile')]
  return {
    hostName,
    port,
    user,
    identityFiles:
      identityFiles.length > 0 ? identityFiles : usualKeys.map((name) => join(deps.homeDir, '.ssh', name)),
    certificateFiles: all('certificatefile').map(file),
    identitiesOnly: /^(?:yes|true)$/i.test(all('identitiesonly')[0] ?? ''),
    identityAgent: agentOf(options.get('identityagent')?.[0] ?? '', file, deps.env),
    hostKeyAlias,
    // Several paths on one line, without the quotes that those with spaces had.
    knownHostsFiles:
      known.length === 0 ? null : known.flatMap((line) => line.split(/ (?=[/~%$]|[A-Za-z]:)/)).map(file),
    proxyJump: jump === null ? [] : jump.split(',').map((each) => expand(each.trim())),
    proxyCommand: jump === null && command !== null ? expand(command) : null,
    notFollowed: notFollowed
      .filter(({ option, is }) => is.test(all(option.toLowerCase())[0] ?? ''))
      .map(({ option }) => option),
  }
}

const notFollowed = [
  { option: 'GSSAPIAuthentication', is: /^yes$/i },
  { option: 'PKCS11Provider', is: /./ },
  { option: 'KnownHostsCommand', is: /./ },
]

/** `SSH_AUTH_SOCK`, `$NAME` and `none` are ssh's own words beside a path. */
function agentOf(value: string, file: (path: string) => string, env: Facts['env']): string | null {
  if (value === 'none') return null
  if (value === '' || value === 'SSH_AUTH_SOCK') return usualAgent
  return value.startsWith('$') && !value.startsWith('${') ? (env[value.slice(1)] ?? null) : file(value)
}
