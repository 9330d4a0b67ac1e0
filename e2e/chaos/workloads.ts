// Defines the services that the test checks for data loss. Each has shell commands that write and read its
// data.
// Each write stores one line of text, which is also the ID of the write.
import type { Random } from './random.ts'

export const STACK = 'shop'
export const SHELL_IMAGE = 'registry.lab:5000/web:1.0'
export const SQLITE_IMAGE = 'registry.lab:5000/sqlite:3'

/** `bind` keeps its data in a host folder. The other workloads use named volumes. */
export const workloadNames = ['pinned', 'floating', 'db', 'bind'] as const
export type WorkloadName = (typeof workloadNames)[number]

/** These workloads have no placement constraint, so Swarm may start them on any node. */
export const unpinnedWorkloads: readonly WorkloadName[] = ['floating', 'bind']

/** Favors `bind`, because the other three workloads all exercise the code for named volumes. */
export const pickWorkload = (random: Random): WorkloadName => random.pick([...workloadNames, 'bind'] as const)

export interface Workload {
  readonly image: string
  readonly folder: string
  readonly environment: Readonly<Record<string, string>>
  /** If set, the service also keeps writing to a SQLite database in this journal mode. */
  readonly sqliteMode?: 'wal' | 'delete'
  /** A shell command that stores the value of `$id` and flushes it to disk. */
  readonly write: string
  /** A shell command that adds enough data to make backups and moves slow, so that failures can interrupt them. */
  readonly addBulk: string
  /**
   * A shell command that prints the ID of every write. Bulk data counts as one write, with its checksum in the
   * ID.
   */
  readonly read: string
}

export const BULK_PREFIX = 'bulk-'

/** A shell command that prints the ID of every write. It must run in the volume's directory. */
export const READ_FILES = `[ ! -e log ] || cat log; [ ! -e bulk ] || echo "${BULK_PREFIX}$(md5sum <bulk | head -c 32)"`

const files: Workload = {
  image: SHELL_IMAGE,
  folder: '/data',
  environment: {},
  write: 'echo "$id" >>/data/log && sync -d /data/log',
  addBulk: 'head -c 2000000 /dev/urandom >/data/bulk',
  read: `cd /data; ${READ_FILES}`,
}

/** Connects over TCP to avoid the temporary server that Postgres runs on its Unix socket during initialization. */
const psql = (...statements: string[]): string =>
  [
    'psql -h 127.0.0.1 -U postgres -qAt -v ON_ERROR_STOP=1 -c "SET client_min_messages = error"',
    ...[
      'CREATE TABLE IF NOT EXISTS writes (id text); CREATE TABLE IF NOT EXISTS bulk (value text)',
      ...statements,
    ].map((statement) => `-c "${statement}"`),
    '</dev/null',
  ].join(' ')

const postgres: Workload = {
  image: 'registry.lab:5000/postgres:15',
  folder: '/var/lib/postgresql/data',
  environment: { POSTGRES_PASSWORD: 'chaos' },
  write: psql("INSERT INTO writes VALUES ('$id')"),
  addBulk: psql('INSERT INTO bulk SELECT md5(random()::text) FROM generate_series(1, 50000)'),
  read: psql(
    'SELECT id FROM writes',
    `SELECT '${BULK_PREFIX}' || md5(string_agg(value, '' ORDER BY value)) FROM bulk HAVING count(*) > 0`,
  ),
}

const withSqlite = (sqliteMode: 'wal' | 'delete'): Workload => ({ ...files, image: SQLITE_IMAGE, sqliteMode })

/** A shell command that prints `ok` if the SQLite database is intact. */
export const CHECK_SQLITE =
  "[ -s /data/app.db ] && sqlite3 -cmd '.timeout 60000' /data/app.db 'PRAGMA integrity_check' 2>&1 || true"

export const workloads: Readonly<Record<WorkloadName, Workload>> = {
  pinned: withSqlite('delete'),
  floating: files,
  db: postgres,
  bind: withSqlite('wal'),
}

export const serviceName = (workload: WorkloadName): string => `${STACK}_${workload}`

/** Volume names start with the service name, so that `workloadOf` can find their workload. */
export const volumeName = (workload: WorkloadName, suffix: string): string =>
  `${serviceName(workload)}-${suffix}`

/** The folder that `bind` mounts. Like Swarmdeck, the test treats this path as a volume name. */
export const HOST_FOLDER = `/srv/${serviceName('bind')}`

/** The workload that a service, volume or host folder belongs to. */
export const workloadOf = (name: string): WorkloadName | undefined =>
  name === HOST_FOLDER ? 'bind' : workloadNames.find((workload) => name.startsWith(serviceName(workload)))

export function mapWorkloads<T>(map: (workload: WorkloadName) => T): Record<WorkloadName, T> {
  return { pinned: map('pinned'), floating: map('floating'), db: map('db'), bind: map('bind') }
}

export async function forWorkloads<T>(
  map: (workload: WorkloadName) => Promise<T>,
): Promise<Record<WorkloadName, T>> {
  const { pinned, floating, db, bind } = mapWorkloads(map)
  await Promise.all([pinned, floating, db, bind])
  return { pinned: await pinned, floating: await floating, db: await db, bind: await bind }
}
