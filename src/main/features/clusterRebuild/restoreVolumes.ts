// Restores backups into new volumes and host paths. Also recognizes the volumes that an interrupted restore created.
import { randomUUID } from 'node:crypto'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { getPath } from '#shared/util/json.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { pullImage } from '#core/images/pullImage.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import {
  checkDiskSpace,
  restoreIntoNewVolume,
  serverFromSpec,
  type DatabaseCredentials,
  type StoredBackup,
} from '../backups/index.ts'
import { createVolume, type DriverConfig } from '../storage/index.ts'
import { readHostPathState, type RestoredHostPath } from './hostPathState.ts'
import { journalKey } from './rebuildJournal.ts'
import type { RebuildContext, RebuildTools } from './rebuildTools.ts'
import { bindOptions } from '#shared/storage/hostPaths.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { inspectRawVolume } from '#core/docker/api/volumes.ts'
import { orNull } from '#core/docker/notFound.ts'

const REBUILD_LABEL = 'swarmdeck.rebuild'

export interface VolumeRestore {
  readonly backup: StoredBackup
  readonly node: SwarmNode
  /** A volume name or a host path. */
  readonly volume: string
  readonly labels: Readonly<Record<string, string>>
  /** The names of the services that must not start until this volume is restored. */
  readonly services: readonly string[]
  /** Set if the volume is a network share. The backup is restored only if the share is empty. */
  readonly share?: { readonly address: string; readonly volume: DriverConfig }
  /** Set for a bind mount, and for a volume that binds a folder. The caller creates such a volume. */
  readonly hostPath?: RestoredHostPath
  /** Leaves a host path alone if it has content. */
  readonly onlyIfEmpty?: boolean
  /** The services that may use the host path, because the caller stops them or keeps them off the node. */
  readonly ignoredUsers?: readonly string[]
  readonly passwords?: readonly DatabaseCredentials[]
}

/** Lists the backups of one destination, newest first. */
export async function listBackups(
  destination: string,
  { tools, signal, isPreview }: RebuildContext,
): Promise<StoredBackup[]> {
  const cached = tools.cachedBackups().filter((backup) => backup.destination === destination)
  return isPreview === true && cached.length > 0 ? cached : tools.storedBackups.list(destination, signal)
}

/**
 * Checks whether the volume exists on the node, and where its data came from:
 * - `restored`: an earlier attempt fully restored this backup into the volume.
 * - `incomplete`: an earlier attempt created the volume but did not finish restoring it.
 * - `foreign`: the volume was not created by the restore, or it holds a different backup.
 */
export async function readVolumeState(
  {
    node,
    volume,
    backup,
  }: Pick<VolumeRestore, 'node' | 'volume'> & { readonly backup: StoredBackup | undefined },
  { tools, signal }: Pick<RebuildContext, 'tools' | 'signal'>,
): Promise<'absent' | 'restored' | 'incomplete' | 'foreign'> {
  const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
  const found = await orNull(inspectRawVolume(engine, volume, signal))
  if (found === null) return 'absent'
  const entry = tools.rebuildJournal().read().volumes[journalKey({ node, volume })]
  if (entry === undefined || getPath(found, 'Labels', REBUILD_LABEL) !== entry.id) return 'foreign'
  if (!entry.isComplete) return 'incomplete'
  return entry.backup === backup?.sha256 ? 'restored' : 'foreign'
}

/**
 * @param specs service specs by name. They are read only when the step runs, because an earlier step can
 * change a service's image.
 */
export function restoreVolumeStep(
  restore: VolumeRestore,
  specs: ReadonlyMap<string, RawSpec>,
  tools: RebuildTools,
): Step {
  const { backup, node, volume, services, hostPath, share = null, passwords = [] } = restore
  return {
    title: `Restore ${backup.name} on ${node.hostname}`,
    async *run(steps, signal) {
      const isNewVolume = share === null && hostPath === undefined
      if (isNewVolume && (await readVolumeState(restore, { tools, signal })) === 'restored')
        return { state: 'done', detail: 'Restored by an earlier run' }
      const spec = specs.get(backup.kind === 'volume' ? (services[0] ?? '') : backup.name)
      if (backup.kind !== 'volume' && spec === undefined)
        throw new AppError('engine.conflict', `The database ${backup.name} is not part of this restore.`, {
          hint: 'Restore the database separately, on the Backups page.',
        })
      const server =
        backup.kind === 'volume' || spec === undefined
          ? null
          : { ...serverFromSpec(backup.kind, spec), passwords, configOptions: backup.configOptions }
      const image = spec === undefined ? backup.image : imageOf(spec)
      if (server === null && image !== null) {
        yield { detail: 'Pulling the image' }
        const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
        // The restore runs in a helper container, which needs an image. A new node may have no images, so
        // pull one. Ignore a failed pull, because the helper can use any other image on the node.
        await pullImage(engine, image, tools.logins, signal).catch(() => signal.throwIfAborted())
      }
      const id = randomUUID()
      const record = (isComplete: boolean): void =>
        tools
          .rebuildJournal()
          .record({ volumes: { [journalKey(restore)]: { id, backup: backup.sha256, isComplete } } })
      const labels = { ...restore.labels, [REBUILD_LABEL]: id }
      const target = {
        backup: { ...backup, image, volume: { name: volume, driver: 'local', options: {}, labels } },
        node,
        volume,
        server,
        share,
        database: server === null ? null : databaseStorage(spec),
      }
      if (hostPath !== undefined) {
        const { path } = hostPath
        const { state, users } = await readHostPathState({ ...restore, hostPath }, { tools, signal })
        const isFill = hostPath.isShared || restore.onlyIfEmpty === true || state === 'restored'
        if (state === 'foreign' || (state === 'inUse' && !isFill))
          throw new AppError(
            'volume.inUse',
            state === 'inUse'
              ? `${path} on ${node.hostname} is in use by ${users}.`
              : `${node.hostname} already has another volume named ${volume}.`,
            { hint: 'Review the plan, then restore again.' },
          )
        // The paths inside this one are replaced too, so they no longer count as restored.
        if (!isFill) tools.rebuildJournal().forgetHostPath(journalKey(restore))
        const outcome = yield* restoreIntoNewVolume(
          { ...target, hostPath: path, share: isFill ? { address: path, volume: bindOptions(path) } : null },
          { tools, steps, onRestored: () => record(true) },
          signal,
        )
        return state === 'restored' && outcome.state === 'skipped'
          ? { state: 'done', detail: 'Restored by an earlier run' }
          : outcome
      }
      if (share !== null) {
        const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
        await createVolume(engine, { ...share.volume, name: volume, labels: restore.labels }, signal)
        // A share needs no journal entry, because a marker file in the share identifies an interrupted restore.
        return yield* restoreIntoNewVolume(target, { tools, steps, onRestored: () => {} }, signal)
      }
      record(false)
      return yield* restoreIntoNewVolume(target, { tools, steps, onRestored: () => record(true) }, signal)
    },
  }
}

export function describeRestores(restores: readonly VolumeRestore[], tools: RebuildTools): Consequence[] {
  // Only the free space on Docker's disk is known. Files go directly to their share or host path.
  const onDockerDisk = restores.filter(
    ({ backup, share, hostPath }) => backup.kind !== 'volume' || !(share ?? hostPath),
  )
  const byNode = Map.groupBy(onDockerDisk, ({ node }) => node)
  return [
    ...restores
      .filter(({ onlyIfEmpty }) => onlyIfEmpty !== true)
      .map(({ backup, node, volume, hostPath }) =>
        consequence(
          backup.empty === true ? 'warn' : 'ok',
          `${backup.name} will be restored on ${node.hostname}${(hostPath?.path ?? volume) === backup.name ? '' : `, into ${hostPath?.path ?? volume}`}.`,
          `Backed up on ${backup.node} at ${formatUtcTime(backup.createdAt)}, ${backup.empty === true ? 'empty' : formatPreciseBytes(backup.bytes)}.`,
        ),
      ),
    ...[...byNode]
      .flatMap(([node, all]) =>
        checkDiskSpace(
          node,
          all.reduce((sum, { backup }) => sum + backup.bytes, 0),
          tools,
        ),
      )
      .filter(({ tone }) => tone !== 'ok'),
  ]
}
