// Creates all features in dependency order and combines them into the backend. The desktop app and the
// browser host both use this backend.
import { contract, type Caller, type Handlers } from '#shared/contract/index.ts'
import { NO_CLUSTER } from '#shared/state/alert.ts'
import type { Volume } from '#shared/model/data/volume.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import type { RunAction } from '#core/actions/acceptedAction.ts'
import type { ActionTable } from '#core/actions/defineAction.ts'
import type { GetTools } from '#core/actions/actionTools.ts'
import { openCore, type Core } from '#core/core.ts'
import type { CoreBase } from '#core/coreBase.ts'
import { CLOSE_TIMEOUT_MS, SHUTDOWN_TIMEOUT_MS, type AppDeps } from '#core/deps.ts'
import { socketOf } from '#core/dockerEndpoints/endpoint.ts'
import { combineFeatures } from '#core/feature.ts'
import { watchStatus, type AppStatus } from '#core/jobs/appStatus.ts'
import { guardHandlers } from '#core/jobs/shutdownGuard.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { lateBinding } from '#core/lateBinding.ts'
import type { ClusterObservers } from '#core/state/clusters.ts'
import { createLease, type Lease } from '#core/store/crossProcessLease.ts'
import { isolateDemo } from './demoIsolation.ts'
import { auditSettings, createActivityFeature } from './features/activity/index.ts'
import { createAlertsFeature, createEndFailuresFeature } from './features/alerts/index.ts'
import { createAlwaysOnFeature, type TransferSource } from './features/alwaysOnHost/index.ts'
import { createAppsFeature, recordInterruptedBuilds, type ReceiveWebhook } from './features/apps/index.ts'
import { createAutomationFeature, openDemoRules, ruleTransfer } from './features/automation/index.ts'
import { createBackupsFeature, getFreeDiskBytes } from './features/backups/index.ts'
import { createClusterFeature, findStaleAddress } from './features/cluster/index.ts'
import { createConnectionsFeature } from './features/connections/index.ts'
import { createDatabasesFeature } from './features/databases/index.ts'
import { createDraftsFeature } from './features/drafts/index.ts'
import { createExposureFeature } from './features/exposureReview/index.ts'
import { createForwardsFeature } from './features/portForwarding/index.ts'
import { createImagesFeature, measurePrune, copyImage } from './features/images/index.ts'
import { createLogsFeature } from './features/logs/index.ts'
import { createMetricsFeature } from './features/metrics/index.ts'
import { createNetworksFeature } from './features/networks/index.ts'
import { createNodesFeature } from './features/nodes/index.ts'
import { createNodeUpdatesFeature } from './features/nodeUpdates/index.ts'
import { createOperationsFeature } from './features/operations/index.ts'
import { createAccessTokensFeature, type TokenStore } from './features/accessTokens/index.ts'
import { createProblemsFeature } from './features/problems/index.ts'
import { createRebuildFeature } from './features/clusterRebuild/index.ts'
import { createRegistriesFeature } from './features/registries/index.ts'
import { createSecretsFeature, followPasswords } from './features/secrets/index.ts'
import { createServicesFeature } from './features/services/index.ts'
import { createSettingsFeature } from './features/settings/index.ts'
import { createSetupFeature } from './features/setup/index.ts'
import { createSiteChecksFeature } from './features/siteChecks/index.ts'
import { createStacksFeature, seedDemoRevisions } from './features/stacks/index.ts'
import {
  createComposeProjectsFeature,
  prepareConversion,
  listNodeProjects,
} from './features/composeProjects/index.ts'
import { createShareLocationsFeature } from './features/shareLocations/index.ts'
import { createMoveFeature, createStorageFeature } from './features/storage/index.ts'
import { createFilesFeature } from './features/files/index.ts'
import { withOneOffTask, type OneOffRequest } from './features/oneOffTasks/index.ts'
import { createTasksFeature } from './features/tasks/index.ts'
import { createTerminalsFeature } from './features/terminals/index.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'

export interface App {
  readonly handlers: Handlers
  /** Like `handlers`, but they include the always-on host's rules, alerts, backups and operations. */
  readonly windowHandlers: Handlers
  /** Authenticates personal access tokens. */
  readonly people: Pick<TokenStore, 'authenticate'>
  readonly receiveWebhook: ReceiveWebhook
  /** Counts the drafts that quitting would lose, because no keychain is available. */
  countUnsavedDrafts(): Promise<number>
  /** Gives an uninstall access to the rules and secrets, when this app has opened an always-on host's data. */
  transferSource(): TransferSource
  /** Lets tests inspect a node through the app's own connection. */
  readonly nodeHost: Core['nodeConnections']['host']
  /** For the command line. It is not in the contract, which cannot carry streams of bytes. */
  readonly createTaskRunner: ReturnType<typeof createTerminalsFeature>['createTaskRunner']
  createOneOffRunner(caller: Caller): (request: OneOffRequest, signal: AbortSignal) => Promise<number>
  /** For the command line, which runs no background checks. */
  readonly findContainerFiles: ReturnType<typeof createStacksFeature>['findContainerFiles']
  status(): AppStatus
  /**
   * Subscribes to status changes and returns an unsubscribe function. A change to `runningWork` is reported
   * immediately. Changes to the other fields of `AppStatus` are reported within a few seconds.
   */
  onStatusChange(listener: () => void): () => void
  /** Call when the computer wakes up or comes back online. */
  resume(): void
  /**
   * Shuts down the app. Calling this again has no further effect.
   * 1. Rejects new commands and cancels running operations.
   * 2. Waits up to `SHUTDOWN_TIMEOUT_MS` for the operations to clean up.
   * 3. Closes all streams, connections and the database. This takes at most 2 seconds.
   */
  close(): Promise<CloseResult>
}

export interface CloseResult {
  /** One sentence for each change that could not be reverted, with the docker command that fixes it. */
  readonly unfinished: readonly string[]
}

/**
 * How often to connect to all saved clusters. Repeating this picks up clusters that another process has
 * added.
 */
const CONNECT_INTERVAL_MS = 10_000

/** Everything that the features provide. A missing handler, action kind or tool is a compile error. */
interface AllFeatures extends Pick<ClusterObservers, 'recorder'> {
  readonly handlers: Handlers
  readonly actions: ActionTable
  readonly tools: GetTools
}

/** Opens the database in `deps.dataDir`. Throws AppError `store.failed` if the database cannot be opened. */
export async function createApp(deps: AppDeps, base?: CoreBase): Promise<App> {
  // Features are created in dependency order. These three bindings break the remaining cycles.
  // An action can use the tools of any feature, and several features follow each cluster that the core opens.
  const all = lateBinding<AllFeatures>('all features')
  // Rules run deploys and backups and react to alerts, which all depend on the rules' state.
  const lateAutomation = lateBinding<ReturnType<typeof createAutomationFeature>>('automation')
  // The host gets this computer's alert settings, and alerts depend on what the host already sends.
  const lateAlwaysOn = lateBinding<ReturnType<typeof createAlwaysOnFeature>>('alwaysOn')

  const recorderOf = (id: string) => (deps.isOneShot ? null : all.get().recorder(id))
  const core = await openCore(deps, { recorder: recorderOf, goneAddress: findStaleAddress }, base)
  const { store, clusters, nodeConnections } = core
  const tools: GetTools = (...args) => all.get().tools(...args)
  const previewTools: GetTools = (connection, caller) => ({
    ...tools(connection, caller),
    clusterState: (signal) => clusters.get(connection.id).feed.synced(signal),
  })

  const operations = createOperationsFeature(core, {
    actionTable: () => all.get().actions,
    tools,
    previewTools,
  })
  const run: RunAction = (...args) => operations.operations.run(...args)
  const activity = createActivityFeature(core, (id): Promise<void> =>
    stacks.unfinishedDeploys.ensureChecked(id),
  )
  const metrics = createMetricsFeature(core, {
    activity: activity.activity,
    measurePrune: async (id, nodeId, signal) =>
      measurePrune(await clusters.engine(id, signal), previewTools(clusters.connection(id)), nodeId, signal),
  })
  const registries = createRegistriesFeature(core)
  const cluster = createClusterFeature(core)
  const storage = createStorageFeature(core, { tools })
  const stacks = createStacksFeature(core, {
    loginsOf: registries.loginsOf,
    profiles: storage.profiles,
    prepareReplacement: prepareConversion(core),
    listComposeProjects: (id, signal) =>
      listNodeProjects({ clusters, nodeHost: (...args) => core.nodeConnections.host(...args) }, id, signal),
    scaledByLoad: (id) => lateAutomation.get().scaledByLoad(id),
    freeDisk: async (id, signal) => {
      const nodes = await metrics.metrics.latestOfNodes(id, signal)
      return getFreeDiskBytes({ nodeMetrics: () => nodes })
    },
  })
  const backups = createBackupsFeature(core, {
    tools: previewTools,
    rules: (id) => lateAutomation.get().active(id),
    allRules: (id) => lateAutomation.get().allRules(id),
    stacks: stacks.stacks,
  })
  backups.cutOff(operations.interrupted)
  const images = createImagesFeature(core, {
    logins: registries.logins,
    git: stacks.git,
    tools: previewTools,
  })
  const siteChecks = createSiteChecksFeature(core, tools)
  const alerts = createAlertsFeature(core, {
    metrics: metrics.metrics,
    operations: () => operations.operations.list(),
    failedRules: (id) => [
      ...lateAutomation.get().failures(id),
      ...backups.failures(id),
      ...operations.failures(id),
      ...lateAlwaysOn.get().failures(id),
    ],
    isChannelOnHost: (...args) => lateAlwaysOn.get().hostAlerts.hasChannel(...args),
    isWatchedByHost: (id) => lateAlwaysOn.get().hostAlerts.isWatched(id),
    isSentByHost: (...args) => lateAlwaysOn.get().hostAlerts.isSentByHost(...args),
    selfChecks: () => lateAlwaysOn.get().selfChecks(),
  })
  const alwaysOn = createAlwaysOnFeature(core, {
    hostSummaries: backups.hostSummaries,
    localClient: () => localClient(contract, all.get().handlers, core.self),
    stacks: stacks.stacks,
    savedCredentials: registries.savedCredentials,
    adoptCredentials: registries.adoptLogin,
    journal: operations.journal,
    rules: ruleTransfer(store.database),
    listOperations: () => operations.operations.list(),
    alertStore: alerts.store,
    run,
    createApp,
  })
  lateAlwaysOn.set(alwaysOn)
  const automation = createAutomationFeature(core, {
    operations: operations.operations,
    alerts: alerts.store,
    metrics: metrics.metrics,
    commits: stacks.findBranchChanges,
    backups: backups.forRules,
    mayRunRules: alwaysOn.mayRunRules,
    rulesOnHost: alwaysOn.rulesOnHost,
  })
  lateAutomation.set(automation)
  const apps = createAppsFeature(core, {
    checkApp: siteChecks.checkApp,
    checkDomain: siteChecks.checkDomain,
    appsOnHost: alwaysOn.appsOnHost,
    git: stacks.git,
    loginsOf: registries.loginsOf,
    stacks: stacks.stacks,
    contexts: images.contexts,
    run,
    followed: () =>
      automation.followed().map(({ connectionId, stack, ...branch }) => ({
        ...branch,
        repository: stacks.repositoryOf(connectionId, stack),
      })),
    isChanging: (id, name) => operations.operations.isChanging(id, name),
    previewTools,
  })
  recordInterruptedBuilds(operations.interrupted, apps.store)
  const drafts = createDraftsFeature(core, { operations: operations.operations })
  const terminals = createTerminalsFeature(core, registries.logins)
  const forwards = createForwardsFeature(core)
  const background = deps.worksInBackground
    ? createLease(store.database, 'background', deps.host, deps.log)
    : null
  const nodes = createNodesFeature(core, {
    operations: operations.operations,
    previewAction: operations.preview,
    // Watch only clusters whose metrics are recorded. Skip the demo, because its node addresses are fake.
    watched: () =>
      background?.held === true ? [...metrics.watched()].filter((id) => !clusters.connection(id).demo) : [],
  })
  const setup = createSetupFeature(core, {
    saveOverlayTest: nodes.saveOverlayTest,
    run,
    identifyNode: storage.identifyNode,
    hostAccess: alwaysOn.hostAccess,
  })
  const accessTokens = createAccessTokensFeature(core, {
    resolvers: {
      operation: operations.find,
      rule: automation.find,
      alert: alerts.find,
      revision: stacks.findRevision,
      terminal: terminals.find,
      forward: forwards.find,
    },
    volumes: async (connectionId, signal) => {
      const readings = storage.handlers.volumes.read(
        { connectionId, sizes: false },
        { signal, caller: core.self },
      )
      let volumes: readonly Volume[] = []
      for await (const reading of readings) volumes = reading.volumes
      return volumes
    },
    rules: automation.tokenRules,
    findSourceOwners: ({ kind, id }) =>
      kind === 'revision'
        ? stacks.findRevisionOwners(id)
        : [...stacks.findRepositoryOwners(id), ...apps.findRepositoryOwners(id)],
  })
  const problems = createProblemsFeature(core, {
    alerts,
    host: alwaysOn.hostProblems,
    operations: () => operations.operations.list(),
  })

  const features = combineFeatures([
    activity,
    metrics,
    registries,
    cluster,
    setup,
    storage,
    backups,
    stacks,
    images,
    siteChecks,
    apps,
    operations,
    alerts,
    automation,
    drafts,
    terminals,
    forwards,
    nodes,
    accessTokens,
    alwaysOn,
    problems,
    createNodeUpdatesFeature(core, { testNetwork: nodes.testNetwork }),
    createEndFailuresFeature(core, stacks.runsDeploy),
    createServicesFeature(core),
    createShareLocationsFeature(core, backups.moveHistory),
    createMoveFeature(core, {
      tools,
      journal: operations.journal,
      moveBackupHistory: backups.moveHistory,
      copyAppImage: copyImage,
    }),
    createTasksFeature(core),
    createFilesFeature(core, registries.logins),
    createSecretsFeature(core, previewTools),
    createNetworksFeature(core),
    createLogsFeature(core),
    createExposureFeature(core, { operations: () => operations.operations.list() }),
    createComposeProjectsFeature(core, stacks),
    createDatabasesFeature(),
    createRebuildFeature(core, {
      tools: previewTools,
      appTools: apps.extendTools,
      backups,
      rules: ruleTransfer(store.database),
      adoptLogin: registries.adoptLogin,
    }),
    createSettingsFeature(core, { lease: background, alwaysOnHost: alwaysOn.machine }),
    createConnectionsFeature(core, {
      operations: operations.operations,
      terminals: terminals.terminals,
      metrics: metrics.metrics,
      troubleSince: alerts.troubleSince,
      problems: problems.problems,
    }),
  ])
  const demoRules = openDemoRules(
    core,
    isolateDemo(core, auditSettings(core, features.handlers)),
    automation.removeSampleRule,
    (...args) => seedDemoRevisions(stacks.stacks, ...args),
  )
  const followSecrets = followPasswords(core, { interrupted: operations.interrupted, run })
  all.set({
    handlers: features.handlers,
    actions: features.actions,
    recorder: (id) => {
      const recorder = activity.activity.recorder(id, stacks.revisionsOf(id), (...kill) =>
        metrics.metrics.recordOomKill(id, ...kill),
      )
      return {
        ...recorder,
        follow: (feed, engine) => {
          const stops = [
            stacks.sharedHistory.follow(id, feed),
            stacks.unfinishedDeploys.follow(id, feed),
            stacks.followContainerFiles(id, feed),
            followSecrets(id, feed),
            alwaysOn.follow(id, feed),
            demoRules.follow(id, feed),
            recorder.follow(feed, engine),
          ]
          return () => stops.forEach((stop) => stop())
        },
      }
    },
    tools: (connection, caller = core.self) => ({
      connection,
      caller,
      clusterState: (signal) => clusters.get(connection.id).feed.readSince(performance.now(), signal),
      nodeHost: (nodeId, signal) => nodeConnections.host(connection.id, nodeId, signal),
      connectedHost: nodeConnections.pinConnectedHost(connection.id),
      socket: socketOf(clusters.connection(connection.id).endpoint),
      ...features.tools(connection, caller),
    }),
  })

  const stopBackground = background === null ? () => {} : startBackground(background)
  const { status, onStatusChange, freezeCounts } = watchStatus(
    core.work,
    readCounts,
    deps.log,
    demoRules.isDemoWork,
  )
  let closed: Promise<CloseResult> | null = null
  const finished = new AbortController()
  const shutdown = { started: core.work.signal, finished: finished.signal }
  return {
    handlers: guardHandlers(contract, demoRules.handlers, shutdown),
    windowHandlers: guardHandlers(contract, alwaysOn.route(demoRules.handlers), shutdown),
    people: accessTokens.people,
    receiveWebhook: apps.receiveWebhook,
    countUnsavedDrafts: drafts.countUnsaved,
    transferSource: alwaysOn.transferSource,
    nodeHost: (...args) => nodeConnections.host(...args),
    findContainerFiles: stacks.findContainerFiles,
    createTaskRunner: terminals.createTaskRunner,
    createOneOffRunner: (caller) => (request, signal) =>
      withOneOffTask(core, previewTools(clusters.connection(request.connectionId), caller), request, signal),
    status,
    onStatusChange,
    resume: () => core.wake.resume(),
    close: () => (closed ??= shutDown()),
  }

  function readCounts(): Omit<AppStatus, 'runningWork'> {
    const saved = clusters.all().flatMap(({ id, demo }) => (demo ? [] : [id]))
    const disconnected = new Set(store.connections.disconnected())
    const connected = saved.filter((id) => !disconnected.has(id))
    const sum = (ids: readonly string[], count: (id: string) => number): number =>
      ids.reduce((total, id) => total + count(id), 0)
    // Several Swarmdeck processes can share a database. The one that holds the background lock runs the
    // automation rules, and the others report zero enabled rules.
    const runsElsewhere = background !== null && !background.held && background.holder() !== null
    return {
      enabledRules: runsElsewhere
        ? 0
        : sum(connected, (id) => automation.countEnabled(id) + apps.countUnattended(id)),
      monitoredClusters: alerts.store.settings().rules.some(({ on }) => on) ? connected.length : 0,
      openAlerts:
        sum([...saved, NO_CLUSTER], (id) => alerts.store.countOpen(id, Date.now())) +
        alwaysOn.hostAlerts.countOpen(Date.now()),
    }
  }

  function startBackground(backgroundLease: Lease): () => void {
    const connectAll = (): void => {
      if (backgroundLease.held) void clusters.connectAll()
    }
    connectAll()
    const stops = [
      startPeriodicJob({
        intervalMs: CONNECT_INTERVAL_MS,
        log: deps.log,
        failureMessage: 'Could not connect to the saved clusters',
        run: connectAll,
      }),
      backgroundLease.onChange(connectAll),
      features.background(backgroundLease),
    ]
    return () => {
      stops.forEach((stop) => stop())
      backgroundLease.close()
    }
  }

  async function shutDown(): Promise<CloseResult> {
    freezeCounts()
    stopBackground()
    automation.stop()
    await core.work.cancelAll(SHUTDOWN_TIMEOUT_MS)
    const abandoned = core.work.list().map(({ title }) => title)
    if (abandoned.length > 0)
      deps.log('warn', 'Some operations did not stop before the shutdown timeout', { abandoned })
    await demoRules.close()
    const unfinished = operations.stop()
    for (const problem of unfinished)
      deps.log('error', 'Swarmdeck is quitting without reverting a temporary change', { problem })
    await stacks.sharedHistory.flush()
    finished.abort()
    const closing = features.close().then(() => Promise.all([metrics.stop(), core.close()]))
    await waitAtMost(closing, CLOSE_TIMEOUT_MS)
    store.close()
    return { unfinished }
  }
}
