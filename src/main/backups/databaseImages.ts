// Which images are databases that can be dumped, and where those keep their data.
import { backupLabel, databaseStorage } from '../../shared/databaseStorage.ts'
import { dataKind } from '../../shared/model/backup.ts'
import type { DatabaseKind, DatabaseStorage } from '../../shared/model/databaseStorage.ts'
import { parseImage } from '../images/imageReference.ts'

export { backupLabel, databaseStorage, type DatabaseKind, type DatabaseStorage }

/** The last part of an image's path, by kind: exact, since exporters and consoles are named after their database, too. */
const images: Readonly<Record<DatabaseKind, readonly string[]>> = {
  postgres: [
    'postgres',
    'postgresql',
    'postgresql-repmgr',
    'postgis',
    'timescaledb',
    'timescaledb-ha',
    'pgvector',
    'pgvecto-rs',
  ],
  mysql: ['mysql', 'mysql-server', 'mariadb', 'mariadb-galera', 'percona', 'percona-server'],
  mongodb: ['mongo', 'mongodb', 'mongodb-community-server', 'percona-server-mongodb'],
  redis: ['redis', 'redis-stack', 'redis-stack-server', 'valkey'],
}

/** Where the images keep their data, with all that lies below. */
const folders: Readonly<Record<DatabaseKind, RegExp>> = {
  postgres: /^\/(?:var\/lib\/postgresql|home\/postgres|bitnami)(?:\/|$)/,
  mysql: /^\/(?:var\/lib\/mysql|bitnami)(?:\/|$)/,
  mongodb: /^\/(?:data\/(?:db|configdb)|bitnami)(?:\/|$)/,
  redis: /^\/(?:data|bitnami)(?:\/|$)/,
}

/** The database that a service runs; null where it is none that is known. */
export function databaseOf(
  image: string,
  labels: Readonly<Record<string, string>> = {},
): DatabaseKind | null {
  const named = dataKind.safeParse(labels[backupLabel]).data
  if (named !== undefined) return named === 'volume' ? null : named
  const name = parseImage(image).path.split('/').at(-1) ?? ''
  return dataKind.exclude(['volume']).options.find((kind) => images[kind].includes(name)) ?? null
}

/** Whether a dump of the database holds what is mounted at this path. */
export const isInDump = (kind: DatabaseKind, target: string): boolean => folders[kind].test(target)
