// The addresses of a Compose project's services.
import { z } from 'zod'
import { addressFields, addressPassword, basicAuthKey, portKey, readAddress } from '../apps/appAddress.ts'
import { proxySettings } from '../model/apps/proxy.ts'

/** Marks a service whose Traefik labels Swarmdeck wrote. Its value is the list of domains, with commas. */
export const DOMAINS_LABEL = 'swarmdeck.domains'

/** An omitted field keeps its value. An empty list of domains removes the address. */
export const addressChange = z
  .object({
    ...addressFields,
    /** Required for a new `user`. Only its hash is stored. */
    password: addressPassword,
    /** The container port. By default, it comes from the service's `ports`, `expose` or image. */
    port: z.number().int().min(1).max(65_535),
  })
  .partial()

/** By the service's name in the file. Other services keep their addresses. */
export const domainChanges = z.record(z.string().max(255), addressChange)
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
  const router = toRouterName(service)
  if (domains === undefined) return null
  const login = labels[basicAuthKey(router)] ?? ''
  return { ...readAddress(router, labels), domains, login, port: Number(labels[portKey(router)]) || 0 }
}

/** Prefers a port other than SSH, SMTP, DNS or HTTPS. */
export const pickHttpPort = (ports: readonly number[]): number | undefined =>
  ports.find((port) => ![22, 25, 53, 443].includes(port)) ?? ports[0]
