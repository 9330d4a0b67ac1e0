// The unlock keys kept here. A backup made under autolock opens only with the key of its time, so that one stays with it when
// the swarm gets another key, turns autolock off or ends.
import type { Backup } from '../../../../shared/model/swarm.ts'
import type { Log } from '../../../core/deps.ts'
import { owners, type Secrets } from '../../../core/store/secrets.ts'
import type { Backups } from './backups.ts'

/** Unlock keys that the user asked to keep, sealed as passwords are. */
export interface UnlockKeys {
  /** The one before stays beside it, and with the backups that need it. @returns whether it outlives the program */
  keep(swarmId: string, key: string): Promise<{ readonly persistent: boolean }>
  /** Keeps one more, which opens a manager that has not taken the present one, or a copy of the swarm. */
  keepBeside(swarmId: string, key: string): Promise<void>
  kept(swarmId: string): string | null
  /** The kept one, then those beside it. */
  all(swarmId: string): readonly string[]
  /** Every manager has taken the present one: those beside it go. Never throws. */
  settle(swarmId: string): void
  /** The swarm has no more use for it; the backups that need it keep it. Never throws. */
  retire(swarmId: string): Promise<void>
  /** The user wants it kept no more, not with backups either. */
  forget(swarmId: string): Promise<void>
  /** The swarm that this connection led to last: a locked engine does not say which it is in. Null where none is known. */
  lastSwarm(connectionId: string): string | null
}

/** The unlock keys that open the backups made under autolock, each as long as its backup. */
export interface BackupKeys {
  /** Null where none is kept. */
  of(backup: Pick<Backup, 'id' | 'swarmId'>): string | null
  /** Keeps the key that opens the backup, where the user has that swarm's or the backup's kept. Never throws. */
  keep(backup: Pick<Backup, 'id' | 'swarmId'>, key: string): Promise<void>
  forget(backupId: string): void
}

export interface KeyParts {
  readonly secrets: Pick<Secrets, 'one' | 'keep' | 'copy' | 'forgetAll' | 'persistent'>
  readonly backups: Pick<Backups, 'list'>
  readonly lastSwarm: UnlockKeys['lastSwarm']
  readonly log: Log
}

export function keptUnlockKeys({ secrets, backups, lastSwarm, log }: KeyParts): {
  readonly unlockKeys: UnlockKeys
  readonly backupKeys: BackupKeys
} {
  const kept = (swarmId: string): string | null => secrets.one(owners.swarm(swarmId))
  const lockedBackups = async (swarmId: string): Promise<string[]> =>
    (await backups.list()).filter((each) => each.autolock && each.swarmId === swarmId).map(({ id }) => id)
  /** Those that have a key already were made with another one. */
  async function leaveWithBackups(swarmId: string): Promise<void> {
    for (const id of await lockedBackups(swarmId)) secrets.copy(owners.swarm(swarmId), owners.backup(id))
  }
  function beside(swarmId: string): string[] {
    const keys: string[] = []
    for (;;) {
      const key = secrets.one(owners.swarmBeside(swarmId), keys.length)
      if (key === null) return keys
      keys.push(key)
    }
  }
  async function keepBeside(swarmId: string, key: string): Promise<void> {
    const keys = beside(swarmId)
    if (!keys.includes(key)) await secrets.keep(owners.swarmBeside(swarmId), keys.length, key)
  }
  const keyOf: BackupKeys['of'] = ({ id, swarmId }) => secrets.one(owners.backup(id)) ?? kept(swarmId)
  return {
    unlockKeys: {
      keep: async (swarmId, key) => {
        const before = kept(swarmId)
        if (before !== key) await leaveWithBackups(swarmId)
        if (before !== null && before !== key) await keepBeside(swarmId, before)
        // What the desktop sealed stays where nothing can be sealed: it may be this very key, and the only lasting copy.
        await secrets.keep(owners.swarm(swarmId), 0, key)
        return { persistent: secrets.persistent }
      },
      keepBeside,
      kept,
      all: (swarmId) => [...new Set([kept(swarmId) ?? [], beside(swarmId)].flat())],
      settle: (swarmId) => {
        try {
          secrets.forgetAll(owners.swarmBeside(swarmId))
        } catch (error) {
          log('warn', 'Unlock keys that are not needed any more are still kept', { error: String(error) })
        }
      },
      retire: async (swarmId) => {
        try {
          await leaveWithBackups(swarmId)
          secrets.forgetAll(owners.swarm(swarmId))
          secrets.forgetAll(owners.swarmBeside(swarmId))
        } catch (error) {
          // The swarm has changed by now: that is not told as failed because of a key that is kept for longer.
          log('warn', 'An unlock key that is not needed any more is still kept', { error: String(error) })
        }
      },
      forget: async (swarmId) => {
        const key = kept(swarmId)
        secrets.forgetAll(owners.swarm(swarmId))
        secrets.forgetAll(owners.swarmBeside(swarmId))
        if (key === null) return
        for (const owner of (await lockedBackups(swarmId)).map(owners.backup)) {
          if (secrets.one(owner) === key) secrets.forgetAll(owner)
        }
      },
      lastSwarm,
    },
    backupKeys: {
      of: keyOf,
      keep: async (backup, key) => {
        if (keyOf(backup) === null) return
        try {
          await secrets.keep(owners.backup(backup.id), 0, key)
        } catch (error) {
          // The backup is made all the same, and gets the key when the swarm lets go of it.
          log('warn', 'The unlock key could not be kept with its backup', {
            backup: backup.id,
            error: String(error),
          })
        }
      },
      forget: (id) => secrets.forgetAll(owners.backup(id)),
    },
  }
}
