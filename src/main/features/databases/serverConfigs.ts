// Environment variables, data folders and health checks for each database's official image.
import { databaseUser, type DatabaseEngine } from '#shared/databases/databaseEngines.ts'
import type { DatabaseKind } from '../backups/index.ts'

export interface ServerConfig {
  /** Selects the dump and load tools. */
  readonly kind: DatabaseKind
  /** Environment variables that initialize a new database. */
  readonly env: (passwordPath: string) => Readonly<Record<string, string>>
  readonly args?: (passwordPath: string) => string[]
  /** The volume's mount path, and the variables that point the server to it. */
  readonly layout: (major: string) => { readonly folder: string; readonly env?: Record<string, string> }
  /**
   * The health check command. It uses TCP, because the server accepts TCP connections only after
   * initialization. The check passes even if the password is wrong.
   */
  readonly check: (passwordPath: string) => string
  /**
   * A command that runs in the upgraded server after the dump is loaded. It fails if the app's credentials
   * are rejected.
   */
  readonly afterLoad: (passwordPath: string) => string
}

export const serverConfigs: Readonly<Record<DatabaseEngine, ServerConfig>> = {
  postgres: {
    kind: 'postgres',
    env: (passwordPath) => ({
      POSTGRES_USER: databaseUser,
      POSTGRES_DB: databaseUser,
      POSTGRES_PASSWORD_FILE: passwordPath,
    }),
    // PGDATA keeps the data in the volume, regardless of the image's default.
    layout: (major) =>
      Number(major) < 18
        ? { folder: '/var/lib/postgresql/data', env: { PGDATA: '/var/lib/postgresql/data' } }
        : { folder: '/var/lib/postgresql', env: { PGDATA: `/var/lib/postgresql/${major}/docker` } },
    check: () => `pg_isready -q -h 127.0.0.1 -U ${databaseUser}`,
    // Test the login, then rebuild the planner statistics. The test connects by hostname, because PostgreSQL
    // skips the password check on 127.0.0.1. If the user's access rules exclude that address, vacuumdb's login must do.
    afterLoad: (passwordPath) =>
      `export PGPASSWORD="$(cat ${passwordPath})"; error=$(psql -h "$(hostname)" -U ${databaseUser} -d postgres -qc 'SELECT 1' 2>&1) || ` +
      'case $error in *pg_hba.conf*) ;; *) echo "$error" >&2; exit 1 ;; esac; ' +
      `vacuumdb -U ${databaseUser} --all --analyze-only --quiet`,
  },
  mariadb: {
    kind: 'mysql',
    env: (passwordPath) => ({
      MARIADB_USER: databaseUser,
      MARIADB_DATABASE: databaseUser,
      MARIADB_PASSWORD_FILE: passwordPath,
      MARIADB_ROOT_PASSWORD_FILE: passwordPath,
      MARIADB_ROOT_HOST: 'localhost',
    }),
    layout: () => ({ folder: '/var/lib/mysql' }),
    check: (passwordPath) =>
      `MYSQL_PWD=$(cat ${passwordPath}) mariadb-admin -h 127.0.0.1 -u ${databaseUser} ping`,
    // Run mariadb-upgrade, because the dump contains the old version's system tables.
    afterLoad: (passwordPath) =>
      `export MYSQL_PWD=$(cat ${passwordPath}); mariadb-upgrade -u root --force --upgrade-system-tables --silent && ` +
      `mariadb -h 127.0.0.1 -u ${databaseUser} -e 'DO 1'`,
  },
  redis: {
    kind: 'redis',
    env: () => ({}),
    // Redis cannot read its password from a file, so a shell passes it as an argument. The command still goes
    // through the image's entrypoint, which drops root privileges.
    args: (passwordPath) => [
      'sh',
      '-c',
      `exec docker-entrypoint.sh redis-server --appendonly yes --requirepass "$(cat ${passwordPath})"`,
    ],
    layout: () => ({ folder: '/data' }),
    check: (passwordPath) => `REDISCLI_AUTH=$(cat ${passwordPath}) redis-cli ping | grep -Eq 'PONG|NOAUTH'`,
    afterLoad: (passwordPath) => `REDISCLI_AUTH=$(cat ${passwordPath}) redis-cli ping | grep -q PONG`,
  },
  mongodb: {
    kind: 'mongodb',
    env: (passwordPath) => ({
      MONGO_INITDB_ROOT_USERNAME: databaseUser,
      MONGO_INITDB_ROOT_PASSWORD_FILE: passwordPath,
    }),
    layout: () => ({ folder: '/data/db' }),
    // Only check the port, because the MongoDB shell takes a second of CPU time to start.
    check: () => 'port',
    afterLoad: (passwordPath) =>
      `printf "password: '%s'\\n" "$(cat ${passwordPath})" | mongodump --config /dev/stdin --username ${databaseUser} ` +
      '--authenticationDatabase admin --db admin --collection none --archive=/dev/null',
  },
}
