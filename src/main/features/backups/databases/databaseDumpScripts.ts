// Defines the dump and load scripts for each database type. The scripts run in the database's container.
// They read the credentials from the environment variables of the official images, so Swarmdeck does not
// need to know the credentials.
import { randomBytes } from 'node:crypto'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import { buildScript } from '#core/containers/databaseLogin.ts'
import type { DatabaseKind } from './databaseImages.ts'

export interface DatabaseTools {
  /**
   * A script that writes the uncompressed dump to stdout. Piping it to a compressor would hide the dump
   * tool's exit code.
   */
  readonly dump: string
  /** A script that stops the dump identified by the `SWARMDECK_DUMP` variable, which releases its locks. */
  readonly stop: string
  /**
   * A dump is stopped if it produces no output for this long. It may be waiting for a lock, and only the
   * PostgreSQL dump tool has its own lock timeout.
   */
  readonly stallTimeoutMs: number
  /**
   * Checks for the dump's end marker.
   * @param tail the last bytes of the dump, at most `TAIL_BYTES`
   */
  readonly isComplete: (tail: Buffer) => boolean
  /** Environment variables for the temporary database server that a dump is loaded into. */
  readonly env: readonly string[]
  /** Variables that the temporary server copies from the service, because they shape the data folder. */
  readonly inheritedEnv: readonly string[]
  /** Whether the temporary server also copies the service's arguments. */
  readonly inheritsArgs: boolean
  /**
   * Command-line options that the temporary server always copies from the service, even if it cannot use the
   * service's other arguments.
   */
  readonly inheritedOptions: readonly string[]
  /** The command-line option that sets the data folder. */
  readonly folderOption: string | null
  /**
   * A script that succeeds once the database is ready. It connects over TCP, because the server accepts no TCP
   * connections while it initializes.
   */
  readonly ready: string
  /** True if the server loads the dump from a file at startup. Otherwise the dump is piped to the `load` script. */
  readonly loadsFile: boolean
  /** A script that loads a dump from stdin and prints a summary, such as the number of tables. */
  readonly load: string
}

export const TAIL_BYTES = 1000

const LOCK_TIMEOUT_MS = MINUTE_MS
/** The highest `max_allowed_packet` that MariaDB and MySQL accept. */
const MAX_PACKET_BYTES = 2 ** 30

const PID_FILE = '"/dev/shm/$SWARMDECK_DUMP"'

/** Wraps a dump script so that `KILL_DUMP` can stop it. Keeps only the end of stderr, which contains the error. */
const buildKillableScript = (...script: string[]): string =>
  buildScript(
    `echo $$ 2>/dev/null >${PID_FILE}`,
    // Keep the shell alive on SIGTERM so that it reaps the dump process and leaves no zombie.
    'trap : TERM',
    'dump() {',
    ...script,
    '}',
    '{ errors=$(dump 2>&1 >&3); status=$?; } 3>&1',
    `rm -f ${PID_FILE}`,
    'printf %s "$errors" | tail -c 2000 >&2',
    'exit $status',
  )
const KILL_DUMP = `kill -TERM "-$(cat ${PID_FILE})"`

/** Without LC_MESSAGES, because errors are recognized by their English text. */
const LOCALE_VARIABLES = ['LANG', 'LC_ALL', 'LC_COLLATE', 'LC_CTYPE', 'LC_MONETARY', 'LC_NUMERIC', 'LC_TIME']

const postgresLogin = [
  'user=$(first POSTGRES_USER) || user=postgres',
  'PGPASSWORD=$(first POSTGRES_PASSWORD POSTGRESQL_POSTGRES_PASSWORD POSTGRESQL_PASSWORD)',
  'export PGPASSWORD',
]
const redisLogin = [
  '[ -z "$REDIS_PASSWORD_WORD" ] || eval "REDISCLI_AUTH=$REDIS_PASSWORD_WORD"',
  '[ -n "$REDISCLI_AUTH" ] || REDISCLI_AUTH=$(first REDIS_PASSWORD)',
  'if [ -n "$REDISCLI_AUTH" ]; then export REDISCLI_AUTH; else unset REDISCLI_AUTH; fi',
]

/** Prints `name=value` for each setting that names a data file. */
export const REDIS_FILES_SCRIPT = buildScript(
  ...redisLogin,
  'for name in dir dbfilename appendonly appenddirname appendfilename; do',
  '  redis-cli -p "${SWARMDECK_PORT:-6379}" config get $name | { read -r key; read -r value; if [ "$key" = $name ]; then echo "$name=$value"; else echo "$key" >&2; fi; }',
  'done',
)

/**
 * The superuser password of the temporary server. If the dump sets no password, the restored database keeps
 * this one, so it must be random.
 */
const password = randomBytes(18).toString('hex')

/** Finds the client and dump programs, which were named `mysql` and `mysqldump` before MariaDB 11. */
const mysqlPrograms = [
  'client=$(command -v mariadb || command -v mysql) || exit 127',
  'dump=$(command -v mariadb-dump || command -v mysqldump) || exit 127',
]

/** The settings that cannot change once the data folder is initialized, with their defaults. */
export const MYSQL_FIXED_SETTINGS = {
  lower_case_table_names: '0',
  innodb_page_size: '16384',
  innodb_data_file_path: 'ibdata1:12M:autoextend',
}
const SELECT_FIXED_SETTINGS = `SELECT CONCAT('-- Settings:', ${Object.keys(MYSQL_FIXED_SETTINGS)
  .map((name) => `' ${name}=', @@${name}`)
  .join(', ')})`
const exportTemporaryPassword = `export MYSQL_PWD=${password}`

/** The settings without which a PostgreSQL dump may not load. */
export const POSTGRES_LOAD_OPTIONS = [
  '--shared-preload-libraries',
  '--max-locks-per-transaction',
  '--cron.database-name',
]

/** Takes a query, and prints its result. */
export const POSTGRES_QUERY_SCRIPT = buildScript(
  ...postgresLogin,
  'psql -U "$user" -d template1 -wqAtXc "$1"',
)

/** The scripts whose output `parseServerConfig` reads. The output may contain passwords. */
export const CONFIG_SCRIPTS = {
  postgres: buildScript(
    ...postgresLogin,
    `psql -U "$user" -d template1 -wqAtXc "SELECT '--' || name || '=' || setting FROM pg_settings WHERE source <> 'default'"`,
  ),
  mysql: buildScript(
    ...mysqlPrograms,
    '"$(command -v mariadbd || command -v mysqld)" ${SWARMDECK_CONFIG:+"$SWARMDECK_CONFIG"} --print-defaults',
    'export MYSQL_PWD="$(first MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)"',
    // If the variables claim to know the root password, a rejected login must fail the dump.
    '[ -n "$MARIADB_RANDOM_ROOT_PASSWORD$MYSQL_RANDOM_ROOT_PASSWORD" ] ||',
    '  [ -z "$MYSQL_PWD$MARIADB_ALLOW_EMPTY_ROOT_PASSWORD$MYSQL_ALLOW_EMPTY_PASSWORD" ] || exit 0',
    `if "$client" -uroot -e 'DO 1' 2>&1 | grep -qE 'ERROR (1045|1698)' && first MARIADB_USER MYSQL_USER >/dev/null; then`,
    '  echo "only=$(first MARIADB_DATABASE MYSQL_DATABASE)"',
    'fi',
  ),
  mongodb: '[ -z "$SWARMDECK_CONFIG" ] || mongod --config "$SWARMDECK_CONFIG" --outputConfig',
}

const FAIL_LIMITED_USER = '{ echo "swarmdeck: limited user" >&2; exit 1; }'

export const databaseTools: Readonly<Record<DatabaseKind, DatabaseTools>> = {
  postgres: {
    dump: buildScript(
      ...postgresLogin,
      // Record the superuser's name, so that a restore can create the same user. See `prepareDump`.
      'echo "-- Superuser: $user"',
      'export PGAPPNAME="$SWARMDECK_DUMP"',
      `exec pg_dumpall -U "$user" --lock-wait-timeout=${LOCK_TIMEOUT_MS}`,
    ),
    // Stop the dump through SQL instead of killing its processes. PostgreSQL runs as PID 1, so an orphaned
    // dump process becomes its child. If that child is killed, PostgreSQL assumes that one of its own
    // processes crashed and drops all sessions.
    stop: buildScript(
      ...postgresLogin,
      `end() { psql -U "$user" -d template1 -qXc "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '$SWARMDECK_DUMP'"; }`,
      // Terminate the dump's session twice. pg_dumpall briefly disconnects between databases, so the first
      // attempt may find no session.
      'end; sleep 1; end',
    ),
    stallTimeoutMs: 30 * MINUTE_MS,
    isComplete: (tail) => tail.includes('-- PostgreSQL database cluster dump complete'),
    env: [`POSTGRES_PASSWORD=${password}`, `POSTGRESQL_PASSWORD=${password}`, 'POSTGRES_DB=postgres'],
    // initdb stores the time zone and the locale in the data folder.
    inheritedEnv: ['PGDATA', 'POSTGRES_INITDB_ARGS', 'POSTGRES_HOST_AUTH_METHOD', 'TZ', ...LOCALE_VARIABLES],
    inheritsArgs: true,
    inheritedOptions: POSTGRES_LOAD_OPTIONS,
    folderOption: null,
    ready: `PGPASSWORD=${password} psql -h 127.0.0.1 -U "$POSTGRES_USER" -d postgres -qc 'SELECT 1'`,
    loadsFile: false,
    load: [
      'run_sql() { psql -U "$POSTGRES_USER" -wqAtX -v ON_ERROR_STOP=1 -v VERBOSITY=verbose "$@"; }',
      // Allow passwordless local connections during the load, because the dump changes the password partway through.
      'if ! run_sql -d postgres -c "" 2>/dev/null; then',
      `  hba=$(PGPASSWORD=${password} run_sql -d postgres -c 'SHOW hba_file') && rules=$(cat "$hba") || exit`,
      String.raw`  trap 'printf "%s\n" "$rules" >"$hba"' EXIT`,
      `  echo 'local all all trust' >"$hba" && PGPASSWORD=${password} run_sql -d postgres -o /dev/null -c 'SELECT pg_reload_conf(), pg_sleep(1)' || exit`,
      'fi',
      `run_sql -d postgres -o /dev/null 2>/tmp/errors || { grep -aE 'ERROR:|FATAL:|error:' /tmp/errors | cut -c 1-300 >&2; exit 1; }`,
      `names=$(run_sql -d postgres -c "SELECT datname FROM pg_database WHERE datallowconn AND datname <> 'template1'") || exit`,
      String.raw`printf '%s\n' "$names" | {`,
      '  databases=0 tables=0',
      '  while IFS= read -r name; do',
      // Use PGDATABASE instead of -d, which would treat a name that contains "=" as a connection string.
      `    here=$(export PGDATABASE="$name"; run_sql -c "SELECT count(*) FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')") || exit`,
      '    [ "$name$here" = postgres0 ] || databases=$((databases + 1)) tables=$((tables + here))',
      '  done',
      '  echo "$databases databases, $tables tables"',
      '}',
    ].join('\n'),
  },
  mysql: {
    dump: buildKillableScript(
      ...mysqlPrograms,
      'export MYSQL_PWD',
      `set -- --single-transaction --quick --routines --events --triggers --default-character-set=utf8mb4 --max-allowed-packet=${MAX_PACKET_BYTES}`,
      '"$dump" --help 2>/dev/null | grep -q set-gtid-purged && set -- "$@" --set-gtid-purged=OFF',
      'MYSQL_PWD=$(first MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)',
      // Record the settings, because a config file may set them. See `prepareDump`.
      `print_settings() { "$client" -u"$1" -Nse "${SELECT_FIXED_SETTINGS}"; }`,
      'if [ -z "$SWARMDECK_ONLY_DATABASE" ]; then',
      `  print_settings root && grants=$("$client" -uroot -Nse 'SHOW GRANTS') || exit`,
      // --all-databases silently omits the databases that the user cannot see.
      String.raw`  printf %s "$grants" | grep -qE '^GRANT (ALL PRIVILEGES|SELECT.*) ON \*\.\* ' || ${FAIL_LIMITED_USER}`,
      '  exec "$dump" -uroot "$@" --all-databases',
      'fi',
      // Such a dump covers only the application's database and account.
      'user=$(first MARIADB_USER MYSQL_USER)',
      'MYSQL_PWD=$(first MARIADB_PASSWORD MYSQL_PASSWORD)',
      'print_settings "$user" || exit',
      'run_sql() { "$client" -u"$user" -Nre "$1"; }',
      'made=$(run_sql "SET print_identified_with_as_hex = ON; SHOW CREATE USER CURRENT_USER()" 2>/dev/null || run_sql "SHOW CREATE USER") && may=$(run_sql "SHOW GRANTS") || exit',
      // MySQL hides the password hash from unprivileged users, so write the plain password to the dump instead.
      String.raw`quoted=$(printf %s "$MYSQL_PWD" | sed "s/[\\']/&&/g")`,
      `case $made in *'<secret>'*) made="\${made%% IDENTIFIED *} IDENTIFIED BY '$quoted'" ;; esac`,
      'printf "%s\\n" "$made" "$may" | sed "s/$/;/"',
      'exec "$dump" -u"$user" "$@" --no-tablespaces --databases "$SWARMDECK_ONLY_DATABASE"',
    ),
    stop: KILL_DUMP,
    stallTimeoutMs: 5 * MINUTE_MS,
    isComplete: (tail) => tail.includes('-- Dump completed'),
    env: [`MARIADB_ROOT_PASSWORD=${password}`, `MYSQL_ROOT_PASSWORD=${password}`],
    inheritedEnv: [],
    inheritsArgs: true,
    // Copy --port, because the MariaDB image saves the port in the data folder and later uses it for the
    // service's health check.
    inheritedOptions: [
      '--port',
      ...Object.keys(MYSQL_FIXED_SETTINGS).map((name) => `--${name.replaceAll('_', '-')}`),
    ],
    folderOption: '--datadir',
    ready: [
      ...mysqlPrograms,
      exportTemporaryPassword,
      '"$client" -h 127.0.0.1 -P "${SWARMDECK_PORT:-3306}" -uroot -e "DO 1"',
    ].join('\n'),
    loadsFile: false,
    load: [
      ...mysqlPrograms,
      exportTemporaryPassword,
      // The MariaDB image has a `healthcheck` user. Loading the dump overwrites that user's password, so read
      // the password now and set it again afterward.
      `check=$(sed -n 's/^password=//p' "$SWARMDECK_FOLDER/.my-healthcheck.cnf" 2>/dev/null)`,
      // The service's configuration may name another socket than the one that the image has just saved.
      `[ -z "$check" ] || sed -i '/^socket=/d' "$SWARMDECK_FOLDER/.my-healthcheck.cnf"`,
      `"$client" -uroot -e "SET GLOBAL max_allowed_packet = ${MAX_PACKET_BYTES}" || exit`,
      '{',
      '  cat',
      '  echo "FLUSH PRIVILEGES;"',
      `  [ -z "$check" ] || for host in 127.0.0.1 ::1 localhost; do echo "ALTER USER IF EXISTS healthcheck@'$host' IDENTIFIED BY '$check';"; done`,
      `  echo "SELECT CONCAT(COUNT(DISTINCT table_schema), ' databases, ', COUNT(*), ' tables') FROM information_schema.tables"`,
      `  echo "WHERE table_schema NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys');"`,
      `} | "$client" -uroot -N --default-character-set=utf8mb4 --max-allowed-packet=${MAX_PACKET_BYTES} 2>/tmp/errors ||`,
      // Keep only the ERROR lines, because the client also prints the whole failed statement.
      "  { grep -a '^ERROR' /tmp/errors | cut -c 1-300 >&2; exit 1; }",
    ].join('\n'),
  },
  mongodb: {
    dump: buildKillableScript(
      'set -- --archive --port "${SWARMDECK_PORT:-27017}"',
      'user=$(first MONGO_INITDB_ROOT_USERNAME MONGODB_ROOT_USER) || exec mongodump "$@"',
      "password=$(first MONGO_INITDB_ROOT_PASSWORD MONGODB_ROOT_PASSWORD | sed \"s/'/''/g\")",
      // Pass the password on stdin, because an argument would be visible in the process list.
      `run_dump() { printf "password: '%s'\\n" "$password" | mongodump "$@" --config /dev/stdin --username "$user" --authenticationDatabase admin; }`,
      // mongodump silently omits the databases that the user cannot read. Only a user who can read all of them can
      // read one that does not exist.
      'if ! errors=$(run_dump "$@" --db swarmdeck-access-check 2>&1 >/dev/null); then',
      `  case $errors in *Unauthorized*) ${FAIL_LIMITED_USER} ;; esac`,
      '  printf %s "$errors" >&2; exit 1',
      'fi',
      'run_dump "$@"',
    ),
    stop: KILL_DUMP,
    stallTimeoutMs: 30 * MINUTE_MS,
    isComplete: (tail) => tail.subarray(-4).equals(Buffer.alloc(4, 0xff)),
    env: [],
    inheritedEnv: ['GLIBC_TUNABLES'],
    inheritsArgs: false,
    inheritedOptions: ['--directoryperdb', '--wiredTigerDirectoryForIndexes'],
    folderOption: '--dbpath',
    ready: 'mongodump --quiet --db admin --collection none --archive=/dev/null',
    loadsFile: false,
    load: [
      'mongorestore --archive --stopOnError 2>/tmp/restored || { grep -a Failed: /tmp/restored | cut -c 1-300 >&2; exit 1; }',
      "sed -n 's/.*[^0-9]\\([0-9]* document\\)(s) restored successfully.*/\\1s/p' /tmp/restored",
    ].join('\n'),
  },
  redis: {
    dump: buildKillableScript(...redisLogin, 'exec redis-cli --rdb - -p "${SWARMDECK_PORT:-6379}"'),
    stop: KILL_DUMP,
    stallTimeoutMs: 30 * MINUTE_MS,
    // A Redis dump ends with 0xFF and an 8-byte checksum. A diskless transfer appends 40 hex digits after that.
    isComplete: (tail) =>
      tail.at(-9) === 0xff ||
      (tail.at(-49) === 0xff && /^[\da-f]{40}$/.test(tail.toString('latin1', tail.length - 40))),
    env: [],
    inheritedEnv: [],
    inheritsArgs: false,
    inheritedOptions: ['--dbfilename', '--appenddirname', '--appendfilename', '--databases'],
    folderOption: '--dir',
    ready: 'redis-cli ping | grep -q PONG',
    loadsFile: true,
    load: [
      // Also write an append-only file. With `appendonly yes`, Redis ignores the dump file and would
      // otherwise start empty.
      'redis-cli config set appendonly yes >/dev/null || exit',
      'while redis-cli info persistence | grep -Eq "aof_rewrite_(in_progress|scheduled):1"; do sleep 0.2; done',
      'redis-cli info persistence | grep -q aof_last_bgrewrite_status:ok || { echo "the append-only file could not be written" >&2; exit 1; }',
      "redis-cli info keyspace | tr -d '\\r' | sed -n 's/.*keys=\\([0-9]*\\),.*/\\1/p' | { sum=0; while read -r keys; do sum=$((sum + keys)); done; echo \"$sum keys\"; }",
    ].join('\n'),
  },
}
