// Records a cluster's activity while connected. After each reconnect, imports the events that Docker still
// has.
import type { SwarmEvent } from '#shared/state/cluster.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { getPath, recordOf, textOf } from '#shared/util/json.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import { readPastEvents } from '#core/state/read/events.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { listRawServices } from '#core/state/read/rawServices.ts'
import { eventId } from '#core/state/records/eventRecord.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { ActivityStore, NewExits } from './activityStore.ts'
import { formatImageChange, describeNodeChanges, describeServiceChanges } from './describeChanges.ts'
import { isHelperEvent, isOneOffEvent } from './temporaryEvents.ts'

export interface RecorderDeps {
  readonly store: ActivityStore
  readonly feed: ClusterFeed
  readonly engine: () => Engine
  readonly log: Log
  /** Inspects a task's container on its node. Fails if the node is unreachable or the container is gone. */
  readonly containerEnd: (taskId: string, signal: AbortSignal) => Promise<ContainerExit>
  /** Receives newly recorded events. An empty list signals that the import of past events has finished. */
  readonly notify: (events: readonly SwarmEvent[]) => void
}

export interface ContainerExit {
  readonly outOfMemory: boolean
  /** Milliseconds since 1970. */
  readonly startedAt: number
}

/**
 * How long to collect the Docker events of one change. Keep this short: the service's PreviousSpec is needed
 * to describe the change, and the next change overwrites it.
 */
const EVENT_BATCH_MS = 100
/** Delays recording a task exit, to leave time to detect whether a node restart caused it. */
const EXIT_RECORDING_DELAY_MS = 8_000
const EXIT_CHECK_INTERVAL_MS = 2_000
/**
 * How often recording progress is saved. After a crash, the time since the last checkpoint counts as a gap.
 */
const CHECKPOINT_INTERVAL_MS = 30_000
/** Service ids are sent in the URL, so they are split into batches to stay within the URL length limit. */
const IDS_PER_REQUEST = 100
/** The maximum number of changed services or nodes for which change details are computed. */
const MAX_DIFFED_OBJECTS = 200
/** The maximum number of containers to inspect each time exits are recorded. */
const MAX_INSPECTED_CONTAINERS = 5
const OUT_OF_MEMORY = { why: 'Out of memory', cause: 'outOfMemory' } as const
const INSPECT_TIMEOUT_MS = 5_000

/** @returns a function that stops recording and writes the pending exits */
export function recordClusterActivity({
  store,
  feed,
  engine,
  log,
  containerEnd,
  notify,
}: RecorderDeps): () => void {
  const controller = new AbortController()
  const { signal } = controller
  const reportedExits = new Map<string, ReadonlySet<string>>()
  let pendingEvents: SwarmEvent[] = []
  let nodesBefore = feed.state.nodes
  let batchTimer: NodeJS.Timeout | null = null
  let exitTimer: NodeJS.Timeout | null = null
  let exitsSeen = feed.exitsOf
  /** The history is complete up to this time. Null while Docker's past events are being imported. */
  let recordedUntil: number | null = null
  let work = Promise.resolve()

  const clockSkewMs = (): number => (feed.state.info?.clockAhead ?? 0) * 1000
  const getSwarmId = (): string | null => feed.state.info?.swarmId ?? null
  const enqueue = (step: () => void | Promise<void>): void => {
    work = work.then(step).catch((error: unknown) => {
      if (!signal.aborted) log('warn', 'Cluster activity could not be recorded', { error: String(error) })
    })
  }
  const add = (swarmId: string, events: readonly SwarmEvent[]): void => {
    const recorded = store.add(
      swarmId,
      events
        .filter((event) => !isHelperEvent(event) && !isOneOffEvent(event, feed.state))
        .map((event) => toStoredEvent(withNodeName(event), clockSkewMs())),
    )
    if (recorded.length > 0) notify(recorded)
  }

  /** Adds the hostname, which is missing from Docker's event for a joining node. */
  const withNodeName = (event: SwarmEvent): SwarmEvent => ({
    ...event,
    actorName: event.actorName || (feed.state.nodes.get(event.actorId)?.hostname ?? ''),
  })

  const stopListening = feed.onEvent((event) => {
    if (event === null) return enqueue(catchUp)
    if (!shouldRecord(event)) return
    if (pendingEvents.length === 0) nodesBefore = feed.state.nodes
    pendingEvents.push(event)
    batchTimer ??= setTimeout(() => {
      batchTimer = null
      const events = pendingEvents
      pendingEvents = []
      enqueue(async () => {
        const swarmId = getSwarmId()
        if (swarmId !== null) add(swarmId, await addChangeDetails(swarmId, events, nodesBefore))
      })
    }, EVENT_BATCH_MS).unref()
  })

  const stopWatching = feed.onChange(() => {
    if (feed.exitsOf === exitsSeen || exitTimer !== null) return
    exitTimer = setTimeout(() => {
      exitTimer = null
      exitsSeen = feed.exitsOf
      enqueue(recordExits)
    }, EXIT_CHECK_INTERVAL_MS).unref()
  })
  const stopJob = startPeriodicJob({
    intervalMs: CHECKPOINT_INTERVAL_MS,
    log,
    failureMessage: 'Cluster activity could not be recorded',
    run: () => enqueue(saveCheckpoint),
  })

  return () => {
    stopListening()
    stopWatching()
    stopJob()
    if (batchTimer !== null) clearTimeout(batchTimer)
    if (exitTimer !== null) clearTimeout(exitTimer)
    controller.abort()
    try {
      writeExits(collectNewExits(0))
      saveCheckpoint()
    } catch (error) {
      log('warn', 'Cluster activity could not be saved when recording stopped', { error: String(error) })
    }
  }

  function saveCheckpoint(): void {
    const swarmId = getSwarmId()
    if (swarmId === null || !feed.fresh) return
    if (recordedUntil === null) return enqueue(catchUp)
    const now = Date.now()
    store.markWatched(swarmId, recordedUntil, now)
    recordedUntil = now
  }

  async function recordExits(): Promise<void> {
    const newExits = collectNewExits(EXIT_RECORDING_DELAY_MS)
    const inspected = newExits.slice(0, MAX_INSPECTED_CONTAINERS).map(async (batch) => {
      // Inspect only the most recent exit of each service.
      const last = batch.exits.at(-1)
      if (last === undefined || !last.ran) return batch
      try {
        const { outOfMemory, startedAt } = await containerEnd(
          last.taskId,
          withTimeout(signal, INSPECT_TIMEOUT_MS),
        )
        const exit = { ...last, ...(outOfMemory && OUT_OF_MEMORY), startedAt }
        return { ...batch, exits: [...batch.exits.slice(0, -1), exit] }
      } catch {
        return batch
      }
    })
    writeExits([...(await Promise.all(inspected)), ...newExits.slice(MAX_INSPECTED_CONTAINERS)])
  }

  function writeExits(newExits: readonly NewExits[]): void {
    const swarmId = getSwarmId()
    if (swarmId === null) return
    const events = store.addExits(swarmId, newExits)
    if (events.length > 0) notify(events)
  }

  /** Returns the unreported exits that are at least `minAgeMs` old. */
  function collectNewExits(minAgeMs: number): NewExits[] {
    const now = feed.now()
    const newExits: NewExits[] = []
    let hasPending = false
    for (const [id, { list }] of feed.exitsOf) {
      const service = feed.state.services.get(id)
      const known = reportedExits.get(id)
      const unreportedExits = list.filter(({ taskId }) => known?.has(taskId) !== true)
      if (service === undefined || unreportedExits.length === 0) continue
      const exits = unreportedExits.filter((exit) => now - exit.at >= minAgeMs)
      hasPending ||= exits.length < unreportedExits.length
      if (exits.length === 0) continue
      const deferredTaskIds = new Set(
        unreportedExits.filter((exit) => !exits.includes(exit)).map(({ taskId }) => taskId),
      )
      reportedExits.set(
        id,
        new Set(list.map(({ taskId }) => taskId).filter((taskId) => !deferredTaskIds.has(taskId))),
      )
      newExits.push({
        service,
        exits,
        clockSkewMs: clockSkewMs(),
        nodeName: (nodeId) => feed.state.nodes.get(nodeId)?.hostname,
      })
    }
    // Some exits are too recent to record. Recheck them on a timer, because the next cluster change may not
    // come for a long time.
    if (hasPending && !signal.aborted)
      exitTimer ??= setTimeout(() => {
        exitTimer = null
        enqueue(recordExits)
      }, EXIT_CHECK_INTERVAL_MS).unref()
    return newExits
  }

  /** Imports the events that Docker still has, and reconstructs older changes from the current state. */
  async function catchUp(): Promise<void> {
    const swarmId = getSwarmId()
    if (swarmId === null) return
    recordedUntil = null
    const last = store.watchedUntil(swarmId)
    const { events, since } = await readPastEvents(engine(), signal)
    const known = since === null ? Date.now() : Date.parse(since) - clockSkewMs()
    const hasNoGap = last !== null && known <= last
    if (!hasNoGap) add(swarmId, await reconstructEvents((last ?? 0) + clockSkewMs(), known + clockSkewMs()))
    add(swarmId, await addChangeDetails(swarmId, events.filter(shouldRecord), null))
    await recordExits()
    const now = Date.now()
    store.markWatched(swarmId, hasNoGap ? last : known, now)
    recordedUntil = now
    notify([])
  }

  /**
   * Builds events for services and nodes that were created or last updated between `from` and `until`. Both
   * times use the manager's clock.
   */
  async function reconstructEvents(from: number, until: number): Promise<SwarmEvent[]> {
    const isInRange = (time: string): boolean => Date.parse(time) > from && Date.parse(time) < until
    const changed = [...feed.state.services.values()]
      .filter(({ updatedAt, createdAt }) => isInRange(updatedAt) || isInRange(createdAt))
      .toSorted((a, b) => (a.updatedAt < b.updatedAt ? 1 : -1))
      .slice(0, MAX_DIFFED_OBJECTS)
    const raw = await readRawServices(changed.map(({ id }) => id))
    const services = changed.flatMap((service) => {
      const { id, name, createdAt } = service
      const startedAt = service.update.startedAt ?? service.updatedAt
      const changes = changesOf(raw.get(id))
      const created = isInRange(createdAt) ? [synthesizeEvent('service', 'create', id, name, createdAt)] : []
      if (changes.length === 0 || !isInRange(startedAt)) return created
      return [...created, withChanges(synthesizeEvent('service', 'update', id, name, startedAt), changes)]
    })
    const nodes = [...feed.state.nodes.values()]
      .filter(({ createdAt }) => isInRange(createdAt))
      .slice(0, MAX_DIFFED_OBJECTS)
      .map(({ id, hostname, createdAt }) => synthesizeEvent('node', 'create', id, hostname, createdAt))
    return [...services, ...nodes]
  }

  /**
   * Adds the list of changed fields to update events, because Docker only reports changes to the image and
   * the replica count. Updates that changed nothing are dropped.
   */
  async function addChangeDetails(
    swarmId: string,
    events: readonly SwarmEvent[],
    nodes: typeof nodesBefore | null,
  ): Promise<SwarmEvent[]> {
    const isUpdate = ({ type, action }: SwarmEvent): boolean => type === 'service' && action === 'update'
    const updates = events.filter(
      (event) => isUpdate(event) && event.attributes['updatestate.new'] === undefined,
    )
    // Keep only the last update event of each service, because PreviousSpec shows only what the last update
    // changed.
    const last = new Map(updates.map((event) => [event.actorId, event]))
    const raw = await readRawServices([...last.keys()].slice(-MAX_DIFFED_OBJECTS))
    const hasOnlyName = (event: SwarmEvent): boolean =>
      Object.keys(event.attributes).every((key) => key === 'name')
    const currentNodes =
      nodes !== null &&
      events.some((event) => event.type === 'node' && event.action === 'update' && hasOnlyName(event))
        ? new Map((await listNodes(engine(), signal)).map((node) => [node.id, node]))
        : null
    return events.flatMap((event): SwarmEvent[] => {
      if (event.type === 'node' && event.action === 'update' && hasOnlyName(event)) {
        const [before, after] = [nodes?.get(event.actorId), currentNodes?.get(event.actorId)]
        if (before === undefined || after === undefined) return []
        const changes = describeNodeChanges(before, after)
        return changes.length === 0 ? [] : [withChanges(event, changes)]
      }
      if (!isUpdate(event)) return [event]
      const changes = last.get(event.actorId) === event ? changesOf(raw.get(event.actorId)) : []
      if (!hasOnlyName(event))
        return [withChanges(event, changes.length > 0 ? changes : changesFromAttributes(event))]
      // Managers also update services internally, for example to assign a network address. Such an update
      // shows the same changes as the previous event, so it is skipped.
      const isNewChange = changes.length > 0 && changes.join() !== lastChanges(swarmId, event)
      return isNewChange ? [withChanges(event, changes)] : []
    })
  }

  function lastChanges(swarmId: string, { actorName, id }: SwarmEvent): string | undefined {
    return store
      .list(swarmId, { name: actorName, limit: 50 })
      .findLast((event) => event.type === 'service' && event.changes !== undefined && event.id !== id)
      ?.changes?.join()
  }

  async function readRawServices(ids: readonly string[]): Promise<Map<string, unknown>> {
    const found = new Map<string, unknown>()
    for (let from = 0; from < ids.length; from += IDS_PER_REQUEST)
      for (const service of await listRawServices(engine(), ids.slice(from, from + IDS_PER_REQUEST), signal))
        found.set(textOf(recordOf(service)['ID']), service)
    return found
  }

  function changesOf(raw: unknown): string[] {
    const previous = getPath(raw, 'PreviousSpec')
    if (previous === undefined || previous === null) return []
    const networks = new Map([...feed.state.networks.values()].map(({ id, name }) => [id, name]))
    return describeServiceChanges(previous, getPath(raw, 'Spec'), networks)
  }
}

/**
 * Skips "update started" events, because they duplicate the preceding change event. Also skips network
 * updates that the managers make internally.
 */
const shouldRecord = ({ type, action, attributes }: SwarmEvent): boolean =>
  type === 'network'
    ? action === 'create' || action === 'remove'
    : type !== 'other' &&
      !(attributes['updatestate.new'] === 'updating' && Object.keys(attributes).every(isStatusAttribute))
const isStatusAttribute = (key: string): boolean => key === 'name' || key.startsWith('updatestate.')

/**
 * Converts the event time to this computer's clock. Event IDs normally contain the time, but each manager
 * reports a different time for the same removal. To avoid duplicates, `remove` events get an ID without it.
 */
function toStoredEvent(event: SwarmEvent, clockSkewMs: number): SwarmEvent {
  const id = event.action === 'remove' ? `${event.type}-remove-${event.actorId}` : event.id
  return { ...event, id, at: new Date(Date.parse(event.at) - clockSkewMs).toISOString() }
}

function changesFromAttributes({ attributes }: SwarmEvent): string[] {
  const [image, replicas] = [attributes['image.new'], attributes['replicas.new']]
  return [
    ...(image === undefined ? [] : [`image ${formatImageChange(attributes['image.old'] ?? '', image)}`]),
    ...(replicas === undefined ? [] : [`replicas ${attributes['replicas.old'] ?? ''} → ${replicas}`]),
  ]
}

const MAX_CHANGES_IN_TEXT = 3

function withChanges(event: SwarmEvent, changes: readonly string[]): SwarmEvent {
  if (changes.length === 0) return event
  const more = changes.length - MAX_CHANGES_IN_TEXT
  const text = `updated: ${changes.slice(0, MAX_CHANGES_IN_TEXT).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
  // Keep the original text if the event only reports scaling or an update status, such as a rollback.
  const isScaling =
    event.attributes['replicas.new'] !== undefined && changes.every((each) => each.startsWith('replicas '))
  const keepsText = isScaling || event.attributes['updatestate.new'] !== undefined
  return { ...event, text: keepsText ? event.text : text, changes: [...changes] }
}

/** Builds the event that Docker would have emitted. */
function synthesizeEvent(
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
