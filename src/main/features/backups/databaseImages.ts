// Which services are databases, and where they keep their data. The rules are in shared/, because the cluster state needs them, too.
export { backupLabel, databaseStorage } from '../../../shared/databases/databaseStorage.ts'
export type { DatabaseKind, DatabaseStorage } from '../../../shared/model/databaseStorage.ts'
