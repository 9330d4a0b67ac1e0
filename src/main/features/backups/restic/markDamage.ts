// The backups in a repository share their data, and restic does not report which of them use a damaged file.
import { hasDamagedData, type RestoreTest } from '#shared/storage/backup.ts'
import type { BackupStore, StoredBackup } from '../backupTypes.ts'
import { opensRepository } from './repository.ts'

/**
 * Marks the backups of a damaged repository, except those that passed a test after the damage was found.
 * @param backups all backups in the repository
 */
export async function markDamage(
  backups: readonly StoredBackup[],
  { passphraseOf, updateManifest }: Pick<BackupStore, 'passphraseOf' | 'updateManifest'>,
  now: Date,
  signal: AbortSignal,
): Promise<void> {
  const [at = now.toISOString()] = backups
    .filter(hasDamagedData)
    .flatMap(({ tested }) => tested?.at ?? [])
    .sort()
  const tested: RestoreTest = {
    at,
    passed: false,
    detail: 'The backup’s repository is damaged.',
    code: 'backup.damaged',
    inferred: true,
  }
  for (const backup of backups) {
    const { restic, destination, tested: own } = backup
    if (hasDamagedData(backup) || (own?.passed === true && own.at > at)) continue
    // restic reports a wrong password in the same way as a damaged key.
    if (restic !== undefined && (await opensRepository(passphraseOf(destination), restic)))
      await updateManifest(backup, { tested }, signal)
  }
}
