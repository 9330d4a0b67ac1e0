// Manages the always-on host, a server that runs Swarmdeck's rules while this computer is off. This feature
// installs it, moves clusters to it and sends heartbeat pings.
import { hostname } from 'node:os'
import type { Client, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { asAppError } from '#shared/rpc/dispatch.ts'
import type { RunAction } from '#core/actions/acceptedAction.ts'
import type { AlertStore, SelfChecks } from '../alerts/index.ts'
import type { HostSummaries } from '../backups/index.ts'
import type { Core } from '#core/core.ts'
import { orNull } from '#core/docker/notFound.ts'
import { openInBrowser } from '#core/platform/openInBrowser.ts'
import type { Registries } from '../registries/index.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { alwaysOnActions, Moves } from './actions.ts'
import { withDeadline, type RemoteHost } from './remoteHost.ts'
import { Handovers, type HandoverDeps } from './ruleHandover.ts'
import { Heartbeats } from './heartbeat.ts'
import { HostConnection, readStatus } from './hostConnection.ts'
import type { MoveDeps } from './moveCluster.ts'
import { planMoves } from './movePlan.ts'
import { clusterImportHandlers } from './clusterImportHandlers.ts'
import { DowntimeWatch, HostWatch, isReachable } from './outageWatchers.ts'
import type { AlwaysOnTools } from './tools.ts'
import type { AlwaysOnHost } from '#shared/state/alwaysOn.ts'
import { isNewerVersion } from '#core/images/newestVersion.ts'
import { listSavedHops, splitEndpoint } from '#core/store/endpointSecrets.ts'
import { owners } from '#core/store/secrets.ts'
import { HostTasks } from './install/hostTasks.ts'
import { installHandlers } from './install/installHandlers.ts'
import type { TransferSource } from './install/returnRules.ts'
import type { CreateApp } from './install/scratchApp.ts'
import { NO_HOST } from '#shared/state/clusterHost.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'
import type { Operation } from '#shared/state/operation.ts'
import { HostMarkers } from './hostMarkers.ts'
import { createAccessSteps } from './nodeAccess/accessSteps.ts'
import { WatchedClusters } from './watchedClusters.ts'
import { HostAlerts } from './routing/alerts/hostAlerts.ts'
import { HostLink } from './routing/hostLink.ts'
import { routeHandlers } from './routing/index.ts'
import type { DataMove } from '#core/actions/actionTools.ts'
import { createHostDeploys } from './routing/hostDeploys.ts'
import { HostRules } from './routing/hostRules.ts'
import { createHostProblems } from './routing/alerts/hostProblems.ts'
import { createDestinationRouter } from './routing/destinationRouter.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import { forgetHandlers } from './forget/forgetHandlers.ts'
import { ForgottenHosts } from './forget/forgottenHosts.ts'
import { createStopOrderWatch } from './forget/stopOrderWatch.ts'

export type { HostProblems } from './routing/alerts/hostProblems.ts'
export type { TransferSource }

const POLL_INTERVAL_MS = 5_000
const PLAN_TIMEOUT_MS = 60_000
/** The delay between attempts to resume a move. It is long because each attempt adds an audit log entry. */
const RESUME_RETRY_DELAY_MS = 5 * 60_000
const NODE_CHANGES = new Set(['swarm.addMachines', 'swarm.removeMachines', 'node.remove', 'node.update'])

interface AlwaysOnFeatureDeps
  extends Pick<MoveDeps, 'stacks' | 'savedCredentials'>, Pick<HandoverDeps, 'journal' | 'rules'> {
  /** An API client for this Swarmdeck process. */
  readonly localClient: () => Client
  readonly adoptCredentials: Registries['adopt']
  readonly alertStore: AlertStore
  readonly run: RunAction
  readonly listOperations: () => readonly Operation[]
  readonly createApp: CreateApp
  readonly hostSummaries: HostSummaries
}

export function createAlwaysOnFeature(
  core: Core,
  {
    localClient,
    stacks,
    savedCredentials,
    adoptCredentials,
    journal,
    rules,
    alertStore,
    run,
    listOperations,
    createApp,
    hostSummaries,
  }: AlwaysOnFeatureDeps,
) {
  const { deps, store, openHost, wake, work } = core
  // systemd sets SYSTEMD_EXEC_PID to the id of a service's main process.
  const isService = deps.host === 'browser' && deps.env['SYSTEMD_EXEC_PID'] === String(process.pid)
  const hostConnection = new HostConnection(core)
  const heartbeat = new Heartbeats(core)
  const hostWatch = new HostWatch(hostConnection)
  const downtime = new DowntimeWatch(store.database, deps.host === 'browser', Date.now())
  const handovers = new Handovers({ journal, rules, link: hostConnection, heartbeat })
  const getMoveDeps = (): MoveDeps => ({
    ...core,
    stacks,
    savedCredentials,
    localClient: localClient(),
    heartbeat,
    handovers,
    pairChannels: ({ client }) => hostAlerts.readSettings(client),
    settleStopOrder: (cluster, host) => forgotten.settle(cluster, host),
    copyRules: async (id) => {
      if (link.session !== null)
        await Promise.allSettled([hostRules.refresh(id), destinations.read(work.signal)])
    },
  })
  const tasks = new HostTasks(core)
  const moves = new Moves(hostConnection, getMoveDeps, assertIdle, (id) => void watched.onMoved(id))
  const isBusy = (): boolean => moves.isRunning || tasks.isRunning
  const link = new HostLink(core, hostConnection, isBusy)
  const markers = new HostMarkers(core.clusters, () => link.notify())
  const forgotten = new ForgottenHosts(core, hostConnection, markers)
  const stopOrders = createStopOrderWatch(core, localClient)
  link.findMarker = (id) => {
    const marker = markers.get(id)
    return marker &&
      forgotten
        .list()
        .some(({ localId, host, writtenAt }) => localId === id && host === marker.name && writtenAt === null)
      ? null
      : marker
  }
  const watched: WatchedClusters = new WatchedClusters(core, {
    link,
    hostConnection,
    markers,
    isChanging: (id) =>
      isBusy() ||
      listOperations().some(
        ({ connectionId, state, action }) =>
          connectionId === id && state === 'running' && NODE_CHANGES.has(action.kind),
      ),
  })
  const hostAccess = (connectionId: string) => {
    const access = watched.access(connectionId)
    return access && createAccessSteps(access)
  }
  const hostAlerts = new HostAlerts(core, link, alertStore)
  const hostRules = new HostRules(core, link)
  const hostDeploys = createHostDeploys(core, link, hostRules, getMoveDeps)
  const destinations = createDestinationRouter(core, link, getMoveDeps)
  const routing = { core, link, hostRules, hostAlerts, destinations }
  hostConnection.onChange(() => hostWatch.reset())
  const resumedAt = new Map<string, number>()

  function assertIdle(): void {
    if (!isBusy()) return
    const message = moves.isRunning
      ? 'Rules are already being moved to the always-on host.'
      : 'The always-on host is being installed, updated or uninstalled.'
    throw new AppError('engine.conflict', message, { hint: 'Wait until that has finished.' })
  }

  async function describeHost(): Promise<AlwaysOnHost> {
    const { name, endpoint } = hostConnection.require()
    const savedSecrets = listSavedHops(store.secrets.forEndpoint(owners.alwaysOn, endpoint))
    const host = { name, endpoint, savedSecrets, address: openHost(endpoint, { hops: [] }).address }
    try {
      const running = await hostConnection.useAnyVersion(readStatus)
      const isOutdated =
        deps.build !== undefined &&
        running.build !== deps.build.id &&
        !isNewerVersion(running.version, deps.version)
      return { ...host, running, isOutdated, error: null }
    } catch (error) {
      return { ...host, running: null, isOutdated: false, error: asAppError(error, name).toData() }
    }
  }

  /** Switching from a dead host to another would discard the only copy of its rules. */
  async function assertNoRuleIsLost({ client }: RemoteHost): Promise<void> {
    const stored = link.clusters().flatMap(({ localId }) => hostRules.get(localId).rules)
    if (link.session !== null || stored.length === 0) return
    const found = await Promise.all(stored.map(({ id }) => orNull(client.automation.get({ id }))))
    if (found.every((rule) => rule === null))
      throw new AppError('engine.conflict', `This server does not have the rules of ${link.name}.`, {
        hint: 'Choose “Forget host…” first, which returns them to this computer.',
      })
  }

  const handlers: Handlers['alwaysOn'] = {
    ...clusterImportHandlers({ ...core, stacks, adoptCredentials, rules, heartbeat, localClient }),
    ...installHandlers(core, { hostConnection, markers, tasks, getMoveDeps, createApp, assertIdle }),
    ...forgetHandlers({ ...routing, hostConnection, forgotten, handovers, rules, assertIdle }),
    get: async () => (hostConnection.chosen() === null ? null : describeHost()),
    // Only the window's handlers use the host. The stream stays open, because a client would reopen it.
    async *status(_, { signal }) {
      for await (const _start of watchChanges(() => () => {}, signal)) yield NO_HOST
    },
    appLocalReason: async () => null,
    attach: async (input) => {
      const { endpoint, ...secrets } = splitEndpoint(input.endpoint)
      await hostConnection.attach(endpoint, secrets, assertNoRuleIsLost)
      return describeHost()
    },
    detach: () => hostConnection.detach(),
    open: () => hostConnection.useAnyVersion(async ({ uiUrl }) => openInBrowser(uiUrl)),
    plan: (_, { signal }) =>
      hostConnection.use((host) => planMoves(withDeadline(host, PLAN_TIMEOUT_MS, signal), getMoveDeps())),
  }

  /** Checks the always-on host. If it responds, resumes one interrupted cluster move. */
  async function watchHost(now: number): Promise<void> {
    // Do not check the host during a cluster move, because a timeout would close the connection that the move
    // is using. During an update or an uninstall, the host is expected to be down.
    if (tasks.isRunning) hostWatch.reset()
    if (isBusy() || !(await hostWatch.checkIfDue(now)) || isBusy() || work.signal.aborted) return
    const resumable = handovers.review(hostWatch.status()?.error?.message ?? null)
    if (resumable.length === 0) resumedAt.clear()
    const next = resumable.find((id) => Math.abs(now - (resumedAt.get(id) ?? 0)) >= RESUME_RETRY_DELAY_MS)
    if (next === undefined) return
    resumedAt.set(next, now)
    await run(next, { kind: 'alwaysOn.move', heartbeat: true, resume: true }, core.self)
  }

  function background(lease: Lease): () => void {
    const failureMessage = 'A background check failed'
    const logFailure = (error: unknown): void => {
      if (!work.signal.aborted) deps.log('error', failureMessage, { error: String(error) })
    }
    const stopPolling = startPeriodicJob({
      intervalMs: POLL_INTERVAL_MS,
      log: deps.log,
      failureMessage,
      run: () => {
        wake.check()
        const now = Date.now()
        if (lease.held) downtime.recordIfDue(now)
        // Not awaited, so that an unresponsive host does not delay the next heartbeat.
        Promise.all([
          watchHost(now),
          watched.checkIfDue(now),
          !moves.isRunning && forgotten.stopIfDue(now),
          lease.held && heartbeat.sendIfDue(now),
        ]).catch(logFailure)
      },
    })
    const unsubscribe = wake.onResume(() => hostWatch.wake())
    return () => {
      stopPolling()
      unsubscribe()
      try {
        // For a systemd service, every stop counts as downtime, because the service cannot tell a deliberate
        // stop from a server shutdown.
        // After a full disk, the lease is lost until its next renewal.
        if ((lease.held || lease.error !== null) && !isService) downtime.recordIntendedStop()
      } catch (error) {
        logFailure(error)
      }
    }
  }

  return {
    handlers: { alwaysOn: handlers, heartbeat: heartbeat.handlers() },
    actions: bindTools(alwaysOnActions, (tools): AlwaysOnTools => ({
      ...tools,
      markers,
      clusterAccess: watched.access(tools.connection.id),
      alwaysOn: moves.tools(tools.connection),
    })),
    background,
    hostAlerts,
    hostProblems: createHostProblems(link, hostAlerts, core.work.signal),
    follow: (id: string, feed: ClusterFeed) => {
      const stops = [markers.follow(id, feed), stopOrders.follow(id, feed)]
      return () => stops.forEach((stop) => stop())
    },
    mayRunRules: stopOrders.mayRunRules,
    hostAccess,
    tools: ({ id }: { readonly id: string }) => ({
      hostAccess: () => hostAccess(id),
      followMoveOnHost: (move: DataMove) => hostRules.followMove(id, move),
    }),
    route: (local: Handlers) => routeHandlers({ ...routing, hostDeploys, local, getMoveDeps, hostSummaries }),
    rulesOnHost: (connectionId: string) => hostRules.get(connectionId).rules,
    appsOnHost: hostDeploys.listApps,
    transferSource: (): TransferSource => ({ ...getMoveDeps(), heartbeat, rules }),
    failures: (connectionId: string) => handovers.failures(connectionId),
    selfChecks: (): SelfChecks => ({
      host: hostWatch.check(),
      heartbeat: heartbeat.check(),
      downtime: downtime.check(hostname(), Date.now()),
    }),
    /** Returns the always-on host, which may be this computer, or null if there is none. */
    machine: () => {
      if (isService) return { name: hostname(), here: true }
      const configured = hostConnection.chosen()
      const status = hostWatch.status()
      return (
        configured && {
          name: configured.name,
          here: false,
          ...(status && { reachable: isReachable(status) }),
        }
      )
    },
    close: () => {
      link.close()
      void hostConnection.dispose()
    },
  }
}
