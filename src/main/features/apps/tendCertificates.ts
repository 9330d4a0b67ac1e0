// Makes Traefik retry failed certificate requests, for example if the DNS record was created after the app.
// Traefik only retries when its configuration changes.
import type { Action } from '../../../shared/actions/index.ts'
import { addressIn, middlewareOf, routerOf } from '../../../shared/apps/appAddress.ts'
import type { App, SiteAnswer } from '../../../shared/model/app.ts'
import { noCertificate } from './siteInWords.ts'
import type { WatchedApp } from './watchCommits.ts'

/** Let’s Encrypt allows 5 failures per hostname per hour. Retry at most twice an hour, with exponential backoff. */
const leastMs = 30 * 60_000
const mostMs = 24 * 60 * 60_000

/** A label for an unused middleware. Changing it reloads Traefik's configuration without affecting requests. */
const askedKey = (app: string): string =>
  `${middlewareOf(app)}-certificate.headers.customresponseheaders.asked`

/** Returns the time of the last retry in epoch milliseconds, and the number of retries so far. */
function askedFor(app: string, labels: Readonly<Record<string, string>>) {
  const [at = '', times = ''] = (labels[askedKey(app)] ?? '').split(' ')
  return { at: Date.parse(at) || 0, times: Number(times) || 0 }
}

export const askingAgain = (
  app: string,
  labels: Readonly<Record<string, string>>,
): Record<string, string> => ({
  [askedKey(app)]: `${new Date().toISOString()} ${askedFor(app, labels).times + 1}`,
})

export interface CertificateParts {
  /** Requests the domain, which also shows whether it points to this swarm. */
  readonly visit: (connectionId: string, app: App, domain: string) => Promise<SiteAnswer>
  readonly run: (connectionId: string, wish: Action) => Promise<unknown>
}

export class CertificateWatch {
  readonly #parts: CertificateParts
  /** Domains that have a certificate and are not checked again. */
  readonly #settled = new Set<string>()
  /** Domains seen once without a certificate. Traefik may still be requesting one. */
  readonly #lacking = new Set<string>()

  constructor(parts: CertificateParts) {
    this.#parts = parts
  }

  async tend({ connectionId, app, service, readOnly }: WatchedApp, now = Date.now()): Promise<void> {
    const { name, next } = app
    const { labels } = service
    const hasResolver = labels[`${routerOf(name)}.tls.certresolver`] !== undefined
    // Do not change labels during a canary, because both versions must have the same ones.
    if (readOnly || next !== null || !hasResolver) return
    const { at, times } = askedFor(name, labels)
    if (now - at < Math.min(leastMs * 2 ** (times - 1), mostMs)) return
    for (const domain of addressIn(name, labels)?.domains ?? []) {
      const key = `${connectionId} ${domain}`
      if (this.#settled.has(key)) continue
      const { text, certificate } = await this.#parts.visit(connectionId, app, domain)
      if (certificate !== null) this.#settled.add(key)
      if (text !== noCertificate || !this.#lacking.has(key)) {
        if (text === noCertificate) this.#lacking.add(key)
        continue
      }
      this.#lacking.delete(key)
      await this.#parts.run(connectionId, { kind: 'app.settings', app: name, asksCertificates: true })
      return
    }
  }
}
