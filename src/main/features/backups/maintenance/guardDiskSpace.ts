// Keeps a restore test from filling the disk that it shares with the node's services. The size of the loaded data can
// only be estimated, so the free space is also measured during the test.
import { AppError } from '#shared/errors.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { pause } from '#shared/util/pause.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { Host } from '#core/hosts/host.ts'
import { HELPER_IMAGE, HELPER_IMAGES, listImagesBySize } from '#core/images/helperImage.ts'
import { startHelper } from '#core/containers/startHelper.ts'
import type { BackupTools } from '../backupTools.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { getFreeDiskBytes } from '../diskSpace.ts'
import type { LoadSource } from '../restore/loadBackup.ts'
import { findScriptImage } from '../scriptImage.ts'

const MIB = 2 ** 20
/** The largest backup that a rule tests on a node whose free space is unknown. */
const MAX_UNCHECKED_BYTES = 256 * MIB
const MAX_RESERVE_BYTES = 2048 * MIB
const MIN_FREE_INODES = 20_000
/** The system tables and logs of an empty server. */
const SERVER_BYTES = { volume: 0, redis: 0, postgres: 64 * MIB, mysql: 256 * MIB, mongodb: 320 * MIB }
/** A dump contains neither indexes nor the write-ahead log. */
const DUMP_GROWTH_FACTOR = 3
const POLL_INTERVAL_MS = 500
const MEASURE_TIMEOUT_MS = 30_000

const getReserveBytes = (freeBytes: number): number => Math.min(freeBytes / 2, MAX_RESERVE_BYTES)

/** A rule tests only with space to spare. A user may try any test that can fit. */
export function fitsOnDisk(
  { kind, bytes }: Pick<StoredBackup, 'kind' | 'bytes'>,
  freeBytes: number | undefined,
  isScheduled: boolean,
): boolean {
  if (freeBytes === undefined) return !isScheduled || bytes <= MAX_UNCHECKED_BYTES
  return isScheduled
    ? SERVER_BYTES[kind] + bytes * (kind === 'volume' ? 1 : DUMP_GROWTH_FACTOR) <= freeBytes / 2
    : SERVER_BYTES[kind] + bytes <= freeBytes - getReserveBytes(freeBytes)
}

export const isLowSpaceError = (error: AppError): boolean => error.details?.['isLowOnSpace'] === true

const lowSpaceError = (message: string): AppError =>
  new AppError('operation.failed', message, {
    hint: 'Free up space on the node, or restore the backup into a new volume on another node.',
    details: { isLowOnSpace: true },
  })

/** Container layers and volumes can be on different disks. */
type FreeBytes = Readonly<Record<'layers' | 'volumes', number>>

interface GuardOptions extends LoadSource {
  readonly host: Host
  readonly tools: BackupTools
  readonly isScheduled: boolean
}

/** Runs `load`. If space is or becomes low, throws an error that `isLowSpaceError` recognizes. */
export async function* guardDiskSpace<T>(
  options: GuardOptions,
  load: (signal: AbortSignal) => AsyncGenerator<StepProgress, T>,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, T> {
  const { host, node, backup, tools, isScheduled } = options
  // For example, the disk is already full, or the node has no image with a shell.
  await using helper = await startMeter(options, signal).catch(() => undefined)
  const [finished, stop] = [new AbortController(), new AbortController()]
  try {
    const measured = helper && (await measureFreeBytes(host, helper.id, signal).catch(() => undefined))
    signal.throwIfAborted()
    const readMetrics = (): FreeBytes | undefined => {
      const bytes = getFreeDiskBytes(tools).get(node.id)
      return bytes === undefined ? undefined : { layers: bytes, volumes: bytes }
    }
    const initial = measured ?? readMetrics()
    // Files are unpacked into the container's layer, and database images declare a volume.
    const free = backup.kind === 'volume' ? initial?.layers : initial?.volumes
    if (!fitsOnDisk(backup, free, isScheduled))
      throw lowSpaceError(
        `The backup was not tested, because ${node.hostname} ${free === undefined ? 'may not have space for a second copy' : `has only ${formatPreciseBytes(free)} free`}.`,
      )
    const watch = async (before: FreeBytes): Promise<void> => {
      for (;;) {
        await pause(POLL_INTERVAL_MS, finished.signal)
        if (finished.signal.aborted) return
        const left =
          helper && measured ? await measureFreeBytes(host, helper.id, finished.signal) : readMetrics()
        for (const disk of ['layers', 'volumes'] as const)
          if (left !== undefined && left[disk] < getReserveBytes(before[disk]))
            throw lowSpaceError(
              `The test was stopped, because ${node.hostname} had only ${formatPreciseBytes(left[disk])} left.`,
            )
      }
    }
    if (initial !== undefined) watch(initial).catch((error: unknown) => stop.abort(error))
    return yield* load(AbortSignal.any([signal, stop.signal]))
  } catch (error) {
    throw stop.signal.aborted ? stop.signal.reason : error
  } finally {
    finished.abort()
  }
}

/** The helper uses the same disks as the test. Node metrics can be old or missing. */
async function startMeter({ host, backup, server, tools: { logins } }: GuardOptions, signal: AbortSignal) {
  const engine = await host.engine(signal)
  // Any image will do, because the helper has no data, network or privileges.
  const others = [backup.image ?? [], HELPER_IMAGES, await listImagesBySize(engine, signal)].flat()
  const image = (await findScriptImage(engine, server?.image, { others, logins }, signal)) ?? HELPER_IMAGE
  const hostConfig = { CapDrop: ['ALL'], Mounts: [{ Type: 'volume', Target: '/swarmdeck-disk' }] }
  const options = { image, hostConfig, about: 'a helper container', logins }
  return startHelper(host, { ...options, purpose: 'backup', needs: 'shell' }, signal)
}

async function measureFreeBytes(host: Host, helper: string, signal: AbortSignal): Promise<FreeBytes> {
  const command = ['sh', '-c', 'df -Pk / /swarmdeck-disk && df -Pi / /swarmdeck-disk']
  const { stdout } = await runWithTimeout(signal, MEASURE_TIMEOUT_MS, async (limit) =>
    execInContainer(await host.engine(limit), helper, command, { signal: limit }),
  )
  const rows = [...stdout.toString().matchAll(/(\d+) +\d+ +(\d+) +(?:\d+%|-) /g)].map(([, total, free]) => ({
    total: Number(total),
    free: Number(free),
  }))
  const [layers, volumes] = rows.slice(0, 2).map(({ free }, index) => {
    // Some file systems, such as Btrfs, report 0 inodes in total.
    const inodes = rows[index + 2]
    return inodes !== undefined && inodes.free < Math.min(MIN_FREE_INODES, inodes.total / 10)
      ? 0
      : free * 1024
  })
  if (layers === undefined || volumes === undefined)
    throw new AppError(
      'operation.failed',
      'The test was stopped, because the free disk space could not be measured.',
      {
        hint: 'Check the node, then test again.',
      },
    )
  return { layers, volumes }
}
