// Makes Traefik retry failed certificate requests, for example if the DNS record was created after the app.
// Traefik only retries when its configuration changes.
import type { Action } from '../../../../shared/actions/index.ts'
import {
  readAppAddress,
  middlewareLabelPrefix,
  routerLabelPrefix,
} from '../../../../shared/apps/appAddress.ts'
import type { App, SiteCheck } from '../../../../shared/model/apps/app.ts'
import { NO_CERTIFICATE_TEXT } from '../../siteChecks/index.ts'
import type { WatchedApp } from '../autoDeploy/watchCommits.ts'

/**
 * Let’s Encrypt allows 5 failures per hostname per hour. Retry at most twice an hour, with exponential
 * backoff.
 */
const MIN_RETRY_DELAY_MS = 30 * 60_000
const MAX_RETRY_DELAY_MS = 24 * 60 * 60_000

/**
 * Returns the key of the label that triggers a retry. Changing the label makes Traefik reload its
 * configuration. Requests are not affected, because the label belongs to a middleware that no router uses.
 */
const retryLabelKey = (app: string): string =>
  `${middlewareLabelPrefix(app)}-certificate.headers.customresponseheaders.asked`

/** Returns the time of the last retry in epoch milliseconds, and the number of retries so far. */
function readRetryState(app: string, labels: Readonly<Record<string, string>>) {
  const [at = '', times = ''] = (labels[retryLabelKey(app)] ?? '').split(' ')
  return { at: Date.parse(at) || 0, times: Number(times) || 0 }
}

export const certificateRetryLabel = (
  app: string,
  labels: Readonly<Record<string, string>>,
): Record<string, string> => ({
  [retryLabelKey(app)]: `${new Date().toISOString()} ${readRetryState(app, labels).times + 1}`,
})

export interface CertificateRetrierDeps {
  /** Sends an HTTP request to the domain. The result also shows whether the domain points to this swarm. */
  readonly probe: (connectionId: string, app: App, domain: string) => Promise<SiteCheck>
  readonly run: (connectionId: string, action: Action) => Promise<unknown>
}

export class CertificateRetrier {
  readonly #deps: CertificateRetrierDeps
  /** Domains that have a certificate and are not checked again. */
  readonly #issued = new Set<string>()
  /**
   * Domains that had no certificate at the last check. Traefik may still be obtaining the certificate, so the
   * retry waits for a second failed check.
   */
  readonly #pending = new Set<string>()

  constructor(deps: CertificateRetrierDeps) {
    this.#deps = deps
  }

  async check({ connectionId, app, service, readOnly }: WatchedApp, now = Date.now()): Promise<void> {
    const { name, next } = app
    const { labels } = service
    const hasResolver = labels[`${routerLabelPrefix(name)}.tls.certresolver`] !== undefined
    // Do not change labels while a canary is running, because both versions need the same Traefik labels.
    if (readOnly || next !== null || !hasResolver) return
    const { at, times } = readRetryState(name, labels)
    if (now - at < Math.min(MIN_RETRY_DELAY_MS * 2 ** (times - 1), MAX_RETRY_DELAY_MS)) return
    for (const domain of readAppAddress(name, labels)?.domains ?? []) {
      const key = `${connectionId} ${domain}`
      if (this.#issued.has(key)) continue
      const { text, certificate } = await this.#deps.probe(connectionId, app, domain)
      if (certificate !== null) this.#issued.add(key)
      if (text !== NO_CERTIFICATE_TEXT || !this.#pending.has(key)) {
        if (text === NO_CERTIFICATE_TEXT) this.#pending.add(key)
        continue
      }
      this.#pending.delete(key)
      await this.#deps.run(connectionId, { kind: 'app.settings', app: name, asksCertificates: true })
      return
    }
  }
}
