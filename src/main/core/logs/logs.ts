// Reads the logs of services or a task: first the history in time order, then optionally the live lines.
import type { LogQuery } from '../../../shared/contract/logs.ts'
import type { LogItem } from '../../../shared/model/logLine.ts'
import type { Engine } from '../docker/engine.ts'
import { LogFollower, type EngineOf } from './follow.ts'
import { readPast, type Written } from './past.ts'
import { findTarget, isReachable, readScene, type Scene } from './scene.ts'
import { SeenLines } from './seenLines.ts'
import { sinceTime } from './sinceTime.ts'
import { defaultDriver, whyUnreadable, type Unreadable } from './unreadable.ts'
import { managerTime } from '../state/read/managerTime.ts'
import { hasEnded } from '../state/taskPhase.ts'

/** A node that does not connect in time is read through the manager. A node that is the log target gets longer. */
const ownMs = 8_000
const othersMs = 2_000
/** Larger batches would block the UI. */
const portion = 500
/** Longer tails are read directly from each node. For short tails, the manager is just as fast. */
const worthAsking = 5_000

/**
 * Yields lines, notes about gaps, and `live` once the history is complete. A slow consumer applies backpressure, so no
 * lines are dropped. Ends without `follow`, or when the target task finishes. GET /services/ID/logs, /tasks/ID/logs.
 * @param getEngine called again after a lost connection, so that following survives reconnects
 * @param getNodeEngine used for node logs and long tails. If it fails, the logs are read through the manager.
 * @throws AppError `engine.notFound`; `link.lost` while reading the history
 */
export async function* readLogs(
  engineOf: EngineOf,
  query: Pick<LogQuery, 'target' | 'follow' | 'tail' | 'since'>,
  signal: AbortSignal,
  engineOfNode?: (nodeId: string, signal: AbortSignal) => Promise<Engine>,
): AsyncGenerator<LogItem, void, undefined> {
  let seq = 0
  const items = function* (written: Written): Generator<LogItem, void, undefined> {
    if (typeof written === 'string') {
      yield { kind: 'note', at: new Date().toISOString(), text: written }
    } else if ('tasks' in written) {
      yield { kind: 'tasks', tasks: [...written.tasks] }
    } else {
      // A service's stream includes lines from other nodes.
      const node = query.target.kind === 'node' ? query.target.id : null
      const lines = node === null ? written : written.filter((line) => line.nodeId === node)
      for (let from = 0; from < lines.length; from += portion) {
        const part = lines.slice(from, from + portion)
        yield { kind: 'lines', lines: part.map((line) => ({ seq: seq++, ...line })) }
      }
    }
  }
  const since = query.since === undefined ? null : sinceTime(query.since, Date.now())
  try {
    const engine = await engineOf(signal)
    const target = await findTarget(engine, query.target, signal)
    const ownOf: EngineOf | null =
      target.kind === 'node' && engineOfNode ? (until) => engineOfNode(target.id, until) : null
    const limit = AbortSignal.any([signal, AbortSignal.timeout(ownMs)])
    const [found, now, own] = await Promise.all([
      readScene(engine, target, signal),
      query.follow ? managerTime(engine, signal) : 0,
      ownOf?.(limit).catch(() => null) ?? null,
    ])
    const asksNodes = target.kind !== 'node' && (query.tail === 'all' || query.tail > worthAsking)
    const scene: Scene = {
      ...found,
      own:
        target.kind === 'node'
          ? new Map(own === null ? [] : [[target.id, own]])
          : await enginesOf(asksNodes ? found : null, engineOfNode, signal),
      ownOf,
    }
    const seen = new SeenLines(since === null ? null : new Date(Number(since) * 1000).toISOString())
    const request = { tail: query.tail, since }
    yield* items({ tasks: scene.tasks })
    for await (const written of readPast(engine, scene, request, seen, signal)) yield* items(written)
    for (const each of await findUnreadable(engine, scene, seq === 0, signal))
      yield { kind: 'unreadable', ...each }
    const done =
      target.kind === 'task' && scene.tasks.every((task) => hasEnded(task.phase)) && scene.tasks.length > 0
    if (!query.follow || done) return
    yield { kind: 'live' }
    const follower = new LogFollower(engineOf, target, seen, scene, now, own === null ? null : ownOf)
    for await (const written of follower.written(signal)) yield* items(written)
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

/** Connects to the nodes that have tasks, skipping nodes that do not respond in time. */
async function enginesOf(
  scene: Scene | null,
  engineOfNode: ((nodeId: string, signal: AbortSignal) => Promise<Engine>) | undefined,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Engine>> {
  const engines = new Map<string, Engine>()
  if (scene === null || engineOfNode === undefined) return engines
  const limit = AbortSignal.any([signal, AbortSignal.timeout(othersMs)])
  const nodes = new Set(scene.tasks.filter((task) => isReachable(scene, task)).map((task) => task.nodeId))
  await Promise.all(
    [...nodes].map(async (id) => {
      const engine = id === null ? null : await engineOfNode(id, limit).catch(() => null)
      if (id !== null && engine !== null) engines.set(id, engine)
    }),
  )
  return engines
}

/** Finds services whose log driver prevents reading. @param isEmpty no lines were read, so also check the default driver */
async function findUnreadable(
  engine: Engine,
  scene: Scene,
  isEmpty: boolean,
  signal: AbortSignal,
): Promise<(Unreadable & { readonly serviceId: string })[]> {
  const asksDefault = isEmpty && scene.services.some((service) => service.driver === null)
  const usual = asksDefault ? await defaultDriver(engine, scene, signal) : null
  return scene.services.flatMap((service) => {
    const driver = service.driver ?? usual
    if (driver === null) return []
    const tasks = scene.tasks.filter((task) => task.serviceId === service.id)
    const used = new Set(tasks.map((task) => task.nodeId))
    const nodes = [...scene.nodes.values()].filter((node) => used.has(node.id))
    const why = whyUnreadable(driver, service, nodes)
    return why === null ? [] : { ...why, serviceId: service.id }
  })
}
