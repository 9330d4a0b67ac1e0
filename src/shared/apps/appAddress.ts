// Converts between the address of an app or a project's service, and the Traefik labels on the service.
import { z } from 'zod'
import { domainName } from '../model/apps/proxy.ts'

const headerValue = z
  .string()
  .max(4000)
  .regex(/^[^\0\r\n]*$/, 'A header value must be a single line.')

/** The fields of an address, without defaults. */
export const addressFields = {
  /** Links to the app use the first domain. If the list is empty, Traefik does not route to the app. */
  domains: z
    .array(domainName.min(1, 'Enter a domain, such as shop.example.com.'))
    .max(20, 'A service can have at most 20 domains.'),
  /** A path prefix. Empty matches all requests. */
  path: z
    .string()
    .trim()
    .max(500)
    .regex(/^(?:\/[^\s`]*)?$/, 'The path must start with a slash (/).'),
  /** The username for HTTP basic authentication. If empty, the app is public. */
  user: z
    .string()
    .trim()
    .max(100)
    .regex(/^[^\s:,]*$/, 'A user name cannot contain spaces, colons or commas.'),
  /** HTTP headers that Traefik adds to every response. */
  headers: z.record(
    z.string().regex(/^[A-Za-z0-9-]+$/, 'Use only letters, digits and hyphens in a header name.'),
    headerValue,
  ),
  /** If true, the other domains redirect to the first. */
  redirect: z.boolean(),
}
/** bcrypt reads at most 72 bytes. */
export const addressPassword = z.string().max(72, 'A password can have at most 72 characters.')

export const appAddress = z.object({
  domains: addressFields.domains,
  path: addressFields.path.default(''),
  user: addressFields.user.default(''),
  headers: addressFields.headers.default({}),
  redirect: addressFields.redirect.default(false),
})
export type AppAddress = z.infer<typeof appAddress>
export const noAddress: AppAddress = { domains: [], path: '', user: '', headers: {}, redirect: false }

export const routerLabelPrefix = (app: string): string => `traefik.http.routers.${app}`
export const middlewareLabelPrefix = (app: string): string => `traefik.http.middlewares.${app}`
/** The key of the label that holds the container port. */
export const portKey = (app: string): string => `traefik.http.services.${app}.loadbalancer.server.port`
export const basicAuthKey = (app: string): string => `${middlewareLabelPrefix(app)}-login.basicauth.users`
const headerKey = (app: string): string =>
  `${middlewareLabelPrefix(app)}-headers.headers.customresponseheaders.`
const redirectKey = (app: string): string => `${middlewareLabelPrefix(app)}-to-first-domain.redirectregex.`

export function toRouterRule({ domains, path }: Pick<AppAddress, 'domains' | 'path'>): string {
  const hosts = domains.map((domain) => `Host(\`${domain}\`)`).join(' || ')
  if (path === '' || path === '/') return hosts
  return `${domains.length > 1 ? `(${hosts})` : hosts} && PathPrefix(\`${path}\`)`
}

/** The redirect is temporary, because browsers would keep a permanent one after the domains change. */
const redirectLabels = (app: string, [first, ...others]: readonly string[]): Record<string, string> => ({
  [`${redirectKey(app)}regex`]: `(?i)^(https?)://(?:${others.join('|').replaceAll('.', '[.]')})([:/].*)`,
  [`${redirectKey(app)}replacement`]: `\${1}://${first}\${2}`,
})

/**
 * @param credentials `user:hash` in htpasswd format, or empty for no basic auth
 * @param others middlewares that were added outside Swarmdeck
 * @returns the middleware labels, and the middleware names to add to the app's Traefik routers
 */
export function middlewareLabels(
  app: string,
  { domains, headers, redirect }: AppAddress,
  credentials: string,
  others: readonly string[],
): { readonly labels: Record<string, string>; readonly names: string[] } {
  const headerLabels = Object.entries(headers).map(([name, value]): [string, string] => [
    `${headerKey(app)}${name}`,
    value,
  ])
  const redirects = redirect && domains.length > 1
  return {
    labels: {
      ...(redirects && redirectLabels(app, domains)),
      ...(credentials === '' ? {} : { [basicAuthKey(app)]: credentials }),
      ...Object.fromEntries(headerLabels),
    },
    names: [
      // The redirect comes first, so that it keeps the path and visitors sign in only once.
      ...(redirects ? [`${app}-to-first-domain`] : []),
      ...others,
      ...(credentials === '' ? [] : [`${app}-login`]),
      ...(headerLabels.length === 0 ? [] : [`${app}-headers`]),
    ],
  }
}

/** The network that Traefik uses to reach a service, or null if Traefik does not route to the service. */
export const getProxyNetwork = (labels: Readonly<Record<string, string>>): string | null =>
  labels['traefik.enable'] === 'true'
    ? (labels['traefik.swarm.network'] ?? labels['traefik.docker.network'] ?? null)
    : null

export function readAddress(app: string, labels: Readonly<Record<string, string>>): AppAddress {
  const rule = labels[`${routerLabelPrefix(app)}.rule`] ?? ''
  const prefix = headerKey(app)
  const headers = Object.entries(labels).flatMap(([key, value]): [string, string][] =>
    key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
  )
  return {
    domains: [...rule.matchAll(/Host\(`([^`]+)`\)/g)].map(([, domain = '']) => domain),
    path: /PathPrefix\(`([^`]+)`\)/.exec(rule)?.[1] ?? '',
    user: (labels[basicAuthKey(app)] ?? '').split(':')[0] ?? '',
    headers: Object.fromEntries(headers),
    redirect: `${redirectKey(app)}regex` in labels,
  }
}

/** Returns null if Traefik does not route to the app, or if its router rule was not generated by Swarmdeck. */
export function readAppAddress(app: string, labels: Readonly<Record<string, string>>): AppAddress | null {
  const address = readAddress(app, labels)
  const isGenerated = labels[`${routerLabelPrefix(app)}.rule`] === toRouterRule(address)
  return address.domains.length > 0 && isGenerated ? address : null
}

/** Each domain with the path, such as `example.com/api`. */
export const listAddresses = ({ domains, path }: Pick<AppAddress, 'domains' | 'path'>): string[] =>
  domains.map((domain) => (path === '/' ? domain : domain + path))
