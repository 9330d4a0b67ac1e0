// Converts between an app's address and the Traefik labels on its service.
import { z } from 'zod'
import { domainName } from '../model/proxy.ts'

const headerValue = z
  .string()
  .max(4000)
  .regex(/^[^\0\r\n]*$/, 'A header value must be a single line.')

export const appAddress = z.object({
  /** Links to the app use the first domain. If the list is empty, Traefik does not route to the app. */
  domains: z.array(domainName.min(1, 'Enter a domain, such as shop.example.com.')).max(20),
  /** A path prefix. Empty matches all requests. */
  path: z
    .string()
    .trim()
    .max(500)
    .regex(/^(?:\/[^\s`]*)?$/, 'The path must start with /.')
    .default(''),
  /** The basic auth user. Empty makes the app public. */
  user: z
    .string()
    .trim()
    .max(100)
    .regex(/^[^\s:,]*$/, 'A user name cannot contain spaces, colons or commas.')
    .default(''),
  /** Added to every response. */
  headers: z
    .record(
      z.string().regex(/^[A-Za-z0-9-]+$/, 'Use only letters, digits and hyphens in a header name.'),
      headerValue,
    )
    .default({}),
})
export type AppAddress = z.infer<typeof appAddress>

export const routerLabelPrefix = (app: string): string => `traefik.http.routers.${app}`
export const middlewareLabelPrefix = (app: string): string => `traefik.http.middlewares.${app}`
export const basicAuthKey = (app: string): string => `${middlewareLabelPrefix(app)}-login.basicauth.users`
const headerKey = (app: string): string =>
  `${middlewareLabelPrefix(app)}-headers.headers.customresponseheaders.`

export function toRouterRule({ domains, path }: Pick<AppAddress, 'domains' | 'path'>): string {
  const hosts = domains.map((domain) => `Host(\`${domain}\`)`).join(' || ')
  if (path === '' || path === '/') return hosts
  return `${domains.length > 1 ? `(${hosts})` : hosts} && PathPrefix(\`${path}\`)`
}

/**
 * @param credentials `user:hash` in htpasswd format, or empty for no basic auth
 * @returns the labels, and the middleware names for routers to list
 */
export function middlewareLabels(
  app: string,
  { headers }: Pick<AppAddress, 'headers'>,
  credentials: string,
): { readonly labels: Record<string, string>; readonly names: string[] } {
  const added = Object.entries(headers).map(([name, value]): [string, string] => [
    `${headerKey(app)}${name}`,
    value,
  ])
  return {
    labels: {
      ...(credentials === '' ? {} : { [basicAuthKey(app)]: credentials }),
      ...Object.fromEntries(added),
    },
    names: [
      ...(credentials === '' ? [] : [`${app}-login`]),
      ...(added.length === 0 ? [] : [`${app}-headers`]),
    ],
  }
}

/** The network that Traefik uses to reach a service, or null if Traefik does not route to the service. */
export const getProxyNetwork = (labels: Readonly<Record<string, string>>): string | null =>
  labels['traefik.enable'] === 'true'
    ? (labels['traefik.swarm.network'] ?? labels['traefik.docker.network'] ?? null)
    : null

/** Returns null if Traefik does not route to the app, or if the rule was written by hand. */
export function readAppAddress(app: string, labels: Readonly<Record<string, string>>): AppAddress | null {
  const rule = labels[`${routerLabelPrefix(app)}.rule`] ?? ''
  const domains = [...rule.matchAll(/Host\(`([^`]+)`\)/g)].map(([, domain = '']) => domain)
  const path = /PathPrefix\(`([^`]+)`\)/.exec(rule)?.[1] ?? ''
  if (domains.length === 0 || rule !== toRouterRule({ domains, path })) return null
  const prefix = headerKey(app)
  const headers = Object.entries(labels).flatMap(([key, value]): [string, string][] =>
    key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
  )
  const user = (labels[basicAuthKey(app)] ?? '').split(':')[0] ?? ''
  return { domains, path, user, headers: Object.fromEntries(headers) }
}
