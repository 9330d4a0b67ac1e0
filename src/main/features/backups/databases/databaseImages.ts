// Re-exports the database detection helpers, which live in shared/ because the cluster state also uses them.
export { backupLabel, databaseStorage } from '#shared/databases/databaseStorage.ts'
export type { DatabaseKind } from '#shared/model/data/databaseStorage.ts'
