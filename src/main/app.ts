// Builds the whole application without knowing who is asking: the desktop shell and the browser host both call this. Each room
// opens itself, with what it uses, and gives back its handlers, what its actions use, its work in the background and its end.
import { contract, type Caller, type Handlers } from '../shared/contract/index.ts'
import { NO_CLUSTER } from '../shared/model/alert.ts'
import type { Volume } from '../shared/model/volume.ts'
import { localClient } from '../shared/rpc/localClient.ts'
import type { ActionTools, RunAction } from './core/actions/accepted.ts'
import { openActivity } from './features/activity/open.ts'
import { openAlerts } from './features/alerts/open.ts'
import { openAlwaysOn } from './features/alwaysOn/open.ts'
import { appHandlers } from './features/settings/handlers.ts'
import { connectionsHandlers } from './features/connections/handlers.ts'
import { watchStatus, type AppStatus } from './core/jobs/appStatus.ts'
import { openApps } from './features/apps/open.ts'
import { recordCutOff } from './features/apps/recordBuild.ts'
import type { ReceiveWebhook } from './features/apps/webhooks/open.ts'
import { openDemoRules } from './features/automation/demoRules.ts'
import { openAutomation } from './features/automation/open.ts'
import { ruleTransfer } from './features/automation/ruleTransfer.ts'
import { openBackups } from './features/backups/open.ts'
import { openSwarm } from './features/cluster/open.ts'
import { goneAddress } from './features/cluster/recovery/goneAddress.ts'
import { SHUTDOWN_TIMEOUT_MS, type AppDeps } from './core/deps.ts'
import { socketOf } from './core/endpoints/endpoint.ts'
import { guardHandlers } from './core/jobs/guardHandlers.ts'
import { openImages } from './features/images/open.ts'
import { openCore } from './core/core.ts'
import { logsHandlers } from './features/logs/handlers.ts'
import { openMetrics } from './features/metrics/open.ts'
import { networksHandlers } from './features/networks/handlers.ts'
import { openNodes } from './features/nodes/open.ts'
import { openOperations } from './features/operations/open.ts'
import { openRegistries } from './features/registries/open.ts'
import { configsHandlers, secretsHandlers } from './features/secrets/handlers.ts'
import { servicesHandlers } from './features/services/handlers.ts'
import { openSetups } from './features/setup/open.ts'
import { openStacks } from './features/stacks/open.ts'
import { openPeople } from './features/people/open.ts'
import type { People } from './features/people/people.ts'
import { openProjects } from './features/standalone/open.ts'
import { openStorage } from './features/storage/open.ts'
import { lease, type Lease } from './core/store/lease.ts'
import { openTasks } from './features/tasks/open.ts'
import { pause } from '../shared/util/pause.ts'

export interface App {
  readonly handlers: Handlers
  /** Lets in whoever has a token of their own. */
  readonly people: Pick<People, 'enter'>
  readonly receiveWebhook: ReceiveWebhook
  status(): AppStatus
  /** Reports running work at once, and the counts within a few seconds. @returns a function that unsubscribes */
  onStatusChange(listener: () => void): () => void
  /** Call when the computer wakes up or comes back online. */
  resume(): void
  /**
   * Refuses new commands, cancels running work and waits up to `SHUTDOWN_TIMEOUT_MS` for its cleanup. Then ends all streams and
   * closes the connections and the database, which takes at most 2 seconds. Idempotent.
   */
  close(): Promise<CloseResult>
}

export interface CloseResult {
  /** One sentence for each change that could not be reverted, with the docker command that fixes it. */
  readonly unfinished: readonly string[]
}

const closingMs = 1800

/** Opens the store of `deps.dataDir` and answers every method's handler. Errors: `store.failed`. */
export async function createApp(deps: AppDeps): Promise<App> {
  const core = await openCore(deps, { recorder: (id) => activity.activity.recorder(id), goneAddress })
  const { store, clusters, nodeLinks } = core
  const run: RunAction = (...wish) => operations.operations.run(...wish)

  const activity = openActivity(core, (...kill) => metrics.metrics.noteKill(...kill))
  const metrics = openMetrics(core, activity.activity)
  const registries = openRegistries(core)
  const swarm = openSwarm(core)
  const setups = openSetups(core, run)
  const storage = openStorage(core, tools)
  const backups = openBackups(core, { tools: previewTools, rules: (id) => automation.active(id) })
  const stacks = openStacks(core, {
    ...registries.tools,
    profiles: storage.profiles,
    scaledByLoad: (id) => automation.scaledByLoad(id),
  })
  const images = openImages(core, { ...registries.tools, git: stacks.git }, previewTools)
  const projects = openProjects(core)
  const apps = openApps(core, {
    git: stacks.git,
    logins: registries.tools.logins,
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
  const operations = openOperations(core, {
    tools,
    previewTools,
    cutOff: (left) => {
      recordCutOff(left, apps.book)
      backups.cutOff(left)
    },
  })
  const alerts = openAlerts(core, {
    metrics: metrics.metrics,
    commits: (id) => apps.book.commits(id),
    failedRules: (id) => [...automation.failures(id), ...backups.failures(id), ...alwaysOn.failures(id)],
    selfChecks: () => alwaysOn.selfChecks(),
  })
  const automation = openAutomation(core, {
    operations: operations.operations,
    alerts: alerts.book,
    metrics: metrics.metrics,
    commits: stacks.news,
  })
  const tasks = openTasks(core)
  const background = deps.worksInBackground ? lease(store.database, 'background', deps.host, deps.log) : null
  const nodes = openNodes(core, () =>
    // With many clusters, as many nodes as are measured. Nobody is at the made-up addresses of a demo.
    background?.held === true ? [...metrics.watched()].filter((id) => !clusters.connection(id).demo) : [],
  )
  const people = openPeople(
    core,
    {
      operation: operations.find,
      rule: automation.find,
      alert: alerts.find,
      revision: stacks.findRevision,
      ...tasks.find,
    },
    async (connectionId, signal) => {
      let volumes: readonly Volume[] = []
      for await (const reading of handlers.volumes.read(
        { connectionId, sizes: false },
        { signal, caller: core.self },
      ))
        volumes = reading.volumes
      return volumes
    },
    automation.tokenRules,
  )
  const alwaysOn = openAlwaysOn(core, {
    own: () => localClient(contract, handlers, core.self),
    stacks: stacks.tools.stacks,
    keptLogin: registries.tools.keptLogin,
    adoptLogin: registries.adoptLogin,
    journal: operations.journal,
    rules: ruleTransfer(store.database),
    run,
  })
  const stopBackground = background === null ? () => {} : workInBackground(background)
  const { status, onStatusChange, freezeCounts } = watchStatus(core.work, readCounts, deps.log, (work) =>
    demoRules.isDemoWork(work),
  )
  let closed: Promise<CloseResult> | null = null
  const handlers: Handlers = {
    app: appHandlers(deps, store, background, alwaysOn.machine),
    connections: connectionsHandlers({
      ...core,
      operations: operations.operations,
      terminals: tasks.terminals,
      audit: store.audit,
      metrics: metrics.metrics,
      troubleSince: alerts.troubleSince,
    }),
    services: servicesHandlers(clusters),
    secrets: secretsHandlers(clusters),
    configs: configsHandlers(clusters),
    networks: networksHandlers(
      clusters,
      (connectionId) => (nodeId, signal) => nodeLinks.hostUnlessRefused(connectionId, nodeId, signal),
    ),
    logs: logsHandlers(clusters, nodeLinks),
    ...activity.handlers,
    ...metrics.handlers,
    ...registries.handlers,
    ...swarm.handlers,
    ...setups.handlers,
    ...storage.handlers,
    ...backups.handlers,
    ...stacks.handlers,
    ...images.handlers,
    ...projects.handlers,
    ...apps.handlers,
    ...operations.handlers,
    ...alerts.handlers,
    ...automation.handlers,
    ...tasks.handlers,
    ...nodes.handlers,
    ...people.handlers,
    ...alwaysOn.handlers,
  }
  const demoRules = openDemoRules(core, handlers)
  const finished = new AbortController()
  return {
    handlers: guardHandlers(contract, demoRules.handlers, {
      started: core.work.signal,
      finished: finished.signal,
    }),
    people: people.people,
    receiveWebhook: apps.receiveWebhook,
    status,
    onStatusChange,
    resume: () => core.wake.resume(),
    close: () => (closed ??= end()),
  }

  function readCounts(): Omit<AppStatus, 'runningWork'> {
    const saved = clusters.all().flatMap(({ id, demo }) => (demo ? [] : [id]))
    const disconnected = new Set(store.connections.disconnected())
    const connected = saved.filter((id) => !disconnected.has(id))
    const sum = (ids: readonly string[], count: (id: string) => number): number =>
      ids.reduce((total, id) => total + count(id), 0)
    // If another process holds the lease, the rules keep running there.
    const runsElsewhere = background !== null && !background.held && background.holder() !== null
    return {
      enabledRules: runsElsewhere
        ? 0
        : sum(connected, (id) => automation.countEnabled(id) + apps.countUnattended(id)),
      monitoredClusters: alerts.book.settings().rules.some(({ on }) => on) ? connected.length : 0,
      openAlerts: sum([...saved, NO_CLUSTER], (id) => alerts.book.countOpen(id, Date.now())),
    }
  }

  function tools(connection: ActionTools['connection'], caller: Caller = core.self): ActionTools {
    const { id } = connection
    return {
      connection,
      caller,
      picture: (signal) => clusters.get(id).feed.synced(signal),
      nodeHost: (nodeId, signal) => nodeLinks.host(id, nodeId, signal),
      connectedHost: (signal) => nodeLinks.connectedHost(id, signal),
      socket: socketOf(clusters.connection(id).endpoint),
      ...metrics.tools(connection),
      ...registries.tools,
      ...swarm.tools(connection),
      ...setups.tools,
      ...storage.tools,
      ...backups.tools(connection, caller),
      ...stacks.tools,
      ...images.tools,
      ...projects.tools,
      ...apps.tools(connection),
      ...operations.tools(connection),
      ...nodes.tools(connection),
      ...automation.tools(connection, caller),
      ...alwaysOn.tools(connection),
    }
  }

  /** Previews are made again every few seconds: a login that was refused is not offered each time. */
  function previewTools(connection: ActionTools['connection'], caller?: Caller): ActionTools {
    const nodeHost: ActionTools['nodeHost'] = (nodeId, signal) =>
      nodeLinks.hostUnlessRefused(connection.id, nodeId, signal)
    return { ...tools(connection, caller), nodeHost }
  }

  /** What one program at a time does, whether somebody looks or not. */
  function workInBackground(held: Lease): () => void {
    const openClusters = (): void => {
      if (held.held) void clusters.connectAll()
    }
    openClusters()
    // Those that were added by a script
    const opening = setInterval(openClusters, 10_000).unref()
    const stops = [
      held.onChange(openClusters),
      ...[metrics, alerts, apps, automation, backups, alwaysOn].map(({ background: begin }) => begin(held)),
    ]
    return () => {
      clearInterval(opening)
      stops.forEach((stop) => stop())
      held.close()
    }
  }

  async function end(): Promise<CloseResult> {
    freezeCounts()
    stopBackground()
    automation.close()
    await core.work.cancelAll(SHUTDOWN_TIMEOUT_MS)
    const abandoned = core.work.list().map(({ title }) => title)
    if (abandoned.length > 0) deps.log('warn', 'Running work did not stop in time', { abandoned })
    await demoRules.close()
    const unfinished = operations.close()
    for (const problem of unfinished)
      deps.log('error', 'A change was not reverted before quitting', { problem })
    finished.abort()
    people.people.close()
    void alwaysOn.close()
    nodes.close()
    images.close()
    void backups.close()
    const late = new AbortController()
    const closing = Promise.all([setups.close(), tasks.close()]).then(() =>
      Promise.all([metrics.close(), core.close()]),
    )
    await Promise.race([closing, pause(closingMs, late.signal)])
    late.abort()
    store.close()
    return { unfinished }
  }
}
