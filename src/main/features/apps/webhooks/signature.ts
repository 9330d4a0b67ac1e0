// How GitHub, GitLab and Gitea sign a delivery, and what it says. Pure.
import { createHmac, randomBytes } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { z } from 'zod'
import type { WebhookDelivery } from '../../../../shared/model/webhook.ts'
import { jsonOf } from '../../../core/platform/jsonOf.ts'
import { sameToken } from '../../people/index.ts'

const prefix = 'whsec_'
/** In the form that GitLab asks of a signing token; the other fields take any text. */
export const freshSecret = (): string => `${prefix}${randomBytes(32).toString('base64')}`

const headerIn = (headers: IncomingHttpHeaders, name: string): string => String(headers[name] ?? '')

/** Gitea and Forgejo send the headers of GitHub beside their own. */
const eventHeaders = [
  ['Gitea', 'x-gitea-event'],
  ['GitLab', 'x-gitlab-event'],
  ['GitHub', 'x-github-event'],
] as const

/** Who claims to send it; null where it is no Git server. */
export function senderOf(headers: IncomingHttpHeaders): Pick<WebhookDelivery, 'server' | 'event'> | null {
  const found = eventHeaders.find(([, name]) => headers[name] !== undefined)
  return found === undefined ? null : { server: found[0], event: headerIn(headers, found[1]).slice(0, 50) }
}

/** Compares in constant time. @param body as it came */
export function signatureOf(
  headers: IncomingHttpHeaders,
  body: Buffer,
  secret: string,
): 'right' | 'wrong' | 'missing' {
  const header = (name: string): string => headerIn(headers, name)
  const hexOf = (signed: Buffer | string): string => createHmac('sha256', secret).update(signed).digest('hex')
  const hex = hexOf(body)
  const standard = createHmac('sha256', Buffer.from(secret.slice(prefix.length), 'base64'))
    .update(`${header('webhook-id')}.${header('webhook-timestamp')}.`)
    .update(body)
    .digest('base64')
  const pairs: ReadonlyArray<readonly [given: string, expected: string]> = [
    [header('x-hub-signature-256').replace(/^sha256=/, ''), hex],
    [header('x-gitea-signature'), hex],
    // Gitea signs the JSON inside a form, not the form.
    [header('x-gitea-signature'), hexOf(payloadIn(body))],
    [header('x-gitlab-token'), secret],
    ...header('webhook-signature')
      .split(' ')
      .map((given) => [given, `v1,${standard}`] as const),
  ]
  const signed = pairs.filter(([given]) => given !== '')
  if (signed.length === 0) return 'missing'
  return signed.some(([given, expected]) => sameToken(given, expected)) ? 'right' : 'wrong'
}

const name = z.string().min(1).max(300)
const about = z.union([
  z
    .object({ project: z.object({ path_with_namespace: name }) })
    .transform(({ project }) => project.path_with_namespace),
  z.object({ repository: z.object({ full_name: name }) }).transform(({ repository }) => repository.full_name),
])

/** The body is JSON, or a form that contains it. */
function payloadIn(body: Buffer): string {
  const text = body.toString('utf8')
  return text.startsWith('payload=') ? (new URLSearchParams(text).get('payload') ?? '') : text
}

/** As in `shop/web`; null if the delivery names no repository. */
export const repositoryIn = (body: Buffer): string | null =>
  about.safeParse(jsonOf(payloadIn(body))).data ?? null
