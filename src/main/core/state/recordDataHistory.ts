// Keeps the data histories of a cluster's services up to date, and saves them.
import type { DatabaseSync } from 'node:sqlite'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import type { Log } from '../deps.ts'
import { storedDocument } from '../store/database.ts'
import type { ClusterFeed } from './clusterFeed.ts'
import {
  continueHistory,
  dataHistory,
  hasLeftCopies,
  withoutSource,
  type DataHistory,
} from './health/dataHistory.ts'

/** By service name. */
export const savedDataHistories = (database: DatabaseSync, connectionId: string) =>
  storedDocument(database, `data history ${connectionId}`, z.array(z.tuple([z.string(), dataHistory])))

interface RecorderDeps {
  /** Null for a demo cluster. */
  readonly saved: ReturnType<typeof savedDataHistories> | null
  readonly isLocalVolume: (nodeId: string, name: string) => Promise<boolean>
  readonly log: Log
  /** If set, the feed lacks the stopped tasks of other stacks, so their histories stay as they are. */
  readonly onlyStack?: string | undefined
}

const SAVE_DELAY_MS = 1000
const RETRY_DELAY_MS = 30_000
/** The number of removed services whose left data is remembered, in case they are created again. */
const MAX_REMOVED_SERVICES = 100

/** Returns a function that stops recording. */
export function recordDataHistory(
  feed: Pick<ClusterFeed, 'state' | 'fresh' | 'tasksOf' | 'onChange' | 'setDataFacts'>,
  { saved, isLocalVolume, log, onlyStack }: RecorderDeps,
): () => void {
  // Changed in place. Health has already applied each change, so the services need no second evaluation.
  let histories = new Map<string, DataHistory>(saved?.read() ?? [])
  let seen = { state: feed.state, tasksOf: new Map() as ReadonlyMap<string, readonly Task[]> }
  let checked = new Set<string>()
  let timer: NodeJS.Timeout | undefined
  let isStopped = false

  const save = (): void => {
    timer = undefined
    try {
      saved?.write([...histories])
    } catch (error) {
      log('warn', 'The data history could not be saved', { error: String(error) })
      saveLater(RETRY_DELAY_MS)
    }
  }
  const saveLater = (delayMs = SAVE_DELAY_MS): void => {
    if (!isStopped) timer ??= setTimeout(save, delayMs).unref()
  }

  function update(): void {
    const { state, tasksOf } = feed
    const { services, nodes, dataFacts, info } = state
    const before = seen
    const hasSameFacts = dataFacts === before.state.dataFacts
    if (!feed.fresh || (services === before.state.services && tasksOf === before.tasksOf && hasSameFacts))
      return
    seen = { state, tasksOf }
    const unused = new Set(histories.keys())
    const context = { nodes, dataFacts, clockAhead: info?.clockAhead }
    for (const service of services.values()) {
      const { id, name, data } = service
      if (data.written.length === 0) continue
      unused.delete(name)
      if (onlyStack !== undefined && service.stack !== onlyStack) continue
      const tasks = tasksOf.get(id)
      const isSame = hasSameFacts && service === before.state.services.get(id)
      if (tasks === undefined || (isSame && tasks === before.tasksOf.get(id))) continue
      const history = continueHistory(service, tasks, context)
      if (history === null) unused.add(name)
      else if (!isDeepStrictEqual(history, histories.get(name))) {
        histories.set(name, history)
        saveLater()
      }
    }
    const kept = [...histories].flatMap(([name, each]) =>
      unused.has(name) && hasLeftCopies(each) ? name : [],
    )
    for (const name of kept.slice(-MAX_REMOVED_SERVICES)) unused.delete(name)
    for (const name of unused) if (histories.delete(name)) saveLater()
    checkVolumes()
  }

  /** A spec does not show whether an external volume is a share, so ask the nodes once it matters. */
  function checkVolumes(): void {
    if (isStopped) return
    const earlier = checked
    checked = new Set()
    for (const service of feed.state.services.values())
      for (const { node, runsOn, sources = [] } of service.withoutData)
        for (const source of sources.filter((each) => !isHostPath(each))) {
          const key = [service.id, source, node, runsOn].join()
          checked.add(key)
          if (runsOn === undefined || earlier.has(key)) continue
          forgetIfShared(service, source, node, runsOn).catch(() => {
            setTimeout(() => checked.delete(key) && checkVolumes(), RETRY_DELAY_MS).unref()
          })
        }
  }

  async function forgetIfShared({ name }: Service, volume: string, from: string, to: string): Promise<void> {
    if (await isLocalVolume(to, volume)) return
    if (feed.state.nodes.get(from)?.state === 'ready' && (await isLocalVolume(from, volume))) return
    const history = histories.get(name)
    if (history === undefined || isStopped) return
    const next = withoutSource(history, from, volume)
    if (isDeepStrictEqual(next, history)) return
    histories = new Map(histories).set(name, next)
    feed.setDataFacts({ histories })
    saveLater()
  }

  feed.setDataFacts({ histories })
  const unsubscribe = feed.onChange(update)
  return () => {
    isStopped = true
    unsubscribe()
    clearTimeout(timer)
    if (timer !== undefined) save()
  }
}
