// Reads a TLS certificate and its key from PEM text, in the forms that certificate authorities hand out.
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { decodeUtf16 } from '#shared/text/utf16.ts'
import { formatUtcTime } from '#shared/text/times.ts'

export const MAX_PEM_LENGTH = 100_000

type Pem = string | Uint8Array
type Field = 'certificate' | 'key'

export interface Certificate {
  readonly leaf: X509Certificate
  /** PEM, with the leaf first. It never contains a key. */
  readonly chain: string
  /** The DNS names and IP addresses, or else the common name. */
  readonly names: readonly string[]
  readonly validFrom: Date
  readonly validTo: Date
  /** SHA-256, as `AB:CD:…`. */
  readonly fingerprint: string
}

export interface CertificatePair extends Certificate {
  /** Unencrypted PKCS #8 PEM. */
  readonly key: string
}

/**
 * If `key` is empty, the key must be in `certificate`. Throws AppError `input.invalid` at the field
 * `certificate` or `key`. No error contains the input.
 */
export function parseCertificate(input: { certificate: Pem; key?: Pem | undefined }): CertificatePair {
  const certificate = readCertificate(input.certificate)
  checkDates(certificate)
  const key =
    input.key === undefined || decodePem(input.key, 'key').trim() === ''
      ? readKey(input.certificate, 'certificate')
      : readKey(input.key, 'key')
  if (key === null)
    throw invalid('key', 'No private key was found.', 'Use the file that has a line with BEGIN PRIVATE KEY.')
  if (!certificate.leaf.checkPrivateKey(key))
    throw invalid(
      'key',
      'This key does not match the certificate.',
      'Use the key with which the certificate was requested.',
    )
  return { ...certificate, key: key.export({ type: 'pkcs8', format: 'pem' }) }
}

/** Reads the chain without checking its dates. Throws at the field `certificate`. */
export function readCertificate(input: Pem): Certificate {
  const text = decodePem(input, 'certificate')
  if (text.includes('-----BEGIN PKCS7'))
    throw needsConversion('certificate', 'This is a PKCS #7 file.', 'pkcs7 -print_certs -in FILE')
  const parsed = readBlocks(text, /^CERTIFICATE$/, 'certificate', (pem) => new X509Certificate(pem))
  const all = [...new Map(parsed.map((each) => [each.fingerprint256, each])).values()]
  const ends = all.filter((each) => !all.some((other) => other !== each && other.checkIssued(each)))
  const leaf = ends.find(({ ca }) => !ca) ?? ends[0] ?? all[0]
  if (leaf === undefined)
    throw invalid(
      'certificate',
      'No certificate was found.',
      'Use the file that has a line with BEGIN CERTIFICATE.',
    )
  // A set also visits the items that are added during the loop.
  const chain = new Set([leaf])
  for (const child of chain) for (const each of all) if (child.checkIssued(each)) chain.add(each)
  const names = [...(leaf.subjectAltName ?? '').matchAll(/(?:^|, )(?:DNS|IP Address):([^,]+)/g)]
  return {
    leaf,
    chain: [...new Set([...chain, ...all])].join(''),
    names: (names.length > 0 ? names : [...(leaf.subject ?? '').matchAll(/^CN=(.+)/gm)]).map(
      ([, name = '']) => name.toLowerCase(),
    ),
    validFrom: leaf.validFromDate,
    validTo: leaf.validToDate,
    fingerprint: leaf.fingerprint256,
  }
}

export function checkDates({ validFrom, validTo }: Certificate): void {
  const format = (date: Date) => formatUtcTime(date.toISOString())
  if (validTo.getTime() < Date.now())
    throw invalid('certificate', `This certificate expired on ${format(validTo)}.`, 'Use a newer one.')
  if (validFrom.getTime() > Date.now())
    throw invalid(
      'certificate',
      `This certificate is not valid until ${format(validFrom)}.`,
      'Wait until then, or check this computer’s clock.',
    )
}

/** Returns null if there is no private key. */
export function readKey(input: Pem, field: Field): KeyObject | null {
  const text = decodePem(input, field)
  if (/BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED/.test(text))
    throw needsConversion('key', 'The key is encrypted.', 'pkey -in FILE')
  return readBlocks(text, /^(RSA |EC )?PRIVATE KEY$/, field, createPrivateKey)[0] ?? null
}

/** Rebuilds each block, because mail programs and editors indent and rewrap the lines. */
function readBlocks<T>(text: string, labels: RegExp, field: Field, parse: (pem: string) => T): T[] {
  const blocks = [...text.matchAll(/-----BEGIN ([A-Z\d ]+)-----([^-]*)/g)]
  return blocks.flatMap(([, label = '', body = '']) => {
    if (!labels.test(label)) return []
    const lines = body.replaceAll(/[^A-Za-z\d+/=]/g, '').match(/.{1,64}/g) ?? []
    try {
      return [parse([`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----\n`].join('\n'))]
    } catch {
      throw invalid(field, `A ${label} block is incomplete or damaged.`, 'Copy the whole file again.')
    }
  })
}

function decodePem(input: Pem, field: Field): string {
  if (input.length > MAX_PEM_LENGTH)
    throw invalid(field, `This is too large for a ${field}.`, 'Use a PEM file of at most 100 kB.')
  const text = typeof input === 'string' ? input : (decodeUtf16(input) ?? new TextDecoder().decode(input))
  // A binary file is recognized by its first ASN.1 values, which survive being decoded as UTF-8.
  const start = text.startsWith('0') ? text.slice(0, 9) : ''
  if (start.includes('\x02\x01\x03'))
    throw needsConversion(
      field,
      'This is a PKCS #12 file.',
      'pkcs12 -nodes -in FILE',
      ' For an old file, add -legacy.',
    )
  if ((start.includes('\uFFFD') || start.includes('\x02\x01')) && !text.includes('-----BEGIN'))
    throw needsConversion(
      field,
      'This is a DER file.',
      `${field === 'key' ? 'pkey' : 'x509'} -inform DER -in FILE`,
    )
  return text
}

const invalid = (field: Field, message: string, hint: string): AppError =>
  new AppError('input.invalid', message, { field, hint })

const needsConversion = (field: Field, message: string, command: string, note = ''): AppError =>
  invalid(field, message, `Convert it with “openssl ${command} -out converted.pem”.${note}`)
