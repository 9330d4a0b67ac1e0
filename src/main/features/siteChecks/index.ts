// Checks websites in the background, after deploys and on request.
import { z } from 'zod'
import type { Caller, Handlers } from '#shared/contract/index.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { AppError } from '#shared/errors.ts'
import type { App, SiteCheck } from '#shared/model/apps/app.ts'
import { isLive } from '#shared/model/connection.ts'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { shouldRollBack, type GuardedDeploy } from '#core/actions/siteCheckAfterDeploy.ts'
import type { ActionTools, GetTools } from '#core/actions/actionTools.ts'
import { getMonitorMs } from '#core/actions/watchServiceUpdate.ts'
import type { Core } from '#core/core.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { readRefreshDelayMs } from '#core/proxy/findProxy.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { rawService } from '#core/state/read/rawService.ts'
import { listRawServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { storedDocument } from '#core/store/database.ts'
import { readVersion } from '#core/docker/api/system.ts'
import { requestCertificate } from '../services/index.ts'
import type { DeployView } from './affectedSites.ts'
import { checkSite, findAppSite, NO_HISTORY } from './checkSite.ts'
import { withNewDomains } from './checkNewDomains.ts'
import { createCheckTools } from './siteCheckTransport.ts'
import { guardDeploy, REQUEST_TIMEOUT_MS, type DeployGuardDeps } from './checkSitesAfterDeploy.ts'
import { findCrash } from './findCrash.ts'
import { isRequested, listSites, selectProjectSites, type ListedSite } from './listSites.ts'
import { certificateHistory } from './lostCertificate.ts'
import { prepareRollback } from './prepareRollback.ts'
import { CHECK_INTERVAL_MS, POLLS_PER_INTERVAL, SiteMonitor } from './siteMonitor.ts'
import { createSiteUptime } from './siteUptime.ts'

export { probeSite } from './probeSite.ts'
export { probeThroughSsh } from './probeThroughSsh.ts'

const CHECKS_OFF = 'Site checks are off'

export type CheckApp = ReturnType<typeof createSiteChecksFeature>['checkApp']
export type CheckDomain = ReturnType<typeof createSiteChecksFeature>['checkDomain']

/** @param getTools null in a process that deploys nothing */
export function createSiteChecksFeature(core: Core, getTools: GetTools | null) {
  const { deps, store, clusters, work } = core
  const intervalMs = deps.siteChecks?.intervalMs ?? CHECK_INTERVAL_MS
  const usesNetwork = deps.siteChecks !== undefined && deps.env['SWARMDECK_SITE_CHECKS'] !== 'off'
  const disabled = storedDocument(store.database, 'clusters without site checks', z.array(z.string()))
  const isAllowed = (id: string): boolean => usesNetwork || clusters.connection(id).demo
  const isEnabled = (id: string): boolean => isAllowed(id) && disabled.read()?.includes(id) !== true
  const stateOf = (id: string) => clusters.get(id).feed.state
  const monitors = new Map<string, SiteMonitor>()
  const uptime = createSiteUptime(core)

  function sitesOf(id: string, state = stateOf(id)): ListedSite[] {
    const sites = listSites(state)
    return sites.length === 0 || isEnabled(id)
      ? sites
      : sites.map((site) => ({ ...site, skipped: CHECKS_OFF }))
  }

  async function isReachable(id: string, signal: AbortSignal): Promise<boolean> {
    if (deps.isOnline?.() === false && !clusters.connection(id).demo) return false
    // Test the connection with a real request, because the cached connection state takes a while to reflect a
    // network failure.
    await readVersion(await clusters.engine(id, signal), signal, {
      about: 'the Docker version',
      noTimeout: true,
    })
    return true
  }

  async function readDeployView(
    id: string,
    references: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<DeployView> {
    const findIds = ({ services }: ClusterState): string[] =>
      [...services.values()].flatMap((each) =>
        references.has(each.id) || references.has(each.name) ? each.id : [],
      )
    const cached =
      findIds(stateOf(id)).length < references.size
        ? await clusters.get(id).feed.current(signal)
        : stateOf(id)
    const ids = new Set(findIds(cached))
    const raw =
      ids.size === 0 ? [] : await listRawServices(await clusters.engine(id, signal), [...ids], signal)
    const services = raw.map((each) => normalizeService(each))
    const others = [...cached.services.values()].filter((each) => !ids.has(each.id))
    // The deployed services come first, so that the limit of checks per cluster never skips them.
    const state = { ...cached, services: new Map([...services, ...others].map((each) => [each.id, each])) }
    const monitorMs = new Map(
      raw.map((each) => rawService.parse(each)).map(({ ID, Spec }) => [ID, getMonitorMs(Spec)]),
    )
    return { state, services, sites: sitesOf(id, state), monitorMs }
  }

  function monitorOf(id: string): SiteMonitor {
    const monitor =
      monitors.get(id) ??
      new SiteMonitor({
        intervalMs,
        workingAddresses: storedDocument(
          store.database,
          `working sites of ${id}`,
          z.record(z.string(), z.string()),
        ),
        certificates: storedDocument(
          store.database,
          `site certificates of ${id}`,
          z.record(z.string(), certificateHistory),
        ),
        check: (site, history, signal) =>
          checkSite(site, stateOf(id), createCheckTools(core, id), signal, history),
        isReachable: (signal) => isReachable(id, signal),
        onInterval: (site, interval) => uptime.add(id, site, interval),
      })
    monitors.set(id, monitor)
    return monitor
  }

  /**
   * Starts the site checks that are due, then publishes the current results. It does not wait for the checks,
   * so a slow site does not delay the results of other sites.
   */
  function refresh(id: string): MonitoredSite[] {
    const monitor = monitorOf(id)
    const sites = sitesOf(id)
    if (isLive(stateOf(id))) void monitor.poll(sites, work.signal)
    const results = sites.map((site) => monitor.describe(site))
    clusters.setSites(id, results)
    return results
  }

  async function guardSites(
    connection: ActionTools['connection'],
    caller: Caller,
    deploy: GuardedDeploy,
    signal: AbortSignal,
  ) {
    const { id } = connection
    // Skip the demo cluster, because its sites are simulated and a deploy cannot break them.
    if (!isEnabled(id) || clusters.connection(id).demo) return undefined
    const { feed } = clusters.get(id)
    const { newDomains = [], repeatedDomains = [], unchanged = [] } = deploy
    const state = feed.state.synced ? feed.state : await feed.synced(signal)
    if (newDomains.length === 0 && !sitesOf(id, state).some(isRequested)) return undefined
    const references = new Set(deploy.services)
    const tools = createCheckTools(core, id)
    const { engine, host } = tools
    const cluster = { engine, state: () => stateOf(id), history: () => feed }
    const refreshDelays = new Map<string, Promise<number>>()
    const guardDeps: DeployGuardDeps = {
      tools,
      unchanged,
      isRepair: deploy.isRepair === true,
      readView: (stop) => readDeployView(id, references, stop),
      readRefreshDelayMs: (proxy) => {
        const key = `${proxy.id} ${proxy.version}`
        const stop = withTimeout(work.signal, REQUEST_TIMEOUT_MS)
        const delay =
          refreshDelays.get(key) ?? readRefreshDelayMs(engine, proxy, stateOf(id), { nodeHost: host }, stop)
        refreshDelays.set(key, delay)
        return delay
      },
      findCrash: (services, stop) =>
        findCrash(
          services.filter((each) => !unchanged.includes(each.id)),
          cluster,
          stop,
        ),
      isReachable: (stop) => isReachable(id, stop),
      isExpectedUp: (site) => monitorOf(id).isExpectedUp(site),
      onLeftBroken: (site) => monitors.get(id)?.expectFailure(site),
      prepareRollback:
        getTools && shouldRollBack(deploy, caller)
          ? (services) => prepareRollback(services, cluster, getTools(connection, caller), signal)
          : null,
    }
    return withNewDomains(await guardDeploy(guardDeps, signal), newDomains, {
      ...guardDeps,
      repeatedDomains,
      requestCertificate: async ({ id: service }, stop) =>
        requestCertificate(await engine(stop), service, stop),
    })
  }

  const handlers: Handlers['sites'] = {
    ...uptime.handlers,
    list: async ({ connectionId }, { signal }) => {
      const { feed } = clusters.get(connectionId)
      if (!isLive(feed.state)) await feed.synced(signal)
      return refresh(connectionId)
    },
    check: async ({ connectionId, stack }, { signal }) => {
      const state = await clusters.get(connectionId).feed.synced(signal)
      const tools = createCheckTools(core, connectionId)
      return Promise.all(
        selectProjectSites(sitesOf(connectionId, state), stack).map(async (site) => {
          const target = monitorOf(connectionId).withCertificateHistory(site)
          const { check } = await checkSite(target, state, tools, signal, NO_HISTORY)
          return { ...check, url: site.url }
        }),
      )
    },
    settings: async ({ connectionId }) => ({ enabled: isEnabled(clusters.connection(connectionId).id) }),
    configure: async ({ connectionId, enabled }) => {
      const { id } = clusters.connection(connectionId)
      if (enabled && !isAllowed(id))
        throw new AppError('input.invalid', 'Site checks are off for all clusters.', {
          hint: 'Start Swarmdeck without SWARMDECK_SITE_CHECKS=off.',
        })
      const others = (disabled.read() ?? []).filter((each) => each !== id)
      disabled.write(enabled ? others : [...others, id])
      if (clusters.snapshot(id)?.synced === true) refresh(id)
      return { enabled }
    },
  }

  return {
    handlers: { sites: handlers },
    tools: ({ id, name }: ActionTools['connection'], caller: Caller) => ({
      guardSites: (deploy: GuardedDeploy, signal: AbortSignal) =>
        guardSites({ id, name }, caller, deploy, signal),
    }),
    /** Checks one of an app's addresses now. Throws AppError `engine.notFound` if the app has no such address. */
    checkApp: async (
      id: string,
      app: App,
      domain: string | undefined,
      signal: AbortSignal,
    ): Promise<SiteCheck> => {
      const state = await clusters.get(id).feed.synced(signal)
      const site = findAppSite(app, domain, state)
      if (!isAllowed(id))
        return { status: 'warn', text: CHECKS_OFF, hint: '', record: null, certificate: null }
      return (await checkSite(site, state, createCheckTools(core, id), signal)).check
    },
    /** Checks one of a service's domains now. Returns undefined if it cannot be checked. */
    checkDomain: async (id: string, service: Service, domain: string, signal: AbortSignal) => {
      const state = stateOf(id)
      const site = listSites(state).find(
        (each) => each.service.id === service.id && URL.parse(each.url)?.hostname === domain,
      )
      return site && isAllowed(id)
        ? (await checkSite(site, state, createCheckTools(core, id), signal)).check
        : undefined
    },
    /**
     * Starts the site checks. They run in every Swarmdeck process that shares the data folder, because each
     * process computes cluster health separately.
     */
    background: () =>
      startPeriodicJob({
        intervalMs: intervalMs / POLLS_PER_INTERVAL,
        log: deps.log,
        failureMessage: 'Sites could not be checked',
        run: () => {
          const ids = clusters.all().map(({ id }) => id)
          for (const id of monitors.keys()) if (!ids.includes(id)) monitors.delete(id)
          const connected = ids.filter((id) => isLive(clusters.snapshot(id)))
          for (const id of connected) refresh(id)
          // Save only after all checks have started, so that a write error, such as a full disk, cannot keep
          // a check from starting.
          uptime.save()
          for (const id of connected) monitorOf(id).save()
        },
      }),
  }
}
