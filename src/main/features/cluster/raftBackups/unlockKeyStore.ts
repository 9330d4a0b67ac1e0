// Stores unlock keys. With autolock, restoring a backup requires the key that was current when the backup
// was made. A copy of that key is therefore stored for each backup. The copy remains even if the key is
// rotated, autolock is turned off or the swarm is deleted.
import type { Backup } from '#shared/model/swarm/swarm.ts'
import type { Log } from '#core/deps.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'
import type { Backups } from './raftBackupStore.ts'

/** Keys that the user chose to save. They are encrypted like passwords. */
export interface UnlockKeys {
  /**
   * Saves a new current key. The previous key stays stored, as a fallback and for restoring existing backups.
   * `persistent` is true if the saved key survives a restart of Swarmdeck.
   */
  save(swarmId: string, key: string): Promise<{ readonly persistent: boolean }>
  /**
   * Saves an extra key. It can unlock a manager that missed a key rotation, or a restored copy of the swarm.
   */
  saveFallback(swarmId: string, key: string): Promise<void>
  current(swarmId: string): string | null
  /** The current key, followed by the fallbacks. */
  all(swarmId: string): readonly string[]
  /** Deletes the fallback keys. Call this when every manager has the current key. Never throws. */
  clearFallbacks(swarmId: string): void
  /** Deletes the swarm's unlock keys, except for the copies needed to restore its backups. Never throws. */
  retire(swarmId: string): Promise<void>
  /**
   * Deletes the swarm's unlock keys. Unlike `retire`, this also deletes the copies of the current key that are
   * stored for backups.
   */
  forget(swarmId: string): Promise<void>
  /** The connection's last known swarm ID. Needed because a locked node does not report it. */
  lastSwarm(connectionId: string): string | null
  /** See `SwarmIdStore.getFormer`. */
  formerSwarm(connectionId: string): string | null
}

/** The unlock keys of backups made with autolock. Each is stored for as long as its backup exists. */
export interface BackupKeys {
  get(backup: Pick<Backup, 'id' | 'swarmId'>): string | null
  /** Saves the key only if the user has already saved a key for this swarm or backup. Never throws. */
  save(backup: Pick<Backup, 'id' | 'swarmId'>, key: string): Promise<void>
  forget(backupId: string): void
}

export interface UnlockKeyStoreDeps {
  readonly secrets: Pick<Secrets, 'get' | 'save' | 'copy' | 'forgetAll' | 'persistent'>
  readonly backups: Pick<Backups, 'list'>
  readonly lastSwarm: UnlockKeys['lastSwarm']
  readonly formerSwarm: UnlockKeys['formerSwarm']
  readonly log: Log
}

export function createUnlockKeyStore({ secrets, backups, lastSwarm, formerSwarm, log }: UnlockKeyStoreDeps): {
  readonly unlockKeys: UnlockKeys
  readonly backupKeys: BackupKeys
} {
  const current = (swarmId: string): string | null => secrets.get(owners.swarm(swarmId))
  const lockedBackups = async (swarmId: string): Promise<string[]> =>
    (await backups.list()).filter((each) => each.autolock && each.swarmId === swarmId).map(({ id }) => id)
  /**
   * Copies the swarm's current unlock key to each backup that has no stored key yet. An existing key is never
   * replaced, because the backup was made with it.
   */
  async function copyKeyToBackups(swarmId: string): Promise<void> {
    for (const id of await lockedBackups(swarmId)) secrets.copy(owners.swarm(swarmId), owners.backup(id))
  }
  function fallbackKeys(swarmId: string): string[] {
    const keys: string[] = []
    for (;;) {
      const key = secrets.get(owners.swarmBeside(swarmId), keys.length)
      if (key === null) return keys
      keys.push(key)
    }
  }
  async function saveFallback(swarmId: string, key: string): Promise<void> {
    const keys = fallbackKeys(swarmId)
    if (!keys.includes(key)) await secrets.save(owners.swarmBeside(swarmId), keys.length, key)
  }
  const keyOf: BackupKeys['get'] = ({ id, swarmId }) => secrets.get(owners.backup(id)) ?? current(swarmId)
  return {
    unlockKeys: {
      save: async (swarmId, key) => {
        const previousKey = current(swarmId)
        if (previousKey !== key) await copyKeyToBackups(swarmId)
        if (previousKey !== null && previousKey !== key) await saveFallback(swarmId, previousKey)
        // Without a keychain, the new key is saved only in memory. If the desktop app saved an older key on
        // disk, that key is not deleted, because it may be the only persistent copy.
        await secrets.save(owners.swarm(swarmId), 0, key)
        return { persistent: secrets.persistent }
      },
      saveFallback,
      current,
      all: (swarmId) => [...new Set([current(swarmId) ?? [], fallbackKeys(swarmId)].flat())],
      clearFallbacks: (swarmId) => {
        try {
          secrets.forgetAll(owners.swarmBeside(swarmId))
        } catch (error) {
          log('warn', 'Could not delete obsolete unlock keys', { error: String(error) })
        }
      },
      retire: async (swarmId) => {
        try {
          await copyKeyToBackups(swarmId)
          secrets.forgetAll(owners.swarm(swarmId))
          secrets.forgetAll(owners.swarmBeside(swarmId))
        } catch (error) {
          // Only log the failure, because the swarm change has already succeeded.
          log('warn', 'Could not delete an obsolete unlock key', { error: String(error) })
        }
      },
      forget: async (swarmId) => {
        const key = current(swarmId)
        secrets.forgetAll(owners.swarm(swarmId))
        secrets.forgetAll(owners.swarmBeside(swarmId))
        if (key === null) return
        for (const owner of (await lockedBackups(swarmId)).map(owners.backup)) {
          if (secrets.get(owner) === key) secrets.forgetAll(owner)
        }
      },
      lastSwarm,
      formerSwarm,
    },
    backupKeys: {
      get: keyOf,
      save: async (backup, key) => {
        if (keyOf(backup) === null) return
        try {
          await secrets.save(owners.backup(backup.id), 0, key)
        } catch (error) {
          // Log a warning instead of failing, because the backup is valid. Before the unlock key is rotated
          // or deleted, Swarmdeck tries again to store a copy for this backup.
          log('warn', 'Could not save a backup’s unlock key', {
            backup: backup.id,
            error: String(error),
          })
        }
      },
      forget: (id) => secrets.forgetAll(owners.backup(id)),
    },
  }
}
