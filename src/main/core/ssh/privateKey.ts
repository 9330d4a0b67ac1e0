// Loads private key files and reports the specific reason if a key cannot be used.
import { readFile } from 'node:fs/promises'
import ssh2, { type ParsedKey } from 'ssh2'
import { AppError } from '#shared/errors.ts'
import { lowerFirst } from '#shared/text/strings.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'

/**
 * Reads and decrypts a private key (OpenSSH, PEM, or RSA and DSA in version 2 of the PuTTY format).
 * @param path absolute path of the file
 * @param hop which host the key is for: 0 is the target, and jump hosts are numbered from 1. Errors report it
 * as `details.hop`.
 * @throws AppError `ssh.passphraseNeeded` if the passphrase is missing or incorrect (see `details.wrong`). Also
 * throws AppError `ssh.keyUnreadable` or `ssh.keyUnsupported`.
 */
export async function openPrivateKey(
  path: string,
  passphrase: string | null,
  hop: number,
): Promise<ParsedKey> {
  const data = await readFile(path).catch((cause: unknown) => {
    throw new AppError('ssh.keyUnreadable', `The key ${path} cannot be read: ${describeReadError(cause)}.`, {
      cause,
      details: { path, hop },
    })
  })
  const unusable = detectUnusableKey(data.toString('latin1'))
  if (unusable)
    throw new AppError(unusable.code, `The key ${path} ${unusable.why}.`, { details: { path, hop } })
  const parsed = parse(data, passphrase)
  if (!(parsed instanceof Error)) {
    if (parsed.isPrivateKey()) return parsed
    throw new AppError(
      'ssh.keyUnreadable',
      `The file ${path} contains a public key. Choose the private key instead.`,
      {
        details: { path, hop },
      },
    )
  }
  if (/no passphrase given/i.test(parsed.message))
    throw new AppError('ssh.passphraseNeeded', `The key ${path} is encrypted and requires a passphrase.`, {
      details: { path, hop, wrong: false },
    })
  if (/bad passphrase|integrity check/i.test(parsed.message))
    throw new AppError('ssh.passphraseNeeded', `The passphrase for the key ${path} is incorrect.`, {
      details: { path, hop, wrong: true },
      hint: 'Enter the correct passphrase, or add the key to your SSH agent.',
    })
  // Not `ssh.keyUnsupported`, which falls back to the system's ssh. OpenSSH cannot read this format either.
  if (data.includes('PuTTY-User-Key-File-'))
    throw new AppError(
      'ssh.keyUnreadable',
      `The key ${path} is in a PuTTY format that Swarmdeck cannot read.`,
      {
        details: { path, hop },
        hint: 'Load the key in PuTTYgen, and choose Conversions > Export OpenSSH key. Then use the exported file.',
      },
    )
  const code =
    /^Unsupported/i.test(parsed.message) && data.includes('PRIVATE KEY')
      ? 'ssh.keyUnsupported'
      : 'ssh.keyUnreadable'
  throw new AppError(code, `The file ${path} is not a readable private key: ${lowerFirst(parsed.message)}.`, {
    details: { path, hop },
  })
}

/**
 * Returns the public key in SSH wire format. Tries the private key file first, and then its `.pub` file.
 * Returns null if neither can be read without a passphrase.
 */
export async function readPublicKey(path: string): Promise<Buffer | null> {
  for (const file of [path, `${path}.pub`]) {
    const key = await readFile(file).then(
      (data) => parse(data, null),
      () => null,
    )
    if (key !== null && !(key instanceof Error)) return key.getPublicSSH()
  }
  return null
}

function parse(data: Buffer, passphrase: string | null): ParsedKey | Error {
  try {
    const parsed: unknown = ssh2.utils.parseKey(data, passphrase ?? undefined)
    // Despite its type, parseKey may return an array, because the OpenSSH format allows several keys per file.
    // In practice, a file has only one.
    const key: unknown = Array.isArray(parsed) ? parsed[0] : parsed
    return key instanceof Error || isParsedKey(key) ? key : new Error('the file does not contain a key')
  } catch (error) {
    return error instanceof Error ? error : new Error('the file is damaged')
  }
}

const isParsedKey = (value: unknown): value is ParsedKey =>
  typeof value === 'object' && value !== null && 'isPrivateKey' in value

/**
 * Detects key types that ssh2 does not support. This needs no passphrase, because the OpenSSH format stores
 * the key type unencrypted.
 */
function detectUnusableKey(
  text: string,
): { code: 'ssh.keyUnsupported' | 'ssh.keyUnreadable'; why: string } | null {
  const securityKeyReason = 'is a FIDO security key, which only the ssh command can use'
  if (/^(?:sk-|ssh-|ecdsa-)\S*-cert-v0\d@openssh\.com\s/.test(text))
    return { code: 'ssh.keyUnreadable', why: 'is a certificate; choose the matching private key instead' }
  if (/^(?:ssh-(?:rsa|ed25519|dss)|ecdsa-sha2-\S+|sk-(?:ssh|ecdsa)-\S+) AAAA/.test(text))
    return { code: 'ssh.keyUnreadable', why: 'is a public key; choose the private key instead' }
  const body = /-----BEGIN OPENSSH PRIVATE KEY-----([\s\S]+?)-----END/.exec(text)?.[1]
  const header = body === undefined ? '' : Buffer.from(body, 'base64').subarray(0, 400).toString('latin1')
  return /sk-(?:ssh-ed25519|ecdsa-sha2-nistp256)@openssh\.com/.test(header)
    ? { code: 'ssh.keyUnsupported', why: securityKeyReason }
    : null
}

function describeReadError(cause: unknown): string {
  const code = cause instanceof Error && 'code' in cause ? cause.code : null
  if (code === 'ENOENT') return 'the file does not exist'
  if (code === 'EACCES' || code === 'EPERM') return 'permission denied'
  if (code === 'EISDIR') return 'it is a folder'
  return errorMessage(cause)
}
