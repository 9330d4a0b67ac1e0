// Handlers for stack plans and revision history.
import { maskForViewer } from '#shared/access/maskForViewer.ts'
import { isBuiltImage } from '#shared/apps/localImages.ts'
import { assertNotRunningWithCompose, assertOwnStack, type ListComposeProjects } from './plan/checkOrigin.ts'
import type { Handlers } from '#shared/contract/index.ts'
import type { StackRevision, StackSource } from '#shared/model/swarm/stack.ts'
import { mayCreateHostFolders } from '#core/actions/newHostFolder.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readLiveStack } from '#core/compose/export/readLiveStack.ts'
import { renderForDiff } from '#core/compose/export/renderForDiff.ts'
import { checkInWorker, createStackLoader, loadInWorker } from '#core/compose/loadInWorker.ts'
import { stackRequests } from '#core/compose/buildDeployRequests.ts'
import { loadStackRequests, compareRequests } from './revisions/compareRevisions.ts'
import type { MergedSource } from './files/mergeStackFiles.ts'
import { withEditorChanges } from './revisions/folderEdits.ts'
import { findStackDrift } from './fileSync/stackDrift.ts'
import { maskItems, findSecretValues, maskText } from './revisions/maskVariables.ts'
import { readLiveSwarm } from './model/readLiveSwarm.ts'
import {
  assertNoLostVariables,
  withInheritedVariables,
  markInheritedVariables,
} from './revisions/inheritedVariables.ts'
import { mayReadFolder } from './folders/folderFiles.ts'
import { getRevision, planRevision, getRevisionSource } from './plan/planRollback.ts'
import { invalidFilesError, planSource } from './plan/planFromFiles.ts'
import type { BranchChanges } from './autoDeploy/branchChanges.ts'
import {
  getTrackedLocation,
  getLastGitRevision,
  readNewestFiles,
  renameChangedObjects,
} from './autoDeploy/planLatestCommit.ts'
import { describeAuthor } from './deploy/recordDeploy.ts'
import { getVisibleFiles, HIDDEN_VALUE, withVisibleVariables } from './revisions/viewerSource.ts'
import type { StackTools } from './plan/stackTools.ts'
import { describeRevisions } from './revisions/describeRevisions.ts'
import { assertKeptEnvIsLive } from './plan/keptEnv.ts'
import { withImages } from './revisions/revisionImages.ts'
import { findLiveRevisions } from './revisions/runningRevisions.ts'
import { isNewer, upgradeTemplate } from './templates/upgradeTemplate.ts'
import type { TemplateLibrary } from './templates/templateLibrary.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import type { StackReader } from './stackReader.ts'
import type { PendingPlan } from './plan/pendingPlans.ts'
import { planServiceStorage } from './plan/planServiceStorage.ts'
import { WakeableTimer } from '#core/jobs/wakeableTimer.ts'
import { isDeepStrictEqual } from 'node:util'
import type { PrepareReplacement } from './plan/replacement.ts'
import type { PlanContext } from './plan/planningPhases.ts'

interface PlanHandlerDeps {
  readonly clusters: Clusters
  readonly loginsOf: (connectionId: string) => RegistryAuthProvider
  readonly stacks: StackTools
  readonly reader: StackReader
  readonly branches: BranchChanges
  readonly library: TemplateLibrary
  readonly prepareReplacement: PrepareReplacement
  readonly listComposeProjects: ListComposeProjects
}

export type StackPlanHandlers = Pick<
  Handlers['stacks'],
  | 'check'
  | 'plan'
  | 'planStorage'
  | 'planRevision'
  | 'compare'
  | 'drift'
  | 'newCommits'
  | 'newTemplate'
  | 'newestFiles'
  | 'written'
  | 'removed'
  | 'watchRevisions'
  | 'revision'
>

/** Notices a deployer that has died, and changes by other tools. After a successful deploy, a poll sends no request. */
const WATCH_POLL_MS = 10_000

const listRunningTasks = ({ services, tasks }: ClusterState, stack: string): string[] =>
  [...tasks.values()].flatMap(({ id, serviceId, phase }) =>
    phase === 'running' && services.get(serviceId)?.stack === stack ? id : [],
  )

export function stackPlanHandlers({
  clusters,
  loginsOf,
  stacks,
  reader: { sharedHistory, readAllRevisions, listRevisions },
  branches,
  library,
  prepareReplacement,
  listComposeProjects,
}: PlanHandlerDeps): StackPlanHandlers {
  const readHistory = async (...args: Parameters<typeof readAllRevisions>) =>
    (await readAllRevisions(...args)).filter(({ revision }) => !revision.filesUnavailable)
  const planRepeatably = async (
    planAgain: Required<PendingPlan>['planAgain'],
    signal: AbortSignal,
    isUnreviewed?: boolean,
  ) => {
    const pending = await planAgain(signal)
    stacks.plans.add({ ...pending, planAgain, isUnreviewed })
    return pending.plan
  }
  const getPlanContext = async (connectionId: string, signal: AbortSignal): Promise<PlanContext> => ({
    engine: await clusters.engine(connectionId, signal),
    state: await clusters.get(connectionId).feed.synced(signal),
    logins: loginsOf(connectionId),
    stacks,
  })
  const getLastDeployedSource = async (
    connectionId: string,
    stack: string,
    signal: AbortSignal,
  ): Promise<StackSource | null> => {
    const [newest] = await readHistory(connectionId, stack, signal, true)
    if (newest === undefined) return null
    const { document, revision } = newest
    return { ...document.source, kept: [...document.secretFiles], variablesOf: revision.id }
  }
  return {
    check: async ({ source }, { signal, caller }) =>
      markInheritedVariables(
        await checkInWorker(withVisibleVariables(source, stacks, caller), signal),
        source,
      ),
    plan: (request, call) => {
      const loader = createStackLoader()
      let firstSeen: string | undefined
      return planRepeatably(
        async (signal, isPrepared) => {
          const { source, lost } = withInheritedVariables(request.source, stacks)
          const context = await getPlanContext(request.connectionId, signal)
          const connection = clusters.connection(request.connectionId)
          const secretBaseline = request.keepRotatedSecrets
            ? { author: describeAuthor(call.caller) }
            : undefined
          const createFolders = request.prepareStorage === true && mayCreateHostFolders(call.caller)
          const replacement =
            request.replacedProject && (await prepareReplacement(request, request.replacedProject, signal))
          if (!replacement && !isPrepared)
            await assertNotRunningWithCompose(request, context.state, listComposeProjects, signal)
          const pending = await planSource(
            context,
            {
              ...request,
              source: request.unedited ? withEditorChanges(source, request.unedited, request.stack) : source,
              lost,
              connection,
              secretBaseline,
              createFolders,
              mayReadFolder: mayReadFolder(call.caller),
              rebuild: request.rebuild && !isPrepared,
              isPrepared,
              replacement,
              loader,
            },
            signal,
          )
          // The plan has read the swarm's history.
          const history = stacks.revisions.listAll(pending.swarmId, request.stack)
          assertOwnStack(request, context.state, history[0])
          const succeeded = history.find(({ revision }) => revision.outcome === 'converged')
          firstSeen ??= succeeded?.revision.id ?? ''
          if (succeeded && succeeded.revision.id !== firstSeen)
            assertKeptEnvIsLive(request.source, succeeded, stacks)
          return pending
        },
        call.signal,
        request.unreviewed,
      )
    },
    planStorage: async (request, { signal }) =>
      planServiceStorage(await getPlanContext(request.connectionId, signal), request, signal),
    planRevision: (request, call) =>
      planRepeatably(
        async (signal) =>
          (
            await planRevision(
              await getPlanContext(request.connectionId, signal),
              {
                ...request,
                connection: clusters.connection(request.connectionId),
                mayReadFolder: mayReadFolder(call.caller),
              },
              signal,
            )
          ).pendingPlan,
        call.signal,
        request.unreviewed,
      ),
    compare: async ({ stack, left, right }) => {
      const sides = [left, right].map((id) => {
        const stored = getRevision(stacks, id, stack)
        const source = getRevisionSource(stored, stacks)
        const requests = source && loadStackRequests(source, stack)
        // A rebuild keeps the tag in the files.
        const builds = Object.entries(stored.document.images).filter(([, image]) => isBuiltImage(image))
        return {
          number: stored.revision.number,
          source,
          requests: requests && withImages(requests, new Map(builds)),
        }
      })
      const [a, b] = sides
      const unread = sides.flatMap(({ number, requests }) => (requests === null ? [number] : []))
      const secretValues = findSecretValues(sides.flatMap(({ source }) => source ?? []))
      const items = a?.requests && b?.requests ? compareRequests(a.requests, b.requests) : []
      return { items: maskItems(secretValues, items), unread }
    },
    drift: async ({ connectionId, stack }, { signal }) => {
      const history = await readAllRevisions(connectionId, stack, signal, true)
      if (history.length === 0 || history[0]?.revision.filesUnavailable)
        return { revision: null, services: [] }
      const live = await readLiveSwarm(await clusters.engine(connectionId, signal), signal, {
        stack,
        configs: [],
      })
      const liveRevisions = findLiveRevisions(history, live, stack, stacks.scaledByLoad(connectionId))
      return {
        revision: liveRevisions.newest?.revision.number ?? null,
        services: findStackDrift(
          liveRevisions,
          (revision) => getRevisionSource(revision, stacks),
          live,
          stack,
          describeRevisions(history, clusters.get(connectionId).feed.state, live),
        ),
      }
    },
    written: async ({ connectionId, stack, source }, { signal, caller }) => {
      const resolved = withVisibleVariables(source, stacks, caller)
      const { file, problems } = await loadInWorker(resolved, signal)
      if (file === null) throw invalidFilesError(problems, stack)
      const engine = await clusters.engine(connectionId, signal)
      const live = await readLiveStack(engine, { stack }, signal)
      const sides = renderForDiff(
        maskForViewer(live, caller.access),
        maskForViewer(stackRequests(file, stack, engine.apiVersion), caller.access),
      )
      // Mask secret values before returning the text, except for values that the renderer sent itself.
      const userEnteredValues = new Set(Object.values(source.env))
      const mask = (text: string, variables: StackSource): string =>
        maskText(
          [HIDDEN_VALUE, ...findSecretValues([variables]).filter((value) => !userEnteredValues.has(value))],
          text,
        )
      // Masking the saved values in a viewer's own files would confirm a guess.
      return {
        live: mask(sides.live, withInheritedVariables(source, stacks).source),
        files: mask(sides.files, resolved),
      }
    },
    newCommits: async ({ connectionId, stack }, { signal }) => {
      const history = await readHistory(connectionId, stack, signal, true)
      if (history[0]?.document.source.git === undefined) return null
      const place = getTrackedLocation(history, { stack })
      const last = getLastGitRevision(history, stack)
      const { commits } = await branches.compare({ ...last.git, ...place }, last, signal)
      return { place, commits: [...commits] }
    },
    newTemplate: async ({ connectionId, stack }, { signal }) => {
      const origin = (await getLastDeployedSource(connectionId, stack, signal))?.template
      // The template's catalog may have been removed.
      const template = origin === undefined ? null : await library.find(origin).catch(() => null)
      if (origin === undefined || template === null || !isNewer(template, origin)) return null
      return { name: template.entry.name, from: origin.version, to: template.entry.version }
    },
    newestFiles: async (request, { signal }) => {
      const context = {
        ...(await getPlanContext(request.connectionId, signal)),
        isReadOnly: clusters.connection(request.connectionId).readOnly,
      }
      await sharedHistory.sync(request.connectionId, request.stack, signal)
      const deployedSource = await getLastDeployedSource(request.connectionId, request.stack, signal)
      const finish = async ({ source, conflicts }: MergedSource) => ({
        source: await renameChangedObjects(context, request, source, signal),
        conflicts,
      })
      if (deployedSource?.template === undefined) {
        const history = stacks.revisions.list(context.state.info?.swarmId ?? '', request.stack)
        return finish(await readNewestFiles(history, request, context, signal))
      }
      const { template } = deployedSource
      const inherited = withInheritedVariables(deployedSource, stacks)
      // Fail if the saved variables were lost. Otherwise, the template would generate a new password that the
      // existing database does not accept.
      if (inherited.lost !== null && inherited.lost.revision !== null)
        assertNoLostVariables(inherited.lost, new Set(inherited.lost.names), { variables: [] })
      const upgraded = await upgradeTemplate(
        await library.find(template),
        { ...deployedSource, template },
        request.stack,
        await library.readTarget(request.connectionId, request.stack, template.answers.domain, signal),
        { choices: request.choices, variables: inherited.source.env, git: stacks.git, signal },
      )
      return finish(upgraded)
    },
    removed: async ({ connectionId }, { signal }) => {
      const { info, services, networks } = await clusters.get(connectionId).feed.synced(signal)
      const live = new Set([...services.values(), ...networks.values()].map(({ stack }) => stack))
      await sharedHistory.syncRemoved(connectionId, live, signal)
      return stacks.revisions
        .newest(info?.swarmId ?? '')
        .filter(({ stack }) => !live.has(stack))
        .toSorted((a, b) => b.at.localeCompare(a.at))
    },
    async *watchRevisions({ connectionId, stack }, { signal }) {
      const changed = new WakeableTimer()
      const stopListening = sharedHistory.onChange((id, name) => {
        if (id === connectionId && (name ?? stack) === stack) changed.wake()
      })
      const { feed } = clusters.get(connectionId)
      let running = listRunningTasks(feed.state, stack)
      const stopFollowing = feed.onChange(() => {
        const previous = running
        running = listRunningTasks(feed.state, stack)
        if (!isDeepStrictEqual(running, previous)) changed.wake()
      })
      let sent: StackRevision[] | undefined
      try {
        while (!signal.aborted) {
          const revisions = await listRevisions(connectionId, stack, signal, true).catch((error: unknown) => {
            if (sent === undefined) throw error
          })
          if (revisions !== undefined && !isDeepStrictEqual(revisions, sent)) yield (sent = revisions)
          await changed.wait(WATCH_POLL_MS, signal)
        }
      } finally {
        stopListening()
        stopFollowing()
      }
    },
    revision: async ({ stack, revision: id }, { caller }) => {
      const { revision, document } = getRevision(stacks, id, stack)
      const files = getVisibleFiles({ revision, document }, stacks, caller)
      const source = { ...document.source, files, kept: document.secretFiles, variablesOf: revision.id }
      return { revision, source, plan: document.plan, log: stacks.revisions.readLog(id) }
    },
  }
}
