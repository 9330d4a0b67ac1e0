// Requests an app's URL and, if the app does not respond, diagnoses why.
import type { LookupAddress } from 'node:dns'
import { stripVTControlCharacters } from 'node:util'
import { addressIn } from '../../../shared/apps/appAddress.ts'
import { AppError } from '../../../shared/errors.ts'
import type { App, SiteAnswer } from '../../../shared/model/app.ts'
import type { Service } from '../../../shared/model/service.ts'
import { isTooOldFor, isTraefik, settingsIn } from '../../../shared/apps/proxyService.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { readLogs } from '../../core/logs/logs.ts'
import { askSite, type Heard } from './askSite.ts'
import { portKey } from '../../core/proxy/proxy.ts'
import { isUnanswered, noClues, siteInWords, type Clues, type Site } from './siteInWords.ts'
import { listeningOn } from './watchPort.ts'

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
): Promise<SiteAnswer> {
  const site = siteOf(app, domain, state)
  const heard = await askSite(site.url.href, tools, signal)
  const clues = await cluesFor(heard, site, app, state, tools, signal)
  return siteInWords(heard, site, clues, Date.now())
}

function siteOf(app: App, domain: string | undefined, { services, nodes, tasks }: ClusterState): Site {
  const service = services.get(app.serviceId)
  const address = service === undefined ? null : addressIn(app.name, service.labels)
  if (app.url === null || (domain !== undefined && address?.domains.includes(domain) !== true))
    throw new AppError('engine.notFound', `${app.name} has no address ${domain ?? ''}`.trimEnd())
  const url = new URL(app.url)
  if (domain !== undefined) url.hostname = domain
  const all = [...nodes.values()]
  const traefik = service?.labels['traefik.enable'] === 'true' ? traefikIn(services) : undefined
  const runningOf = (id: string | undefined) =>
    [...tasks.values()].filter(({ serviceId, phase }) => serviceId === id && phase === 'running')
  const isRunning = new Set(runningOf(traefik?.id).map(({ nodeId }) => nodeId))
  const isMeshed = traefik?.ports.some(({ mode }) => mode === 'ingress') === true && isRunning.size > 0
  return {
    app: app.name,
    port: Number(service?.labels[portKey(app.name)] ?? app.port),
    url,
    isRunning: runningOf(app.serviceId).length > 0,
    nodes: all,
    proxy:
      traefik === undefined
        ? null
        : {
            name: traefik.name,
            places: all.filter(({ id, state }) => (isMeshed ? state === 'ready' : isRunning.has(id))),
            staging: settingsIn(traefik.labels)?.staging ?? false,
            isTooOld: all.some(
              ({ id, engineVersion }) => isRunning.has(id) && isTooOldFor(engineVersion, traefik.image),
            ),
          },
  }
}

const traefikIn = (services: ClusterState['services']): Service | undefined =>
  [...services.values()].find(({ image }) => isTraefik(image))

/** Runs only the checks needed to explain the probe result. A check that fails yields null. */
async function cluesFor(
  heard: Heard,
  { url, proxy }: Site,
  app: App,
  state: ClusterState,
  tools: CheckTools,
  signal: AbortSignal,
): Promise<Clues> {
  const known = async <T>(find: () => Promise<T>): Promise<T | null> => {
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
    return listeningOn(await tools.host(task.nodeId, signal), task.containerId, signal)
  }
  if (heard.kind === 'refused' && proxy === null) return { ...noClues, listeners: await known(listeners) }
  if (heard.kind !== 'answer' || proxy === null) return noClues
  const { code, certificate, isPlain404, address } = heard
  const [place] = proxy.places
  const isElsewhere = !proxy.places.some((each) => each.address === address)
  const isOurs = async (): Promise<boolean | null> => {
    if (!isElsewhere || certificate === null || place === undefined) return null
    const direct = await askSite(url.href, { at: place.address }, signal)
    return direct.kind === 'answer' ? direct.certificate?.fingerprint === certificate.fingerprint : null
  }
  const complaint = async (): Promise<string | null> => {
    const traefik = traefikIn(state.services)
    const isOpen = isPlain404 || (certificate !== null && !certificate.trusted)
    if (!isOpen || traefik === undefined) return null
    const wants = isPlain404 ? [`${app.name}@swarm`, `routerName=${app.name}`] : [url.hostname]
    return complaintOf(tools.engine, traefik.id, wants, signal)
  }
  return {
    isOurs: await known(isOurs),
    listeners: isUnanswered(code) ? await known(listeners) : null,
    complaint: await known(complaint),
  }
}

/** Finds the last error in Traefik's log that mentions one of the keywords. */
async function complaintOf(
  engine: CheckTools['engine'],
  id: string,
  about: readonly string[],
  signal: AbortSignal,
): Promise<string | null> {
  const query = { target: { kind: 'service' as const, id }, follow: false, tail: 500, since: '24h' }
  let last: string | null = null
  for await (const item of readLogs(engine, query, signal))
    if (item.kind === 'lines')
      for (const { text } of item.lines)
        if (about.some((word) => text.includes(word))) last = complaintIn(text) ?? last
  return last
}

/** Example: `ERR Unable to … error="…: acme: error: 400 :: urn:ietf:params:acme:error:dns :: no such name" …` */
export function complaintIn(coloured: string): string | null {
  const line = stripVTControlCharacters(coloured)
  if (!/\bERR\b|level"?[=:]"?error/.test(line)) return null
  const text = /\berror"?[=:]"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ?? line.replace(/^.*?\bERR\b\s*/, '')
  const plain = text.replaceAll('\\n', ' ').replaceAll('\\"', '"')
  const acme = /acme: error: \d+ :: (?:[A-Z]+ :: \S+ :: )?urn:ietf:params:acme:error:\w+ :: (.*?)\]?$/.exec(
    plain,
  )
  return acme === null ? `Traefik: ${plain}` : `Let’s Encrypt: ${acme[1] ?? plain}`
}
