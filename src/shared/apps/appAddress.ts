// Where an app answers behind Traefik, as labels of its service. Pure.
import { z } from 'zod'
import { domainName } from '../model/proxy.ts'

const headerValue = z
  .string()
  .max(4000)
  .regex(/^[^\0\r\n]*$/, 'A header has one line.')

export const appAddress = z.object({
  /** Links lead to the first; none: Traefik does not route to it. */
  domains: z.array(domainName.min(1, 'Enter a domain, as in shop.example.com.')).max(20),
  /** Only requests beneath it; empty: all. */
  path: z
    .string()
    .trim()
    .max(500)
    .regex(/^(?:\/[^\s`]*)?$/, 'A path begins with /.')
    .default(''),
  /** Who may look at it, by a password; empty: everybody. */
  user: z
    .string()
    .trim()
    .max(100)
    .regex(/^[^\s:,]*$/, 'A user name holds no spaces, colons and commas.')
    .default(''),
  /** Added to each answer. */
  headers: z
    .record(
      z.string().regex(/^[A-Za-z0-9-]+$/, 'A header’s name holds letters, digits and - only.'),
      headerValue,
    )
    .default({}),
})
export type AppAddress = z.infer<typeof appAddress>

export const routerOf = (app: string): string => `traefik.http.routers.${app}`
export const middlewareOf = (app: string): string => `traefik.http.middlewares.${app}`
export const loginKey = (app: string): string => `${middlewareOf(app)}-login.basicauth.users`
const headerKey = (app: string): string => `${middlewareOf(app)}-headers.headers.customresponseheaders.`

/** The rule by which Traefik knows its requests. */
export function ruleOf({ domains, path }: Pick<AppAddress, 'domains' | 'path'>): string {
  const hosts = domains.map((domain) => `Host(\`${domain}\`)`).join(' || ')
  if (path === '' || path === '/') return hosts
  return `${domains.length > 1 ? `(${hosts})` : hosts} && PathPrefix(\`${path}\`)`
}

/** @param login as `htpasswd` writes it, `user:hash`; empty: none @returns with the names that routers list */
export function middlewareLabels(
  app: string,
  { headers }: Pick<AppAddress, 'headers'>,
  login: string,
): { readonly labels: Record<string, string>; readonly names: string[] } {
  const added = Object.entries(headers).map(([name, value]): [string, string] => [
    `${headerKey(app)}${name}`,
    value,
  ])
  return {
    labels: { ...(login === '' ? {} : { [loginKey(app)]: login }), ...Object.fromEntries(added) },
    names: [...(login === '' ? [] : [`${app}-login`]), ...(added.length === 0 ? [] : [`${app}-headers`])],
  }
}

/** Name of the network by which Traefik reaches a service; null where it does not route to it. */
export const networkOfProxy = (labels: Readonly<Record<string, string>>): string | null =>
  labels['traefik.enable'] === 'true'
    ? (labels['traefik.swarm.network'] ?? labels['traefik.docker.network'] ?? null)
    : null

/** Null where Traefik does not route to it, or by a rule that was written by hand. */
export function addressIn(app: string, labels: Readonly<Record<string, string>>): AppAddress | null {
  const rule = labels[`${routerOf(app)}.rule`] ?? ''
  const domains = [...rule.matchAll(/Host\(`([^`]+)`\)/g)].map(([, domain = '']) => domain)
  const path = /PathPrefix\(`([^`]+)`\)/.exec(rule)?.[1] ?? ''
  if (domains.length === 0 || rule !== ruleOf({ domains, path })) return null
  const begin = headerKey(app)
  const headers = Object.entries(labels).flatMap(([key, value]): [string, string][] =>
    key.startsWith(begin) ? [[key.slice(begin.length), value]] : [],
  )
  const user = (labels[loginKey(app)] ?? '').split(':')[0] ?? ''
  return { domains, path, user, headers: Object.fromEntries(headers) }
}
