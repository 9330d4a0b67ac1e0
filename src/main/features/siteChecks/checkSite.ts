// Requests a service's URL and, if the site does not respond, diagnoses why.
import { stripVTControlCharacters } from 'node:util'
import { readAppAddress } from '#shared/apps/appAddress.ts'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { App, SiteCheck } from '#shared/model/apps/app.ts'
import { DOMAINS_LABEL } from '#shared/compose/projectDomains.ts'
import { isTooOldFor, readProxySettings } from '#shared/network/proxyService.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readLogs } from '#core/logs/readLogs.ts'
import { IPV6_WARNING } from './checkIpv6.ts'
import { hasResponded, isWorking, type ProbeResult } from './probeSite.ts'
import {
  awaitsDnsChallenge,
  isGatewayError,
  noDiagnostics,
  diagnoseSite,
  type Diagnostics,
  type Site,
} from './diagnoseSite.ts'
import { readListeners } from '#core/hosts/containerListeners.ts'
import { findProxyOf } from '#shared/network/findProxyOf.ts'
import { listSites, type ServiceSite } from './listSites.ts'
import { trackCertificate, type CertificateStatus, type CertifiedSite } from './lostCertificate.ts'
import { findRunningNodes } from '#core/state/findRunningNodes.ts'
import { getPublicAddress, hasAddress, pickPublicNode } from './nodeAddress.ts'
import { isAnsweredByProxy, readRouterOptions } from './routerOptions.ts'

export interface CheckTools {
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly host: (nodeId: string, signal: AbortSignal) => Promise<Host>
  /**
   * Sends a request to the site. If `at` is set, it connects to that address instead of resolving the
   * hostname.
   */
  readonly probe: (site: ServiceSite, signal: AbortSignal, at?: string) => Promise<ProbeResult>
  readonly failsOverIpv6?: (site: ServiceSite, signal: AbortSignal) => Promise<boolean>
}

export interface SiteHistory {
  /** The IP address at which the site last worked, or `UNRESOLVED`. */
  readonly workingAddress: string | null
  /** Lists the sites that have worked before. They show whether the whole proxy has failed. */
  readonly listKnownSites: () => readonly ServiceSite[]
}

export const NO_HISTORY: SiteHistory = { workingAddress: null, listKnownSites: () => [] }

/** Stands for the address of a site that works on Traefik's node, but whose name has never resolved. */
const UNRESOLVED = 'unresolved'

export interface SiteResponse extends CertificateStatus {
  readonly probe: ProbeResult
  /** The new value for `SiteHistory.workingAddress`. */
  readonly workingAddress: string | null
  /** True if the name has never resolved, so that the request went directly to Traefik's node. */
  readonly isUnresolved: boolean
}

export interface SiteResult extends SiteResponse {
  readonly check: SiteCheck
}

interface CheckedSite extends CertifiedSite {
  /** The container port, if the site is an app. */
  readonly appPort?: number
}

const DIAGNOSTICS_TIMEOUT_MS = 10_000
const MAX_OTHER_SITES = 3

export async function requestSite(
  target: CertifiedSite,
  state: ClusterState,
  tools: CheckTools,
  signal: AbortSignal,
  lastAddress: string | null,
): Promise<SiteResponse> {
  let probe = await tools.probe(target, signal)
  // The name may exist only in the visitors' network.
  const isUnresolved =
    probe.kind === 'noRecord' && (lastAddress ?? UNRESOLVED) === UNRESOLVED && target.proxy !== undefined
  if (isUnresolved) {
    const { proxy } = describeSite(target, state)
    const node = pickPublicNode(proxy?.nodes ?? [])
    const direct = node && (await tools.probe(target, signal, getPublicAddress(node) ?? node.address))
    if (direct !== undefined && (hasResponded(direct) || direct.kind === 'stalled')) probe = direct
  }
  const address = isWorking(probe) && 'address' in probe ? probe.address : null
  const workingAddress = address !== null && isUnresolved ? UNRESOLVED : (address ?? lastAddress)
  return { probe, workingAddress, isUnresolved, ...trackCertificate(probe, target, state) }
}

/**
 * Sends a request to the site and diagnoses any problem.
 * @param history omitted for a check that the user requests. Other checks skip diagnostics for a working site.
 */
export async function checkSite(
  target: CheckedSite,
  state: ClusterState,
  tools: CheckTools,
  signal: AbortSignal,
  history?: SiteHistory,
): Promise<SiteResult> {
  const result: SiteResponse =
    history === undefined
      ? { probe: await tools.probe(target, signal), workingAddress: null, isUnresolved: false }
      : await requestSite(target, state, tools, signal, history.workingAddress)
  const { probe, workingAddress, isUnresolved } = result
  const response = probe.kind === 'answer' ? probe : null
  const works = history !== undefined && isWorking(probe)
  // If the site works while the Traefik service is stopped, another proxy must be serving the site. Ignore
  // Traefik in that case.
  const proxy = works && target.proxy?.running === 0 ? undefined : target.proxy
  const site = {
    ...describeSite({ ...target, proxy }, state),
    workingAddress,
    isUnresolved,
    hasLostCertificate: result.certificateLoss === 'lost',
    isAnsweredByProxy: isAnsweredByProxy(probe, target, state),
  }
  const limit = withTimeout(signal, DIAGNOSTICS_TIMEOUT_MS)
  const [diagnostics, isProxyBroken] =
    works && !awaitsDnsChallenge(probe, site)
      ? [noDiagnostics, false]
      : await Promise.all([
          collectDiagnostics(probe, site, target, state, tools, limit),
          history !== undefined &&
            workingAddress !== null &&
            failsForAllSites(probe, target, history, (other) =>
              requestSite(other, state, tools, limit, null),
            ),
        ])
  signal.throwIfAborted()
  // Background checks skip the certificate comparison if the site's certificate is trusted. A CDN serves its
  // own certificate, and the mismatch would raise a false "DNS points elsewhere" alert.
  const mayBeCdn = history !== undefined && response?.certificate?.trusted === true
  const check = diagnoseSite(
    probe,
    site,
    { ...diagnostics, isProxyBroken, ...(mayBeCdn && { matchesOurCertificate: null }) },
    Date.now(),
  )
  const lacksIpv6 =
    works && check.status === 'ok' && (await tools.failsOverIpv6?.(target, signal).catch(() => false))
  const { names, fingerprint } = response?.certificate ?? {}
  return {
    ...result,
    check: {
      ...check,
      certificate: check.certificate && { ...check.certificate, names, fingerprint },
      ...(lacksIpv6 && IPV6_WARNING),
      ...(response && { code: response.code, responseMs: response.responseMs }),
    },
  }
}

/** The mistakes that a change to Traefik's own settings causes for every service at once. */
const PROXY_PROBLEMS: readonly unknown[] = [undefined, 'notEnabled', 'unknownEntryPoint', 'network']

/** Whether the other services behind the same proxy have lost their routes in the same way. */
async function failsForAllSites(
  probe: ProbeResult,
  { service, proxy, problem }: ServiceSite,
  { listKnownSites }: SiteHistory,
  request: (site: ServiceSite) => Promise<SiteResponse>,
): Promise<boolean> {
  const hasNoRoute = (result: ProbeResult): boolean =>
    problem === undefined ? result.kind === 'answer' && result.isPlain404 : !isWorking(result)
  if (proxy === undefined || !PROXY_PROBLEMS.includes(problem?.kind) || !hasNoRoute(probe)) return false
  const others = listKnownSites().filter(
    (other) => other.proxy?.id === proxy.id && other.service.id !== service.id && other.service.running > 0,
  )
  if (problem !== undefined && others.some((other) => other.problem === undefined)) return false
  const similar = others.filter((other) => other.problem?.kind === problem?.kind)
  const sample = [...new Map(similar.map((other) => [other.service.id, other])).values()].slice(
    0,
    MAX_OTHER_SITES,
  )
  const responses = await Promise.all(sample.map(request)).catch(() => [])
  return responses.length > 0 && responses.every((each) => hasNoRoute(each.probe))
}

/**
 * @param domain one of the app's domains. If undefined, the app's main URL is used.
 * @throws AppError `engine.notFound` if the app has no URL or does not use `domain`
 */
export function findAppSite(app: App, domain: string | undefined, state: ClusterState): CheckedSite {
  const { services } = state
  const service = services.get(app.serviceId)
  const domains = readAppAddress(app.name, service?.labels ?? {})?.domains ?? []
  if (service === undefined || app.url === null || (domain !== undefined && !domains.includes(domain)))
    throw new AppError(
      'engine.notFound',
      `${app.name} has no URL${domain ? ` with the domain ${domain}` : ''}`,
    )
  const url = new URL(app.url)
  if (domain !== undefined) url.hostname = domain
  const isRouted = service.labels['traefik.enable'] === 'true'
  const proxy = isRouted ? findProxyOf(service, services) : undefined
  const route = listSites(state).find(
    (each) =>
      each.service === service && each.router === app.name && new URL(each.url).hostname === url.hostname,
  )
  if (route !== undefined) url.port = new URL(route.url).port
  return {
    url: url.href,
    query: '',
    router: isRouted ? app.name : null,
    service,
    proxy,
    problem: route?.problem,
    appPort: app.port,
  }
}

function describeSite(target: CheckedSite, { nodes, tasks }: ClusterState): Site {
  const { url, router, service, proxy: traefik, problem, appPort } = target
  const all = [...nodes.values()].map((node) => ({ ...node, sshAddress: node.access?.address }))
  const traefikNodeIds = findRunningNodes(tasks, traefik?.id)
  // Traefik is reachable on every node if its ports use the routing mesh. Assume the same if Traefik's tasks
  // are not loaded yet, which can happen in a large swarm.
  const isOnAnyNode =
    traefik !== undefined &&
    traefik.running > 0 &&
    (traefikNodeIds.size === 0 || traefik.ports.some(({ mode }) => mode === 'ingress'))
  const { port, portLabel, hasNoResolver } = readRouterOptions(target)
  return {
    app: service.name,
    port: Number(port ?? appPort) || null,
    portLabel: readAppRecord(service.labels) === null ? portLabel : undefined,
    isProject: DOMAINS_LABEL in service.labels,
    url: new URL(url),
    problem,
    hasNoResolver,
    hasHealthCheck: service.healthCheckMs > 0,
    source: router !== null ? 'route' : appPort === undefined ? 'label' : undefined,
    isRunning: service.running > 0,
    isCrashing: service.crashLoop !== null && service.crashLoop.replicas >= service.desired,
    isStarting: service.health === 'starting',
    nodes: all,
    proxy:
      traefik === undefined
        ? null
        : {
            name: traefik.name,
            nodes: all.filter(({ id, state }) => (isOnAnyNode ? state === 'ready' : traefikNodeIds.has(id))),
            staging: readProxySettings(traefik.labels)?.staging ?? false,
            ignoresServices: traefik.traefik?.provider === null,
            dnsProvider: traefik.traefik?.dnsProvider,
            isTooOld: all.some(
              ({ id, engineVersion }) => traefikNodeIds.has(id) && isTooOldFor(engineVersion, traefik.image),
            ),
          },
  }
}

/**
 * Runs only the checks that are needed to explain the probe result. If a check throws, its result is null.
 */
async function collectDiagnostics(
  probe: ProbeResult,
  { url, proxy, source, workingAddress, problem }: Site,
  target: ServiceSite,
  state: ClusterState,
  tools: CheckTools,
  signal: AbortSignal,
): Promise<Diagnostics> {
  const tryOrNull = <T>(find: () => Promise<T>): Promise<T | null> => find().catch(() => null)
  const listeners = async () => {
    const task = [...state.tasks.values()].find(
      ({ serviceId, phase }) => serviceId === target.service.id && phase === 'running',
    )
    if (!task?.nodeId || !task.containerId) return null
    return readListeners(await tools.host(task.nodeId, signal), task.containerId, signal)
  }
  if (probe.kind === 'refused' && source === undefined)
    return { ...noDiagnostics, listeners: await tryOrNull(listeners) }
  if (probe.kind !== 'answer' || proxy === null || problem !== undefined) return noDiagnostics
  const { code, certificate, isPlain404, address } = probe
  const traefikNode = pickPublicNode(proxy.nodes)
  const isOtherAddress = address !== workingAddress && !proxy.nodes.some((each) => hasAddress(each, address))
  const matchesTraefikCertificate = async (): Promise<boolean | null> => {
    if (!isOtherAddress || certificate === null || traefikNode === undefined) return null
    const direct = await tools.probe(target, signal, getPublicAddress(traefikNode) ?? traefikNode.address)
    return direct.kind === 'answer' ? direct.certificate?.fingerprint === certificate.fingerprint : null
  }
  const traefikError = async (): Promise<string | null> => {
    const { proxy: traefik, router } = target
    const isUnexplained =
      isPlain404 || (certificate !== null && (!certificate.trusted || proxy.dnsProvider !== undefined))
    if (!isUnexplained || traefik === undefined) return null
    const keywords = isPlain404 ? [`=${router}@`, `"${router}@`, `routername=${router} `] : [url.hostname]
    return findTraefikError(tools.engine, traefik.id, keywords, signal)
  }
  return {
    matchesOurCertificate: await tryOrNull(matchesTraefikCertificate),
    listeners: isGatewayError(code) ? await tryOrNull(listeners) : null,
    traefikError: await tryOrNull(traefikError),
  }
}

/** Finds the last error in Traefik's log that mentions one of the keywords. */
async function findTraefikError(
  engine: CheckTools['engine'],
  id: string,
  keywords: readonly string[],
  signal: AbortSignal,
): Promise<string | null> {
  const query = { target: { kind: 'service' as const, id }, follow: false, tail: 500, since: '24h' }
  let last: string | null = null
  // An earlier task may have had other settings, such as a wrong token.
  let running: readonly string[] = []
  for await (const item of readLogs(engine, query, signal))
    if (item.kind === 'tasks')
      running = item.tasks.flatMap((task) => (task.phase === 'running' ? task.id : []))
    else if (item.kind === 'lines')
      for (const { text, taskId } of item.lines) {
        if (!running.includes(taskId)) continue
        const line = `${stripVTControlCharacters(text).toLowerCase()} `
        if (keywords.some((word) => line.includes(word))) last = parseTraefikError(text) ?? last
      }
  return last
}

/**
 * Extracts the error message from a Traefik log line. Returns null if the line is not an error. Example line:
 * `ERR Unable to … error="…: acme: error: 400 :: urn:ietf:params:acme:error:dns :: no such name" …`
 */
export function parseTraefikError(rawLine: string): string | null {
  const line = stripVTControlCharacters(rawLine)
  if (!/\bERR\b|level"?[=:]"?error/.test(line)) return null
  const text = /\berror"?[=:]"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ?? line.replace(/^.*?\bERR\b\s*/, '')
  const plain = text.replaceAll('\\n', ' ').replaceAll('\\"', '"')
  const acme = /acme: error: \d+ :: (?:[A-Z]+ :: \S+ :: )?urn:ietf:params:acme:error:\w+ :: (.*?)\]?$/.exec(
    plain,
  )
  return acme === null ? `Traefik: ${plain}` : `Let’s Encrypt: ${acme[1] ?? plain}`
}
