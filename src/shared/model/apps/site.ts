// The results of the background checks of a cluster's websites.
import { z } from 'zod'
import { siteCheck } from './app.ts'

export const monitoredSite = siteCheck.omit({ status: true }).extend({
  /**
   * The checked URL, without credentials or a query string. Empty if the URL comes from a service label and
   * is invalid.
   */
  url: z.string(),
  serviceId: z.string(),
  service: z.string(),
  stack: z.string().nullable(),
  /** The Traefik service that routes the URL. */
  proxyId: z.string().nullable(),
  /** `pending`: there is no confirmed result yet. `skipped`: the URL is not checked, and `text` says why. */
  state: z.enum(['up', 'down', 'pending', 'skipped']),
  checkedAt: z.iso.datetime().nullable(),
})
export type MonitoredSite = z.infer<typeof monitoredSite>

export const siteSettings = z.object({ enabled: z.boolean() })
