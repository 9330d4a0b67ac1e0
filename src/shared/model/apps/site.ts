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

export const UPTIME_DAYS = 90

/** Identifies a site's record by its host and path, so that the record outlasts the service. */
export const toSiteName = (url: string): string => url.replace(/^https?:\/\//, '')

export const siteUptime = z.object({
  /** The URL without its scheme. */
  site: z.string(),
  /** The share of the watched time in which the site was up, rounded down. */
  percent: z.number(),
  /** The day of the first item of `upSeconds` and `downSeconds`. Days are in UTC, and the last one is today. */
  firstDay: z.iso.date(),
  upSeconds: z.array(z.number()),
  downSeconds: z.array(z.number()),
})
export type SiteUptime = z.infer<typeof siteUptime>

/** An outage, or a gap in the record. */
export const sitePeriod = z.object({
  state: z.enum(['down', 'unwatched']),
  since: z.iso.datetime(),
  until: z.iso.datetime(),
  causes: z.array(z.string()),
  /** True if an outage continues or borders on a gap, so that it may have lasted longer. */
  isPartial: z.boolean(),
})
export type SitePeriod = z.infer<typeof sitePeriod>
