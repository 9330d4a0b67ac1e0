// Finds the URLs of a service in its labels. Anyone who can deploy can set labels, so the URLs are untrusted.
import { readProxySettings } from './proxyService.ts'
import type { Service } from '../model/swarm/service.ts'
import { findRoutePort, type ProxyPorts } from './traefikRouterPort.ts'
import { findRuleAddresses, MAX_RULE_LENGTH } from './traefikRule.ts'

/** A service label that lists additional URLs to monitor. The value `false` turns off all its URL checks. */
export const CHECK_LABEL = 'swarmdeck.check'
const MAX_URL_LENGTH = 2000

type Labeled = Pick<Service, 'name' | 'labels'>

export interface SiteTarget {
  /** Safe to show: has no credentials and no query string. Empty if the URL is invalid. */
  readonly url: string
  /** The query string. It is sent with the request but never shown, because it may contain a token. */
  readonly query: string
  /** The name of the Traefik router. Null if the URL comes only from the `swarmdeck.check` label. */
  readonly router: string | null
  /** True if Traefik's published port could not be determined. `url` then assumes port 80 or 443. */
  readonly isPortUnknown?: boolean
  /** True if a plain GET of `url` may not match the Traefik rule. */
  readonly isConditional?: boolean
}

export const isCheckDisabled = ({ labels }: Labeled): boolean =>
  /^(?:false|off)$/i.test(labels[CHECK_LABEL]?.trim() ?? '')

export const mayHaveSites = ({
  labels,
  hasContainerRouters,
}: Pick<Service, 'labels' | 'hasContainerRouters'>): boolean =>
  hasContainerRouters === true ||
  Object.keys(labels).some((key) => key === CHECK_LABEL || key.startsWith('traefik.'))

export function findSiteTargets(service: Labeled, proxy?: Labeled & ProxyPorts): SiteTarget[] {
  const routes = findRoutes(service, proxy)
  const targets = new Map(routes.map((route) => [route.url, route]))
  const label = isCheckDisabled(service) ? '' : (service.labels[CHECK_LABEL] ?? '')
  for (const text of label.split(/,?\s+|,(?=\w+:\/\/)/)) {
    if (text === '' || text === 'true') continue
    const parsed = parseUrl(text)
    // A URL in the label can override a Traefik route that has the same host and path. This lets the user
    // correct the port, for example behind a load balancer.
    const route = routes.find(({ url }) => hostAndPath(url) === hostAndPath(parsed.url))
    const isOverride =
      route !== undefined &&
      (route.url === parsed.url || route.isPortUnknown === true || new URL(route.url).port !== '')
    if (isOverride && targets.get(route.url) === route) targets.delete(route.url)
    for (const { url, isConditional } of targets.values())
      if (isConditional === true && hostOf(url) === hostOf(parsed.url)) targets.delete(url)
    targets.set(parsed.url, { ...parsed, router: isOverride ? route.router : null })
  }
  return [...targets.values()]
}

export const hostAndPath = (url: string): string => url.replace(/^\w+:\/\/([^/:]+)(?::\d+)?/, '$1')
const hostOf = (url: string): string => hostAndPath(url).replace(/\/.*/, '')

function parseUrl(text: string): Omit<SiteTarget, 'router'> {
  const url = text.length <= MAX_URL_LENGTH && URL.canParse(text) ? new URL(text) : null
  if (url === null || !/^https?:$/.test(url.protocol) || !/^(?:\w[\w.-]*|\[.+\])$/.test(url.hostname))
    return { url: '', query: '' }
  return { url: url.origin + (url.pathname === '/' ? '' : url.pathname), query: url.search }
}

/** Returns a URL for each host and path in the service's Traefik rules. HTTPS wins if both schemes are routed. */
export function findRoutes({ name, labels }: Labeled, proxy?: Labeled & ProxyPorts): SiteTarget[] {
  const managed = proxy === undefined ? null : readProxySettings(proxy.labels)
  const enable = labels['traefik.enable']?.toLowerCase()
  if (enable === 'false' || (managed !== null && enable !== 'true')) return []
  // Traefik ignores the case of option names.
  const options = new Map(Object.entries(labels).map(([key, value]) => [key.toLowerCase(), value]))
  const keys = [...options.keys()]
  const routes = new Map<string, SiteTarget>()
  const addRoute = (
    address: string,
    router: string,
    { hasTls, port }: ReturnType<typeof findRoutePort>,
    isConditional = false,
  ) => {
    const existing = routes.get(address)
    const isSkipped = existing?.isPortUnknown === true || existing?.isConditional === true
    const isBetter = port !== null && (isConditional ? hasTls && isSkipped : hasTls || isSkipped)
    if (existing !== undefined && !isBetter) return
    const withPort = port === null ? address : address.replace(/^[^/]+/, (host) => `${host}:${port}`)
    routes.set(address, {
      ...parseUrl(`${hasTls ? 'https' : 'http'}://${withPort}`),
      router,
      ...(port === null && { isPortUnknown: true }),
      ...(isConditional && { isConditional }),
    })
  }
  for (const [key, rule] of options) {
    const [, prefix, router] = /^(traefik\.http\.routers\.([^.]+))\.rule$/.exec(key) ?? []
    if (router === undefined || rule.length > MAX_RULE_LENGTH) continue
    const entryPoints = options.get(`${prefix}.entrypoints`)
    const routerHasTls =
      keys.some((each) => each.startsWith(`${prefix}.tls`) && options.get(each) !== 'false') ||
      (entryPoints === undefined && managed !== null)
    for (const { host, path, isConditional } of findRuleAddresses(rule))
      addRoute(host + path, router, findRoutePort(entryPoints, routerHasTls, proxy), isConditional)
  }
  if (managed?.domain && !keys.some((key) => /^traefik\.(?:tcp\.|udp\.|.*\.rule$)/.test(key))) {
    // The service has no routing rule, so Traefik's default rule applies. That rule uses the service name as
    // the subdomain.
    const router = name.replaceAll(/[^a-z\d]+/gi, '-')
    addRoute(`${router}.${managed.domain}`, router, findRoutePort(undefined, true, proxy))
  }
  return [...routes.values()].filter(({ url }) => url !== '')
}
