// Verifies SSH host keys and saves the keys that the user accepts.
import { createHash } from 'node:crypto'
import { appendFile, chmod, mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ServerHostKeyAlgorithm } from 'ssh2'
import { AppError } from '#shared/errors.ts'
import { optionFix } from '#shared/fix.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { hostAndPort } from '../dockerEndpoints/endpoint.ts'
import { toKnownHostsName, toJumpScopedName, parseKnownHosts, type KnownHost } from './knownHosts.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'

type HostKeyDeps = Pick<TransportDeps, 'homeDir' | 'dataDir' | 'platform'>

export interface HostKey {
  /** For example `ssh-ed25519`. */
  readonly type: string
  readonly base64: string
  /** `SHA256:` and 43 characters, as ssh-keygen -l prints it. */
  readonly fingerprint: string
}

export type HostKeyVerdict =
  | { readonly kind: 'known' }
  | { readonly kind: 'unknown' }
  /** known_hosts has a different key for this host. `places` lists the entries as `file:line`. */
  | {
      readonly kind: 'changed'
      readonly places: readonly string[]
      readonly removeCommand: string
      /** The entries name no jump host, so they may belong to a server with this address on another network. */
      readonly mayBeOtherServer: boolean
    }
  | { readonly kind: 'revoked'; readonly places: readonly string[] }

/** The known_hosts entries for one host and port, read once before the handshake. */
export interface HostKeyRecord {
  verdict(key: HostKey): HostKeyVerdict
  /** Algorithms of known keys come first, so that the server presents a key that can be verified. */
  readonly algorithms: readonly ServerHostKeyAlgorithm[]
  /**
   * Whether another saved connection has pinned a fingerprint for this host. A mismatch may be harmless: for
   * example, the pin may be for the server's RSA key instead of its Ed25519 key.
   */
  readonly isPinnedElsewhere: boolean
}

/** Parses a public key in wire format, whose first string is the type (RFC 4253, 6.6). */
export function parseHostKey(raw: Buffer): HostKey {
  const length = raw.length >= 4 ? raw.readUInt32BE(0) : 0
  return {
    type: raw.subarray(4, 4 + length).toString('latin1'),
    base64: raw.toString('base64'),
    fingerprint: fingerprintOf(raw),
  }
}

/** SHA-256 of the raw key, base64 without padding. */
export const fingerprintOf = (raw: Buffer): string =>
  `SHA256:${createHash('sha256').update(raw).digest('base64').replace(/=+$/, '')}`

/** Identifies a host in known_hosts. */
export interface HostKeyTarget {
  readonly host: string
  readonly port: number
  /** The known_hosts name of the first jump host. Set if `host` is an address on that jump host's network. */
  readonly gate?: string | null | undefined
}

/**
 * Reads the entries for one host from the user, system and Swarmdeck known_hosts files. Missing files count
 * as empty.
 * @param otherPins the fingerprints that other saved connections trust for this host. A matching key is
 * trusted, but a mismatch does not cause a "host key changed" error.
 * @param files the known_hosts files that the SSH config sets for this host. If given, the default files are
 * treated like `otherPins`: a matching key is trusted, but a mismatch is not an error.
 */
export async function readHostKeyRecord(
  target: HostKeyTarget,
  deps: HostKeyDeps,
  otherPins: readonly string[] = [],
  files: readonly string[] | null = null,
): Promise<HostKeyRecord> {
  const defaults = getDefaultFiles(deps)
  const read = async (each: readonly string[]): Promise<KnownHost[]> =>
    (await Promise.all(each.map(readEntries))).flat()
  const entries = await read([...(files ?? defaults), join(deps.dataDir, 'known_hosts')])
  const fallbackEntries = files === null ? [] : await read(defaults.filter((file) => !files.includes(file)))
  return buildHostKeyRecord(entries, target, otherPins, fallbackEntries)
}

/**
 * @param fallbackEntries additional trusted keys. A mismatch with these entries does not cause a "host key
 * changed" error.
 */
export function buildHostKeyRecord(
  entries: readonly KnownHost[],
  { host, port, gate = null }: HostKeyTarget,
  otherPins: readonly string[] = [],
  fallbackEntries: readonly KnownHost[] = [],
): HostKeyRecord {
  const name = toKnownHostsName(host, port)
  const jumpScopedName = gate === null ? null : toJumpScopedName(name, gate)
  const matching = entries.filter(
    (entry) => entry.matches(name) || (jumpScopedName !== null && entry.matches(jumpScopedName)),
  )
  // Like OpenSSH, also trust entries for plain `host` when connecting to `[host]:2222`. If such an entry has
  // a different key, ignore it instead of reporting a changed key.
  const portlessEntries =
    port === 22 ? [] : entries.filter((entry) => entry.matches(toKnownHostsName(host, 22)))
  const types = [...matching, ...portlessEntries]
    .filter((entry) => !entry.revoked)
    .map((entry) => entry.keyType)
  return {
    algorithms: [...allAlgorithms].sort((a, b) => rank(a, types) - rank(b, types)),
    isPinnedElsewhere: otherPins.length > 0,
    verdict(key) {
      const hasSameKey = (entry: KnownHost): boolean => entry.key === key.base64
      const revoked = [...matching, ...portlessEntries].filter((entry) => entry.revoked && hasSameKey(entry))
      if (revoked.length > 0) return { kind: 'revoked', places: revoked.map((entry) => entry.location) }
      const activeEntries = matching.filter((entry) => !entry.revoked)
      if (activeEntries.some(hasSameKey)) return { kind: 'known' }
      // Ignore keys that were saved for this address behind another jump host. On that network, the same
      // private address may belong to a different server.
      const conflicting = activeEntries.filter(
        (entry) => jumpScopedName === null || !entry.isJumpScoped || entry.matches(jumpScopedName),
      )
      const removals = conflicting.map((entry) =>
        shellLine(['ssh-keygen', '-R', (entry.isJumpScoped && jumpScopedName) || name, '-f', entry.file]),
      )
      if (conflicting.length > 0)
        return {
          kind: 'changed',
          places: conflicting.map((entry) => entry.location),
          removeCommand: [...new Set(removals)].join(' && '),
          mayBeOtherServer: gate !== null && !conflicting.some((entry) => entry.isJumpScoped),
        }
      const isConfirmed =
        portlessEntries.some((entry) => !entry.revoked && hasSameKey(entry)) ||
        fallbackEntries.some((entry) => !entry.revoked && hasSameKey(entry) && entry.matches(name)) ||
        otherPins.some((pin) => matchesPin(pin, key))
      return isConfirmed ? { kind: 'known' } : { kind: 'unknown' }
    },
  }
}

/**
 * Returns null if the server's key is trusted, and an error otherwise.
 * `target.pinned` is the fingerprint saved with the connection:
 * - A matching key is trusted, unless known_hosts revokes it or lists a different key.
 * - Any other key is reported as changed.
 * The error's details contain `fingerprint`, `key` (`type base64`), `keyType`, `host` and `port`. They may
 * also contain `gate` (the jump host) and `places` (the conflicting known_hosts lines).
 */
export function getHostKeyError(
  key: HostKey,
  record: HostKeyRecord,
  target: HostKeyTarget & { readonly pinned: string | null },
): AppError | null {
  const verdict = record.verdict(key)
  const address = hostAndPort(target.host, target.port, 22)
  const name = toKnownHostsName(target.host, target.port)
  const places = 'places' in verdict ? verdict.places : []
  const gate = target.gate ?? null
  const details = {
    fingerprint: key.fingerprint,
    key: `${key.type} ${key.base64}`,
    keyType: key.type,
    host: target.host,
    port: target.port,
    ...(gate === null ? {} : { gate }),
    ...(places.length > 0 ? { places } : {}),
  }
  const locations = places.length > 0 ? ` (${places.join(', ')})` : ''
  if (verdict.kind === 'revoked')
    return new AppError(
      'ssh.hostKeyRevoked',
      `The host key of ${address} is marked as revoked${locations}.`,
      {
        details,
      },
    )
  if (verdict.kind === 'changed')
    return new AppError(
      'ssh.hostKeyChanged',
      `The host key of ${address} does not match the saved key${locations}. The server may have been reinstalled, or someone may be intercepting the connection.`,
      {
        details,
        hint: [
          'Check the new fingerprint on the server. If it matches, as after a reinstall, remove the old key on the computer and as the user that runs Swarmdeck, and connect again.',
          ...(verdict.mayBeOtherServer
            ? [
                `If the old key belongs to another server with this address, keep its line, and change the name to “${name},${toJumpScopedName(name, 'JUMP-HOST')}” with that server’s jump host.`,
              ]
            : []),
        ].join(' '),
        fixes: [{ kind: 'shell', command: verdict.removeCommand, node: null }],
      },
    )
  if (target.pinned !== null && !matchesPin(target.pinned, key))
    return new AppError(
      'ssh.hostKeyChanged',
      `The host key of ${address} does not match the expected fingerprint (${target.pinned}).`,
      {
        details,
        hint: 'Find out why the key changed. If the change is expected, use the new fingerprint.',
        fixes: [optionFix('hostKey')],
      },
    )
  if (verdict.kind === 'unknown' && target.pinned === null)
    return new AppError(
      'ssh.hostKeyUnknown',
      `The host key of ${address} is unknown: ${key.type} ${key.fingerprint}.`,
      { details },
    )
  return null
}

/** Ignores base64 padding in the pinned fingerprint. */
export const matchesPin = (pinned: string, key: HostKey): boolean =>
  pinned.replace(/=+$/, '') === key.fingerprint

/**
 * Saves a host key in either Swarmdeck's or the user's known_hosts file. A missing folder is created with
 * mode 0700, and a missing file with mode 0600.
 * @param trust.key for example `ssh-ed25519 AAAA…`
 * @throws AppError `input.invalid` if the key is malformed, `ssh.hostKeyChanged` or `ssh.hostKeyRevoked` if
 * known_hosts contradicts the key, and `store.failed` if the file cannot be written
 */
export async function trustHostKey(
  trust: HostKeyTarget & { readonly key: string; readonly remember: 'app' | 'user' },
  deps: HostKeyDeps,
): Promise<void> {
  const [type = '', base64 = ''] = trust.key.trim().split(/\s+/)
  const key = parseHostKey(Buffer.from(base64, 'base64'))
  if (
    key.type !== type ||
    key.base64.replace(/=+$/, '') !== base64.replace(/=+$/, '') ||
    /[\s,|*?!]/.test(`${trust.host}${trust.gate ?? ''}`)
  )
    throw new AppError('input.invalid', 'This is not a valid host key in known_hosts format.', {
      field: 'key',
    })
  const record = await readHostKeyRecord(trust, deps)
  if (record.verdict(key).kind === 'known') return
  const error = getHostKeyError(key, record, { ...trust, pinned: key.fingerprint })
  if (error) throw error
  const name = toKnownHostsName(trust.host, trust.port)
  const gate = trust.gate ?? null
  // If known_hosts lists another server at this address, trust the new key only behind this jump host.
  // Trusting both keys everywhere would let the two servers impersonate each other.
  const direct = gate === null ? null : await readHostKeyRecord({ host: trust.host, port: trust.port }, deps)
  const isAddressTaken = direct?.verdict(key).kind === 'changed'
  const names = [...(isAddressTaken ? [] : [name]), ...(gate === null ? [] : [toJumpScopedName(name, gate)])]
  // OpenSSH ignores entries that apply only behind a jump host, so save those entries in Swarmdeck's own
  // known_hosts file.
  const folder = trust.remember === 'user' && !isAddressTaken ? join(deps.homeDir, '.ssh') : deps.dataDir
  await append(folder, `${names.join(',')} ${key.type} ${key.base64}\n`)
}

async function append(folder: string, line: string): Promise<void> {
  const file = join(folder, 'known_hosts')
  try {
    const created = await mkdir(folder, { recursive: true, mode: 0o700 })
    const before = await readFile(file, 'utf8').catch(() => null)
    const gap = before === null || before === '' || before.endsWith('\n') ? '' : '\n'
    await appendFile(file, gap + line, { mode: 0o600 })
    if (before === null) await chmod(file, 0o600)
    if (created !== undefined) await chmod(folder, 0o700)
  } catch (cause) {
    const reason = errorMessage(cause)
    throw new AppError('store.failed', `${file} could not be written: ${reason}.`, { cause })
  }
}

const allAlgorithms: readonly ServerHostKeyAlgorithm[] = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
  'ssh-rsa',
]

/** The key type that an algorithm signs with: both rsa-sha2 variants use an ssh-rsa key (RFC 8332). */
export const keyTypeOf = (algorithm: string): string =>
  algorithm.startsWith('rsa-sha2-') ? 'ssh-rsa' : algorithm

const rank = (algorithm: string, types: readonly string[]): number =>
  types.includes(keyTypeOf(algorithm)) ? 0 : 1

function getDefaultFiles(deps: HostKeyDeps): string[] {
  const system = deps.platform === 'win32' ? [] : ['/etc/ssh/ssh_known_hosts', '/etc/ssh/ssh_known_hosts2']
  const user = ['known_hosts', 'known_hosts2'].map((name) => join(deps.homeDir, '.ssh', name))
  return [...user, ...system]
}

const readEntries = async (file: string): Promise<KnownHost[]> =>
  parseKnownHosts(await readFile(file, 'utf8').catch(() => ''), file)
