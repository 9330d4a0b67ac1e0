// Retries the failed certificate requests of apps and projects, for example if the DNS record was created late.
import type { Action } from '#shared/actions/index.ts'
import type { SiteCheck } from '#shared/model/apps/app.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isRetryDue, listCertifiedDomains } from '#shared/compose/certificateRetry.ts'

export interface CertificateRetrierDeps {
  /** Sends an HTTP request to the domain. The result also shows whether the domain points to this swarm. */
  readonly probe: (connectionId: string, service: Service, domain: string) => Promise<SiteCheck | undefined>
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

  async check(connectionId: string, service: Service, now = Date.now()): Promise<void> {
    if (!isRetryDue(service, { backsOff: true, now })) return
    for (const domain of listCertifiedDomains(service)) {
      const key = `${connectionId} ${domain}`
      if (this.#issued.has(key)) continue
      const { certificate, isCertificateMissing } =
        (await this.#deps.probe(connectionId, service, domain)) ?? {}
      if (certificate) this.#issued.add(key)
      const wasMissing = this.#pending.delete(key)
      if (!isCertificateMissing) continue
      if (wasMissing) {
        await this.#deps.run(connectionId, { kind: 'service.requestCertificate', service: service.name })
        return
      }
      this.#pending.add(key)
    }
  }
}
