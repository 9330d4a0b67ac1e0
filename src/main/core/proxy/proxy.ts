// How a swarm's Traefik leads domains to apps. Pure.
import {
  middlewareLabels,
  middlewareOf,
  routerOf,
  ruleOf,
  type AppAddress,
} from '../../../shared/apps/appAddress.ts'
import type { TraefikOptions } from './traefikOptions.ts'

export const noAddress: AppAddress = { domains: [], path: '', user: '', headers: {} }

/** How a swarm's Traefik is set up, as far as an app needs it. */
export interface Proxy {
  /** As its labels name it. */
  readonly provider: 'swarm' | 'docker'
  /** By which it reaches apps. */
  readonly network: string
  readonly entryPoint: string
  /** Answers http as well; null where that is left to whoever set Traefik up. */
  readonly plainEntryPoint: string | null
  /** Null where it has no way in by https. */
  readonly certificates: string | null
  /** Without these labels it passes over a service. */
  readonly constraints: Readonly<Record<string, string>>
  readonly retries: Retries
}

/** What Traefik asks another task for: requests that no task took, also those that a task ended in the middle of, or none. */
export type Retries = 'untaken' | 'unanswered' | 'none'

/** Retrying requests that were begun came with 3.7.0, and broke WebSockets until 3.7.8. */
export function retriesOf(image: string): Retries {
  const [, major = NaN, minor = NaN, patch = NaN] = (
    /traefik:v?(\d+)(?:\.(\d+))?(?:\.(\d+))?/.exec(image) ?? []
  ).map(Number)
  if (major === 3 && minor === 7 && patch < 8) return 'none'
  return major > 3 || (major === 3 && (minor > 7 || (minor === 7 && patch >= 8))) ? 'unanswered' : 'untaken'
}

/** The labels that an expression such as ``Label(`traefik.constraint-label`, `public`)`` asks for. */
function constraintsIn(expression: string): Record<string, string> {
  // One side of an `||` is enough.
  const [first = ''] = expression.split('||')
  const asked = first.matchAll(/(!?\s*)\bLabel\(\s*[`"']([^`"']+)[`"']\s*,\s*[`"']([^`"']*)[`"']\s*\)/g)
  return Object.fromEntries(
    [...asked].flatMap(([, not = '', key = '', value = '']) => (not.startsWith('!') ? [] : [[key, value]])),
  )
}

/** @param image of its service @returns null where it does not look for services of a swarm */
export function proxyOf(options: TraefikOptions, image = ''): Proxy | null {
  const find = (name: RegExp, value = /^/): string | undefined =>
    [...options].find(([key, found]) => name.test(key) && value.test(found))?.[0]
  const optionAt = (name: string): string | undefined =>
    [...options].find(([key]) => key.toLowerCase() === name)?.[1]
  const provider = (['swarm', 'docker'] as const).find(
    (each) => find(new RegExp(`^providers\\.${each}(?:\\.|$)`, 'i')) !== undefined,
  )
  if (provider === undefined) return null
  const entryAt = (port: string): string | undefined =>
    find(/^entrypoints\.[^.]+\.address$/i, new RegExp(`:${port}(?:/tcp)?$`))?.split('.')[1]
  const resolver = find(/^certificatesresolvers\./i)?.split('.')[1]
  const secure = entryAt('443')
  return {
    provider,
    network: optionAt(`providers.${provider}.network`) ?? '',
    entryPoint: secure ?? entryAt('80') ?? 'web',
    plainEntryPoint: null,
    certificates: secure === undefined ? null : (resolver ?? ''),
    constraints: constraintsIn(optionAt(`providers.${provider}.constraints`) ?? ''),
    retries: retriesOf(image),
  }
}

export interface Route {
  readonly address: AppAddress
  /** Who may look, as `htpasswd` writes it: `user:hash`; empty: everybody. */
  readonly login: string
  /** In the container. */
  readonly port: number
}

/** Of the label that names the port in the container. */
export const portKey = (app: string): string => `traefik.http.services.${app}.loadbalancer.server.port`

/** A task that stops is asked for a moment longer: Traefik then asks another one. */
const retryLabels = (app: string, retries: Retries): Record<string, string> =>
  retries === 'none'
    ? {}
    : {
        [`${middlewareOf(app)}-retry.retry.attempts`]: '5',
        [`${middlewareOf(app)}-retry.retry.initialinterval`]: '50ms',
        ...(retries === 'unanswered' ? { [`${middlewareOf(app)}-retry.retry.status`]: '502' } : {}),
      }

/** The labels by which Traefik leads requests to a service. @param others middlewares that somebody else added */
export function routeLabels(
  app: string,
  { address, login, port }: Route,
  proxy: Proxy,
  others: readonly string[] = [],
): Record<string, string> {
  const router = routerOf(app)
  const rule = ruleOf(address)
  const { provider, network, entryPoint, plainEntryPoint, certificates, constraints, retries } = proxy
  const { labels, names } = middlewareLabels(app, address, login)
  // Last: what an earlier one refuses is not asked again.
  const all = [...others, ...names, ...(retries === 'none' ? [] : [`${app}-retry`])]
  const through = (name: string): Record<string, string> =>
    all.length === 0 ? {} : { [`${name}.middlewares`]: all.join(',') }
  return {
    'traefik.enable': 'true',
    ...constraints,
    [`${router}.rule`]: rule,
    [`${router}.entrypoints`]: entryPoint,
    ...through(router),
    ...(certificates === null ? {} : { [`${router}.tls`]: 'true' }),
    ...(certificates ? { [`${router}.tls.certresolver`]: certificates } : {}),
    ...(plainEntryPoint === null
      ? {}
      : {
          [`${router}-http.rule`]: rule,
          [`${router}-http.entrypoints`]: plainEntryPoint,
          ...through(`${router}-http`),
        }),
    ...labels,
    ...retryLabels(app, retries),
    [portKey(app)]: String(port),
    ...(network === '' ? {} : { [`traefik.${provider}.network`]: network }),
  }
}

const written = ['rule', 'entrypoints', 'middlewares', 'tls', 'tls.certresolver']
const isOwnMiddleware = (app: string, name: string): boolean =>
  ['login', 'headers', 'retry'].some((kind) => name === `${app}-${kind}`)

/** A service's labels without those that `routeLabels` writes, and the middlewares among them that somebody else added. */
export function withoutRoute(
  app: string,
  labels: Readonly<Record<string, string>>,
): { readonly labels: Record<string, string>; readonly others: readonly string[] } {
  const router = routerOf(app)
  const own = new Set([
    'traefik.enable',
    'traefik.swarm.network',
    'traefik.docker.network',
    portKey(app),
    ...written.flatMap((part) => [`${router}.${part}`, `${router}-http.${part}`]),
  ])
  const isOwn = (key: string): boolean =>
    own.has(key) ||
    (key.startsWith(`${middlewareOf(app)}-`) &&
      isOwnMiddleware(app, key.slice('traefik.http.middlewares.'.length).split('.')[0] ?? ''))
  return {
    labels: Object.fromEntries(Object.entries(labels).filter(([key]) => !isOwn(key))),
    others: (labels[`${router}.middlewares`] ?? '')
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== '' && !isOwnMiddleware(app, name)),
  }
}
