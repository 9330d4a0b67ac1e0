// Git servers call a cluster's webhook so that new commits are detected immediately.
import { z } from 'zod'

export const webhookDelivery = z.object({
  at: z.iso.datetime(),
  server: z.enum(['GitHub', 'GitLab', 'Gitea']),
  /** The Git server's event name, such as `push`. Empty if the delivery was rejected. */
  event: z.string(),
  /**
   * `accepted` means that the delivery triggered a check for new commits. `ignored` means that no check was
   * needed, for example because Swarmdeck does not track the repository.
   */
  state: z.enum(['accepted', 'ignored', 'refused']),
  /** The outcome in one sentence. */
  result: z.string(),
})
export type WebhookDelivery = z.infer<typeof webhookDelivery>

/**
 * The public URL of Swarmdeck's web server, without a trailing slash. If empty, the address of the current
 * page is used.
 */
export const publicAddress = z
  .string()
  .trim()
  .max(500)
  .regex(/^(?:https?:\/\/[^\s/?#@]+(?:\/[^\s?#]*)?)?$/, 'Enter a URL, such as https://deploy.example.com.')
  .transform((address) => address.replace(/\/+$/, ''))

export const webhook = z.object({
  /** False in the desktop app, which cannot receive webhooks because it does not listen on a port. */
  isServed: z.boolean(),
  /** A webhook is enabled if it has a secret. */
  isOn: z.boolean(),
  /** Whether the webhook's secret is saved, so that it survives a restart of Swarmdeck. */
  isSaved: z.boolean(),
  address: z.string(),
  /** The path to append to `address` to get the webhook's URL, such as `/hooks/…`. */
  path: z.string(),
  last: webhookDelivery.nullable(),
})
export type Webhook = z.infer<typeof webhook>
