// Traefik repeats a failed certificate request only when its configuration changes. A label makes that change without
// a restart. Requests are not affected, because the label belongs to a middleware that no router uses.
import { middlewareLabelPrefix, readAppAddress, routerLabelPrefix } from '../apps/appAddress.ts'
import { isApp } from '../apps/appStateLabels.ts'
import { readRoute, toRouterName } from './projectDomains.ts'
import type { Service } from '../model/swarm/service.ts'
import { isUpdateSettled } from '../swarm/runningImages.ts'

type Labels = Readonly<Record<string, string>>

/** Let’s Encrypt allows 5 failures per hostname per hour. */
const MIN_RETRY_DELAY_MS = 30 * 60_000
const MAX_RETRY_DELAY_MS = 24 * 60 * 60_000

export const retryLabelKey = (service: string): string =>
  `${middlewareLabelPrefix(toRouterName(service))}-certificate.headers.customresponseheaders.asked`

/** Returns the time of the last retry in epoch milliseconds, and the number of retries so far. */
function readRetryState(service: string, labels: Labels) {
  const [at = '', times = ''] = (labels[retryLabelKey(service)] ?? '').split(' ')
  return { at: Date.parse(at) || 0, times: Number(times) || 0 }
}

export const withCertificateRetry = (service: string, labels: Labels): Record<string, string> => ({
  ...labels,
  [retryLabelKey(service)]: `${new Date().toISOString()} ${readRetryState(service, labels).times + 1}`,
})

/** The domains of an app or a project's service, if Traefik requests certificates for them. */
export function listCertifiedDomains({ name, labels }: Pick<Service, 'name' | 'labels'>): readonly string[] {
  if (labels[`${routerLabelPrefix(toRouterName(name))}.tls.certresolver`] === undefined) return []
  return (isApp(labels) ? readAppAddress(name, labels) : readRoute(name, labels))?.domains ?? []
}

/**
 * False during an update, because the label would replace the spec that Docker rolls back to.
 * @param backsOff whether the delay doubles with each retry
 */
export function isRetryDue(
  { name, labels, update }: Pick<Service, 'name' | 'labels' | 'update'>,
  { backsOff, now = Date.now() }: { readonly backsOff: boolean; readonly now?: number },
): boolean {
  const { at, times } = readRetryState(name, labels)
  const delayMs = Math.min(MIN_RETRY_DELAY_MS * 2 ** (backsOff ? times - 1 : 0), MAX_RETRY_DELAY_MS)
  return isUpdateSettled(update) && now - at >= delayMs
}
