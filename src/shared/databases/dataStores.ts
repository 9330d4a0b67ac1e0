// The images of databases, caches and message brokers that Swarmdeck recognizes.
import type { DatabaseKind } from '../model/data/databaseStorage.ts'

export interface Versioning {
  /** The number of components in the major version: 1 for PostgreSQL 17, or 2 for MySQL 8.4. */
  readonly majorParts: 1 | 2
  /** The first release with a one-part major version. For PostgreSQL this is 10, which followed 9.6. */
  readonly twoPartsBefore?: number
  /** An example tag for error messages. */
  readonly example: string
  readonly isPostgres?: true
  /** True if the tag starts with the extension's version instead of the database's, as in `0.8.1-pg17`. */
  readonly isExtension?: true
}

export interface DataStore {
  /** A pattern for the end of the image's path. It must match whole segments, because tools have similar names. */
  readonly names: string
  /** Set if the server has this family's data folder, options and clients. */
  readonly kind?: DatabaseKind
  /** True if a backup takes a dump. Otherwise, it copies the files. */
  readonly isDumped?: boolean
  readonly isBroker?: true
  readonly versioning?: Versioning
  /** Set if the server reads its password only when it creates its data. */
  readonly password?: { readonly title: string; readonly variable: RegExp; readonly command: string }
}

const POSTGRES = {
  kind: 'postgres',
  versioning: { majorParts: 1, twoPartsBefore: 10, example: '17', isPostgres: true },
  password: { title: 'PostgreSQL', variable: /^POSTGRES/, command: '\\password in psql' },
} as const
const postgresExtension = (example: string) =>
  ({ ...POSTGRES, versioning: { ...POSTGRES.versioning, example, isExtension: true } }) as const
// An upgrade such as 8.0 to 8.4 changes the data format of MySQL, MariaDB and MongoDB.
const MYSQL = {
  kind: 'mysql',
  versioning: { majorParts: 2, example: '8.4' },
  password: { title: 'MySQL', variable: /^MYSQL/, command: 'ALTER USER … IDENTIFIED BY … in mysql' },
} as const
const MARIADB = {
  kind: 'mysql',
  versioning: { majorParts: 2, example: '11.8' },
  password: { title: 'MariaDB', variable: /^MARIADB/, command: 'ALTER USER … IDENTIFIED BY … in mariadb' },
} as const
const MONGODB = {
  kind: 'mongodb',
  versioning: { majorParts: 2, example: '8.0' },
  password: { title: 'MongoDB', variable: /^MONGO/, command: 'db.changeUserPassword() in mongosh' },
} as const

/** The first row of each kind also applies to an unknown image that is labeled with that kind. */
export const DATA_STORES: readonly DataStore[] = [
  { names: 'postgres', ...POSTGRES, isDumped: true },
  {
    names: 'postgis',
    ...POSTGRES,
    isDumped: true,
    versioning: { ...POSTGRES.versioning, example: '17-3.5' },
  },
  { names: 'pgvector|pgvecto-rs', ...postgresExtension('pg17'), isDumped: true },
  { names: 'postgresql(-repmgr)?|pgautoupgrade|pgrouting', ...POSTGRES },
  { names: 'timescaledb|paradedb', ...postgresExtension('latest-pg17') },
  { names: 'timescaledb-ha|vchord-postgres', ...postgresExtension('pg17') },
  { names: 'citus', ...postgresExtension('VERSION-pg17') },
  { names: 'percona-distribution-postgresql', versioning: POSTGRES.versioning, password: POSTGRES.password },
  { names: 'mysql', ...MYSQL, isDumped: true },
  { names: 'mysql-server|percona(-server|-xtradb-cluster)?', ...MYSQL },
  { names: 'mariadb', ...MARIADB, isDumped: true },
  { names: 'mariadb-galera', ...MARIADB },
  { names: 'mongo', ...MONGODB, isDumped: true },
  { names: 'mongodb(-community-server)?|percona-server-mongodb', ...MONGODB },
  {
    names: 'redis(-stack(-server)?)?|valkey',
    kind: 'redis',
    isDumped: true,
    versioning: { majorParts: 1, example: '8' },
  },
  {
    names: 'elasticsearch|opensearch|influxdb|couchdb|keydb',
    versioning: { majorParts: 1, example: 'MAJOR.MINOR.PATCH' },
  },
  // Before Neo4j 5, each minor release changed the data format.
  { names: 'neo4j', versioning: { majorParts: 1, twoPartsBefore: 5, example: '5.26' } },
  {
    names: 'cassandra|scylla|clickhouse(-server)?|arangodb',
    versioning: { majorParts: 2, example: 'MAJOR.MINOR' },
  },
  { names: 'cockroach', versioning: { majorParts: 2, example: 'v25.4.1' } },
  {
    names: 'mssql/server',
    versioning: { majorParts: 1, example: '2022-latest' },
    password: {
      title: 'SQL Server',
      variable: /^MSSQL/,
      command: 'ALTER LOGIN … WITH PASSWORD = … in sqlcmd',
    },
  },
  { names: 'memcached|dragonfly|etcd' },
  {
    names: '([^/]*-)?(rabbitmq|kafka|redpanda|zookeeper|nats|mosquitto|emqx|activemq[\\w-]*|pulsar)',
    isBroker: true,
  },
]

const PATTERNS = DATA_STORES.map((store) => ({ store, pattern: new RegExp(`(^|/)(${store.names})$`) }))

export function findDataStore(image: string): DataStore | undefined {
  const path = image.replace(/(:[^/@]*)?(@.*)?$/, '')
  return PATTERNS.find(({ pattern }) => pattern.test(path))?.store
}
