// Generates a root, an intermediate and leaves. The DER is written here, so that tests need no OpenSSL and can
// choose any dates.
import { generateKeyPairSync, randomBytes, sign, X509Certificate, type KeyObject } from 'node:crypto'

const DAY_MS = 86_400_000

export interface LeafOptions {
  readonly type?: 'ec' | 'rsa'
  /** The days from now until the certificate becomes valid and expires. Default: -1 and 90. */
  readonly days?: readonly [from: number, to: number]
  /** An earlier leaf whose key is kept. */
  readonly keyOf?: TestLeaf
}

export interface TestLeaf {
  /** The leaf alone. */
  readonly certificate: string
  /** The leaf, followed by the intermediate. */
  readonly chain: string
  /** PKCS #8 PEM. */
  readonly key: string
  readonly keys: Keys
  readonly fingerprint: string
}

interface Keys {
  readonly publicKey: KeyObject
  readonly privateKey: KeyObject
}
interface Party {
  readonly name: string
  readonly keys: Keys
}

export function createAuthority(name = 'Test') {
  const root = { name: `${name} Root`, keys: createKeys('ec') }
  const middle = { name: `${name} Intermediate`, keys: createKeys('ec') }
  const intermediate = createCertificate(middle, root, [], [-30, 3650]).toString()
  return {
    root: createCertificate(root, root, [], [-30, 3650]).toString(),
    intermediate,
    issue: (
      names: readonly string[],
      { type = 'ec', days = [-1, 90], keyOf }: LeafOptions = {},
    ): TestLeaf => {
      const keys = keyOf?.keys ?? createKeys(type)
      const leaf = createCertificate({ name: names[0] ?? '', keys }, middle, names, days)
      return {
        certificate: leaf.toString(),
        chain: leaf.toString() + intermediate,
        key: keys.privateKey.export({ type: 'pkcs8', format: 'pem' }),
        keys,
        fingerprint: leaf.fingerprint256,
      }
    },
  }
}

const createKeys = (type: 'ec' | 'rsa'): Keys =>
  type === 'ec'
    ? generateKeyPairSync('ec', { namedCurve: 'P-256' })
    : generateKeyPairSync('rsa', { modulusLength: 2048 })

/** Without `hosts`, the certificate is an authority's. */
function createCertificate(subject: Party, issuer: Party, hosts: readonly string[], days: readonly number[]) {
  const ecdsaWithSha256 = sequence(oid('2a8648ce3d040302'))
  const toName = ({ name }: Party) =>
    sequence(der(0x31, sequence(oid('550403'), der(0x0c, Buffer.from(name)))))
  const toTime = (day: number) =>
    der(
      0x17,
      Buffer.from(new Date(Date.now() + day * DAY_MS).toISOString().replaceAll(/^..|[-:T]|\.\d+/g, '')),
    )
  const isTrue = der(0x01, Buffer.of(0xff))
  const extension =
    hosts.length === 0
      ? sequence(oid('551d13'), isTrue, der(0x04, sequence(isTrue)))
      : sequence(oid('551d11'), der(0x04, sequence(...hosts.map((host) => der(0x82, Buffer.from(host))))))
  const body = sequence(
    der(0xa0, der(0x02, Buffer.of(2))),
    der(0x02, Buffer.of(1), randomBytes(8)),
    ecdsaWithSha256,
    toName(issuer),
    sequence(...days.map(toTime)),
    toName(subject),
    subject.keys.publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(extension)),
  )
  const signature = der(0x03, Buffer.of(0), sign('sha256', body, issuer.keys.privateKey))
  return new X509Certificate(sequence(body, ecdsaWithSha256, signature))
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.of(tag, ...size), content])
}
const sequence = (...parts: readonly Buffer[]) => der(0x30, ...parts)
const oid = (hex: string) => der(0x06, Buffer.from(hex, 'hex'))
