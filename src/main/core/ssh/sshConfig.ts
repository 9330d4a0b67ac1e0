// Parses SSH config files to list their hosts, which `ssh -G` cannot do. If ssh is not installed, this parser
// is also used instead of `ssh -G` to read a host's options.
import { glob } from 'node:fs/promises'
import { homedir, userInfo } from 'node:os'
import { dirname, isAbsolute, join } from 'node:path'
import { glob as matchesPattern, parse, SSHConfig } from 'ssh-config'
import { expandPath } from '../platform/paths.ts'
import { readTextFile } from '../platform/textFiles.ts'
import { bareHost } from '../dockerEndpoints/endpoint.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'

type SshConfigDeps = Pick<TransportDeps, 'homeDir' | 'env'>

/** All values of each option for one host, keyed by the lowercase option name. */
export type SshOptions = ReadonlyMap<string, readonly string[]>

export interface NamedHost {
  readonly alias: string
  readonly options: SshOptions
}

const MAX_INCLUDE_DEPTH = 16

/** Lists the host aliases in file order, skipping patterns. Never runs commands from the config. */
export async function listNamedHosts(deps: SshConfigDeps): Promise<readonly NamedHost[]> {
  const config = await readConfig(deps)
  const names = [...new Set(hostPatterns(config).flat())].filter((name) => name !== '' && !/[*?!]/.test(name))
  return names.map((alias) => ({ alias, options: optionsOf(config, alias) }))
}

/**
 * Returns true if a Host line matches this host by name or pattern. Catch-all patterns such as `*` do not
 * count.
 */
export async function isNamedHost(host: string, deps: SshConfigDeps): Promise<boolean> {
  return hostPatterns(await readConfig(deps)).some((patterns) => {
    const specific = patterns.filter((each) => each.startsWith('!') || !/^[*?]*$/.test(each))
    return matchesPattern(
      specific.map((each) => each.toLowerCase()),
      host.toLowerCase(),
    )
  })
}

/** Equivalent to `ssh -G`, except for options that require a command or a DNS lookup. */
export const configuredOptions = async (host: string, deps: SshConfigDeps): Promise<SshOptions> =>
  optionsOf(await readConfig(deps), host)

/**
 * Returns the usernames that the SSH config sets for these hosts. Skips hosts that match only `Host *`,
 * because a catch-all default must not override the username entered in Swarmdeck.
 */
export async function configuredUsers(
  hosts: readonly string[],
  deps: SshConfigDeps,
): Promise<Record<string, string>> {
  const found: [string, string][] = []
  for (const host of new Set(hosts)) {
    const [user] = (await configuredOptions(bareHost(host), deps)).get('user') ?? []
    if (user !== undefined && (await isNamedHost(bareHost(host), deps))) found.push([host, user])
  }
  return Object.fromEntries(found)
}

/** Returns the OS username, which is ssh's default user. */
export function getOsUsername(deps: Pick<TransportDeps, 'env'>): string {
  const envUser = deps.env['USER'] ?? deps.env['LOGNAME'] ?? deps.env['USERNAME']
  return envUser || (osAccount()?.username ?? 'root')
}

/**
 * Whether `homeDir` is the folder that ssh uses for `~`. ssh ignores HOME and looks up the home folder in the
 * user database.
 */
export const isHomeOfAccount = (homeDir: string): boolean => homeDir === accountHome()
export const accountHome = (): string => osAccount()?.homedir ?? homedir()

function osAccount(): { readonly username: string; readonly homedir: string } | null {
  try {
    return userInfo()
  } catch {
    return null // The account has no entry in the user database.
  }
}

/** The patterns of each Host line, in the file's order. */
const hostPatterns = (config: SSHConfig): string[][] =>
  config.flatMap((line) => {
    if (line.type !== SSHConfig.DIRECTIVE || line.param.toLowerCase() !== 'host') return []
    return [typeof line.value === 'string' ? line.value.split(/\s+/) : line.value.map(({ val }) => val)]
  })

function optionsOf(config: SSHConfig, host: string): SshOptions {
  const options = new Map(
    Object.entries(config.compute(host, { ignoreCase: true, matchExec: false })).map(([name, value]) => [
      name.toLowerCase(),
      [value].flat(),
    ]),
  )
  // If both ProxyJump and ProxyCommand are set, the first one wins. `ProxyCommand none` counts as set, but
  // `ProxyJump none` does not.
  if (/^none$/i.test(options.get('proxyjump')?.[0] ?? '')) options.delete('proxyjump')
  const [, second] = [...options.keys()].filter((name) => name === 'proxyjump' || name === 'proxycommand')
  if (second !== undefined) options.delete(second)
  const hostName = options.get('hostname')
  if (hostName !== undefined)
    options.set(
      'hostname',
      hostName.map((name) => name.replace(/%([%h])/g, (_, token) => (token === 'h' ? host : '%'))),
    )
  return options
}

const parseCache = new Map<string, SSHConfig>()

/** Reads the user and system config files. Parse results are cached by content. */
async function readConfig(deps: SshConfigDeps): Promise<SSHConfig> {
  const files = [join(deps.homeDir, '.ssh', 'config')]
  if (isHomeOfAccount(deps.homeDir)) files.push('/etc/ssh/ssh_config')
  const text = (await Promise.all(files.map((file) => readExpanded(file, deps, 0)))).join('\nHost *\n')
  const cached = parseCache.get(text)
  if (cached) return cached
  const config = parseTolerantly(text)
  if (parseCache.size >= 8) parseCache.clear()
  parseCache.set(text, config)
  return config
}

/** Reads a config file and expands its Include directives. A missing file counts as empty. */
async function readExpanded(path: string, deps: SshConfigDeps, depth: number): Promise<string> {
  const text = (await readTextFile(path)) ?? ''
  const lines: string[] = []
  let section = 'Host *'
  for (const line of text.split('\n')) {
    if (/^\s*(Host|Match)[\s=]/i.test(line)) section = line.trim()
    // Skip Canonical* options, because the ssh-config package would run nslookup to evaluate them.
    if (/^\s*canonical/i.test(line)) continue
    const include = /^\s*Include\s*[\s=]\s*(.+?)\s*$/i.exec(line)?.[1]
    if (include === undefined) lines.push(line)
    else if (depth < MAX_INCLUDE_DEPTH) {
      for (const pattern of include.match(/"[^"]+"|[^\s"]+/g) ?? [])
        for (const file of await resolveIncludePattern(pattern.replaceAll('"', ''), dirname(path), deps))
          lines.push(await readExpanded(file, deps, depth + 1))
      // Repeat the current Host or Match line. Otherwise, the lines after the Include would become part of the
      // included file's last section.
      lines.push(section)
    }
  }
  return lines.join('\n')
}

async function resolveIncludePattern(
  pattern: string,
  folder: string,
  deps: SshConfigDeps,
): Promise<string[]> {
  const expanded = expandPath(pattern, deps.homeDir)
  const base = folder.startsWith('/etc/ssh') ? '/etc/ssh' : join(deps.homeDir, '.ssh')
  const full = isAbsolute(expanded) ? expanded : join(base, expanded)
  if (!/[*?[]/.test(full)) return [full]
  const found: string[] = []
  for await (const file of glob(full)) found.push(file)
  return found.sort()
}

/** Skips lines that cannot be parsed, so that one bad line does not hide the rest. */
function parseTolerantly(text: string): SSHConfig {
  const canParse = (part: string): boolean => {
    try {
      parse(part)
      return true
    } catch {
      return false
    }
  }
  return parse(canParse(text) ? text : text.split('\n').filter(canParse).join('\n'))
}
