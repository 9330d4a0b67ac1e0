// Receives Git webhooks (one endpoint per cluster). Deliveries are saved to the database, where the commit
// poller can see them even from another process. The poller then checks the repository immediately.
import type { IncomingHttpHeaders } from 'node:http'
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { WebhookDelivery } from '#shared/model/apps/webhook.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Core } from '#core/core.ts'
import { parseRepositoryUrl } from '#core/git/gitAddress.ts'
import { owners } from '#core/store/secrets.ts'
import { createWebhookStore } from '#core/store/webhookStore.ts'
import type { FollowedRepository } from '../autoDeploy/watchCommits.ts'
import { generateSecret, parseRepositoryName, senderOf, verifySignature } from './signature.ts'

/**
 * Handles an incoming webhook request and returns a result message.
 * @param body reads the request body, or returns null if it is too large
 * @throws AppError `rpc.forbidden` or `input.invalid`
 */
export type ReceiveWebhook = (
  connectionId: string,
  headers: IncomingHttpHeaders,
  body: (maxBytes: number) => Promise<Buffer | null>,
) => Promise<string>

interface WebhooksDeps {
  readonly followed: () => readonly FollowedRepository[]
  readonly onPush: () => void
}

const MAX_BODY_MIB = 5
/** At most one rejected delivery is recorded per interval, because anyone can send invalid requests. */
const REJECTION_LOG_INTERVAL_MS = 1000

/**
 * Compares only the repository path and ignores the hostname. A Git server can have different hostnames for
 * SSH or on its internal network.
 * @param name the repository path, such as `shop/web`
 */
const matchesRepository = (url: string, name: string): boolean =>
  `/${parseRepositoryUrl(url).path}`.toLowerCase().endsWith(`/${name.toLowerCase()}`)

export function createWebhooks({ deps, store, clusters }: Core, { followed, onPush }: WebhooksDeps) {
  const webhooks = createWebhookStore(store.database)
  const { secrets } = store
  const secretOf = (id: string): string | null => secrets.get(owners.webhook(id))
  const record = (connectionId: string, { user: who, via }: Caller, text: string): void => {
    const { name } = clusters.connection(connectionId)
    const entry = { connectionId, connectionName: name, who, via, what: 'webhook.change', target: name, text }
    store.audit.add({ ...entry, command: null, outcome: 'done', detail: '' })
  }
  const handlers: Handlers['webhooks'] = {
    get: async ({ connectionId, repository: url }) => {
      const { id } = clusters.connection(connectionId)
      const last = webhooks
        .deliveries(id)
        .find(
          ({ repository }) => url === undefined || repository === '' || matchesRepository(url, repository),
        )
      return {
        isServed: deps.host === 'browser',
        isOn: secretOf(id) !== null,
        isSaved: secrets.persistent,
        address: webhooks.address(id),
        path: `/hooks/${encodeURIComponent(id)}`,
        last: last?.delivery ?? null,
      }
    },
    secret: async ({ connectionId }) => ({ secret: secretOf(clusters.connection(connectionId).id) }),
    renew: async ({ connectionId }, { caller }) => {
      const { id } = clusters.connection(connectionId)
      const what = secretOf(id) === null ? 'turn on the webhook' : 'renew the webhook secret'
      const secret = generateSecret()
      await secrets.save(owners.webhook(id), 0, secret)
      record(id, caller, what)
      return { secret }
    },
    turnOff: async ({ connectionId }, { caller }) => {
      record(connectionId, caller, 'turn off the webhook')
      secrets.forgetAll(owners.webhook(connectionId))
      webhooks.forgetDeliveries(connectionId)
    },
    setAddress: async ({ connectionId, address }, { caller }) => {
      record(connectionId, caller, `set the webhook address to ${address || 'the default'}`)
      webhooks.setAddress(connectionId, address)
    },
  }

  let lastRejectedAt = 0
  const receive: ReceiveWebhook = async (connectionId, headers, read) => {
    const sender = senderOf(headers)
    const secret = secretOf(connectionId)
    // Use one error for all cases, so that a caller cannot find out whether the webhook exists.
    const forbidden = new AppError('rpc.forbidden', 'The request is not signed with this webhook’s secret.', {
      hint: 'Copy the address and the secret from the Webhook panel of an app.',
    })
    if (sender === null || secret === null) throw forbidden
    const recordDelivery = (repository: string, state: WebhookDelivery['state'], result: string): string => {
      const event = state === 'refused' ? '' : sender.event
      webhooks.addDelivery(connectionId, repository, {
        ...sender,
        event,
        at: new Date().toISOString(),
        state,
        result,
      })
      return result
    }
    const recordRejection = (error: AppError, reason: string): AppError => {
      if (Date.now() - lastRejectedAt < REJECTION_LOG_INTERVAL_MS) return error
      lastRejectedAt = Date.now()
      recordDelivery('', 'refused', reason)
      return error
    }
    const body = await read(MAX_BODY_MIB * 1024 * 1024)
    if (body === null) {
      const reason = `The webhook payload is larger than ${MAX_BODY_MIB} MiB.`
      throw recordRejection(
        new AppError('input.invalid', reason, {
          hint: 'Swarmdeck also polls the repository, so it will find the commits within a minute.',
        }),
        reason,
      )
    }
    const signature = verifySignature(headers, body, secret)
    if (signature === 'missing')
      throw recordRejection(
        forbidden,
        `The request was not signed. Enter the webhook secret in ${sender.server}.`,
      )
    if (signature === 'wrong')
      throw recordRejection(forbidden, `Wrong signature. Enter the webhook secret in ${sender.server} again.`)
    const repository = parseRepositoryName(body)
    if (repository === null)
      return recordDelivery(
        '',
        'ignored',
        'The signature is valid, but the payload does not specify a repository.',
      )
    const followers = followed().filter(
      (each) => each.connectionId === connectionId && matchesRepository(each.url, repository),
    )
    if (followers.length === 0)
      return recordDelivery(
        '',
        'ignored',
        clusters.snapshot(connectionId)?.link.state === 'connected'
          ? `No app or stack deploys automatically from ${repository}.`
          : 'The cluster is not connected.',
      )
    const names = formatList(followers.map(({ follower }) => follower))
    const result = recordDelivery(
      repository,
      'accepted',
      `Checking ${repository} for new commits to deploy to ${names}.`,
    )
    onPush()
    return result
  }

  return {
    handlers,
    receive,
    /** Time of the last delivery for the repository, or 0 if there was none. */
    pushedAt: (connectionId: string, url: string): number =>
      Date.parse(
        webhooks
          .deliveries(connectionId)
          .find(({ repository }) => repository !== '' && matchesRepository(url, repository))?.delivery.at ??
          '',
      ) || 0,
  }
}
