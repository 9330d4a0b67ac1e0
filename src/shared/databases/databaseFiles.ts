import { isFileManagerFile } from '../text/fileManagerFiles.ts'

/** Embedded databases such as SQLite, and the files that mark a database server's data folder. */
const DATABASE_FILE =
  /\.(db3?|s3db|sqlite3?|duckdb|mdb|rdb|aof)(-wal|-journal)?$|^(PG_VERSION|ibdata1|WiredTiger)$/i

export function isDatabaseFile(path: string): boolean {
  const name = path.slice(path.lastIndexOf('/') + 1)
  return DATABASE_FILE.test(name) && !isFileManagerFile(name)
}

export const withoutLogSuffix = (path: string): string => path.replace(/-(?:wal|journal)$/, '')
