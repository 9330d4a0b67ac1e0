import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { createAuthority } from '#testing/apps/testCertificates.ts'
import { needs } from '#testing/platform/needs.ts'
import { findProgram } from '../platform/processes.ts'
import { parseCertificate } from './parseCertificate.ts'

type Input = Parameters<typeof parseCertificate>[0]

const { root, intermediate, issue } = createAuthority()
const names = ['*.example.test', 'example.test']
const leaf = issue(names)
const { chain, key } = leaf
const expected = { chain, key, names, fingerprint: leaf.fingerprint }

function getError(input: Input): AppError {
  try {
    parseCertificate(input)
  } catch (error) {
    if (error instanceof AppError) return error
    throw error
  }
  throw new Error('The input was accepted.')
}

describe('parseCertificate', () => {
  it.each<[string, (text: string) => string | Buffer]>([
    ['CRLF', (text) => text.replaceAll('\n', '\r\n')],
    ['a BOM', (text) => Buffer.from(`\uFEFF${text}`)],
    ['UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['text around the blocks', (text) => `0 s:CN = x\n${text.replaceAll('-\n-', '-\nissuer=a-b\n-')}Regards`],
    ['quoted lines', (text) => text.replaceAll(/^/gm, '>  ')],
    ['no line breaks', (text) => text.replaceAll('\n', '')],
  ])('accepts %s', (_, convert) => {
    expect(parseCertificate({ certificate: convert(chain), key: convert(key) })).toMatchObject(expected)
  })

  it('puts the leaf first, and drops repeated certificates', () => {
    const certificate = root + intermediate + leaf.certificate + intermediate
    expect(parseCertificate({ certificate, key })).toMatchObject({ ...expected, chain: chain + root })
  })

  it('separates a key from the chain in one file', () => {
    expect(parseCertificate({ certificate: key + chain, key: '\n' })).toMatchObject(expected)
  })

  it('accepts PKCS #1, and SEC 1 with parameters', () => {
    const rsa = issue(names, { type: 'rsa' })
    const pkcs1 = rsa.keys.privateKey.export({ type: 'pkcs1', format: 'pem' })
    expect(parseCertificate({ certificate: rsa.chain, key: pkcs1 }).key).toBe(rsa.key)
    const parameters = '-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n'
    const sec1 = leaf.keys.privateKey.export({ type: 'sec1', format: 'pem' })
    expect(parseCertificate({ certificate: chain, key: parameters + sec1 }).key).toBe(key)
  })

  const dated = (from: number, to: number) => issue(names, { keyOf: leaf, days: [from, to] }).chain
  it.each<[string, Input, string, RegExp]>([
    ['another key', { certificate: chain, key: issue(names).key }, 'key', /does not match/],
    ['no key', { certificate: chain }, 'key', /No private key/],
    ['swapped fields', { certificate: key, key: chain }, 'certificate', /No certificate/],
    ['an expired certificate', { certificate: dated(-9, -1), key }, 'certificate', /expired on/],
    ['a future certificate', { certificate: dated(1, 9), key }, 'certificate', /not valid until/],
    ['a cut-off chain', { certificate: chain.slice(0, -99), key }, 'certificate', /incomplete/],
    ['a cut-off key', { certificate: chain, key: key.slice(0, -99) }, 'key', /incomplete/],
    ['a huge file', { certificate: chain.repeat(200), key }, 'certificate', /too large/],
  ])('refuses %s at its field', (_, input, field, message) => {
    expect(getError(input)).toMatchObject({ field, message: expect.stringMatching(message) })
  })
})

describe(
  'a conversion command',
  needs('openssl', findProgram('openssl', { env: process.env }) !== null),
  () => {
    it.each([
      ['an encrypted key', 'key', 'pkey -in key -aes256 -passout pass:word'],
      ['an encrypted SEC 1 key', 'key', 'ec -in key -aes256 -passout pass:word'],
      ['a DER key', 'key', 'pkey -in key -outform DER'],
      ['a DER certificate', 'certificate', 'x509 -in certificate -outform DER'],
      ['PKCS #7', 'certificate', 'crl2pkcs7 -nocrl -certfile certificate'],
      ['PKCS #12', 'certificate', 'pkcs12 -export -in certificate -inkey key -passout pass:word'],
    ])('makes %s readable', (_, field, create) => {
      const cwd = mkdtempSync(join(tmpdir(), 'certificate-'))
      onTestFinished(() => rmSync(cwd, { recursive: true }))
      const openssl = (line: string) => execFileSync('openssl', line.split(' '), { cwd, stdio: 'pipe' })
      const input = { certificate: chain, key: create.startsWith('pkcs12') ? '' : key }
      writeFileSync(join(cwd, 'certificate'), chain)
      writeFileSync(join(cwd, 'key'), key)
      openssl(`${create} -out FILE`)

      // The window sends a file as text.
      const error = getError({ ...input, [field]: readFileSync(join(cwd, 'FILE'), 'utf8') })
      expect(error.field).toBe(field)
      const [, command] = /“openssl (.+)”/.exec(error.hint) ?? []
      openssl(create.includes('pass:') ? `${command} -passin pass:word` : `${command}`)

      const converted = readFileSync(join(cwd, 'converted.pem'))
      expect(parseCertificate({ ...input, [field]: converted })).toMatchObject({ key, names })
    })
  },
)

it('recognizes a DER key whose first bytes are all ASCII', () => {
  // The start of a P-256 key, followed by two of its random bytes.
  const start = '0w\x02\x01\x01\x04 AB'
  expect(getError({ certificate: chain, key: start }).message).toBe('This is a DER file.')
})
