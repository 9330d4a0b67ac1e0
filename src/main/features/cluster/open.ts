// The swarm as such: its keys and backups.
import { join } from 'node:path'
import type { ActionTools } from '../../core/actions/accepted.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { nodeLinkTable } from '../../core/nodeLinks/nodeLinkTable.ts'
import type { Core } from '../../core/core.ts'
import type { Backups } from './backups/backups.ts'
import { fileBackups } from './backups/fileBackups.ts'
import { keptUnlockKeys, type BackupKeys, type UnlockKeys } from './backups/keptUnlockKeys.ts'
import { swarmHandlers } from './handlers.ts'
import { seesLeader } from './recovery/readRecovery.ts'

declare module '../../core/actions/accepted.ts' {
  interface ActionTools {
    readonly unlockKeys: UnlockKeys
    readonly backups: Backups
    readonly backupKeys: BackupKeys
    /** Another manager, asked over its own link, that sees a leader; null where none says so. Takes up to 15 s. */
    seesLeader(engine: Engine, signal: AbortSignal): Promise<string | null>
    /**
     * The other saved connections that led to this swarm last, each with its engine; null where it is not connected. After a
     * restore two swarms bear one id.
     */
    elsewhere(swarmId: string): ReadonlyArray<{ readonly name: string; readonly engine: Engine | null }>
  }
}

export function openSwarm({ deps, store, clusters, nodeLinks }: Core) {
  const backups = fileBackups(join(deps.dataDir, 'backups'), nodeLinkTable(store.database).nameOf)
  const { unlockKeys, backupKeys } = keptUnlockKeys({
    secrets: store.secrets,
    backups,
    lastSwarm: (connectionId) => store.swarms.of(connectionId),
    log: deps.log,
  })
  const kept = { unlockKeys, backups, backupKeys }
  return {
    tools: (connection: ActionTools['connection']) => ({
      ...kept,
      seesLeader: (engine: Engine, signal: AbortSignal) =>
        seesLeader({ connection, engine, nodeLinks, unlockKeys }, signal),
      elsewhere: (swarmId: string) => clusters.elsewhere(connection.id, swarmId),
    }),
    handlers: { swarm: swarmHandlers({ ...kept, clusters, nodeLinks, audit: store.audit }) },
  }
}
