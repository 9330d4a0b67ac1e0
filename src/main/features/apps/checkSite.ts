// Requests an app's URL and, if the app does not respond, diagnoses why.
import type { LookupAddress } from 'node:dns'
import { stripVTControlCharacters } from 'node:util'
import { readAppAddress } from '../../../shared/apps/appAddress.ts'
import { AppError } from '../../../shared/errors.ts'
import type { App, SiteCheck } from '../../../shared/model/app.ts'
import type { Service } from '../../../shared/model/service.ts'
import { isTooOldFor, isTraefik, readProxySettings } from '../../../shared/apps/proxyService.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { readLogs } from '../../core/logs/logs.ts'
import { probeSite, type ProbeResult } from './probeSite.ts'
import { portKey } from '../../core/proxy/proxy.ts'
import { isGatewayError, noDiagnostics, diagnoseSite, type Diagnostics, type Site } from './diagnoseSite.ts'
import { readListeners } from './watchPort.ts'

export interface CheckTools {
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly host: (nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly resolve?: (host: string) => Promise<LookupAddress>
}

/**
 * Throws `engine.notFound` if the app has no such address.
 * @param domain one of the app's domains; defaults to its first address
 */
export async function checkSite(
  app: App,
  domain: string | undefined,
  state: ClusterState,
  tools: CheckTools,
  signal: AbortSignal,
): Promise<SiteCheck> {
  const site = siteOf(app, domain, state)
  const probe = await probeSite(site.url.href, tools, signal)
  const diagnostics = await collectDiagnostics(probe, site, app, state, tools, signal)
  return diagnoseSite(probe, site, diagnostics, Date.now())
}

function siteOf(app: App, domain: string | undefined, { services, nodes, tasks }: ClusterState): Site {
  const service = services.get(app.serviceId)
  const address = service === undefined ? null : readAppAddress(app.name, service.labels)
  if (app.url === null || (domain !== undefined && address?.domains.includes(domain) !== true))
    throw new AppError('engine.notFound', `${app.name} has no address ${domain ?? ''}`.trimEnd())
  const url = new URL(app.url)
  if (domain !== undefined) url.hostname = domain
  const all = [...nodes.values()]
  const traefik = service?.labels['traefik.enable'] === 'true' ? findTraefik(services) : undefined
  const runningTasksOf = (id: string | undefined) =>
    [...tasks.values()].filter(({ serviceId, phase }) => serviceId === id && phase === 'running')
  const traefikNodeIds = new Set(runningTasksOf(traefik?.id).map(({ nodeId }) => nodeId))
  const usesRoutingMesh =
    traefik?.ports.some(({ mode }) => mode === 'ingress') === true && traefikNodeIds.size > 0
  return {
    app: app.name,
    port: Number(service?.labels[portKey(app.name)] ?? app.port),
    url,
    isRunning: runningTasksOf(app.serviceId).length > 0,
    nodes: all,
    proxy:
      traefik === undefined
        ? null
        : {
            name: traefik.name,
            nodes: all.filter(({ id, state }) =>
              usesRoutingMesh ? state === 'ready' : traefikNodeIds.has(id),
            ),
            staging: readProxySettings(traefik.labels)?.staging ?? false,
            isTooOld: all.some(
              ({ id, engineVersion }) => traefikNodeIds.has(id) && isTooOldFor(engineVersion, traefik.image),
            ),
          },
  }
}

const findTraefik = (services: ClusterState['services']): Service | undefined =>
  [...services.values()].find(({ image }) => isTraefik(image))

/** Runs only the checks needed to explain the probe result. A check that fails yields null. */
async function collectDiagnostics(
  probe: ProbeResult,
  { url, proxy }: Site,
  app: App,
  state: ClusterState,
  tools: CheckTools,
  signal: AbortSignal,
): Promise<Diagnostics> {
  const tryOrNull = async <T>(find: () => Promise<T>): Promise<T | null> => {
    try {
      return await find()
    } catch {
      signal.throwIfAborted()
      return null
    }
  }
  const listeners = async () => {
    const task = [...state.tasks.values()].find(
      ({ serviceId, phase }) => serviceId === app.serviceId && phase === 'running',
    )
    if (!task?.nodeId || !task.containerId) return null
    return readListeners(await tools.host(task.nodeId, signal), task.containerId, signal)
  }
  if (probe.kind === 'refused' && proxy === null)
    return { ...noDiagnostics, listeners: await tryOrNull(listeners) }
  if (probe.kind !== 'answer' || proxy === null) return noDiagnostics
  const { code, certificate, isPlain404, address } = probe
  const [traefikNode] = proxy.nodes
  const isOtherAddress = !proxy.nodes.some((each) => each.address === address)
  const matchesTraefikCertificate = async (): Promise<boolean | null> => {
    if (!isOtherAddress || certificate === null || traefikNode === undefined) return null
    const direct = await probeSite(url.href, { at: traefikNode.address }, signal)
    return direct.kind === 'answer' ? direct.certificate?.fingerprint === certificate.fingerprint : null
  }
  const traefikError = async (): Promise<string | null> => {
    const traefik = findTraefik(state.services)
    const isUnexplained = isPlain404 || (certificate !== null && !certificate.trusted)
    if (!isUnexplained || traefik === undefined) return null
    const keywords = isPlain404 ? [`${app.name}@swarm`, `routerName=${app.name}`] : [url.hostname]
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

/** Example: `ERR Unable to … error="…: acme: error: 400 :: urn:ietf:params:acme:error:dns :: no such name" …` */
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
