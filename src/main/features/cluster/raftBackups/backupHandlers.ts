// Lists, downloads and deletes Raft backups. Downloads and deletions are recorded in the audit log.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import type { Backups } from './raftBackupStore.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import type { BackupKeys, UnlockKeys } from './unlockKeyStore.ts'

export interface BackupHandlerDeps {
  readonly backups: Backups
  readonly backupKeys: Pick<BackupKeys, 'forget'>
  readonly clusters: Pick<Clusters, 'connection'>
  readonly unlockKeys: Pick<UnlockKeys, 'lastSwarm'>
  readonly audit: Pick<AuditLog, 'add'>
}

/**
 * A chunk of this size is 256 KiB after base64 encoding. The size is a multiple of three, so that only the
 * last chunk has padding.
 */
const CHUNK_BYTES = 192 * 1024

export function backupHandlers(
  deps: BackupHandlerDeps,
): Pick<Handlers['swarm'], 'backups' | 'readBackup' | 'removeBackup'> {
  const { backups, backupKeys, clusters, unlockKeys } = deps
  const recordAudit = (
    { user: who, via }: Caller,
    auditAction: string,
    backup: Backup,
    text: string,
  ): void => {
    const { connectionName, node: target, path: detail } = backup
    const entry = {
      who,
      via,
      what: auditAction,
      text,
      target,
      connectionName,
      connectionId: null,
      command: null,
      detail,
    }
    deps.audit.add({ ...entry, outcome: 'done' })
  }
  return {
    backups: async ({ connectionId }) => {
      const all = await backups.list()
      if (connectionId === undefined) return all
      const { name } = clusters.connection(connectionId)
      const swarmId = unlockKeys.lastSwarm(connectionId)
      return all.filter((each) =>
        swarmId === null ? each.connectionName === name : each.swarmId === swarmId,
      )
    },
    readBackup: async function* ({ id }, { signal, caller }) {
      const backup = await backups.get(id)
      recordAudit(caller, 'backup.read', backup, 'downloaded the Raft state backup')
      for await (const bytes of backups.read(id, signal)) {
        for (let offset = 0; offset < bytes.length; offset += CHUNK_BYTES) {
          yield Buffer.from(bytes.subarray(offset, offset + CHUNK_BYTES)).toString('base64')
        }
      }
    },
    removeBackup: async ({ id }, { caller }) => {
      const backup = await backups.get(id).catch(() => null)
      await backups.remove(id)
      backupKeys.forget(id)
      if (backup !== null) recordAudit(caller, 'backup.remove', backup, 'deleted the Raft state backup')
    },
  }
}
