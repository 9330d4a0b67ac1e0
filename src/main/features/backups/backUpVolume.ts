// Backs up the files of one volume, while the services that use it run, are paused or are stopped.
import { AppError } from '../../../shared/errors.ts'
import { isIdleRunOnce, type Service } from '../../../shared/model/service.ts'
import type { NodeVolume } from '../../../shared/model/volume.ts'
import { pause } from '../../../shared/util/pause.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { runToEnd } from '../../core/actions/steps.ts'
import { listed } from '../../core/actions/consequence.ts'
import type { Host } from '../../core/hosts/host.ts'
import { holdersOf, startingAgain, stopping, type Holder, type StoppedService } from '../storage/index.ts'
import type { BackupAction, VolumeItem } from './backupPlan.ts'
import type { KeptCopy, NewCopy } from './copies.ts'
import { dataIdOf } from './identity.ts'
import type { NodeCompressor } from './nodeCompression.ts'
import { isScratch, tidyScratch } from './scratch.ts'
import { readArchive, whileHeld } from './volumeFiles.ts'
import type { Reading } from './whileReading.ts'
import { refuseFloatingDatabases } from '../services/index.ts'
import type { BackupTools } from './tools.ts'

export interface BackupContext {
  readonly action: BackupAction
  readonly tools: BackupTools
  readonly steps: StepTools
  /** Receives the containers on a node that may be paused, each time that list changes. */
  readonly onPaused: (volume: string, on: NodeVolume, ids: readonly string[]) => void
  readonly compressorOf: (host: Host, signal: AbortSignal) => Promise<NodeCompressor | null>
}

type Use = VolumeItem['uses'][number]

/** A task's container may keep running for a while after its service was scaled to 0. */
const STOP_TIMEOUT_MS = 60_000
const RESTART_TIMEOUT_MS = 15 * 60_000
const POLL_INTERVAL_MS = 500
/** If this many nodes cannot mount a share, the server is the problem. */
const MAX_READERS = 3

/** A service that cannot be scaled to 0 is paused instead. */
export const isStoppable = (service: Service): boolean =>
  service.mode.kind === 'replicated' && service.mode.replicas > 0 && !isIdleRunOnce(service)

/** Throws if a stopped service does not return to its node, even if the backup was written. */
export async function backUpVolume(
  item: VolumeItem,
  context: BackupContext,
  reading: Reading,
  signal: AbortSignal,
): Promise<KeptCopy> {
  const { action, tools, steps } = context
  const stops = item.services.flatMap(({ id }): StoppedService[] => {
    const service = action.meanwhile === 'stop' ? steps.state().services.get(id) : undefined
    return service?.mode.kind === 'replicated' && isStoppable(service)
      ? [{ id, name: service.name, replicas: service.mode.replicas }]
      : []
  })
  if (stops.length === 0) return readFromAnyNode(item, context, reading, signal)
  if (tools.caller.ruleId !== undefined)
    await refuseFloatingDatabases(
      await steps.engine(signal),
      stops.map(({ id }) => id),
      'Or edit the backup rule to pause the service instead of stopping it.',
      signal,
    )
  let kept: KeptCopy | undefined
  try {
    for (const service of stops) {
      reading.say(`Stopping ${service.name}`)
      await runToEnd(stopping(service, tools.secondTasks).take(steps, signal))
      signal.throwIfAborted()
    }
    await waitUntilStopped(item.uses, stops, tools, signal)
    reading.say(null)
    kept = await readFromAnyNode(item, context, reading, signal)
    return kept
  } finally {
    reading.say('Restarting the stopped services')
    await restart(stops, context, kept)
  }
}

async function restart(
  stops: readonly StoppedService[],
  { tools, steps }: BackupContext,
  kept: KeptCopy | undefined,
): Promise<void> {
  try {
    const step = startingAgain(stops, tools.secondTasks)
    const { state } = await runToEnd(step.take(steps, AbortSignal.timeout(RESTART_TIMEOUT_MS)))
    if (state !== 'stopped') return
    const names = listed(stops.map(({ name }) => name))
    throw new AppError(
      'operation.failed',
      `${names} could not be started again: the cluster is unreachable.`,
      {
        hint: `Run on a manager: docker service scale ${stops.map(({ name, replicas }) => `${name}=${replicas}`).join(' ')}`,
      },
    )
  } catch (error) {
    if (kept === undefined || !(error instanceof AppError)) throw error
    const message = `The backup of ${kept.name} was written. ${error.message}`
    throw new AppError(error.code, message, { hint: error.hint, cause: error })
  }
}

/** A container that outlasts the timeout is paused instead. */
async function waitUntilStopped(
  uses: readonly Use[],
  stops: readonly StoppedService[],
  tools: ActionTools,
  signal: AbortSignal,
): Promise<void> {
  const deadline = Date.now() + STOP_TIMEOUT_MS
  const isStopping = ({ name, task }: Holder): boolean =>
    task && stops.some((service) => name.startsWith(`${service.name}.`))
  for (const { volume, on } of uses) {
    const host = await tools.nodeHost(on.nodeId, signal)
    while (Date.now() < deadline && (await runningHolders(host, volume, signal)).some(isStopping))
      await pause(POLL_INTERVAL_MS, signal)
  }
}

const runningHolders = async (host: Host, volume: string, signal: AbortSignal): Promise<Holder[]> =>
  (await holdersOf(await host.engine(signal), volume, signal)).filter(
    (holder) => holder.running && !isScratch(holder),
  )

async function readFromAnyNode(
  item: VolumeItem,
  context: BackupContext,
  reading: Reading,
  signal: AbortSignal,
): Promise<KeptCopy> {
  let firstError: unknown
  for (const on of item.readers.slice(0, MAX_READERS)) {
    try {
      return await readOn(on, item, context, reading, signal)
    } catch (error) {
      const isNodeProblem = error instanceof AppError && !error.code.startsWith('backup.')
      if (signal.aborted || reading.bytes > 0 || !isNodeProblem) throw error
      firstError ??= error
    }
  }
  throw firstError
}

async function readOn(
  on: NodeVolume,
  { data, volume: { name: volume, services }, uses, databases }: VolumeItem,
  { action, tools, onPaused, compressorOf }: BackupContext,
  reading: Reading,
  signal: AbortSignal,
): Promise<KeptCopy> {
  const pauses = action.meanwhile !== 'run' || databases.length > 0
  async function* held(use: Use, read: Parameters<typeof whileHeld>[3]): AsyncGenerator<Uint8Array> {
    const host = await tools.nodeHost(use.on.nodeId, signal)
    await tidyScratch(await host.engine(signal), signal)
    const options = {
      volume: use.volume,
      paused: pauses ? (await runningHolders(host, use.volume, signal)).map(({ id }) => id) : [],
      logins: tools.logins,
      say: reading.say,
      onPaused: (ids: readonly string[]) => onPaused(use.volume, use.on, ids),
    }
    yield* whileHeld(host, options, signal, read)
  }
  const compressor = await compressorOf(await tools.nodeHost(on.nodeId, signal), signal)
  let files = held({ volume, on }, (engine, holder) =>
    readArchive(engine, holder, { volume, compressor, onBytes: reading.add }, signal),
  )
  // Containers on other nodes write to a share, too.
  for (const use of pauses ? uses.filter((each) => each.on !== on) : []) {
    const inner = files
    files = held(use, () => inner)
  }
  const copy: NewCopy = {
    kind: 'volume',
    cluster: tools.connection.name,
    dataId: dataIdOf(data),
    name: volume,
    service: data.services[0] ?? null,
    node: on.hostname,
    image: data.image,
    volume: { name: volume, driver: on.driver, options: on.options, labels: on.labels },
    mounts: services.map(({ name, target }) => ({ service: name, target })),
  }
  try {
    return await tools.copies.add(
      action.destination,
      copy,
      { zstd: files, bytes: () => reading.bytes },
      signal,
    )
  } finally {
    // After a cancel or a write error, the pipeline does not wait for its source, which still has to unpause the containers.
    await files.return(undefined)
  }
}
