// Decrypts the key file of an autolocked manager, including the Raft key in its header. Docker cannot force a
// new cluster while this file is encrypted (moby/moby#36852). Docker's own unlock does not help, because it
// normally needs the quorum that has been lost. Swarmdeck therefore decrypts the file while Docker is
// stopped.
import { createPrivateKey, type KeyObject } from 'node:crypto'
import nacl from 'tweetnacl'
import { AppError } from '#shared/errors.ts'

interface Pem {
  readonly type: string
  readonly headers: ReadonlyMap<string, string>
  /** Base64 without line breaks. */
  readonly body: string
}

const unlockKeyPattern = /^SWMKEY-1-([A-Za-z0-9+/]{43})=*$/
/**
 * These PEM headers contain the keys that encrypt the Raft log. Like the private key, the header values are
 * encrypted with the unlock key.
 */
const raftKeyHeaders = ['raft-dek', 'raft-dek-pending']

/** Whether `certificates/swarm-node.key` is encrypted. */
export function isKeyEncrypted(text: string): boolean {
  const { type, headers } = readPem(text)
  return type.startsWith('ENCRYPTED') || (headers.get('Proc-Type') ?? '').includes('ENCRYPTED')
}

/**
 * Decrypts the key file and returns it in the format that Docker uses when autolock is off. Docker encrypts
 * the file again once the node is the leader. Throws AppError `swarm.unlockKeyWrong` if the
 * unlock key does not match, or `engine.failed` if the format is unknown.
 * @param text the contents of `certificates/swarm-node.key`
 */
export function decryptNodeKey(text: string, unlockKey: string): string {
  if (!isKeyEncrypted(text)) return text
  const secret = decodeUnlockKey(unlockKey)
  const { headers, type, body } = readPem(text)
  const der = decryptPrivateKey({ headers, type, body }, secret).export({ type: 'pkcs8', format: 'der' })
  // `kek-version` is the version of the unlock key. Swarm treats 0 as outdated and encrypts the file again.
  const plainHeaders = [['kek-version', '0']]
  for (const [name, value] of headers) {
    if (raftKeyHeaders.includes(name)) plainHeaders.push([name, decryptRecord(value, secret)])
    else if (name === 'raft-dek-needs-rotation') plainHeaders.push([name, value])
  }
  return writePem({
    type: 'PRIVATE KEY',
    headers: new Map(sortByName(plainHeaders)),
    body: der.toString('base64'),
  })
}

const wrongKeyError = (): AppError =>
  new AppError('swarm.unlockKeyWrong', 'This unlock key does not match the manager’s node key.', {
    hint: 'Use the unlock key that was current when the backup was made. The key may have been rotated since then.',
    field: 'key',
  })
const unknownFormatError = (): AppError =>
  new AppError('engine.failed', 'The manager’s key file has an unrecognized format.')

function decodeUnlockKey(unlockKey: string): Buffer {
  const match = unlockKeyPattern.exec(unlockKey.trim())?.[1]
  if (match === undefined) throw wrongKeyError()
  return Buffer.from(match, 'base64')
}

function decryptPrivateKey({ type, headers, body }: Pem, passphrase: Buffer): KeyObject {
  // Older Docker versions use legacy OpenSSL PEM encryption, which needs these two headers.
  const opensslHeaders = [...headers].filter(([name]) => name === 'Proc-Type' || name === 'DEK-Info')
  try {
    return createPrivateKey({ key: writePem({ type, headers: new Map(opensslHeaders), body }), passphrase })
  } catch {
    // Drop the OpenSSL error, because it may quote the key file.
    throw wrongKeyError()
  }
}

/** SwarmKit stores each encrypted value with an algorithm ID and a nonce. These are the supported IDs. */
const algorithm = { none: 0, secretbox: 1 } as const

function decryptRecord(value: string, secret: Buffer): string {
  const record = readRecord(Buffer.from(value, 'base64'))
  if (record.algorithm === algorithm.none) return value
  if (record.algorithm !== algorithm.secretbox) {
    throw new AppError(
      'engine.failed',
      'This manager encrypts its keys in FIPS mode, which Swarmdeck does not support.',
    )
  }
  const hasValidNonce = record.nonce.length === nacl.secretbox.nonceLength
  const plaintext = hasValidNonce ? nacl.secretbox.open(record.data, record.nonce, secret) : null
  if (plaintext === null) throw wrongKeyError()
  return Buffer.from([0x12, plaintext.length, ...plaintext]).toString('base64')
}

/** A minimal protobuf parser. Field 1 is a number, fields 2 and 3 are bytes, and every varint fits in one byte. */
function readRecord(bytes: Buffer): { algorithm: number; data: Uint8Array; nonce: Uint8Array } {
  const record = { algorithm: 0, data: bytes.subarray(0, 0), nonce: bytes.subarray(0, 0) }
  for (let offset = 0; offset < bytes.length;) {
    const tag = bytes[offset]
    const value = bytes[offset + 1] ?? 0
    if (value > 127) throw unknownFormatError()
    offset += 2
    if (tag === 0x08) record.algorithm = value
    else if (tag === 0x12) record.data = bytes.subarray(offset, (offset += value))
    else if (tag === 0x1a) record.nonce = bytes.subarray(offset, (offset += value))
    else throw unknownFormatError()
  }
  return record
}

function readPem(text: string): Pem {
  const match = /-----BEGIN ([A-Z ]+)-----\r?\n([\s\S]*?)-----END \1-----/.exec(text)
  const [type, inner] = [match?.[1], match?.[2]]
  if (type === undefined || inner === undefined) throw unknownFormatError()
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

const sortByName = (entries: readonly string[][]): Array<[string, string]> =>
  entries
    .map(([name = '', value = '']): [string, string] => [name, value])
    .sort(([one], [other]) => one.localeCompare(other))
