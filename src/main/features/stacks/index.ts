// Sets up the stacks feature, which imports Compose files, plans and runs deploys, and stores revisions.
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { ListComposeProjects } from './plan/checkOrigin.ts'
import type { Core } from '#core/core.ts'
import { createPinStore, type ShareProfiles } from '../storage/index.ts'
import { imageUses } from '#core/store/imageUsageStore.ts'
import { owners } from '#core/store/secrets.ts'
import { BranchChanges, type StackBranchStatus } from './autoDeploy/branchChanges.ts'
import { stackFileHandlers } from './fileHandlers.ts'
import { isSameLocalRepository } from '#core/git/gitAddress.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { stacksHandlers } from './handlers.ts'
import { PendingPlans } from './plan/pendingPlans.ts'
import { inspectNodes } from './model/inspectNodes.ts'
import { stackFileTools } from './fileSync/syncStackFile.ts'
import { stackPlanHandlers } from './planHandlers.ts'
import { hasStackServices } from './autoDeploy/planLatestCommit.ts'
import { hasOlderFiles } from './revisions/restoredFiles.ts'
import { clusterTime } from '#core/state/clusterState.ts'
import { describeRevisions } from './revisions/describeRevisions.ts'
import { findRevisionOwners, listStackRepositories } from './revisions/revisionTable.ts'
import { Catalogs } from './templates/catalogs.ts'
import { templatesHandlers } from './templates/handlers.ts'
import { createTemplateLibrary } from './templates/templateLibrary.ts'
import type { StackTools } from './plan/stackTools.ts'
import { lastReadFromGit } from '#shared/model/swarm/stack.ts'
import { toStackResources } from '#shared/access/stackScope.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import type { StackActionTools } from './plan/stackActionTools.ts'
import { stackActions } from './actions.ts'
import { createStackReader } from './stackReader.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { runsDeployOrLater, type FailedDeploy } from './revisions/appliedRevision.ts'
import type { PrepareReplacement } from './plan/replacement.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { planServiceStorage } from './plan/planServiceStorage.ts'
import { listLeftOutMounts } from './plan/listProjectServices.ts'
import { syncStacks } from './sharedHistory/syncStacks.ts'
import { watchContainerFiles } from './watchContainerFiles.ts'
import { listKeptImages } from './sharedHistory/keptImages.ts'
import { isLocalImage } from '#shared/apps/localImages.ts'

export { listLinkedNodes, readNodeImages } from './build/locateImages.ts'
export { createStackReader, hasStackServices }
export type { FailedDeploy } from './revisions/appliedRevision.ts'
export type { StackBranchStatus } from './autoDeploy/branchChanges.ts'
export { exportRevision, importRevisions, type StackStores } from './revisions/revisionImportExport.ts'
export { getSavedVariables, hasAllValues } from './revisions/inheritedVariables.ts'
export { seedDemoRevisions } from './deploy/demoRevisions.ts'
export { syncStacks }
export type { SharedHistory } from './sharedHistory/sharedHistory.ts'
export { deployAfter, deployPlan } from './deploy/deployStack.ts'
export { duplicateStack } from './duplicate/duplicateStack.ts'
export { findReferencedFiles } from './files/referencedFiles.ts'
export type { DesiredService } from './model/desiredObjects.ts'
export type { PrepareReplacement }
export { toAddressPool } from './plan/planNetworks.ts'
export { findLocalMounts } from './model/dataMounts.ts'
export { removeStack } from './removal/removeStack.ts'
export { readReferencedFiles } from './files/readReferencedFiles.ts'
export { readComposeFiles } from './files/readStackFolder.ts'
export { stackFileOf } from './files/stackFileReader.ts'
export { getPlannedProxy, proxySetupStep } from './domains/proxySetupStep.ts'
export * as proxyFiles from './domains/proxyFiles.ts'
export { previewProxy, setUpProxy } from './domains/setUpProxy.ts'
export { planSource } from './plan/planFromFiles.ts'
export { removeVolumesStep } from './removal/stackRemovalSteps.ts'
export { revisionDocument, type StoredRevision } from './revisions/revisionTable.ts'
export { createNetwork } from './deploy/applyObjects.ts'
export { readLiveSwarm, type LiveSwarm } from './model/readLiveSwarm.ts'
export { prepareStackFileChange, saveChangedFile } from './fileSync/stackFileChange.ts'
export { restoreBuiltImage, withBuiltImage } from './build/restoreBuiltImage.ts'
export { findMigrations, readStartOrder } from './model/readStartOrder.ts'
export { startStep } from './startStack.ts'
export { isStoppable, stopStep } from './stopStack.ts'
export type { StackActionTools } from './plan/stackActionTools.ts'

interface StacksFeatureDeps {
  readonly loginsOf: (connectionId: string) => ActionTools['logins']
  readonly profiles: ShareProfiles
  readonly scaledByLoad: StackTools['scaledByLoad']
  readonly freeDisk: StackTools['freeDisk']
  readonly prepareReplacement: PrepareReplacement
  readonly listComposeProjects: ListComposeProjects
}

const READ_TIMEOUT_MS = 30_000
const MAINTENANCE_INTERVAL_MS = 10 * 60_000

export function createStacksFeature(
  core: Core,
  { loginsOf, profiles, scaledByLoad, freeDisk, prepareReplacement, listComposeProjects }: StacksFeatureDeps,
) {
  const { deps, store, clusters, nodeConnections, work, isIsolatedDemo } = core
  const git: GitDeps = {
    env: deps.env,
    fetch: deps.fetch,
    gitLogin: (server) => store.secrets.get(owners.gitServer(server)),
  }
  const reader = createStackReader(core)
  const { sharedHistory } = reader
  const stacks: StackTools = {
    ...reader.tools,
    plans: new PendingPlans(),
    history: sharedHistory,
    images: imageUses(store.database),
    scaledByLoad,
    freeDisk,
    lastLocation: createPinStore(store.database).location,
    git,
    shares: profiles,
    nodes: (id, stack, query, signal) =>
      inspectNodes(
        clusters.get(id).feed.state,
        stack,
        query,
        (nodeId, each) => nodeConnections.host(id, nodeId, each),
        signal,
      ),
  }
  const branches = new BranchChanges(stacks)
  const catalogs = new Catalogs({ dataDir: deps.dataDir, git, log: deps.log })
  const libraryDeps = {
    clusters,
    nodeConnections,
    catalogs,
    revisions: stacks.revisions,
    history: sharedHistory,
  }
  const library = createTemplateLibrary(libraryDeps)
  return {
    git,
    /**
     * Checks the stack's Git branch for changes. Returns null if the stack was removed, or if the stack was
     * redeployed during the check.
     */
    findBranchChanges: async (
      connectionId: string,
      stack: string,
      signal: AbortSignal,
    ): Promise<StackBranchStatus | null> => {
      const { feed } = clusters.get(connectionId)
      const state = await feed.synced(signal)
      if (!hasStackServices(state, stack)) return null
      await sharedHistory.sync(connectionId, stack, signal, { ifChanged: true })
      const readHistory = () => stacks.revisions.list(state.info?.swarmId ?? '', stack)
      const history = readHistory()
      const news = await branches.findChanges(history, stack, () => feed.state, signal)
      // A deploy or rollback during the clone makes the comparison stale.
      return readHistory()[0]?.revision.id === history[0]?.revision.id ? news : null
    },
    /** Returns undefined if the stack was not deployed from a repository. */
    repositoryOf: (connectionId: string, stack: string) => {
      const history = stacks.revisions.list(clusters.snapshot(connectionId)?.info?.swarmId ?? '', stack)
      const url = lastReadFromGit(history.map(({ revision }) => revision))?.url
      return url === undefined ? undefined : { connectionId, url, follower: `stack ${stack}` }
    },
    revisionsOf: (connectionId: string) => ({
      list: (swarmId: string, stack: string) => stacks.revisions.listAll(swarmId, stack),
      sync: (stack: string, signal: AbortSignal) =>
        sharedHistory.sync(connectionId, stack, signal, { ifChanged: true }),
      onChange: (listener: (stack: string) => void) =>
        sharedHistory.onChange((id, stack) => {
          if (id === connectionId && stack !== null) listener(stack)
        }),
    }),
    runsDeploy: async (connectionId: string, deploy: FailedDeploy): Promise<boolean> => {
      const signal = withTimeout(work.signal, READ_TIMEOUT_MS)
      await sharedHistory.sync(connectionId, deploy.stack, signal, { ifChanged: true })
      return runsDeployOrLater(stacks.revisions, deploy, await clusters.engine(connectionId, signal), signal)
    },
    findRevision: (id: string) => {
      const found = stacks.revisions.get(id)
      return found && { parts: toStackResources('stack', found.revision.stack) }
    },
    findRevisionOwners: (id: string) => findRevisionOwners(store.database, id),
    findRepositoryOwners: (url: string) =>
      catalogs.hasReadTemplateFrom(url)
        ? (['everyone'] as const)
        : listStackRepositories(store.database).filter((each) => isSameLocalRepository(each.url, url)),
    stacks,
    sharedHistory,
    findContainerFiles: reader.findContainerFiles,
    followContainerFiles: watchContainerFiles({ clusters, work, deps }, sharedHistory, stacks),
    unfinishedDeploys: reader.unfinishedDeploys,
    background: (lease: Lease) =>
      startPeriodicJob({
        intervalMs: MAINTENANCE_INTERVAL_MS,
        holdsLease: () => lease.held,
        log: deps.log,
        failureMessage: 'The history of removed stacks could not be cleaned up',
        failureLevel: 'warn',
        run: (signal) => sharedHistory.maintain(signal),
      }),
    actions: bindTools(stackActions, (tools): StackActionTools => ({ ...tools, stacks })),
    tools: ({
      id,
    }: ActionTools['connection']): Pick<
      ActionTools,
      | 'stackFile'
      | 'findVolumes'
      | 'keptImages'
      | 'leftOutMounts'
      | 'listReleases'
      | 'planStorage'
      | 'recordRestoredFiles'
    > => ({
      listReleases: async (stack, signal) => {
        await syncStacks(sharedHistory, id, [stack], signal, { ifChanged: true })
        const state = await clusters.get(id).feed.synced(signal)
        return describeRevisions(stacks.revisions.list(state.info?.swarmId ?? '', stack), state)
      },
      recordRestoredFiles: async (stack, volume, backupAt, signal) => {
        await syncStacks(sharedHistory, id, [stack], signal, { ifChanged: true })
        const { info } = await clusters.get(id).feed.synced(signal)
        const history = stacks.revisions.list(info?.swarmId ?? '', stack)
        if (history[0] === undefined || !hasOlderFiles(history, volume, backupAt)) return
        stacks.revisions.stamp(history[0].revision.id, 'restoredAtMs', clusterTime(info, Date.now()))
        await sharedHistory.publish(id, stack)
      },
      planStorage: async (draft, signal) => {
        const [engine, state] = [
          await clusters.engine(id, signal),
          await clusters.get(id).feed.synced(signal),
        ]
        const request = { connectionId: id, form: { draft }, isScript: true }
        return planServiceStorage({ engine, state, logins: loginsOf(id), stacks }, request, signal)
      },
      leftOutMounts: async (stack, signal) => {
        await syncStacks(sharedHistory, id, [stack], signal, { ifChanged: true })
        return listLeftOutMounts(stacks.revisions.list(clusters.snapshot(id)?.info?.swarmId ?? '', stack))
      },
      keptImages: async (signal) => {
        const { info, services } = await clusters.get(id).feed.synced(signal)
        const swarmId = info?.swarmId ?? ''
        const live = new Set([...services.values()].flatMap(({ stack }) => stack ?? []))
        await sharedHistory.syncRemoved(id, live, signal)
        const names = [...live, ...stacks.revisions.newest(swarmId).map(({ stack }) => stack)]
        const kept = await listKeptImages(stacks, { connectionId: id, swarmId }, names, signal)
        // A removed stack keeps only the images that cannot be pulled again.
        return kept.filter(({ stack, image }) => live.has(stack) || isLocalImage(image))
      },
      stackFile: stackFileTools(stacks),
      findVolumes: async (names, nodeIds, signal) => {
        const request = { volumes: new Set(names), ports: new Set<string>(), nodeIds }
        return (await stacks.nodes(id, '', request, signal)).volumes
      },
    }),
    handlers: {
      stacks: {
        ...reader.handlers,
        ...stacksHandlers(clusters, stackFileHandlers(clusters, stacks), sharedHistory),
        ...stackPlanHandlers({
          clusters,
          loginsOf,
          stacks,
          reader,
          branches,
          library,
          prepareReplacement,
          listComposeProjects,
        }),
      },
      templates: templatesHandlers(library, catalogs, isIsolatedDemo),
    },
  }
}
