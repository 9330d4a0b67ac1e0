// Decides whether a server's host key may be trusted, and remembers the keys the user accepted.
import { createHash } from 'node:crypto'
import { appendFile, chmod, mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ServerHostKeyAlgorithm } from 'ssh2'
import { AppError } from '../../../shared/errors.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import { hostAndPort } from '../endpoints/endpoint.ts'
import { knownName, nameBehind, parseKnownHosts, type KnownHost } from './knownHosts.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'

type Facts = Pick<LinkDeps, 'homeDir' | 'dataDir' | 'platform'>

export interface HostKey {
  /** As in `ssh-ed25519`. */
  readonly type: string
  /** The whole key, base64. */
  readonly base64: string
  /** `SHA256:` and 43 characters, as ssh-keygen -l prints it. */
  readonly fingerprint: string
}

export type HostKeyVerdict =
  | { readonly kind: 'known' }
  | { readonly kind: 'unknown' }
  /** Another key is on record for this host, at these places (`file:line`). */
  | { readonly kind: 'changed'; readonly places: readonly string[] }
  | { readonly kind: 'revoked'; readonly places: readonly string[] }

/** What known_hosts says about one host and port; read once before the handshake. */
export interface HostKeyRecord {
  verdict(key: HostKey): HostKeyVerdict
  /** Key algorithms to offer, those of keys on record first, so that a known key is not missed for another type. */
  readonly algorithms: readonly ServerHostKeyAlgorithm[]
  /** Whether fingerprints vouch for this host: their keys may be of a type that the server does not show first. */
  readonly vouched: boolean
}

/** The public key as the server sent it (RFC 4253, 6.6: its first string is the type). */
export function hostKeyOf(raw: Buffer): HostKey {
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

/** Where known_hosts looks. */
export interface HostKeyPlace {
  readonly host: string
  readonly port: number
  /** `knownName` of the first jump host, where the address means something only behind it. */
  readonly gate?: string | null | undefined
}

/**
 * Reads the user's, the machine's and the app's known_hosts for one host. Files that are missing hold nothing.
 * @param vouching fingerprints that were accepted for this host elsewhere: they vouch for a key, but never against one
 * @param files those that ssh reads for this host; the usual ones then only vouch for a key, too
 */
export async function readHostKeyRecord(
  at: HostKeyPlace,
  deps: Facts,
  vouching: readonly string[] = [],
  files: readonly string[] | null = null,
): Promise<HostKeyRecord> {
  const usual = usualFiles(deps)
  const read = async (each: readonly string[]): Promise<KnownHost[]> =>
    (await Promise.all(each.map(readEntries))).flat()
  const entries = await read([...(files ?? usual), join(deps.dataDir, 'known_hosts')])
  const aside = files === null ? [] : await read(usual.filter((file) => !files.includes(file)))
  return recordFrom(entries, at, vouching, aside)
}

/** The same from entries that are read already; those `aside` vouch for a key, but never against one. */
export function recordFrom(
  entries: readonly KnownHost[],
  { host, port, gate = null }: HostKeyPlace,
  vouching: readonly string[] = [],
  aside: readonly KnownHost[] = [],
): HostKeyRecord {
  const name = knownName(host, port)
  const routed = gate === null ? null : nameBehind(name, gate)
  const here = entries.filter((entry) => entry.matches(name) || (routed !== null && entry.matches(routed)))
  // As ssh does: a key on record for the host without a port vouches for other ports too, but never against.
  const bare = port === 22 ? [] : entries.filter((entry) => entry.matches(knownName(host, 22)))
  const types = [...here, ...bare].filter((entry) => !entry.revoked).map((entry) => entry.keyType)
  return {
    algorithms: [...allAlgorithms].sort((a, b) => rank(a, types) - rank(b, types)),
    vouched: vouching.length > 0,
    verdict(key) {
      const same = (entry: KnownHost): boolean => entry.key === key.base64
      const revoked = [...here, ...bare].filter((entry) => entry.revoked && same(entry))
      if (revoked.length > 0) return { kind: 'revoked', places: revoked.map((entry) => entry.place) }
      const onRecord = here.filter((entry) => !entry.revoked)
      if (onRecord.some(same)) return { kind: 'known' }
      // Private addresses come again behind other jump hosts: what was met behind one of those says nothing against this key.
      const against = onRecord.filter((entry) => routed === null || !entry.isBehind || entry.matches(routed))
      if (against.length > 0) return { kind: 'changed', places: against.map((entry) => entry.place) }
      const vouched =
        bare.some((entry) => !entry.revoked && same(entry)) ||
        aside.some((entry) => !entry.revoked && same(entry) && entry.matches(name)) ||
        vouching.some((pin) => samePin(pin, key))
      return vouched ? { kind: 'known' } : { kind: 'unknown' }
    },
  }
}

/**
 * Judges the key a server presented; null where it may be trusted.
 * A pinned fingerprint vouches for an unknown key, but never against known_hosts, and another key than the pinned one
 * counts as changed. Details of the error: fingerprint, key (`type base64`), keyType, host, port, gate, places.
 */
export function refuseHostKey(
  key: HostKey,
  record: HostKeyRecord,
  at: HostKeyPlace & { readonly pinned: string | null },
): AppError | null {
  const verdict = record.verdict(key)
  const where = hostAndPort(at.host, at.port, 22)
  const name = knownName(at.host, at.port)
  const places = 'places' in verdict ? verdict.places : []
  const gate = at.gate ?? null
  const details = {
    fingerprint: key.fingerprint,
    key: `${key.type} ${key.base64}`,
    keyType: key.type,
    host: at.host,
    port: at.port,
    ...(gate === null ? {} : { gate }),
    ...(places.length > 0 ? { places } : {}),
  }
  const on = places.length > 0 ? ` (${places.join(', ')})` : ''
  if (verdict.kind === 'revoked')
    return new AppError('ssh.hostKeyRevoked', `The host key of ${where} is marked as revoked${on}.`, {
      details,
    })
  if (verdict.kind === 'changed')
    return new AppError(
      'ssh.hostKeyChanged',
      `The host key of ${where} is not the one on record${on}: the machine was reinstalled, or somebody is in between.`,
      {
        details,
        ...(gate === null
          ? {}
          : {
              hint: `Find out why the key changed; only then remove the old line. Where that line is of another machine with the same private address, replace its first word with ${name},${nameBehind(name, 'ITS-JUMP-HOST')} instead.`,
            }),
      },
    )
  if (at.pinned !== null && !samePin(at.pinned, key))
    return new AppError(
      'ssh.hostKeyChanged',
      `The host key of ${where} is not the one this connection is pinned to (${at.pinned}).`,
      {
        details,
        hint: 'Find out why the key changed. Only then edit the connection and enter its new fingerprint.',
      },
    )
  if (verdict.kind === 'unknown' && at.pinned === null)
    return new AppError(
      'ssh.hostKeyUnknown',
      `The host key of ${where} is not known here: ${key.type} ${key.fingerprint}.`,
      { details },
    )
  return null
}

/** Whether a fingerprint, with or without padding, is that of the key. */
export const samePin = (pinned: string, key: HostKey): boolean =>
  pinned.replace(/=+$/, '') === key.fingerprint

/**
 * Remembers a host key in the app's own known_hosts, or the user's (~/.ssh 0700, file 0600).
 * @param trust.key as in `ssh-ed25519 AAAA…`
 * @throws AppError ssh.hostKeyChanged, ssh.hostKeyRevoked; input.invalid for what is not a key; store.failed
 */
export async function trustHostKey(
  trust: HostKeyPlace & { readonly key: string; readonly remember: 'app' | 'user' },
  deps: Facts,
): Promise<void> {
  const [type = '', base64 = ''] = trust.key.trim().split(/\s+/)
  const key = hostKeyOf(Buffer.from(base64, 'base64'))
  if (
    key.type !== type ||
    key.base64.replace(/=+$/, '') !== base64.replace(/=+$/, '') ||
    /[\s,|*?!]/.test(`${trust.host}${trust.gate ?? ''}`)
  )
    throw new AppError('input.invalid', 'This is not a host key as known_hosts holds it.', { field: 'key' })
  const record = await readHostKeyRecord(trust, deps)
  if (record.verdict(key).kind === 'known') return
  const refusal = refuseHostKey(key, record, { ...trust, pinned: key.fingerprint })
  if (refusal) throw refusal
  const name = knownName(trust.host, trust.port)
  const gate = trust.gate ?? null
  // A second machine of that address would weaken what is on record for the first, where nothing stands before it.
  const direct = gate === null ? null : await readHostKeyRecord({ host: trust.host, port: trust.port }, deps)
  const isTaken = direct?.verdict(key).kind === 'changed'
  const names = [...(isTaken ? [] : [name]), ...(gate === null ? [] : [nameBehind(name, gate)])]
  // ssh itself knows nothing of the second name.
  const folder = trust.remember === 'user' && !isTaken ? join(deps.homeDir, '.ssh') : deps.dataDir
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

function usualFiles(deps: Facts): string[] {
  const machine = deps.platform === 'win32' ? [] : ['/etc/ssh/ssh_known_hosts', '/etc/ssh/ssh_known_hosts2']
  const user = ['known_hosts', 'known_hosts2'].map((name) => join(deps.homeDir, '.ssh', name))
  return [...user, ...machine]
}

const readEntries = async (file: string): Promise<KnownHost[]> =>
  parseKnownHosts(await readFile(file, 'utf8').catch(() => ''), file)
