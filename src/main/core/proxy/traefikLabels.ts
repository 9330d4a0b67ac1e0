// Builds the Traefik labels that route domains to apps.
import {
  middlewareLabels,
  middlewareLabelPrefix,
  portKey,
  routerLabelPrefix,
  toRouterRule,
  type AppAddress,
} from '#shared/apps/appAddress.ts'
import { DOMAINS_LABEL } from '#shared/compose/projectDomains.ts'
import type { TraefikOptions } from '#shared/network/traefikOptions.ts'

/** The parts of the Traefik configuration that affect an app's labels. */
export interface Proxy {
  /** The provider name used in label keys. */
  readonly provider: 'swarm' | 'docker'
  /** The network that Traefik uses to reach apps. */
  readonly network: string
  readonly entryPoint: string
  /** An additional HTTP entry point. Null if Swarmdeck does not manage this Traefik. */
  readonly plainEntryPoint: string | null
  /**
   * The name of the certificate resolver. Empty if no resolver is configured. Null if Traefik has no HTTPS
   * entry point.
   */
  readonly certificates: string | null
  /** The labels that a service must have for Traefik to route to it. */
  readonly constraints: Readonly<Record<string, string>>
  readonly retries: RetryMode
}

/**
 * Which requests Traefik retries:
 * - `untaken`: requests that could not connect to a task.
 * - `unanswered`: the same, plus requests whose connection broke before the response arrived.
 * - `none`: no requests.
 */
export type RetryMode = 'untaken' | 'unanswered' | 'none'

/**
 * Chooses the retry mode from the Traefik version. Traefik 3.7 added retries for interrupted requests. In
 * 3.7.0 to 3.7.7, retries break WebSockets, so Swarmdeck turns off all retries for those versions. The tag
 * `v3.7` counts as the newest patch release.
 */
export function getRetryMode(image: string): RetryMode {
  const [, major = NaN, minor = NaN, patch = NaN] = (
    /traefik:v?(\d+)(?:\.(\d+))?(?:\.(\d+))?/.exec(image) ?? []
  ).map(Number)
  if (major === 3 && minor === 7 && patch < 8) return 'none'
  return major > 3 || (major === 3 && minor >= 7) ? 'unanswered' : 'untaken'
}

/**
 * Returns the labels required by a Traefik constraint expression, such as
 * ``Label(`traefik.constraint-label`, `public`)``.
 */
function parseConstraints(expression: string): Record<string, string> {
  // Use the first alternative of an `||` expression, since only one has to match.
  const [first = ''] = expression.split('||')
  const matches = first.matchAll(/(!?\s*)\bLabel\(\s*[`"']([^`"']+)[`"']\s*,\s*[`"']([^`"']*)[`"']\s*\)/g)
  return Object.fromEntries(
    [...matches].flatMap(([, not = '', key = '', value = '']) => (not.startsWith('!') ? [] : [[key, value]])),
  )
}

/**
 * @param image the Traefik image
 * @returns null if no Swarm or Docker provider is configured
 */
export function parseProxyConfig(options: TraefikOptions, image = ''): Proxy | null {
  const find = (name: RegExp, value = /^/): string | undefined =>
    [...options].find(([key, found]) => name.test(key) && value.test(found))?.[0]
  const getOption = (name: string): string | undefined =>
    [...options].find(([key]) => key.toLowerCase() === name)?.[1]
  const provider = (['swarm', 'docker'] as const).find(
    (each) => find(new RegExp(`^providers\\.${each}(?:\\.|$)`, 'i')) !== undefined,
  )
  if (provider === undefined) return null
  const findEntryPoint = (port: string): string | undefined =>
    find(/^entrypoints\.[^.]+\.address$/i, new RegExp(`:${port}(?:/tcp)?$`))?.split('.')[1]
  const resolver = find(/^certificatesresolvers\./i)?.split('.')[1]
  const httpsEntryPoint = findEntryPoint('443')
  return {
    provider,
    network: getOption(`providers.${provider}.network`) ?? '',
    entryPoint: httpsEntryPoint ?? findEntryPoint('80') ?? 'web',
    plainEntryPoint: null,
    certificates: httpsEntryPoint === undefined ? null : (resolver ?? ''),
    constraints: parseConstraints(getOption(`providers.${provider}.constraints`) ?? ''),
    retries: getRetryMode(image),
  }
}

export interface Route {
  readonly address: AppAddress
  /** Basic auth credentials in htpasswd format (`user:hash`). Empty for a public route. */
  readonly login: string
  /** The container port. */
  readonly port: number
  /** By default, Traefik uses the length of the rule. */
  readonly priority?: number | undefined
}

/** Traefik briefly keeps sending requests to a task that is stopping. A retry sends them to another task. */
const retryLabels = (app: string, retries: RetryMode): Record<string, string> =>
  retries === 'none'
    ? {}
    : {
        [`${middlewareLabelPrefix(app)}-retry.retry.attempts`]: '5',
        [`${middlewareLabelPrefix(app)}-retry.retry.initialinterval`]: '50ms',
        ...(retries === 'unanswered' ? { [`${middlewareLabelPrefix(app)}-retry.retry.status`]: '502' } : {}),
      }

/** @param others middlewares that were added outside Swarmdeck */
export function routeLabels(
  app: string,
  { address, login, port, priority }: Route,
  proxy: Proxy,
  others: readonly string[] = [],
): Record<string, string> {
  const router = routerLabelPrefix(app)
  const rule = toRouterRule(address)
  const { provider, network, entryPoint, plainEntryPoint, certificates, constraints, retries } = proxy
  const { labels, names } = middlewareLabels(app, address, login, others)
  // Retry comes last, so that requests rejected by another middleware are not retried.
  const middlewareNames = [...names, ...(retries === 'none' ? [] : [`${app}-retry`])]
  const routerLabels = (name: string, entryPoints: string): Record<string, string> => ({
    [`${name}.rule`]: rule,
    [`${name}.entrypoints`]: entryPoints,
    ...(middlewareNames.length > 0 && { [`${name}.middlewares`]: middlewareNames.join(',') }),
    ...(priority !== undefined && { [`${name}.priority`]: String(priority) }),
  })
  return {
    'traefik.enable': 'true',
    ...constraints,
    ...routerLabels(router, entryPoint),
    ...(certificates === null ? {} : { [`${router}.tls`]: 'true' }),
    ...(certificates ? { [`${router}.tls.certresolver`]: certificates } : {}),
    ...(plainEntryPoint !== null && routerLabels(`${router}-http`, plainEntryPoint)),
    ...labels,
    ...retryLabels(app, retries),
    [portKey(app)]: String(port),
    ...(network === '' ? {} : { [`traefik.${provider}.network`]: network }),
  }
}

const MANAGED_ROUTER_KEYS = ['rule', 'entrypoints', 'middlewares', 'tls', 'tls.certresolver']
const isManagedMiddleware = (app: string, name: string): boolean =>
  ['login', 'headers', 'to-first-domain', 'retry'].some((kind) => name === `${app}-${kind}`)

/**
 * Removes the labels that `routeLabels` writes. In the result, `others` lists the middlewares that Swarmdeck
 * did not add.
 */
export function withoutRoute(
  app: string,
  labels: Readonly<Record<string, string>>,
): { readonly labels: Record<string, string>; readonly others: readonly string[] } {
  const router = routerLabelPrefix(app)
  // Only a project gets a priority from Swarmdeck. An app's is the user's own.
  const routerKeys = [...MANAGED_ROUTER_KEYS, ...(DOMAINS_LABEL in labels ? ['priority'] : [])]
  const managedKeys = new Set([
    'traefik.enable',
    'traefik.swarm.network',
    'traefik.docker.network',
    portKey(app),
    ...routerKeys.flatMap((part) => [`${router}.${part}`, `${router}-http.${part}`]),
  ])
  const isManaged = (key: string): boolean =>
    managedKeys.has(key) ||
    (key.startsWith(`${middlewareLabelPrefix(app)}-`) &&
      isManagedMiddleware(app, key.slice('traefik.http.middlewares.'.length).split('.')[0] ?? ''))
  return {
    labels: Object.fromEntries(Object.entries(labels).filter(([key]) => !isManaged(key))),
    others: (labels[`${router}.middlewares`] ?? '')
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== '' && !isManagedMiddleware(app, name)),
  }
}
