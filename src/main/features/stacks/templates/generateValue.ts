// Generates values for Dokploy-style helpers such as `password:32`, `base64:64` and `uuid`.
import { createHmac, randomBytes, randomInt, randomUUID } from 'node:crypto'
import { hashSync } from 'bcryptjs'
import { randomText } from '#shared/util/randomText.ts'

const passwordAlphabet = 'abcdefghijklmnopqrstuvwxyz0123456789'
const JWT_EXPIRY_SECONDS = Date.UTC(2030, 0, 1) / 1000

export interface GeneratorContext {
  readonly domain: string
  readonly freePort: (from: number) => number
  /** Looks up the template variables that a helper refers to, such as SECRET in `jwt:SECRET:PAYLOAD`. */
  readonly values: { get(name: string): string | undefined }
}

/** Returns null for an unknown helper. */
export function generateValue(helper: string, { domain, freePort, values }: GeneratorContext): string | null {
  const [name = '', first = '', second = ''] = helper.split(':')
  const length = (defaults: number): number => Math.min(Number(first) || defaults, 4096)
  const dateArgument = helper.slice(name.length + 1)
  const now = dateArgument === '' ? Date.now() : Date.parse(dateArgument)
  switch (name) {
    case 'domain':
      return domain
    case 'password':
      return randomText(passwordAlphabet, length(16))
    case 'base64':
      return randomBytes(length(32)).toString('base64')
    case 'hash':
      return randomBytes(length(8)).toString('hex').slice(0, length(8))
    // Dokploy does not have this helper. In `htpasswd:USER:PASSWORD`, both arguments are variable names.
    case 'htpasswd':
      return `${values.get(first) ?? first}:${hashSync(values.get(second) ?? second, 5)}\n`
    case 'uuid':
      return randomUUID()
    case 'randomPort':
      return String(freePort(randomInt(20_000, 30_000)))
    case 'timestamp':
    case 'timestampms':
      return String(now)
    case 'timestamps':
      return String(Math.round(now / 1000))
    case 'username':
      return `user${randomBytes(3).toString('hex')}`
    case 'email':
      return `admin@${domain.includes('.') ? domain.replace(/:\d+$/, '') : 'example.com'}`
    case 'jwt':
      return first === '' || /^\d{1,3}$/.test(first)
        ? first === ''
          ? signJwt(randomBytes(32).toString('hex'), '')
          : randomBytes(length(32)).toString('hex')
        : signJwt(values.get(first) ?? first, values.get(second) ?? second)
    default:
      return null
  }
}

/** @param payload the claims as JSON. It is ignored if it is not a valid JSON object. */
function signJwt(secret: string, payload: string): string {
  const encodeSegment = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const defaults = { iss: 'dokploy', iat: Math.floor(Date.now() / 1000), exp: JWT_EXPIRY_SECONDS }
  const signed = `${encodeSegment({ alg: 'HS256', typ: 'JWT' })}.${encodeSegment({ ...defaults, ...parseObject(payload) })}`
  return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`
}

function parseObject(text: string): object {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? value : {}
  } catch {
    return {}
  }
}
