// Logs in to a database server from its own container, with the variables of the official images.
import { optionValue, variableValue } from '#shared/databases/databaseCommand.ts'
import type { DatabaseKind } from '#shared/model/data/databaseStorage.ts'
import { execInContainer } from '../docker/containerExec.ts'
import type { Engine } from '../docker/engine.ts'

/**
 * Defines the shell function `first`. `first A B` prints the variable A, or the contents of the file that
 * A_FILE names. If neither is set, it tries B.
 */
const FIRST_VALUE_FUNCTION = [
  'first() {',
  '  for name in "$@"; do',
  '    eval "value=\\${$name:-} file=\\${${name}_FILE:-}"',
  '    [ -n "$value" ] || [ -z "$file" ] || value=$(cat "$file")',
  '    if [ -n "$value" ]; then printf %s "$value"; return; fi',
  '  done',
  '  return 1',
  '}',
].join('\n')

export const buildScript = (...all: string[]): string => [FIRST_VALUE_FUNCTION, ...all].join('\n')

/** Returns the variables that tell the scripts the port from the server's arguments. */
export function portVariables(kind: DatabaseKind, args: readonly string[], env: readonly string[]): string[] {
  const shortName = { postgres: ['-p'], mysql: ['-P'], mongodb: [], redis: [] }[kind]
  const port = optionValue(args, '--port', ...shortName)?.replace(
    /^\$\{?(\w+)\}?$/,
    (_, name: string) => variableValue(env, name) ?? '',
  )
  return /^\d+$/.test(port ?? '') ? [`${kind === 'postgres' ? 'PGPORT' : 'SWARMDECK_PORT'}=${port}`] : []
}

export const LOGIN_SCRIPTS: Readonly<Record<DatabaseKind, string>> = {
  // Connect through the hostname, because PostgreSQL skips the password check on 127.0.0.1.
  postgres: `PGPASSWORD=$(cat "$LOGIN_FILE") psql -wh "$(hostname)" -U "$LOGIN_USER" -d template1 -c 'SELECT 1'`,
  mysql: `MYSQL_PWD=$(cat "$LOGIN_FILE") "$(command -v mariadb || command -v mysql)" -u"$LOGIN_USER" -e 'DO 1'`,
  mongodb:
    `printf "password: '%s'\\n" "$(sed "s/'/''/g" "$LOGIN_FILE")" | mongodump --config /dev/stdin --username "$LOGIN_USER" ` +
    '--port "${SWARMDECK_PORT:-27017}" --authenticationDatabase admin --db admin --collection none --archive=/dev/null',
  // Redis needs no check. A Redis dump contains no password, so a restore cannot change the password.
  redis: 'true',
}

/** `check USER VARIABLE…` tries the password in the variables. The first command fails until the server is ready. */
const LOGIN_CHECKS: Readonly<Record<DatabaseKind, readonly string[]>> = {
  postgres: [
    // Without -U, pg_isready fails if the container's user has no name.
    'user=$(first POSTGRES_USER || echo postgres); pg_isready -q -U "$user" -d template1 || exit',
    'check "$user" POSTGRES_PASSWORD',
  ],
  mysql: [
    '"$(command -v mariadb-admin || command -v mysqladmin)" ping >/dev/null || exit',
    '[ -n "$MARIADB_RANDOM_ROOT_PASSWORD$MYSQL_RANDOM_ROOT_PASSWORD" ] || check root MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD',
    'check "$(first MARIADB_USER MYSQL_USER)" MARIADB_PASSWORD MYSQL_PASSWORD',
  ],
  mongodb: [
    // Checks that the port is open, because the MongoDB tools wait 30 seconds for a server.
    `grep -qs ":$(printf %04X "\${SWARMDECK_PORT:-27017}") 0*:0000 0A" /proc/net/tcp /proc/net/tcp6 || exit`,
    'check "$(first MONGO_INITDB_ROOT_USERNAME)" MONGO_INITDB_ROOT_PASSWORD',
  ],
  redis: [],
}

/**
 * Lists the users whose password is rejected. Returns null if the server is not ready.
 * @param env overrides the container's variables
 */
export async function listRejectedUsers(
  engine: Engine,
  server: { readonly container: string; readonly kind: DatabaseKind },
  env: readonly string[],
  signal: AbortSignal,
): Promise<string[] | null> {
  const script = buildScript(
    'check() {',
    '  LOGIN_USER=$1 LOGIN_FILE=-; shift',
    '  [ -n "$LOGIN_USER" ] && password=$(first "$@") || return 0',
    `  if printf %s "$password" | { ${LOGIN_SCRIPTS[server.kind]}; } 2>&1 | grep -qiE 'authentication ?failed|ERROR (1045|1698)'; then`,
    '    echo "rejected $LOGIN_USER"',
    '  fi',
    '}',
    ...LOGIN_CHECKS[server.kind],
  )
  const { code, stdout } = await execInContainer(engine, server.container, ['sh', '-c', script], {
    signal,
    env,
  })
  return code === 0 ? (stdout.toString().match(/(?<=^rejected ).+/gm) ?? []) : null
}
