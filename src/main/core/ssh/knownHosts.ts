// Parses known_hosts files. Supports plain, hashed and [host]:port names, wildcards, negation and @revoked.
import { createHmac } from 'node:crypto'

/** `keyType` and `key` (base64) are copied from the line. `location` is `file:line`. */
export interface KnownHost {
  readonly revoked: boolean
  readonly matches: (name: string) => boolean
  readonly keyType: string
  readonly key: string
  readonly file: string
  readonly location: string
  /**
   * True if the entry applies only to a server behind a specific jump host. Servers behind other jump hosts
   * may have the same address. See `toJumpScopedName`.
   */
  readonly isJumpScoped: boolean
}

/** Skips comments, malformed lines and @cert-authority entries. See SSH_KNOWN_HOSTS in sshd(8). */
export function parseKnownHosts(text: string, file: string): KnownHost[] {
  return text.split(/\r?\n/).flatMap((line, index) => {
    const fields = line.trim().split(/\s+/)
    const marker = fields[0]?.startsWith('@') ? fields.shift() : null
    const [names, keyType, key] = fields
    if (!names || names.startsWith('#') || !keyType || !key) return []
    if (marker !== null && marker !== '@revoked') return []
    if (!/^[A-Za-z0-9+/]+=*$/.test(key)) return []
    return [
      {
        revoked: marker === '@revoked',
        matches: names.startsWith('|1|') ? createHashMatcher(names) : createPatternMatcher(names),
        keyType,
        key,
        file,
        location: `${file}:${index + 1}`,
        isJumpScoped: names.includes(jumpSeparator),
      },
    ]
  })
}

/** Returns the host name in lowercase: `host` for port 22, and `[host]:port` for any other port. */
export function toKnownHostsName(host: string, port: number): string {
  const name = host.replace(/^\[(.*)\]$/, '$1').toLowerCase()
  return port === 22 ? name : `[${name}]:${port}`
}

const jumpSeparator = '/behind/'

/**
 * Builds a known_hosts name such as `10.0.0.5/behind/bastion`. Servers behind different jump hosts can have
 * the same private address, and this name distinguishes them. The name is not a valid hostname, so ssh
 * ignores it.
 * @param jumpHost the known_hosts name of the first jump host
 */
export const toJumpScopedName = (name: string, jumpHost: string): string =>
  `${name}${jumpSeparator}${jumpHost}`

/** Matches a hashed hostname in the format `|1|<base64 salt>|<base64 HMAC-SHA1(salt, name)>`. */
function createHashMatcher(field: string): (name: string) => boolean {
  const [, , salt = '', hash = ''] = field.split('|')
  return (name) => createHmac('sha1', Buffer.from(salt, 'base64')).update(name).digest('base64') === hash
}

/**
 * Matches a name against comma-separated patterns. If a negated pattern (`!`) matches, the name is rejected
 * even if other patterns match.
 */
function createPatternMatcher(field: string): (name: string) => boolean {
  const patterns = field.split(',').map((pattern) => {
    const negated = pattern.startsWith('!')
    return { negated, matches: createWildcardMatcher((negated ? pattern.slice(1) : pattern).toLowerCase()) }
  })
  return (name) => {
    const hits = patterns.filter((pattern) => pattern.matches(name))
    return hits.length > 0 && hits.every((pattern) => !pattern.negated)
  }
}

/** Only `*` and `?` are wildcards. The brackets in `[host]:port` are literal. */
function createWildcardMatcher(pattern: string): (name: string) => boolean {
  const source = pattern
    .replace(/[.+^${}()|[\]\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
  const expression = new RegExp(`^${source}$`)
  return (name) => expression.test(name)
}
