// Sets up the apps feature: builds from Git, preview environments and automatic deploys.
import { memoize } from '#shared/util/memoize.ts'
import { buildDemoVersion, demoApps, rejectRepositoryChange } from '../../../demo/apps.ts'
import { isAutomatic, readPreviewSettings } from '#shared/apps/appPreviews.ts'
import { appsOf, isApp, readCanaryRecord, readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { Handlers } from '#shared/contract/index.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isInSwarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { RunAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools, GetTools } from '#core/actions/actionTools.ts'
import type { BuildContext, ExpiringStore } from '../images/index.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { Core } from '#core/core.ts'
import { getLatestCommit, listRecentCommits } from '#core/git/queryGit.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { createAppStore } from '#core/store/appStore.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import { lateBinding } from '#core/lateBinding.ts'
import type { StackActionTools } from '../stacks/index.ts'
import { buildVersion } from './build/buildVersion.ts'
import { createBuildSecretStore } from './build/buildSecrets.ts'
import type { CheckApp, CheckDomain } from '../siteChecks/index.ts'
import { deployLatestCommit } from './autoDeploy/deployLatestCommit.ts'
import { countErrorLines } from './canary/countErrorLines.ts'
import { appsHandlers } from './handlers.ts'
import { createLocalRepositories } from './autoDeploy/localRepositories.ts'
import { createPreviews } from './previewEnvironments/index.ts'
import { readRegistryAuth } from './registry/builtInRegistry.ts'
import { saveDockerfile } from './build/saveDockerfile.ts'
import { CertificateRetrier } from './proxy/certificateRetrier.ts'
import { syncImages } from './images/syncImages.ts'
import { forEachPeriodically, monitorCanaries } from './canary/monitorCanaries.ts'
import { CommitWatch, type CommitWatchDeps, type WatchedApp } from './autoDeploy/watchCommits.ts'
import { createWebhooks } from './webhooks/index.ts'
import type { AppTools } from './appTools.ts'
import { appActions } from './actions.ts'
import { hasCanary } from './canary/canary.ts'
import { isLive } from '#shared/model/connection.ts'
import { listCertifiedDomains } from '#shared/compose/certificateRetry.ts'
import { isLocalImage } from '#shared/apps/localImages.ts'

export { attachNetwork, attachmentsOf, detachNetwork } from './appNetworks.ts'
export {
  labelsOf,
  describeUpdateOrder,
  secretsOf,
  variablesOf,
  withContainer,
  withEnv,
  withSecrets,
} from './appSpec.ts'
export { hasCanary, findService, canaryConflictError } from './canary/canary.ts'
export { createBuildSecretStore } from './build/buildSecrets.ts'
export { recordInterruptedBuilds } from './build/recordBuild.ts'
export type { AppTools } from './appTools.ts'
export { stoppable } from './deploy/deployApp.ts'
export { createRegistryCredentials } from './registry/registryStackFiles.ts'
export { restoreAppImage } from './images/restoreAppImage.ts'
export type { FollowedBranch } from './autoDeploy/watchCommits.ts'
export type { ReceiveWebhook } from './webhooks/index.ts'

interface AppsFeatureDeps {
  readonly git: GitDeps
  /** Credentials for external registries. */
  readonly loginsOf: (connectionId: string) => ActionTools['logins']
  readonly stacks: StackActionTools['stacks']
  readonly contexts: ExpiringStore<BuildContext>
  readonly run: RunAction
  readonly followed: CommitWatchDeps['followed']
  /** Whether an operation on the named service is in progress. */
  readonly isChanging: (connectionId: string, name: string) => boolean
  /** The apps whose new commits the always-on host deploys. */
  readonly appsOnHost: (connectionId: string) => readonly string[]
  readonly previewTools: GetTools
  readonly checkApp: CheckApp
  readonly checkDomain: CheckDomain
}

const BACKGROUND_TIMEOUT_MS = 60_000

/** The services map is immutable, so the result of `countUnattended` is computed once per map. */
const unattendedCounts = new WeakMap<ReadonlyMap<string, Service>, number>()

const isUnattended = ({ labels }: Service): boolean =>
  isApp(labels)
    ? readAppRecord(labels)?.autoDeploy === true || isAutomatic(readPreviewSettings(labels))
    : readCanaryRecord(labels) !== null

export function createAppsFeature(
  core: Core,
  {
    git,
    loginsOf,
    stacks,
    contexts,
    run: runAction,
    followed,
    isChanging,
    appsOnHost,
    previewTools,
    checkApp,
    checkDomain,
  }: AppsFeatureDeps,
) {
  const { deps, store, clusters, self } = core
  const { log } = deps
  const appStore = createAppStore(store.database)
  const run = (...args: [connectionId: string, request: Parameters<RunAction>[1]]) => runAction(...args, self)
  const listApps = memoize((services: ClusterState['services'], nodes: ClusterState['nodes']) =>
    appsOf(services.values(), nodes.values()),
  )
  const connectedApps = (): WatchedApp[] =>
    clusters.all().flatMap(({ id, readOnly }) => {
      const state = clusters.snapshot(id)
      if (!state?.synced || state.link.state !== 'connected') return []
      return listApps(state.services, state.nodes).flatMap((app) => {
        const service = state.services.get(app.serviceId)
        if (service === undefined) return []
        const canary = state.services.get(app.next?.serviceId ?? '')
        if (canary !== undefined && clusters.fullSnapshot(id) === null) return []
        const tasksOf = (id: string) => [...state.tasks.values()].filter(({ serviceId }) => serviceId === id)
        const next = canary === undefined ? undefined : { health: canary.health, tasks: tasksOf(canary.id) }
        return [{ connectionId: id, app, service, next, readOnly, isChanging: isChanging(id, app.name) }]
      })
    })
  const localRepositories = createLocalRepositories(core)
  /** For addresses that come from the labels of a cluster's services. */
  const gitFor = (connectionId: string): GitDeps => ({
    ...git,
    allowsLocal: (url) => localRepositories.isAllowed(connectionId, url),
  })
  const previews = createPreviews(core, { gitFor, contexts, store: appStore, run, isChanging })
  const lateWatch = lateBinding<CommitWatch>('commitWatch')
  const webhooks = createWebhooks(core, {
    followed: () => lateWatch.get().repositories(),
    onPush: () => lateWatch.get().checkNow(),
  })
  const watch = new CommitWatch({
    store: appStore,
    // The demo's repositories do not exist, so they cannot be polled.
    apps: () => connectedApps().filter(({ connectionId }) => !clusters.connection(connectionId).demo),
    newest: (connectionId, { source }, signal) => getLatestCommit(source, gitFor(connectionId), signal),
    recent: (connectionId, { source }, signal) => listRecentCommits(source, gitFor(connectionId), signal),
    isOnHost: (connectionId, { name }) => appsOnHost(connectionId).includes(name),
    deploy: (connectionId, app, signal) =>
      deployLatestCommit(
        app,
        { git: gitFor(connectionId), contexts, run: (action) => run(connectionId, action) },
        signal,
      ),
    followed: () => [...previews.followed(), ...followed()],
    pushedAt: webhooks.pushedAt,
    log,
  })
  lateWatch.set(watch)
  const realHandlers = appsHandlers({
    clusters,
    checkApp,
    contexts,
    git,
    gitFor,
    store: appStore,
    watch,
    secrets: store.secrets,
  })
  const demo = demoApps(realHandlers.list, (id) =>
    [...(clusters.snapshot(id)?.nodes.values() ?? [])].map(({ address }) => address),
  )
  const handlersFor = ({ connectionId }: { readonly connectionId: string }) =>
    clusters.connection(connectionId).demo ? demo : realHandlers
  const extendTools = (tools: ActionTools): AppTools => {
    const { id } = tools.connection
    const isDemo = clusters.connection(id).demo
    return {
      ...tools,
      ...previews.tools(id),
      stacks,
      context: (contextId) => contexts.get(contextId),
      appStore,
      // A demo preview does not read its repository, so the address has passed no check.
      allowRepository: isDemo ? () => {} : (url) => localRepositories.allow(id, url),
      buildVersion: isDemo ? buildDemoVersion : buildVersion,
      buildSecrets: createBuildSecretStore(store.secrets, id),
      saveDockerfile: isDemo ? rejectRepositoryChange : (file, signal) => saveDockerfile(file, git, signal),
    }
  }
  return {
    store: appStore,
    findRepositoryOwners: localRepositories.findOwners,
    close: localRepositories.close,
    receiveWebhook: webhooks.receive,
    /**
     * Counts the services that need Swarmdeck to keep running: canaries, and apps with automatic deploys or
     * previews.
     */
    countUnattended: (connectionId: string): number => {
      const services = clusters.snapshot(connectionId)?.services
      if (services === undefined || clusters.connection(connectionId).readOnly) return 0
      const count = unattendedCounts.get(services) ?? [...services.values()].filter(isUnattended).length
      unattendedCounts.set(services, count)
      return Math.max(0, count - appsOnHost(connectionId).length)
    },
    extendTools,
    actions: bindTools(appActions, extendTools),
    tools: ({ id, name }: ActionTools['connection']) => ({
      logins: (image: string) =>
        isInSwarmRegistry(image)
          ? readRegistryAuth(previewTools({ id, name }), abortAfter(2 * BACKGROUND_TIMEOUT_MS))
          : loginsOf(id)(image),
    }),
    handlers: {
      previews: previews.handlers,
      webhooks: webhooks.handlers,
      apps: {
        ...realHandlers,
        commits: (request, context) => handlersFor(request).commits(request, context),
        lookUp: (request, context) => handlersFor(request).lookUp(request, context),
        offers: (request, context) => handlersFor(request).offers(request, context),
        builds: (request, context) => handlersFor(request).builds(request, context),
        buildLog: (request, context) => handlersFor(request).buildLog(request, context),
        dns: (request, context) => handlersFor(request).dns(request, context),
      } satisfies Handlers['apps'],
    },
    background: (lease: Lease) => {
      const holdsLease = (): boolean => lease.held
      const certificates = new CertificateRetrier({
        probe: (id, service, domain) => checkDomain(id, service, domain, abortAfter(BACKGROUND_TIMEOUT_MS)),
        run,
      })
      const routedServices = () =>
        clusters.all().flatMap(({ id, readOnly }) => {
          const state = clusters.snapshot(id)
          if (readOnly || !isLive(state)) return []
          return [...state.services.values()]
            .filter((service) => listCertifiedDomains(service).length > 0)
            // An app and its canary need the same Traefik labels.
            .filter(({ name }) => !hasCanary(state, name) && !isChanging(id, name))
            .map((service) => ({ id, service }))
        })
      const connectionsWithBuilds = () =>
        clusters.all().filter(({ id, demo }) => {
          const state = clusters.snapshot(id)
          if (demo || !state?.synced || state.link.state !== 'connected') return false
          return [...state.services.values()].some(({ image }) => isLocalImage(image))
        })
      const stopFunctions = [
        watch.start(holdsLease),
        forEachPeriodically({ holdsLease, log, intervalMs: 60_000, all: routedServices }, ({ id, service }) =>
          certificates.check(id, service),
        ),
        forEachPeriodically(
          { holdsLease, log, intervalMs: 3 * 60_000, all: connectionsWithBuilds },
          (connection, signal) => {
            const engine = (requestSignal: AbortSignal) => clusters.engine(connection.id, requestSignal)
            const { readOnly } = connection
            return syncImages({ readOnly, tools: previewTools(connection), engine }, log, signal)
          },
        ),
        monitorCanaries(
          {
            apps: connectedApps,
            errors: (id, service) =>
              countErrorLines(
                (signal) => clusters.engine(id, signal),
                service,
                abortAfter(BACKGROUND_TIMEOUT_MS),
              ),
            run,
            log,
          },
          holdsLease,
        ),
      ]
      return () => stopFunctions.forEach((stop) => stop())
    },
  }
}
