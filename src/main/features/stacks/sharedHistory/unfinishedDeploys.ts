// Tells the cluster state which stacks' last deploy did not succeed, because the services alone do not show that.
import { z } from 'zod'
import { wasCreated } from '#shared/state/legacyText.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Core } from '#core/core.ts'
import { listInternalConfigs } from '#core/docker/api/internalConfigs.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import type { UnfinishedDeploy } from '#core/state/clusterState.ts'
import { stackNames } from '#core/state/stacks.ts'
import { parseRecords, RECORD_PREFIX, withLabelPrefix } from './recordFormat.ts'
import type { SwarmHistory } from './sharedHistory.ts'
import { syncStacks } from './syncStacks.ts'
import { listFolderVersions } from '#shared/compose/folderVolumes.ts'
import { readLiveSwarm, type LiveService } from '../model/readLiveSwarm.ts'
import { runsOnce } from '../model/readStartOrder.ts'
import { foldersOf, listUnfinishedUpdates } from '../revisions/restoredFiles.ts'
import type { RevisionTable, StoredRevision } from '../revisions/revisionTable.ts'

const OUTCOMES = ['running', 'failed', 'rolledBack', 'stopped', 'detached'] as const
const TIMEOUT_MS = 15_000
/** No event reports that the author of a running deploy has died. */
const CHECK_INTERVAL_MS = 30_000

/** Selects the stacks in SQL, so that a swarm with many stacks does not parse their histories. */
const STACKS_QUERY = `SELECT DISTINCT stack FROM stack_revisions AS own WHERE swarm_id = ? AND outcome != 'converged'
  AND NOT EXISTS (SELECT 1 FROM stack_revisions WHERE swarm_id = own.swarm_id AND stack = own.stack
    AND number > own.number AND outcome = 'converged' AND json_type(document, '$.plan') = 'object')`

type ReadServices = () => Promise<readonly LiveService[]>

/** A service's label names the version of a folder that it was deployed with. */
async function findNewFiles(history: readonly StoredRevision[], readServices: ReadServices) {
  const [last] = listUnfinishedUpdates(history)
  const folders = last ? foldersOf(last) : {}
  if (last === undefined || Object.keys(folders).length === 0) return undefined
  const used = (await readServices()).flatMap(({ spec }) =>
    listFolderVersions(spec).map((each) => ({ ...each, isJob: runsOnce(spec) })),
  )
  const outdated = used.filter(
    ({ folder, digest, isJob }) => !isJob && digest !== (folders[folder] || digest),
  )
  const { stack, number } = last.revision
  const previous = history.find(({ revision }) => revision.id === last.document.replaces)?.revision.id
  return outdated.length === 0
    ? undefined
    : {
        revision: number,
        areUnused: outdated.some(({ folder }) => !used.some(({ digest }) => digest === folders[folder])),
        undo: previous === undefined ? null : ({ kind: 'stack.restore', stack, revision: previous } as const),
      }
}

/** @param history newest first */
async function findUnfinishedDeploy(
  history: readonly StoredRevision[],
  readServices: ReadServices,
): Promise<UnfinishedDeploy | []> {
  // A saved edit has no plan, and creates no service.
  const last = history.find(({ revision, document }) => document.plan !== null || revision.filesUnavailable)
  if (!last?.document.plan || last.revision.outcome === 'converged') return []
  const { stack, number, outcome } = last.revision
  const items = last.document.plan.items.filter(({ kind, verb }) => kind === 'service' && verb !== 'leave')
  const newFiles = await findNewFiles(history, readServices)
  return {
    ...(newFiles && { newFiles }),
    stack,
    revision: number,
    isRunning: outcome === 'running',
    changed: items.map(({ name }) => name),
    notCreated: items.flatMap(({ verb, name }) =>
      verb === 'create' && !wasCreated(last.revision, name) && history[0]?.document.digests[name] ? name : [],
    ),
    replaces: history.find(({ revision }) => revision.id === last.document.replaces)?.revision.number,
  }
}

export function watchUnfinishedDeploys(
  { clusters, store, work, deps }: Pick<Core, 'clusters' | 'store' | 'work' | 'deps'>,
  history: SwarmHistory,
  revisions: RevisionTable,
) {
  /** The clusters whose records were searched. From then on, events keep the local history current. */
  const searches = new Map<string, Promise<void>>()

  async function search(connectionId: string, signal: AbortSignal): Promise<void> {
    const engine = await clusters.engine(connectionId, signal)
    // Docker's label filter has no “or”, and an unfiltered list would include the files of every revision.
    const found = await Promise.all(
      OUTCOMES.map((outcome) =>
        listInternalConfigs(engine, [RECORD_PREFIX], signal, withLabelPrefix({ outcome })),
      ),
    )
    const stacks = parseRecords(found.flat(), RECORD_PREFIX).map(({ stack }) => stack)
    if ((await syncStacks(history, connectionId, stacks, signal)).length > 0) searches.delete(connectionId)
  }

  /** Never throws, because the rest of the cluster's health must not depend on its history. */
  async function check(connectionId: string): Promise<void> {
    try {
      const { feed } = clusters.get(connectionId)
      const { info, services, networks } = feed.state
      if (!feed.fresh || info === null) return
      const signal = withTimeout(work.signal, TIMEOUT_MS)
      if (!searches.has(connectionId)) searches.set(connectionId, search(connectionId, signal))
      await searches.get(connectionId)
      const live = new Set(stackNames([...services.values()], [...networks.values()]))
      const listStacks = () =>
        store.database
          .prepare(STACKS_QUERY)
          .all(info.swarmId)
          .map(({ stack }) => z.string().parse(stack))
      for (const stack of listStacks())
        if (live.has(stack)) await history.sync(connectionId, stack, signal, { ifChanged: true })
      const find = (stack: string) =>
        findUnfinishedDeploy(revisions.listAll(info.swarmId, stack), async () => {
          const swarm = await readLiveSwarm(await clusters.engine(connectionId, signal), signal, {
            stack,
            configs: [],
          })
          return swarm.services.filter((each) => each.stack === stack)
        })
      const found = await Promise.all(
        listStacks()
          .filter((stack) => live.has(stack))
          .map(find),
      )
      feed.setCheckResults({ unfinishedDeploys: found.flat() })
    } catch (error) {
      searches.delete(connectionId)
      deps.log('debug', 'The last deploys could not be checked', { connectionId, error: String(error) })
    }
  }

  return {
    /** Waits for the first check of the cluster. */
    ensureChecked: async (connectionId: string): Promise<void> => {
      if (clusters.snapshot(connectionId)?.unfinishedDeploys === undefined) await check(connectionId)
    },
    follow(connectionId: string, feed: ClusterFeed): () => void {
      if (deps.isOneShot) return () => {}
      const run = () => void check(connectionId)
      const timer = setInterval(run, CHECK_INTERVAL_MS).unref()
      let wasFresh = false
      const stops = [
        feed.onChange(() => {
          const isNew = feed.fresh && !wasFresh
          wasFresh = feed.fresh
          if (isNew) run()
        }),
        history.onChange((id, stack) => {
          if (id !== connectionId) return
          if (stack === null) searches.delete(id)
          run()
        }),
      ]
      return () => {
        searches.delete(connectionId)
        clearInterval(timer)
        stops.forEach((stop) => stop())
      }
    },
  }
}
