// Git servers call a cluster's webhook so that new commits are detected immediately.
import { z } from 'zod'

export const webhookDelivery = z.object({
  at: z.iso.datetime(),
  server: z.enum(['GitHub', 'GitLab', 'Gitea']),
  /** The Git server's event name, such as `push`. Empty if the delivery was rejected. */
  event: z.string(),
  /** `accepted`: the repository is checked for changes. `ignored`: nothing tracks this repository. */
  state: z.enum(['accepted', 'ignored', 'refused']),
  /** The outcome in one sentence. */
  result: z.string(),
})
export type WebhookDelivery = z.infer<typeof webhookDelivery>

/** The browser host's public URL, with no trailing slash. If empty, the current page's address is used. */
export const publicAddress = z
  .string()
  .trim()
  .max(500)
  .regex(/^(?:https?:\/\/[^\s/?#@]+(?:\/[^\s?#]*)?)?$/, 'Enter a URL, such as https://deploy.example.com.')
  .transform((address) => address.replace(/\/+$/, ''))

export const webhook = z.object({
  /** False on the desktop, which listens on no port. */
  isServed: z.boolean(),
  /** True if the webhook is enabled, which is the case whenever it has a secret. */
  isOn: z.boolean(),
  /** Whether the secret survives a restart. */
  isSaved: z.boolean(),
  address: z.string(),
  /** Appended to `address`, such as `/hooks/…`. */
  path: z.string(),
  last: webhookDelivery.nullable(),
})
export type Webhook = z.infer<typeof webhook>
