// Swarmdeck's persistent state, in one SQLite file in the data folder.
import type { DatabaseSync } from 'node:sqlite'
import type { AppDeps } from '../deps.ts'
import { auditLog, type AuditLog } from './auditLog.ts'
import { Secrets } from './secrets.ts'
import { openDatabase } from './database.ts'
import { savedConnections, type SavedConnections } from './savedConnections.ts'
import { createSwarmIdStore, type SwarmIdStore } from './swarmIdStore.ts'

export interface Store {
  readonly connections: SavedConnections
  readonly secrets: Secrets
  readonly audit: AuditLog
  readonly swarms: SwarmIdStore
  /** Direct access for modules that manage their own tables, such as node connections and cluster setup. */
  readonly database: DatabaseSync
  close(): void
}

/** Opens the database and decrypts its secrets. On failure, throws AppError `store.failed` and overwrites nothing. */
export async function openStore(
  deps: Pick<AppDeps, 'dataDir' | 'secrets' | 'log' | 'isOneShot'>,
): Promise<Store> {
  const database = openDatabase(deps.dataDir)
  const secrets = new Secrets(database, deps.secrets, deps.log)
  const audit = auditLog(database, deps.log)
  let swarms: SwarmIdStore
  try {
    await secrets.load()
    if (!deps.isOneShot) audit.detachInterrupted()
    swarms = createSwarmIdStore(database)
  } catch (error) {
    database.close()
    throw error
  }
  return {
    connections: savedConnections(database),
    secrets,
    audit,
    swarms,
    database,
    close: () => {
      secrets.close()
      if (database.isOpen) database.close()
    },
  }
}
