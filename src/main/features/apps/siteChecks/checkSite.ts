// Requests a service's URL and, if the site does not respond, diagnoses why.
import { stripVTControlCharacters } from 'node:util'
import { readAppAddress, routerLabelPrefix } from '../../../../shared/apps/appAddress.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { App, SiteCheck } from '../../../../shared/model/app.ts'
import { isTooOldFor, readProxySettings } from '../../../../shared/apps/proxyService.ts'
import { findSiteTargets } from '../../../../shared/network/siteCheckUrls.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { Host } from '../../../core/hosts/host.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { readLogs } from '../../../core/logs/readLogs.ts'
import { isWorking, type ProbeResult } from './probeSite.ts'
import { portKey } from '../../../core/proxy/traefikLabels.ts'
import { isGatewayError, noDiagnostics, diagnoseSite, type Diagnostics, type Site } from './diagnoseSite.ts'
import { readListeners } from '../watchPort.ts'
import { findProxyOf, type ServiceSite } from './listSites.ts'
import { findRunningNodes } from '../../../core/state/findRunningNodes.ts'
import { getPublicAddress, hasAddress, pickPublicNode } from './nodeAddress.ts'

export interface CheckTools {
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly host: (nodeId: string, signal: AbortSignal) => Promise<Host>
  /** Returns the IP addresses that Swarmdeck uses for SSH, by node ID. */
  readonly sshAddresses: () => Promise<ReadonlyMap<string, string>>
  /**
   * Sends a request to the site. If `at` is set, it connects to that address instead of resolving the
   * hostname.
   */
  readonly probe: (site: ServiceSite, signal: AbortSignal, at?: string) => Promise<ProbeResult>
}

export interface SiteHistory {
  /** The IP address at which the site last worked. */
  readonly workingAddress: string | null
}

export interface SiteResult {
  readonly probe: ProbeResult
  readonly check: SiteCheck
}

interface CheckedSite extends ServiceSite {
  /** The container port, if the site is an app. */
  readonly appPort?: number
}

const DIAGNOSTICS_TIMEOUT_MS = 10_000

/**
 * Sends a request to the site and diagnoses any problem.
 * @param history the address at which the site last worked. Set only for background checks, which skip
 * diagnostics for a working site.
 */
export async function checkSite(
  target: CheckedSite,
  state: ClusterState,
  tools: CheckTools,
  signal: AbortSignal,
  history?: SiteHistory,
): Promise<SiteResult> {
  const probe = await tools.probe(target, signal)
  const response = probe.kind === 'answer' ? probe : null
  const works = history !== undefined && isWorking(probe)
  // If the site works while the Traefik service is stopped, another proxy must be serving the site. Ignore
  // Traefik in that case.
  const proxy = works && target.proxy?.running === 0 ? undefined : target.proxy
  const isKnownAddress =
    works || [...state.nodes.values()].some(({ address }) => address === response?.address)
  const sshAddresses = isKnownAddress ? null : await tools.sshAddresses().catch(() => null)
  const site = {
    ...describeSite({ ...target, proxy }, state, sshAddresses),
    workingAddress: (works ? response?.address : history?.workingAddress) ?? null,
  }
  const limit = AbortSignal.any([signal, AbortSignal.timeout(DIAGNOSTICS_TIMEOUT_MS)])
  const diagnostics = works
    ? noDiagnostics
    : await collectDiagnostics(probe, site, target, state, tools, limit)
  signal.throwIfAborted()
  // Background checks skip the certificate comparison if the site's certificate is trusted. A CDN serves its
  // own certificate, and the mismatch would raise a false "DNS points elsewhere" alert.
  const mayBeCdn = history !== undefined && response?.certificate?.trusted === true
  const check = diagnoseSite(
    probe,
    site,
    mayBeCdn ? { ...diagnostics, matchesOurCertificate: null } : diagnostics,
    Date.now(),
  )
  return {
    probe,
    check: { ...check, ...(response && { code: response.code, responseMs: response.responseMs }) },
  }
}

/**
 * @param domain one of the app's domains. If undefined, the app's main URL is used.
 * @throws AppError `engine.notFound` if the app has no URL or does not use `domain`
 */
export function findAppSite(app: App, domain: string | undefined, { services }: ClusterState): CheckedSite {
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
  const route = findSiteTargets(service, proxy).find(
    (each) => each.router === app.name && new URL(each.url).hostname === url.hostname,
  )
  if (route !== undefined) url.port = new URL(route.url).port
  return { url: url.href, query: '', router: isRouted ? app.name : null, service, proxy, appPort: app.port }
}

function describeSite(
  { url, router, service, proxy: traefik, appPort }: CheckedSite,
  { nodes, tasks }: ClusterState,
  sshAddresses: ReadonlyMap<string, string> | null,
): Site {
  const all = [...nodes.values()].map((node) => ({ ...node, sshAddress: sshAddresses?.get(node.id) }))
  const traefikNodeIds = findRunningNodes(tasks, traefik?.id)
  // Traefik is reachable on every node if its ports use the routing mesh. Assume the same if Traefik's tasks
  // are not loaded yet, which can happen in a large swarm.
  const isOnAnyNode =
    traefik !== undefined &&
    traefik.running > 0 &&
    (traefikNodeIds.size === 0 || traefik.ports.some(({ mode }) => mode === 'ingress'))
  const port =
    router === null
      ? undefined
      : service.labels[portKey(service.labels[`${routerLabelPrefix(router)}.service`] ?? router)]
  return {
    app: service.name,
    port: Number(port ?? appPort) || null,
    url: new URL(url),
    source: router !== null ? 'route' : appPort === undefined ? 'label' : undefined,
    isRunning: service.running > 0,
    isStarting: service.health === 'starting',
    nodes: all,
    proxy:
      traefik === undefined
        ? null
        : {
            name: traefik.name,
            nodes: all.filter(({ id, state }) => (isOnAnyNode ? state === 'ready' : traefikNodeIds.has(id))),
            staging: readProxySettings(traefik.labels)?.staging ?? false,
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
  { url, proxy, source, workingAddress }: Site,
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
  if (probe.kind !== 'answer' || proxy === null) return noDiagnostics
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
    const isUnexplained = isPlain404 || (certificate !== null && !certificate.trusted)
    if (!isUnexplained || traefik === undefined) return null
    const keywords = isPlain404 ? [`${router}@swarm`, `routerName=${router}`] : [url.hostname]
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
  for await (const item of readLogs(engine, query, signal))
    if (item.kind === 'lines')
      for (const { text } of item.lines)
        if (keywords.some((word) => text.includes(word))) last = parseTraefikError(text) ?? last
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
