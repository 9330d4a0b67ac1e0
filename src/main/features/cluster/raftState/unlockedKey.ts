// A manager's private key as swarm keeps it under autolock, opened with the unlock key. The file holds the key of the Raft
// log too, in a header. An engine cannot begin a new cluster while its key is locked (moby/moby#36852), and unlocking it
// needs the very quorum that is lost: so the file is opened while the engine is down.
import { createPrivateKey, type KeyObject } from 'node:crypto'
import nacl from 'tweetnacl'
import { AppError } from '../../../../shared/errors.ts'

interface Pem {
  readonly type: string
  readonly headers: ReadonlyMap<string, string>
  /** Base64 without line breaks. */
  readonly body: string
}

const wordsOfKey = /^SWMKEY-1-([A-Za-z0-9+/]{43})=*$/
/** What holds a key of the Raft log, sealed like the node's own. */
const raftKeys = ['raft-dek', 'raft-dek-pending']

/** Whether `certificates/swarm-node.key` is locked. */
export function isLocked(text: string): boolean {
  const { type, headers } = readPem(text)
  return type.startsWith('ENCRYPTED') || (headers.get('Proc-Type') ?? '').includes('ENCRYPTED')
}

/**
 * The file as it is without autolock. An engine that leads the swarm again locks it by itself.
 * @param text `certificates/swarm-node.key`
 * @param unlockKey as in `SWMKEY-1-…`
 * @throws AppError `swarm.unlockKeyWrong`, `engine.failed` where the file is none that is known
 */
export function unlockedKey(text: string, unlockKey: string): string {
  if (!isLocked(text)) return text
  const secret = secretOf(unlockKey)
  const { headers, type, body } = readPem(text)
  const der = nodeKey({ headers, type, body }, secret).export({ type: 'pkcs8', format: 'der' })
  // Any version of a lock is newer than this one.
  const open = [['kek-version', '0']]
  for (const [name, value] of headers) {
    if (raftKeys.includes(name)) open.push([name, openRecord(value, secret)])
    else if (name === 'raft-dek-needs-rotation') open.push([name, value])
  }
  return writePem({ type: 'PRIVATE KEY', headers: new Map(sorted(open)), body: der.toString('base64') })
}

const wrong = (): AppError =>
  new AppError('swarm.unlockKeyWrong', 'This unlock key does not open the key of that manager.', {
    hint: 'Use the unlock key of the time of the backup; it may have been rotated since.',
    field: 'key',
  })
const notUnderstood = (): AppError =>
  new AppError('engine.failed', 'The key file of this manager is not understood.')

function secretOf(unlockKey: string): Buffer {
  const found = wordsOfKey.exec(unlockKey.trim())?.[1]
  if (found === undefined) throw wrong()
  return Buffer.from(found, 'base64')
}

function nodeKey({ type, headers, body }: Pem, passphrase: Buffer): KeyObject {
  // Old engines encrypt as OpenSSL did; those two headers are part of that.
  const own = [...headers].filter(([name]) => name === 'Proc-Type' || name === 'DEK-Info')
  try {
    return createPrivateKey({ key: writePem({ type, headers: new Map(own), body }), passphrase })
  } catch {
    // What OpenSSL says may quote the file.
    throw wrong()
  }
}

/** A record of swarmkit's encryption: which way, the data, the nonce. */
const algorithm = { none: 0, secretbox: 1 } as const

function openRecord(value: string, secret: Buffer): string {
  const record = readRecord(Buffer.from(value, 'base64'))
  if (record.algorithm === algorithm.none) return value
  if (record.algorithm !== algorithm.secretbox) {
    throw new AppError(
      'engine.failed',
      'This manager locks its keys in the FIPS way, which is not known here.',
    )
  }
  const isWhole = record.nonce.length === nacl.secretbox.nonceLength
  const opened = isWhole ? nacl.secretbox.open(record.data, record.nonce, secret) : null
  if (opened === null) throw wrong()
  return Buffer.from([0x12, opened.length, ...opened]).toString('base64')
}

/** Protocol buffers: 1 is a number, 2 and 3 are bytes; all of them are short. */
function readRecord(bytes: Buffer): { algorithm: number; data: Uint8Array; nonce: Uint8Array } {
  const record = { algorithm: 0, data: bytes.subarray(0, 0), nonce: bytes.subarray(0, 0) }
  for (let at = 0; at < bytes.length;) {
    const tag = bytes[at]
    const value = bytes[at + 1] ?? 0
    if (value > 127) throw notUnderstood()
    at += 2
    if (tag === 0x08) record.algorithm = value
    else if (tag === 0x12) record.data = bytes.subarray(at, (at += value))
    else if (tag === 0x1a) record.nonce = bytes.subarray(at, (at += value))
    else throw notUnderstood()
  }
  return record
}

function readPem(text: string): Pem {
  const found = /-----BEGIN ([A-Z ]+)-----\r?\n([\s\S]*?)-----END \1-----/.exec(text)
  const [type, inner] = [found?.[1], found?.[2]]
  if (type === undefined || inner === undefined) throw notUnderstood()
  const lines = inner.split(/\r?\n/)
  const headers = lines.map((line) => /^([A-Za-z0-9-]+): (.*)$/.exec(line)).filter((each) => each !== null)
  return {
    type,
    headers: new Map(headers.map(([, name = '', value = '']) => [name, value])),
    body: lines.filter((line) => !line.includes(':')).join(''),
  }
}

function writePem({ type, headers, body }: Pem): string {
  const head = [...headers].map(([name, value]) => `${name}: ${value}\n`)
  const lines = body.match(/.{1,64}/g) ?? []
  return `-----BEGIN ${type}-----\n${head.join('')}${head.length > 0 ? '\n' : ''}${lines.join('\n')}\n-----END ${type}-----\n`
}

const sorted = (entries: readonly string[][]): Array<[string, string]> =>
  entries
    .map(([name = '', value = '']): [string, string] => [name, value])
    .sort(([one], [other]) => one.localeCompare(other))
