// How the official image of each database is run: variables, folder and checks. Pure.
import { loginName, type DatabaseEngine } from '../../../shared/databases/databaseEngines.ts'
import type { DatabaseKind } from '../backups/index.ts'

export interface Server {
  /** How backups dump and load it. */
  readonly kind: DatabaseKind
  /** For its first start, with the password in this file. */
  readonly env: (file: string) => Readonly<Record<string, string>>
  readonly args?: (file: string) => string[]
  /** Where its volume is mounted, and the variables that say so. */
  readonly layout: (major: string) => { readonly folder: string; readonly env?: Record<string, string> }
  /** Over TCP: the server that sets up a new volume takes no such connections. Passes with a changed password, too. */
  readonly check: (file: string) => string
  /** Runs in a new version after the load, and fails unless the app's login works. */
  readonly afterLoad: (file: string) => string
}

export const servers: Readonly<Record<DatabaseEngine, Server>> = {
  postgres: {
    kind: 'postgres',
    env: (file) => ({ POSTGRES_USER: loginName, POSTGRES_DB: loginName, POSTGRES_PASSWORD_FILE: file }),
    // PGDATA is set so that the data lies in the volume, whatever the image's default is.
    layout: (major) =>
      Number(major) < 18
        ? { folder: '/var/lib/postgresql/data', env: { PGDATA: '/var/lib/postgresql/data' } }
        : { folder: '/var/lib/postgresql', env: { PGDATA: `/var/lib/postgresql/${major}/docker` } },
    check: () => `pg_isready -q -h 127.0.0.1 -U ${loginName}`,
    // 127.0.0.1 needs no password. A dump holds no statistics, without which queries are slow.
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
    // The dump brings the system tables of the old version.
    afterLoad: (file) =>
      `export MYSQL_PWD=$(cat ${file}); mariadb-upgrade -u root --force --upgrade-system-tables --silent && ` +
      `mariadb -h 127.0.0.1 -u ${loginName} -e 'DO 1'`,
  },
  redis: {
    kind: 'redis',
    env: () => ({}),
    // It reads no password from a file. The image's entry point drops root.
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
    // Its shell takes a second of a core to start.
    check: () => 'port',
    afterLoad: (file) =>
      `printf "password: '%s'\\n" "$(cat ${file})" | mongodump --config /dev/stdin --username ${loginName} ` +
      '--authenticationDatabase admin --db admin --collection none --archive=/dev/null',
  },
}
