// Verifies and parses webhook deliveries from GitHub, GitLab and Gitea.
import { createHmac, randomBytes } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { z } from 'zod'
import type { WebhookDelivery } from '#shared/model/apps/webhook.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { tokensMatch } from '../../accessTokens/index.ts'

const prefix = 'whsec_'
/** Uses GitLab's signing token format. GitHub and Gitea accept any string as a secret. */
export const generateSecret = (): string => `${prefix}${randomBytes(32).toString('base64')}`

const getHeader = (headers: IncomingHttpHeaders, name: string): string => String(headers[name] ?? '')

/** GitHub must be checked last, because Gitea and Forgejo also send GitHub's headers. */
const eventHeaders = [
  ['Gitea', 'x-gitea-event'],
  ['GitLab', 'x-gitlab-event'],
  ['GitHub', 'x-github-event'],
] as const

/** Identifies the sender from unverified headers. Returns null if it is not a supported Git server. */
export function senderOf(headers: IncomingHttpHeaders): Pick<WebhookDelivery, 'server' | 'event'> | null {
  const found = eventHeaders.find(([, name]) => headers[name] !== undefined)
  return found === undefined ? null : { server: found[0], event: getHeader(headers, found[1]).slice(0, 50) }
}

/** Compares in constant time. `body` must be the raw request body. */
export function verifySignature(
  headers: IncomingHttpHeaders,
  body: Buffer,
  secret: string,
): 'right' | 'wrong' | 'missing' {
  const header = (name: string): string => getHeader(headers, name)
  const hexOf = (signed: Buffer | string): string => createHmac('sha256', secret).update(signed).digest('hex')
  const hex = hexOf(body)
  const standardSignature = createHmac('sha256', Buffer.from(secret.slice(prefix.length), 'base64'))
    .update(`${header('webhook-id')}.${header('webhook-timestamp')}.`)
    .update(body)
    .digest('base64')
  const pairs: ReadonlyArray<readonly [given: string, expected: string]> = [
    [header('x-hub-signature-256').replace(/^sha256=/, ''), hex],
    [header('x-gitea-signature'), hex],
    // For form-encoded webhooks, Gitea signs only the JSON payload.
    [header('x-gitea-signature'), hexOf(extractPayload(body))],
    [header('x-gitlab-token'), secret],
    ...header('webhook-signature')
      .split(' ')
      .map((given) => [given, `v1,${standardSignature}`] as const),
  ]
  const signed = pairs.filter(([given]) => given !== '')
  if (signed.length === 0) return 'missing'
  return signed.some(([given, expected]) => tokensMatch(given, expected)) ? 'right' : 'wrong'
}

const name = z.string().min(1).max(300)
const repositoryName = z.union([
  z
    .object({ project: z.object({ path_with_namespace: name }) })
    .transform(({ project }) => project.path_with_namespace),
  z.object({ repository: z.object({ full_name: name }) }).transform(({ repository }) => repository.full_name),
])

/** Returns the JSON text. A form-encoded webhook has the JSON in its `payload` field. */
function extractPayload(body: Buffer): string {
  const text = body.toString('utf8')
  return text.startsWith('payload=') ? (new URLSearchParams(text).get('payload') ?? '') : text
}

/** Returns a name such as `shop/web`, or null if the delivery has no repository. */
export const parseRepositoryName = (body: Buffer): string | null =>
  repositoryName.safeParse(tryParseJson(extractPayload(body))).data ?? null
