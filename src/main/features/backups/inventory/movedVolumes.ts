// When a service's data moves to a new volume, its earlier backups are listed under the new volume. The
// manifests at the backup destination are not modified.
import { z } from 'zod'
import type { BackupManifest } from '#shared/storage/backup.ts'
import { dataIdOf, dataIdOfBackup, isLegacy } from './backupIdentity.ts'
import { withLocation } from '#shared/storage/shareLocation.ts'

const location = z.object({
  volume: z.string(),
  hostname: z.string(),
  reference: z.string(),
  /** Set if a network share changed its location. The node's fields are then empty. */
  share: z.string().optional(),
})
export const recordedMove = z.object({
  swarmId: z.string(),
  at: z.string(),
  services: z.array(z.string()),
  source: location,
  target: location,
  /** For a restore, the ID of its node. */
  restoredOn: z.string().optional(),
  /** Earlier releases recorded the nodes that were down instead. */
  downNodes: z.array(z.string()).optional(),
})
export type RecordedMove = z.infer<typeof recordedMove>

const dataIdAt = ({ volume, reference, share }: RecordedMove['source']): string =>
  dataIdOf({ source: { kind: 'volume', volume, node: reference }, name: volume, share })

/**
 * Returns the data's ID, and the IDs that it had before its moves.
 * @param moves oldest first
 */
export const listDataIds = (
  { swarmId, dataId }: { readonly swarmId: string; readonly dataId: string },
  moves: readonly RecordedMove[],
): string[] =>
  moves.reduceRight(
    (ids, move) =>
      move.swarmId === swarmId && ids.includes(dataIdAt(move.target)) ? [...ids, dataIdAt(move.source)] : ids,
    [dataId],
  )

/**
 * Returns a copy of the manifest that names the data's current volume and node. The volume name is updated
 * because rules find backups by name. The node is updated because the old node may have been removed.
 * @param moves oldest first
 */
export const applyMoves = (
  manifest: BackupManifest,
  swarmId: string | undefined,
  moves: readonly RecordedMove[],
): BackupManifest =>
  moves.reduce((backup, { source, target, ...move }) => {
    if (move.swarmId !== swarmId || backup.createdAt > move.at) return backup
    if (backup.kind !== 'volume' && backup.node === source.hostname && move.services.includes(backup.name))
      return { ...backup, node: target.hostname }
    if (dataIdOfBackup(backup) !== dataIdAt(source)) return backup
    if (target.share !== undefined) {
      // Another volume may still use the old location.
      if (backup.name !== source.volume || backup.volume === null) return backup
      return {
        ...backup,
        volume: { ...backup.volume, options: withLocation(backup.volume.options, target.share) },
        ...(!isLegacy(backup) && { dataId: dataIdAt(target) }),
      }
    }
    return {
      ...backup,
      name: target.volume,
      node: target.hostname,
      ...(!isLegacy(backup) && { dataId: dataIdAt(target) }),
    }
  }, manifest)
