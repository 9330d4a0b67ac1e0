// Everything Swarmdeck keeps between runs, in one SQLite file of the data folder.
import type { DatabaseSync } from 'node:sqlite'
import type { Log, SecretStore } from '../deps.ts'
import { auditLog, type AuditLog } from './auditLog.ts'
import { Secrets } from './secrets.ts'
import { openDatabase } from './database.ts'
import { savedConnections, type SavedConnections } from './savedConnections.ts'
import { seenSwarms, type SeenSwarms } from './seenSwarms.ts'

export interface Store {
  readonly connections: SavedConnections
  readonly secrets: Secrets
  readonly audit: AuditLog
  readonly swarms: SeenSwarms
  /** For the tables that rooms of their own keep: node links and set-ups. */
  readonly database: DatabaseSync
  close(): void
}

/** Opens the store of `dataDir` and unseals its secrets. Errors: `store.failed`; nothing is overwritten then. */
export async function openStore(deps: { dataDir: string; secrets: SecretStore; log: Log }): Promise<Store> {
  const database = openDatabase(deps.dataDir)
  const secrets = new Secrets(database, deps.secrets, deps.log)
  const audit = auditLog(database, deps.log)
  let swarms: SeenSwarms
  try {
    await secrets.load()
    audit.detachLeftovers()
    swarms = seenSwarms(database)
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
