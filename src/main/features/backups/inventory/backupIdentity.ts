// Identifies backups by two IDs: the swarm's ID, and a data ID that names the volume, network share or
// database. Both stay the same if the connection is renamed or a different node reads a network share.
//
// Backups from earlier releases have neither ID. For those backups, the data ID is derived from the manifest,
// and the swarm is matched by cluster name.
import type { BackupManifest, ClusterData } from '#shared/storage/backup.ts'
import { shareOf } from '#shared/storage/shareLocation.ts'

export interface Swarm {
  /** Undefined if the connection has never reached a manager. */
  readonly swarmId?: string | undefined
  /** The connection's name. */
  readonly name: string
}

type Identity = Pick<BackupManifest, 'cluster' | 'swarmId' | 'dataId' | 'kind' | 'name' | 'node' | 'volume'>

export const isLegacy = ({ dataId }: Pick<BackupManifest, 'dataId'>): boolean => dataId === undefined

export const belongsTo = (backup: Pick<BackupManifest, 'cluster' | 'swarmId'>, swarm: Swarm): boolean =>
  backup.swarmId === undefined ? backup.cluster === swarm.name : backup.swarmId === swarm.swarmId

export function dataIdOf({ source, name, share }: Pick<ClusterData, 'source' | 'name' | 'share'>): string {
  if (source.kind === 'database') return `database:${name}`
  return typeof share === 'string' ? `share:${share}` : `volume:${name}@${source.node}`
}

/** Returns the volume or database that a backup was made from, based on the backup's manifest. */
export const originOf = ({
  kind,
  name,
  node,
  volume,
  dataId,
}: Omit<Identity, 'cluster'>): Pick<ClusterData, 'source' | 'name' | 'share'> => ({
  source: kind === 'volume' ? { kind: 'volume', volume: name, node } : { kind: 'database', service: name },
  name,
  share:
    /^share:(.+)/.exec(dataId ?? '')?.[1] ??
    (volume === null ? null : shareOf(volume.driver, volume.options)),
})

export const dataIdOfBackup = (backup: Omit<Identity, 'cluster'>): string =>
  backup.dataId ?? dataIdOf(originOf(backup))

/** Returns a key that is shared by all backups of the same volume or database in the same swarm. */
export const seriesIdOf = (backup: Identity): string =>
  JSON.stringify([backup.swarmId ?? [backup.cluster], dataIdOfBackup(backup)])

/**
 * Matches backups that have no swarm ID to swarms by connection name. The caller saves the matches, so that
 * they remain valid if a connection is renamed.
 */
export function claimLegacyBackups(
  backups: readonly Pick<BackupManifest, 'cluster' | 'swarmId'>[],
  swarms: readonly Swarm[],
): Array<{ cluster: string; swarmId: string }> {
  const names = new Set(backups.flatMap(({ cluster, swarmId }) => (swarmId === undefined ? cluster : [])))
  return swarms.flatMap(({ name, swarmId }) =>
    swarmId !== undefined && names.has(name) ? [{ cluster: name, swarmId }] : [],
  )
}
