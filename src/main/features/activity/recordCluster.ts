// Records a cluster's activity while connected. After each reconnect, imports the events that Docker still has.
import type { SwarmEvent } from '../../../shared/model/cluster.ts'
import type { Service } from '../../../shared/model/service.ts'
import { at, recordOf, textOf } from '../../../shared/util/json.ts'
import type { Log } from '../../core/deps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterFeed } from '../../core/state/clusterFeed.ts'
import { pastEvents } from '../../core/state/read/events.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { rawServices } from '../../core/state/read/rawServices.ts'
import { eventId } from '../../core/state/records/eventRecord.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { ActivityBook, NewExits } from './activityBook.ts'
import { imagesApart, nodeChanges, serviceChanges } from './changesInWords.ts'

export interface RecordingParts {
  readonly book: ActivityBook
  readonly feed: ClusterFeed
  readonly engine: () => Engine
  readonly log: Log
  /** Inspects a task's container on its node. Fails if the node is unreachable or the container is gone. */
  readonly containerEnd: (taskId: string, signal: AbortSignal) => Promise<ContainerEnd>
  /** Receives newly recorded events. An empty list means that the history has caught up. */
  readonly tell: (events: readonly SwarmEvent[]) => void
}

export interface ContainerEnd {
  readonly outOfMemory: boolean
  /** Milliseconds since 1970. */
  readonly startedAt: number
}

/** One change emits several events. Keep this short, because the next change overwrites PreviousSpec. */
const gatherMs = 100
/** It takes this long to learn whether a task exited because its node restarted. */
const settledMs = 8_000
const exitsEveryMs = 2_000
/** If Swarmdeck is killed, up to this much of the recorded period is later treated as unwatched. */
const watchedEveryMs = 30_000
/** The ids are part of the URL, whose length is limited. */
const askedTogether = 100
/** If more services or nodes changed, the rest get no change details. */
const mostExplained = 200
/** Per round. */
const mostLookedAt = 5
const lookMs = 5_000

/** @returns a function that stops recording and writes the pending exits */
export function recordCluster({ book, feed, engine, log, containerEnd, tell }: RecordingParts): () => void {
  const ending = new AbortController()
  const { signal } = ending
  const told = new Map<string, ReadonlySet<string>>()
  let waiting: SwarmEvent[] = []
  let nodesBefore = feed.state.nodes
  let gathering: NodeJS.Timeout | null = null
  let looking: NodeJS.Timeout | null = null
  let exitsSeen = feed.exitsOf
  /** The history is complete up to this time. Null while catching up. */
  let watched: number | null = null
  let work = Promise.resolve()

  const ahead = (): number => (feed.state.info?.clockAhead ?? 0) * 1000
  const swarm = (): string | null => feed.state.info?.swarmId ?? null
  const attempt = (step: () => void | Promise<void>): void => {
    work = work.then(step).catch((error: unknown) => {
      if (!signal.aborted) log('warn', 'Cluster activity could not be recorded', { error: String(error) })
    })
  }
  const add = (swarmId: string, events: readonly SwarmEvent[]): void => {
    const recorded = book.add(
      swarmId,
      events.map((event) => translated(named(event), ahead())),
    )
    if (recorded.length > 0) tell(recorded)
  }

  /** The event for a joining node has no name yet. */
  const named = (event: SwarmEvent): SwarmEvent => ({
    ...event,
    actorName: event.actorName || (feed.state.nodes.get(event.actorId)?.hostname ?? ''),
  })

  const stopHearing = feed.onEvent((event) => {
    if (event === null) return attempt(catchUp)
    if (!isWorthTelling(event)) return
    if (waiting.length === 0) nodesBefore = feed.state.nodes
    waiting.push(event)
    gathering ??= setTimeout(() => {
      gathering = null
      const events = waiting
      waiting = []
      attempt(async () => {
        const swarmId = swarm()
        if (swarmId !== null) add(swarmId, await explained(swarmId, events, nodesBefore))
      })
    }, gatherMs).unref()
  })

  const stopWatching = feed.onChange(() => {
    if (feed.exitsOf === exitsSeen || looking !== null) return
    looking = setTimeout(() => {
      looking = null
      exitsSeen = feed.exitsOf
      attempt(takeExits)
    }, exitsEveryMs).unref()
  })
  const stopJob = startPeriodicJob({
    intervalMs: watchedEveryMs,
    log,
    failureMessage: 'Cluster activity could not be recorded',
    run: () => attempt(keepWatched),
  })

  return () => {
    stopHearing()
    stopWatching()
    stopJob()
    if (gathering !== null) clearTimeout(gathering)
    if (looking !== null) clearTimeout(looking)
    ending.abort()
    try {
      writeExits(freshExits(0))
      keepWatched()
    } catch (error) {
      log('warn', 'Cluster activity could not be saved when recording stopped', { error: String(error) })
    }
  }

  function keepWatched(): void {
    const swarmId = swarm()
    if (swarmId === null || !feed.fresh) return
    if (watched === null) return attempt(catchUp)
    const now = Date.now()
    book.watched(swarmId, watched, now)
    watched = now
  }

  async function takeExits(): Promise<void> {
    const fresh = freshExits(settledMs)
    const looked = fresh.slice(0, mostLookedAt).map(async (some) => {
      // Of consecutive exits, inspect only the last.
      const last = some.exits.at(-1)
      if (last === undefined || !last.ran) return some
      try {
        const end = await containerEnd(last.taskId, AbortSignal.any([signal, AbortSignal.timeout(lookMs)]))
        const why = end.outOfMemory ? 'Out of memory' : last.why
        return { ...some, exits: [...some.exits.slice(0, -1), { ...last, why, startedAt: end.startedAt }] }
      } catch {
        return some
      }
    })
    writeExits([...(await Promise.all(looked)), ...fresh.slice(mostLookedAt)])
  }

  function writeExits(fresh: readonly NewExits[]): void {
    const swarmId = swarm()
    if (swarmId === null) return
    const events = book.addExits(swarmId, fresh)
    if (events.length > 0) tell(events)
  }

  /** Returns the unreported exits that are at least `minAgeMs` old. */
  function freshExits(settled: number): NewExits[] {
    const now = feed.now()
    const fresh: NewExits[] = []
    let isLeft = false
    for (const [id, { list }] of feed.exitsOf) {
      const service = feed.state.services.get(id)
      const known = told.get(id)
      const open = list.filter(({ taskId }) => known?.has(taskId) !== true)
      if (service === undefined || open.length === 0) continue
      const exits = open.filter((exit) => now - exit.at >= settled)
      isLeft ||= exits.length < open.length
      if (exits.length === 0) continue
      const late = new Set(open.filter((exit) => !exits.includes(exit)).map(({ taskId }) => taskId))
      told.set(id, new Set(list.map(({ taskId }) => taskId).filter((taskId) => !late.has(taskId))))
      fresh.push({
        service,
        exits,
        ahead: ahead(),
        nodeName: (nodeId) => feed.state.nodes.get(nodeId)?.hostname,
      })
    }
    // Schedule a check, because the cluster state may not change again for a long time.
    if (isLeft && !signal.aborted)
      looking ??= setTimeout(() => {
        looking = null
        attempt(takeExits)
      }, exitsEveryMs).unref()
    return fresh
  }

  /** Imports the events that Docker still has, and reconstructs older changes from the current state. */
  async function catchUp(): Promise<void> {
    const swarmId = swarm()
    if (swarmId === null) return
    watched = null
    const last = book.watchedUntil(swarmId)
    const { events, since } = await pastEvents(engine(), signal)
    const known = since === null ? Date.now() : Date.parse(since) - ahead()
    const isWhole = last !== null && known <= last
    if (!isWhole) add(swarmId, await changedBetween((last ?? 0) + ahead(), known + ahead()))
    add(swarmId, await explained(swarmId, events.filter(isWorthTelling), null))
    await takeExits()
    const now = Date.now()
    book.watched(swarmId, isWhole ? last : known, now)
    watched = now
    tell([])
  }

  /** Events for the services and nodes most recently created or updated in this period (manager's clock). */
  async function changedBetween(from: number, until: number): Promise<SwarmEvent[]> {
    const isThen = (time: string): boolean => Date.parse(time) > from && Date.parse(time) < until
    const changed = [...feed.state.services.values()]
      .filter(({ updatedAt, createdAt }) => isThen(updatedAt) || isThen(createdAt))
      .toSorted((a, b) => (a.updatedAt < b.updatedAt ? 1 : -1))
      .slice(0, mostExplained)
    const raw = await rawOf(changed.map(({ id }) => id))
    const services = changed.flatMap((service) => {
      const { id, name, createdAt } = service
      const began = service.update.startedAt ?? service.updatedAt
      const changes = changesOf(raw.get(id))
      const made = isThen(createdAt) ? [eventOf('service', 'create', id, name, createdAt)] : []
      if (changes.length === 0 || !isThen(began)) return made
      return [...made, withChanges(eventOf('service', 'update', id, name, began), changes)]
    })
    const nodes = [...feed.state.nodes.values()]
      .filter(({ createdAt }) => isThen(createdAt))
      .slice(0, mostExplained)
      .map(({ id, hostname, createdAt }) => eventOf('node', 'create', id, hostname, createdAt))
    return [...services, ...nodes]
  }

  /** Adds details to update events, since Docker reports only the image and replicas. Drops no-op updates. */
  async function explained(
    swarmId: string,
    events: readonly SwarmEvent[],
    nodes: typeof nodesBefore | null,
  ): Promise<SwarmEvent[]> {
    const isUpdate = ({ type, action }: SwarmEvent): boolean => type === 'service' && action === 'update'
    const updates = events.filter(
      (event) => isUpdate(event) && event.attributes['updatestate.new'] === undefined,
    )
    // PreviousSpec reveals only the last of several consecutive updates.
    const last = new Map(updates.map((event) => [event.actorId, event]))
    const raw = await rawOf([...last.keys()].slice(-mostExplained))
    const isPlain = (event: SwarmEvent): boolean =>
      Object.keys(event.attributes).every((key) => key === 'name')
    const nodesNow =
      nodes !== null &&
      events.some((event) => event.type === 'node' && event.action === 'update' && isPlain(event))
        ? new Map((await listNodes(engine(), signal)).map((node) => [node.id, node]))
        : null
    return events.flatMap((event): SwarmEvent[] => {
      if (event.type === 'node' && event.action === 'update' && isPlain(event)) {
        const [before, after] = [nodes?.get(event.actorId), nodesNow?.get(event.actorId)]
        if (before === undefined || after === undefined) return event.actorName === '' ? [] : [event]
        const changes = nodeChanges(before, after)
        return changes.length === 0 ? [] : [withChanges(event, changes)]
      }
      if (!isUpdate(event)) return [event]
      const changes = last.get(event.actorId) === event ? changesOf(raw.get(event.actorId)) : []
      if (!isPlain(event)) return [withChanges(event, changes.length > 0 ? changes : toldChanges(event))]
      // Managers also update services internally, such as to assign a network address.
      const isNews = changes.length > 0 && changes.join() !== lastChanges(swarmId, event)
      return isNews ? [withChanges(event, changes)] : []
    })
  }

  function lastChanges(swarmId: string, { actorName, id }: SwarmEvent): string | undefined {
    return book
      .list(swarmId, { name: actorName, limit: 50 })
      .findLast((event) => event.type === 'service' && event.changes !== undefined && event.id !== id)
      ?.changes?.join()
  }

  async function rawOf(ids: readonly string[]): Promise<Map<string, unknown>> {
    const found = new Map<string, unknown>()
    for (let from = 0; from < ids.length; from += askedTogether)
      for (const service of await rawServices(engine(), ids.slice(from, from + askedTogether), signal))
        found.set(textOf(recordOf(service)['ID']), service)
    return found
  }

  function changesOf(raw: unknown): string[] {
    const previous = at(raw, 'PreviousSpec')
    if (previous === undefined || previous === null) return []
    const networks = new Map([...feed.state.networks.values()].map(({ id, name }) => [id, name]))
    return serviceChanges(previous, at(raw, 'Spec'), networks)
  }
}

/** Skips "update started", which duplicates the preceding change, and the managers' internal network updates. */
const isWorthTelling = ({ type, action, attributes }: SwarmEvent): boolean =>
  type === 'network'
    ? action === 'create' || action === 'remove'
    : type !== 'other' &&
      !(attributes['updatestate.new'] === 'updating' && Object.keys(attributes).every(isStatus))
const isStatus = (key: string): boolean => key === 'name' || key.startsWith('updatestate.')

/** Converts to local time. Each manager timestamps a removal differently, so its id omits the time. */
function translated(event: SwarmEvent, ahead: number): SwarmEvent {
  const id = event.action === 'remove' ? `${event.type}-remove-${event.actorId}` : event.id
  return { ...event, id, at: new Date(Date.parse(event.at) - ahead).toISOString() }
}

function toldChanges({ attributes }: SwarmEvent): string[] {
  const [image, replicas] = [attributes['image.new'], attributes['replicas.new']]
  return [
    ...(image === undefined ? [] : [`image ${imagesApart(attributes['image.old'] ?? '', image)}`]),
    ...(replicas === undefined ? [] : [`replicas ${attributes['replicas.old'] ?? ''} → ${replicas}`]),
  ]
}

const mostInText = 3

function withChanges(event: SwarmEvent, changes: readonly string[]): SwarmEvent {
  if (changes.length === 0) return event
  const more = changes.length - mostInText
  const text = `updated: ${changes.slice(0, mostInText).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
  // For a pure scale change or a rollback, the event's own text is good enough.
  const isScaling =
    event.attributes['replicas.new'] !== undefined && changes.every((each) => each.startsWith('replicas '))
  const isSaid = isScaling || event.attributes['updatestate.new'] !== undefined
  return { ...event, text: isSaid ? event.text : text, changes: [...changes] }
}

/** Builds the event that Docker would have emitted. */
function eventOf(
  type: 'service' | 'node',
  action: 'create' | 'update',
  actorId: string,
  actorName: Service['name'],
  time: string,
): SwarmEvent {
  const isNode = type === 'node'
  return {
    id: eventId(time, type, action, actorId),
    at: new Date(time).toISOString(),
    type,
    action,
    actorId,
    actorName,
    text: action === 'update' ? 'updated' : isNode ? 'joined' : 'created',
    tone: action === 'update' ? 'busy' : 'ok',
    attributes: { name: actorName },
  }
}
