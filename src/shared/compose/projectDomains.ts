// The domains of a Compose project's services.
import { z } from 'zod'
import { appAddress, portKey } from '../apps/appAddress.ts'
import { proxySettings } from '../model/apps/proxy.ts'

/** Marks a service whose Traefik labels Swarmdeck wrote. Its value is the list of domains, with commas. */
export const DOMAINS_LABEL = 'swarmdeck.domains'

/** By the service's name in the file. An empty list removes its domains, and other services keep theirs. */
export const domainChanges = z.record(
  z.string().max(255),
  z.object({
    domains: appAddress.shape.domains,
    /** The container port. By default, it comes from the service's `ports`, `expose` or image. */
    port: z.number().int().min(1).max(65_535).optional(),
  }),
)
export type DomainChanges = z.infer<typeof domainChanges>

export const domainOptions = z.object({
  /** Later deploys and rollbacks keep the domains. */
  domains: domainChanges.optional(),
  /** The account for Let’s Encrypt. If a domain needs Traefik and the swarm has none, the deploy sets it up. */
  email: proxySettings.shape.email.optional(),
})
export type DomainOptions = z.infer<typeof domainOptions>

/** Traefik separates the parts of a label with dots. */
export const toRouterName = (service: string): string => service.replaceAll('.', '-')

/** Returns null if the service has no domain from Swarmdeck. */
export function readRoute(service: string, labels: Readonly<Record<string, string>>) {
  const domains = labels[DOMAINS_LABEL]?.split(',')
  return domains ? { domains, port: Number(labels[portKey(toRouterName(service))]) || 0 } : null
}

/** Prefers a port other than SSH, SMTP, DNS or HTTPS. */
export const pickHttpPort = (ports: readonly number[]): number | undefined =>
  ports.find((port) => ![22, 25, 53, 443].includes(port)) ?? ports[0]
