// Backs up the files of one volume. Services that use it can keep running, or be paused or stopped first.
import { AppError } from '#shared/errors.ts'
import { isIdleRunOnce, type Service } from '#shared/model/swarm/service.ts'
import type { NodeVolume } from '#shared/model/data/volume.ts'
import { pause } from '#shared/util/pause.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ContainerPause } from '#core/actions/actionTools.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Host } from '#core/hosts/host.ts'
import {
  type GetManager,
  restartServicesStep,
  stopServiceStep,
  type VolumeContainer,
  type StoppedService,
} from '../../storage/index.ts'
import type { BackupAction, VolumeItem } from './backupPlan.ts'
import type { BackupData, StoredBackup, NewBackup } from '../backupTypes.ts'
import { dataIdOf } from '../inventory/backupIdentity.ts'
import type { NodeCompressor } from '#core/transfer/compressOnNode.ts'
import { explainMissingPath, isStillPaused, readArchive, volumeMounts } from '../volumeFiles.ts'
import type { TransferProgress } from '../transferProgress.ts'
import { proposeStops } from '../../services/index.ts'
import type { BackupTools } from '../backupTools.ts'
import { isShareHung } from './deadShares.ts'
import { RESERVED_PATHS } from './readableFiles.ts'
import { withVolumeReader, type VolumeReader } from './volumeReader.ts'
import type { DataInstance } from '../inventory/hostPathData.ts'
import { createSnapshotSources, withSnapshotWriter } from '../restic/createSnapshot.ts'
import type { Repository, Snapshot } from '../restic/repository.ts'
import { compressStream, StreamMonitor } from '#core/transfer/compression.ts'
import { archiveWithSqlite, type ArchiveSources } from '../sqlite/archiveWithSqlite.ts'
import { snapshotWithSqlite } from '../sqlite/snapshotWithSqlite.ts'
import { COPIES_FOLDER } from '../sqlite/sqliteFiles.ts'
import type { SqliteGuard } from '../sqlite/sqliteGuard.ts'
import { choosePause, isPauseTooLong, pauseLimitError } from './choosePause.ts'
import { listWriters, VolumeAccess, type WatchedPause } from './volumeAccess.ts'

export interface BackupContext {
  readonly action: BackupAction
  readonly tools: BackupTools
  readonly steps: StepTools
  readonly isIncremental: boolean
  /**
   * Called before the backup pauses containers on a node, and again after it unpauses them. `containers` lists
   * every container that may currently be paused.
   */
  readonly onPaused: (volume: string, on: NodeVolume, containers: ContainerPause['containers']) => void
  readonly onWarning: (warning: string) => void
  readonly compressorOf: (host: Host, signal: AbortSignal) => Promise<NodeCompressor | null>
}

export interface VolumeBackup {
  readonly backup: StoredBackup
  /** Null if the volume was not in use, or its writers were paused or stopped throughout. */
  readonly guard: SqliteGuard | null
}

type VolumeUse = VolumeItem['uses'][number]

/** How long to wait for a service's containers to exit after the service is scaled to 0. */
const STOP_TIMEOUT_MS = 60_000
const RESTART_TIMEOUT_MS = 15 * 60_000
const POLL_INTERVAL_MS = 500
/**
 * The maximum number of nodes from which Swarmdeck tries to read a network share. If all attempts fail, the
 * file server is probably the cause.
 */
const MAX_READERS = 3

/** Whether the service can be scaled to 0 and back. */
export const isStoppable = (service: Service): boolean =>
  service.mode.kind === 'replicated' && service.mode.replicas > 0 && !isIdleRunOnce(service)

/** Other services are paused instead. Stopping a database in an anonymous volume would erase it. */
export const stopsForBackup = (service: Service): boolean =>
  isStoppable(service) && service.database?.mount !== null

/**
 * Backs up the volume and restarts any services that were stopped for the backup. Throws if a service does
 * not restart on its original node, even if the backup itself succeeded.
 */
export async function backUpVolume(
  item: VolumeItem,
  context: BackupContext,
  progress: TransferProgress,
  signal: AbortSignal,
): Promise<VolumeBackup> {
  await context.tools.replicaJournal.resumeAbandoned?.(item.services.map(({ id }) => id))
  let firstError: unknown
  let hasStopped = false
  for (const on of item.readers.slice(0, MAX_READERS)) {
    try {
      return await withVolumeReader({ on, item, context, progress }, signal, (reader, watched) => {
        hasStopped = context.action.meanwhile === 'stop'
        return stopAndRead(reader, watched)
      })
    } catch (error) {
      const isNodeProblem =
        error instanceof AppError &&
        !error.code.startsWith('backup.') &&
        !isShareHung(error) &&
        !isPauseTooLong(error)
      if (signal.aborted || hasStopped || progress.bytes > 0 || !isNodeProblem) throw error
      firstError ??= error
    }
  }
  throw firstError
}

async function stopAndRead(reader: VolumeReader, signal: AbortSignal): Promise<VolumeBackup> {
  const { item, context, progress } = reader
  const { action, tools, steps } = context
  // The backup of the previous volume may have just scaled the same services down and up.
  const state = action.meanwhile === 'stop' ? await tools.clusterState(signal) : null
  const stoppedServices = item.services.flatMap(({ id }): StoppedService[] => {
    const service = state?.services.get(id)
    return service?.mode.kind === 'replicated' && stopsForBackup(service)
      ? [{ id, name: service.name, replicas: service.mode.replicas }]
      : []
  })
  if (stoppedServices.length === 0) return readOnNode(reader, signal)
  const request = { engine: await steps.engine(signal), signal }
  await tools.preflight(
    await proposeStops(
      stoppedServices.map(({ id }) => id),
      request,
    ),
    request,
  )
  // Pull restic's image and check the repository while the services still run.
  const checked = context.isIncremental
    ? await withSnapshotWriter(writerOptions(reader), signal, async ({ repository }) => repository)
    : undefined
  let result: VolumeBackup | undefined
  try {
    for (const service of stoppedServices) {
      progress.setStatus(`Stopping ${service.name}`)
      await runToEnd(stopServiceStep(service, tools.replicaJournal).run(steps, signal))
      signal.throwIfAborted()
    }
    await waitUntilStopped(item.uses, stoppedServices, context, signal)
    progress.setStatus(null)
    result = await readOnNode(reader, signal, checked)
    return result
  } finally {
    progress.setStatus('Restarting the stopped services')
    await restartServices(stoppedServices, context, result?.backup)
  }
}

async function restartServices(
  stoppedServices: readonly StoppedService[],
  { tools, steps }: BackupContext,
  backup: StoredBackup | undefined,
): Promise<void> {
  try {
    const step = restartServicesStep(stoppedServices, tools.replicaJournal)
    const { state } = await runToEnd(step.run(steps, abortAfter(RESTART_TIMEOUT_MS)))
    if (state !== 'stopped') return
    const names = formatList(stoppedServices.map(({ name }) => name))
    throw new AppError(
      'operation.failed',
      `${names} could not be started again: the cluster is unreachable.`,
      {
        hint: `Run on a manager: docker service scale ${stoppedServices.map(({ name, replicas }) => `${name}=${replicas}`).join(' ')}`,
      },
    )
  } catch (error) {
    if (backup === undefined || !(error instanceof AppError)) throw error
    const message = `The backup of ${backup.name} was written, but a later step failed. ${error.message}`
    throw new AppError(error.code, message, { hint: error.hint, cause: error })
  }
}

/**
 * Waits for the containers to stop. A timeout is not an error, because any containers that still run are
 * paused afterward.
 */
async function waitUntilStopped(
  uses: readonly VolumeUse[],
  stoppedServices: readonly StoppedService[],
  { tools, steps }: BackupContext,
  signal: AbortSignal,
): Promise<void> {
  const manager: GetManager = (each) => steps.engine(each)
  const deadline = Date.now() + STOP_TIMEOUT_MS
  const isStopping = ({ name, task }: VolumeContainer): boolean =>
    task && stoppedServices.some((service) => name.startsWith(`${service.name}.`))
  for (const { volume, on } of uses) {
    const host = await tools.nodeHost(on.nodeId, signal)
    while (Date.now() < deadline && (await listWriters(host, volume, signal, manager)).some(isStopping))
      await pause(POLL_INTERVAL_MS, signal)
  }
}

/** @param checked the repository, if it has just been checked */
async function readOnNode(
  reader: VolumeReader,
  signal: AbortSignal,
  checked?: Repository,
): Promise<VolumeBackup> {
  const chosen = choosePause(reader.item, reader.context.action.meanwhile)
  if (chosen?.limitMs === undefined) return copyFiles(reader, chosen, signal, checked)
  // The limit also aborts the upload, because a stalled destination would keep the read from noticing it.
  const limit = new AbortController()
  try {
    const watched = { ...chosen, onLimit: () => limit.abort() }
    return await copyFiles(reader, watched, AbortSignal.any([signal, limit.signal]), checked)
  } catch (error) {
    throw limit.signal.aborted && !isStillPaused(error) ? pauseLimitError(reader.item.volume.name) : error
  }
}

async function copyFiles(
  reader: VolumeReader,
  pauseAll: WatchedPause | null,
  signal: AbortSignal,
  checked?: Repository,
): Promise<VolumeBackup> {
  const { on, item, context, progress, hostPath, hidden, host, owner, openShell } = reader
  const { action, tools } = context
  const volume = item.volume.name
  const access = new VolumeAccess(item, { on, hidden }, context, progress)
  const guard =
    pauseAll === null
      ? await access.createSqliteGuard({ isFile: hostPath?.isFile === true, openShell }, signal)
      : null
  const newBackup = { ...describeBackup(on, item, tools), ...(hostPath && { hostPath }) }
  const isInconsistent = (): boolean => guard?.isInconsistent === true
  const add = async (data: Exclude<BackupData, AsyncIterable<Uint8Array>>): Promise<VolumeBackup> => ({
    backup: await tools.storedBackups.add(action.destination, newBackup, { ...data, isInconsistent }, signal),
    guard,
  })
  if (context.isIncremental) {
    const volumes = { Mounts: volumeMounts({ volume, hidden, readOnly: true }) }
    return withSnapshotWriter(
      { ...writerOptions(reader), checked, user: owner?.user, volumes },
      signal,
      (writer) => {
        const sources = createSnapshotSources(
          writer,
          progress,
          signal,
          on.class === 'shared' ? RESERVED_PATHS : [],
        )
        const createSnapshot = (): Promise<Snapshot> => {
          if (guard !== null) return snapshotWithSqlite(guard, sources, signal)
          return pauseAll === null ? sources.create() : access.whilePaused(sources.create, pauseAll, signal)
        }
        return add({ repository: writer.repository, createSnapshot })
      },
    ).catch((error: unknown) => {
      throw explainMissingPath(error, volume)
    })
  }
  const compressor = await context.compressorOf(host, signal)
  const options = { volume, compressor, onBytes: progress.add }
  async function* read(isPlain: boolean): AsyncGenerator<Uint8Array> {
    const source = owner?.readArchive(compressor)
    yield* access.read(
      (each, helper) => readArchive(each, helper, { ...options, source, isPlain }, signal),
      pauseAll,
      signal,
    )
    await reader.checkAgain?.()
  }
  const merged = new StreamMonitor()
  const sources: ArchiveSources = {
    readCompressed: () => read(false),
    readPlain: () => read(true),
    async *readCopies(helper) {
      await owner?.restoreCopyOwners()
      const copies = { ...options, parent: `/${COPIES_FOLDER}`, isPlain: true }
      yield* readArchive(await host.engine(signal), helper, copies, signal)
    },
    compress: (plain) => compressStream(merged.tap(plain), signal),
  }
  const files = guard === null ? read(false) : archiveWithSqlite(guard, sources, signal)
  try {
    return await add({ zstd: files, bytes: () => merged.bytes || progress.bytes })
  } finally {
    // Close the source stream and wait for it, because closing it unpauses the containers. After a
    // cancellation or a write error, `add` can return while the stream is still open.
    await files.return(undefined)
  }
}

const describeBackup = (
  on: DataInstance,
  { data, volume: { name, services } }: VolumeItem,
  { connection }: BackupTools,
): NewBackup => ({
  kind: 'volume',
  cluster: connection.name,
  dataId: dataIdOf(data),
  name,
  service: data.services[0] ?? null,
  node: on.hostname,
  image: data.image,
  volume: { name, driver: on.driver, options: on.options, labels: on.labels },
  mounts: services.map((service) => ({ service: service.name, target: service.target })),
})

const writerOptions = ({ on, item, context: { action, tools }, progress: { setStatus } }: VolumeReader) => ({
  tools,
  node: { id: on.nodeId, hostname: on.hostname },
  destination: action.destination,
  backup: describeBackup(on, item, tools),
  setStatus,
})
