// Has Traefik ask again for certificates that it did not get, as where the DNS record was made after the app: it asks by itself only
// when its configuration changes.
import type { Action } from '../../../shared/actions/index.ts'
import { addressIn, middlewareOf, routerOf } from '../../../shared/apps/appAddress.ts'
import type { App, SiteAnswer } from '../../../shared/model/app.ts'
import { noCertificate } from './siteInWords.ts'
import type { WatchedApp } from './watchCommits.ts'

/** Let’s Encrypt refuses after 5 failures an hour for a name: it is asked at most twice, then ever less often; milliseconds. */
const leastMs = 30 * 60_000
const mostMs = 24 * 60 * 60_000

/** Of a middleware that no request goes through: a change of it changes nothing but Traefik's configuration. */
const askedKey = (app: string): string =>
  `${middlewareOf(app)}-certificate.headers.customresponseheaders.asked`

/** When it was asked for last, and how often so far; milliseconds. */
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
  /** What a visitor of the domain gets; it tells whether the domain leads to this swarm. */
  readonly visit: (connectionId: string, app: App, domain: string) => Promise<SiteAnswer>
  readonly run: (connectionId: string, wish: Action) => Promise<unknown>
}

export class CertificateWatch {
  readonly #parts: CertificateParts
  /** Domains that have one: nobody asks those again. */
  readonly #settled = new Set<string>()
  /** Traefik may be asking for them just now. */
  readonly #lacking = new Set<string>()

  constructor(parts: CertificateParts) {
    this.#parts = parts
  }

  async tend({ connectionId, app, service, readOnly }: WatchedApp, now = Date.now()): Promise<void> {
    const { name, next } = app
    const { labels } = service
    const hasResolver = labels[`${routerOf(name)}.tls.certresolver`] !== undefined
    // Two versions need the same labels.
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
