// Backs up volumes and databases, one after the other: what cannot be read, or breaks off, keeps no other from it.
import { AppError } from '../../shared/errors.ts'
import { pause } from '../../shared/pause.ts'
import type { Task } from '../../shared/model/task.ts'
import { preciseBytes } from '../../shared/units.ts'
import type { Accepted, ActionTools, StepTools } from '../actions/accepted.ts'
import { counted } from '../actions/consequence.ts'
import type { Asked } from '../actions/define.ts'
import { passes } from '../actions/follow.ts'
import type { Glimpse } from '../actions/steps.ts'
import { takeEach } from '../actions/takeEach.ts'
import type { Engine } from '../engine/engine.ts'
import { startingAgain, stopping, type StoppedService } from '../storage/stopServices.ts'
import { holdersOf } from '../storage/volumeVerbs.ts'
import { backupPlan, type BackupAction, type BackupItem } from './backupPlan.ts'
import type { KeptCopy, NewCopy } from './copies.ts'
import { dumpDatabase } from './dumpDatabase.ts'
import { tidyScratch } from './scratch.ts'
import { readFiles } from './volumeFiles.ts'
import { whileReading, type Reading } from './whileReading.ts'

type Present = Extract<BackupItem, { kind: 'database' | 'volume' }>

const tries = 3
const againMs = 5000
/** Swarm starts tasks anew on a node that it had lost. */
const restartingMs = 5 * 60_000
/** A task's container may go on for a while after its service was scaled to none. */
const endingMs = 60_000
const puttingBackMs = 15 * 60_000

/** Errors: `input.invalid` where there is nothing to back up. What fails with single items is told at the end. */
export async function createBackups(
  action: BackupAction,
  { engine, tools, signal }: Asked,
): Promise<Accepted> {
  const { items } = await backupPlan({ engine, state: await tools.picture(signal), tools }, action, signal)
  if (items.length === 0) throw nothingToBackUp()
  let bytes = 0
  const pausedBy = new Map<Present, readonly string[]>()
  const places = items.map((item) => ({
    title: `Back up ${nameOf(item)}${item.kind === 'volume' ? ` on ${item.on.hostname}` : ''}`,
    async *take(stop: AbortSignal, steps: StepTools) {
      if (item.kind === 'missing') throw item.error
      const onPaused = (ids: readonly string[]): void => void pausedBy.set(item, ids)
      const kept = yield* backUp(item, action, { tools, steps, onPaused }, stop)
      bytes += kept.bytes
      const detail = `${preciseBytes(kept.bytes)}, ${preciseBytes(kept.storedBytes)} compressed`
      return { state: 'done', detail } as const
    },
  }))
  const words = (done: number, all: number): string =>
    `Backed up ${done === all && all === 1 ? nameOf(items[0]) : `${done} of ${counted(all, 'item')}`}${bytes === 0 ? '' : ` (${preciseBytes(bytes)})`}`
  const name = items.length === 1 ? nameOf(items[0]) : counted(items.length, 'item')
  return {
    target: { kind: 'volume', id: null, name },
    follow: { kind: 'steps', run: (steps, stop) => takeEach(places, words, steps, stop, { inTurn: true }) },
    warnings: [],
    undo: null,
    action,
    leftovers: () =>
      [...pausedBy].flatMap(([item, ids]) =>
        item.kind === 'volume' && ids.length > 0
          ? `Containers that use ${item.data.name} may still be paused; to fix it, run on ${item.on.hostname}: docker unpause ${ids.map((id) => id.slice(0, 12)).join(' ')}`
          : [],
      ),
  }
}

export const nothingToBackUp = (): AppError =>
  new AppError(
    'input.invalid',
    'There is nothing to back up: no volume is in use, and no known database runs.',
    {
      field: 'sources',
    },
  )

export const nameOf = (item: BackupItem | undefined): string =>
  item === undefined ? '' : item.kind === 'missing' ? item.name : item.data.name

interface Means {
  readonly tools: ActionTools
  readonly steps: StepTools
  readonly onPaused: (ids: readonly string[]) => void
}

/** Begins anew where the link broke in the middle: a part is of no use. */
async function* backUp(
  item: Present,
  action: BackupAction,
  means: Means,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, KeptCopy> {
  for (let attempt = 1; ; attempt += 1) {
    let begun = false
    try {
      return yield* whileReading(`Reading ${item.data.name}`, null, async (reading) => {
        try {
          return await (item.kind === 'database'
            ? keepDump(item.data, action, means, reading, signal, attempt === 1 ? 0 : restartingMs)
            : keepFiles(item, action, means, reading, signal))
        } finally {
          begun = reading.bytes > 0
        }
      })
    } catch (error) {
      if (signal.aborted || !begun || attempt === tries || !passes(error)) throw error
      const because = error instanceof Error ? error.message : String(error)
      yield {
        detail: `Waiting to read ${item.data.name} again`,
        log: [`${item.data.name} broke off: ${because}`],
      }
      await pause(againMs, signal)
    }
  }
}

async function keepDump(
  { name, kind, image }: Present['data'],
  { destination, keep }: BackupAction,
  { tools, steps }: Means,
  reading: Reading,
  signal: AbortSignal,
  patienceMs: number,
): Promise<KeptCopy> {
  if (kind === 'volume') throw new AppError('internal', `${name} is no database.`)
  const until = Date.now() + patienceMs
  let task = runningTask(steps, name)
  while (task === undefined && Date.now() < until && !signal.aborted) {
    reading.say(`Waiting until ${name} runs again`)
    await pause(againMs, signal)
    task = runningTask(steps, name)
  }
  reading.say(null)
  if (task === undefined || task.nodeId === null || task.containerId === null)
    throw new AppError('engine.conflict', `${name} does not run any more, so its database cannot be dumped.`)
  const { nodes } = steps.state()
  const host = await tools.nodeHost(task.nodeId, signal)
  const copy: NewCopy = {
    kind,
    cluster: tools.connection.name,
    name,
    service: name,
    node: nodes.get(task.nodeId)?.hostname ?? task.nodeId,
    image,
    volume: null,
  }
  const dump = dumpDatabase(await host.engine(signal), { container: task.containerId, kind, name }, signal)
  return tools.copies.add(destination, copy, reading.count(dump), keep, signal)
}

/** It may have moved since the backup began. */
function runningTask(steps: StepTools, name: string): Task | undefined {
  const { services, tasks } = steps.state()
  const service = [...services.values()].find((each) => each.name === name)
  return [...tasks.values()].find(
    ({ serviceId, phase, containerId }) =>
      serviceId === service?.id && phase === 'running' && containerId !== null,
  )
}

async function keepFiles(
  { data, on }: Extract<Present, { kind: 'volume' }>,
  { destination, keep, meanwhile }: BackupAction,
  { tools, steps, onPaused }: Means,
  reading: Reading,
  signal: AbortSignal,
): Promise<KeptCopy> {
  const host = await tools.nodeHost(on.nodeId, signal)
  const engine = await host.engine(signal)
  await tidyScratch(engine, signal)
  const copy: NewCopy = {
    kind: 'volume',
    cluster: tools.connection.name,
    name: data.name,
    service: data.services[0] ?? null,
    node: on.hostname,
    image: data.image,
    volume: { name: data.name, driver: on.driver, options: on.options, labels: on.labels },
  }
  const read = async (): Promise<KeptCopy> => {
    const running =
      meanwhile === 'run' ? [] : (await holdersOf(engine, data.name, signal)).filter((each) => each.running)
    const wish = {
      volume: data.name,
      paused: running.map(({ id }) => id),
      logins: tools.logins,
      say: reading.say,
      onPaused,
    }
    const files = readFiles(host, wish, signal)
    try {
      return await tools.copies.add(destination, copy, reading.count(files), keep, signal)
    } finally {
      // After a cancel or a write error, the pipeline does not wait for its source, which still has to unpause the containers.
      await files.return(undefined)
    }
  }
  if (meanwhile !== 'stop') return read()
  const stops = [...steps.state().services.values()].flatMap(({ id, name, mode }): StoppedService[] =>
    data.services.includes(name) && mode.kind === 'replicated' && mode.replicas > 0
      ? [{ id, name, replicas: mode.replicas }]
      : [],
  )
  try {
    for (const service of stops) {
      reading.say(`Stopping ${service.name}`)
      await toItsEnd(stopping(service, tools.secondTasks).take(steps, signal))
    }
    if (stops.length > 0) await untilEnded(engine, data.name, signal)
    reading.say(null)
    return await read()
  } finally {
    reading.say('Starting what was stopped')
    const late = AbortSignal.timeout(puttingBackMs)
    if (stops.length > 0) await toItsEnd(startingAgain(stops, tools.secondTasks).take(steps, late))
  }
}

/** What cannot be stopped, as tasks on every node, is paused then. */
async function untilEnded(engine: Engine, volume: string, signal: AbortSignal): Promise<void> {
  const until = Date.now() + endingMs
  while (Date.now() < until && !signal.aborted) {
    const holders = await holdersOf(engine, volume, signal)
    if (!holders.some(({ running, task }) => running && task)) return
    await pause(500, signal)
  }
}

async function toItsEnd<T>(work: AsyncGenerator<unknown, T>): Promise<T> {
  for (;;) {
    const next = await work.next()
    if (next.done === true) return next.value
  }
}
