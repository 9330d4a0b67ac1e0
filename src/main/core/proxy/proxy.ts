// Builds the Traefik labels that route domains to apps.
import {
  middlewareLabels,
  middlewareOf,
  routerOf,
  ruleOf,
  type AppAddress,
} from '../../../shared/apps/appAddress.ts'
import type { TraefikOptions } from './traefikOptions.ts'

export const noAddress: AppAddress = { domains: [], path: '', user: '', headers: {} }

/** The parts of the Traefik configuration that affect an app's labels. */
export interface Proxy {
  /** The provider name used in label keys. */
  readonly provider: 'swarm' | 'docker'
  /** The network that Traefik uses to reach apps. */
  readonly network: string
  readonly entryPoint: string
  /** An additional HTTP entry point. Null if Swarmdeck does not manage this Traefik. */
  readonly plainEntryPoint: string | null
  /** The certificate resolver. Empty if there is none, and null if there is no HTTPS entry point. */
  readonly certificates: string | null
  /** Traefik ignores services without these labels. */
  readonly constraints: Readonly<Record<string, string>>
  readonly retries: Retries
}

/** Which requests Traefik retries on another task. `untaken`: failed connections. `unanswered`: also interrupted requests. */
export type Retries = 'untaken' | 'unanswered' | 'none'

/** Traefik 3.7.0 added retries for interrupted requests, which broke WebSockets until 3.7.8. */
export function retriesOf(image: string): Retries {
  const [, major = NaN, minor = NaN, patch = NaN] = (
    /traefik:v?(\d+)(?:\.(\d+))?(?:\.(\d+))?/.exec(image) ?? []
  ).map(Number)
  if (major === 3 && minor === 7 && patch < 8) return 'none'
  return major > 3 || (major === 3 && (minor > 7 || (minor === 7 && patch >= 8))) ? 'unanswered' : 'untaken'
}

/** The labels that an expression such as ``Label(`traefik.constraint-label`, `public`)`` requires. */
function constraintsIn(expression: string): Record<string, string> {
  // One side of an `||` is enough.
  const [first = ''] = expression.split('||')
  const asked = first.matchAll(/(!?\s*)\bLabel\(\s*[`"']([^`"']+)[`"']\s*,\s*[`"']([^`"']*)[`"']\s*\)/g)
  return Object.fromEntries(
    [...asked].flatMap(([, not = '', key = '', value = '']) => (not.startsWith('!') ? [] : [[key, value]])),
  )
}

/** @param image the Traefik image @returns null if no Swarm or Docker provider is configured */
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
  /** Basic auth credentials in htpasswd format (`user:hash`). Empty for a public route. */
  readonly login: string
  /** The container port. */
  readonly port: number
}

/** The key of the label that holds the container port. */
export const portKey = (app: string): string => `traefik.http.services.${app}.loadbalancer.server.port`

/** Traefik briefly keeps sending requests to a stopping task. Retries pass them to another task. */
const retryLabels = (app: string, retries: Retries): Record<string, string> =>
  retries === 'none'
    ? {}
    : {
        [`${middlewareOf(app)}-retry.retry.attempts`]: '5',
        [`${middlewareOf(app)}-retry.retry.initialinterval`]: '50ms',
        ...(retries === 'unanswered' ? { [`${middlewareOf(app)}-retry.retry.status`]: '502' } : {}),
      }

/** @param others middlewares that were added outside Swarmdeck */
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
  // Retry comes last, so that requests rejected by another middleware are not retried.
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

/** Removes the labels that `routeLabels` writes. `others` lists the middlewares that were added outside Swarmdeck. */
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
