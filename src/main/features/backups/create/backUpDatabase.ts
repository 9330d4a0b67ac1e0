// Stores the dump of one running database.
import { AppError } from '#shared/errors.ts'
import type { ClusterData } from '#shared/storage/backup.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { compressedExec } from '#core/transfer/compressOnNode.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { execStream } from '#core/docker/containerExec.ts'
import type { StoredBackup, NewBackup } from '../backupTypes.ts'
import { dumpDatabase } from '../databases/dumpDatabase.ts'
import { readServerConfig } from '../databases/readServerConfig.ts'
import { withSnapshotWriter } from '../restic/createSnapshot.ts'
import { snapshotDump } from '../restic/snapshotDump.ts'
import { dataIdOf } from '../inventory/backupIdentity.ts'
import { BASE_IMAGE_LABEL } from '#shared/databases/baseImage.ts'
import { isCache } from '#shared/databases/isCache.ts'
import type { TransferProgress } from '../transferProgress.ts'
import type { BackupContext } from './backUpVolume.ts'
import { assertNoShareProblem, whileSharesRespond } from './deadShares.ts'

const POLL_INTERVAL_MS = 5000

/** @param timeoutMs how long to wait for a running task */
export async function backUpDatabase(
  data: ClusterData,
  { action, tools, steps, isIncremental, compressorOf }: BackupContext,
  progress: TransferProgress,
  signal: AbortSignal,
  { timeoutMs, onStart }: { readonly timeoutMs: number; readonly onStart: () => void },
): Promise<StoredBackup> {
  const { name, kind, image } = data
  if (kind === 'volume') throw new AppError('internal', `${name} is not a database.`)
  const task = await waitUntil({
    read: () => findRunningTask(steps, name),
    isDone: (running) => running !== undefined || signal.aborted,
    onWait: () => progress.setStatus(`Waiting for ${name} to restart`),
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs,
    signal,
    attemptAfterAbort: true,
  })
  progress.setStatus(null)
  if (task === undefined || task.nodeId === null || task.containerId === null)
    throw new AppError('engine.conflict', `${name} is no longer running, so its database cannot be dumped.`)
  const { nodes, services } = steps.state()
  const service = services.get(task.serviceId)
  const host = await tools.nodeHost(task.nodeId, signal)
  const on = { nodeId: task.nodeId, hostname: nodes.get(task.nodeId)?.hostname ?? task.nodeId }
  const { mount, mountAt = '' } = service?.database ?? {}
  await assertNoShareProblem(host, { volume: mount?.source ?? '', on }, steps.state(), signal)
  const watch = {
    host,
    container: task.containerId,
    path: mountAt,
    subject: `${name} on ${on.hostname}`,
    progress,
  }
  const config = await readServerConfig(
    await host.engine(signal),
    { container: task.containerId, kind },
    signal,
  )
  const scope = config?.onlyDatabase ? { onlyDatabase: config.onlyDatabase } : {}
  const baseImage = service?.labels[BASE_IMAGE_LABEL]
  const newBackup: NewBackup = {
    kind,
    cluster: tools.connection.name,
    dataId: dataIdOf(data),
    name,
    service: name,
    node: on.hostname,
    image,
    ...(baseImage && { baseImage }),
    volume: null,
    ...scope,
    ...(config !== null && { configOptions: config.options }),
    ...(kind === 'redis' && { cache: service !== undefined && isCache(service) }),
  }
  const database = { container: task.containerId, kind, name, ...scope }
  if (isIncremental) {
    const node = { id: task.nodeId, hostname: newBackup.node, address: '' }
    const ends = { source: node, target: node, nodeHost: async () => host }
    const { destination } = action
    const options = { tools, node, destination, backup: newBackup, setStatus: progress.setStatus }
    return withSnapshotWriter(options, signal, (writer) => {
      onStart()
      const createSnapshot = () =>
        whileSharesRespond(watch, signal, (watched) =>
          snapshotDump(writer, database, { ends, progress }, watched),
        )
      return tools.storedBackups.add(
        destination,
        newBackup,
        { repository: writer.repository, createSnapshot },
        signal,
      )
    })
  }
  const compressor = await compressorOf(host, signal)
  const exec: typeof execStream = (...args) => {
    onStart()
    return (compressor === null ? execStream : compressedExec(compressor))(...args)
  }
  return whileSharesRespond(watch, signal, async (watched) => {
    const dump = dumpDatabase(await host.engine(watched), { ...database, exec }, watched)
    return tools.storedBackups.add(action.destination, newBackup, progress.count(dump), watched)
  })
}

/** Looks up the service's current task, which may have moved to another node since the backup started. */
function findRunningTask(steps: StepTools, name: string): Task | undefined {
  const { services, tasks } = steps.state()
  const service = [...services.values()].find((each) => each.name === name)
  return [...tasks.values()].find(
    ({ serviceId, phase, containerId }) =>
      serviceId === service?.id && phase === 'running' && containerId !== null,
  )
}
