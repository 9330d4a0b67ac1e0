import { AppError } from '#shared/errors.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Host } from '#core/hosts/host.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import { listVolumeContainers, type GetManager } from '../../storage/index.ts'
import { hasStarted } from './restorePlan.ts'

/** A task's container can keep running for a while after its service was scaled to 0. */
const STOP_TIMEOUT_MS = 60_000

/** Throws AppError `volume.inUse` if a container still uses the volume after `STOP_TIMEOUT_MS`. */
export async function waitUntilUnused(
  host: Host,
  volume: string,
  manager: GetManager,
  signal: AbortSignal,
): Promise<void> {
  const listBlockingContainers = async (): Promise<string[]> => {
    const engine = await host.engine(signal)
    const names: string[] = []
    for (const container of await listVolumeContainers(engine, volume, signal, manager)) {
      // `running` is also true for a container that was created but never started. Such a container blocks
      // the restore in only two cases:
      // - It belongs to a task, so it may be about to start.
      // - It is a backup's temporary container, which reads the volume without being started.
      if (
        container.running &&
        (container.readOnly !== true || isScratch(container)) &&
        (container.task || isScratch(container) || (await hasStarted(engine, container.id, signal)))
      )
        names.push(isScratch(container) ? 'A running backup' : container.name)
    }
    return names
  }
  await waitUntil({
    read: listBlockingContainers,
    isDone: (names) => names.length === 0,
    intervalMs: 500,
    timeoutMs: STOP_TIMEOUT_MS,
    timeoutError: (names) =>
      new AppError('volume.inUse', `${volume} is still in use by ${formatList(names)}.`),
    signal,
  })
}
