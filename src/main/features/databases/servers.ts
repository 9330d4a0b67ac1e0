// How the official image of each database is run: variables, folder and checks. Pure.
import { loginName, type DatabaseEngine } from '../../../shared/databases/databaseEngines.ts'
import type { DatabaseKind } from '../backups/index.ts'

export interface Server {
  /** Selects the dump and load tools. */
  readonly kind: DatabaseKind
  /** Variables for the first start. */
  readonly env: (file: string) => Readonly<Record<string, string>>
  readonly args?: (file: string) => string[]
  /** The volume's mount path, and the variables that point the server to it. */
  readonly layout: (major: string) => { readonly folder: string; readonly env?: Record<string, string> }
  /** Health check. Uses TCP, which the image's setup server does not accept. Passes even if the password changed. */
  readonly check: (file: string) => string
  /** Runs in the upgraded server after the load. Fails unless the app's credentials work. */
  readonly afterLoad: (file: string) => string
}

export const servers: Readonly<Record<DatabaseEngine, Server>> = {
  postgres: {
    kind: 'postgres',
    env: (file) => ({ POSTGRES_USER: loginName, POSTGRES_DB: loginName, POSTGRES_PASSWORD_FILE: file }),
    // PGDATA keeps the data in the volume, regardless of the image's default.
    layout: (major) =>
      Number(major) < 18
        ? { folder: '/var/lib/postgresql/data', env: { PGDATA: '/var/lib/postgresql/data' } }
        : { folder: '/var/lib/postgresql', env: { PGDATA: `/var/lib/postgresql/${major}/docker` } },
    check: () => `pg_isready -q -h 127.0.0.1 -U ${loginName}`,
    // Connect by hostname, because 127.0.0.1 needs no password. Analyze, because dumps have no planner statistics.
    afterLoad: (file) =>
      `PGPASSWORD=$(cat ${file}) psql -h "$(hostname)" -U ${loginName} -d postgres -qc 'SELECT 1' && ` +
      `vacuumdb -U ${loginName} --all --analyze-only --quiet`,
  },
  mariadb: {
    kind: 'mysql',
    env: (file) => ({
      MARIADB_USER: loginName,
      MARIADB_DATABASE: loginName,
      MARIADB_PASSWORD_FILE: file,
      MARIADB_ROOT_PASSWORD_FILE: file,
      MARIADB_ROOT_HOST: 'localhost',
    }),
    layout: () => ({ folder: '/var/lib/mysql' }),
    check: (file) => `MYSQL_PWD=$(cat ${file}) mariadb-admin -h 127.0.0.1 -u ${loginName} ping`,
    // The dump contains the old version's system tables.
    afterLoad: (file) =>
      `export MYSQL_PWD=$(cat ${file}); mariadb-upgrade -u root --force --upgrade-system-tables --silent && ` +
      `mariadb -h 127.0.0.1 -u ${loginName} -e 'DO 1'`,
  },
  redis: {
    kind: 'redis',
    env: () => ({}),
    // Redis cannot read its password from a file. The image's entrypoint drops root privileges.
    args: (file) => [
      'sh',
      '-c',
      `exec docker-entrypoint.sh redis-server --appendonly yes --requirepass "$(cat ${file})"`,
    ],
    layout: () => ({ folder: '/data' }),
    check: (file) => `REDISCLI_AUTH=$(cat ${file}) redis-cli ping | grep -Eq 'PONG|NOAUTH'`,
    afterLoad: (file) => `REDISCLI_AUTH=$(cat ${file}) redis-cli ping | grep -q PONG`,
  },
  mongodb: {
    kind: 'mongodb',
    env: (file) => ({ MONGO_INITDB_ROOT_USERNAME: loginName, MONGO_INITDB_ROOT_PASSWORD_FILE: file }),
    layout: () => ({ folder: '/data/db' }),
    // Only check the port, because the MongoDB shell takes a second of CPU time to start.
    check: () => 'port',
    afterLoad: (file) =>
      `printf "password: '%s'\\n" "$(cat ${file})" | mongodump --config /dev/stdin --username ${loginName} ` +
      '--authenticationDatabase admin --db admin --collection none --archive=/dev/null',
  },
}
