// Sets the passwords of a database's accounts, and checks that the running server accepts them.
import { z } from 'zod'
import { serverArgs } from '#shared/databases/databaseCommand.ts'
import { AppError } from '#shared/errors.ts'
import type { DatabaseKind } from '#shared/model/data/databaseStorage.ts'
import { inspectContainer } from '../docker/api/containers.ts'
import { execInContainer } from '../docker/containerExec.ts'
import type { Engine } from '../docker/engine.ts'
import { list, parseRecord } from '../docker/fieldSchemas.ts'
import { buildScript, listRejectedUsers, LOGIN_SCRIPTS, portVariables } from './databaseLogin.ts'

interface DatabaseServer {
  readonly container: string
  readonly kind: DatabaseKind
}

export interface DatabaseCredentials {
  readonly user: string
  readonly password: string
}

const quoteSql = (text: string): string => `'${text.replaceAll(/['\\]/g, '$&$&').replaceAll('\r', '\\r')}'`

const alterRole = (password: string): string =>
  `\\encoding UTF8\nALTER ROLE CURRENT_USER PASSWORD E${quoteSql(password)};\n`

const MYSQL_SESSION = "SET NAMES utf8mb4, sql_mode = '';\n"
const alterUser = ({ user, password }: DatabaseCredentials): string =>
  ['%', 'localhost', '127.0.0.1', '::1']
    .map((host) => `ALTER USER IF EXISTS ${quoteSql(user)}@'${host}' IDENTIFIED BY ${quoteSql(password)};\n`)
    .join('')

const changeMongoUser = ({ user, password }: DatabaseCredentials): string =>
  `db.changeUserPassword(${JSON.stringify(user)}, ${JSON.stringify(password)})`
/** The MongoDB shells ignore the errors of a script on stdin, so the script is copied to a file in memory. */
const MONGO_SHELL =
  'umask 077; file=/dev/shm/login-$$.js; trap \'rm -f "$file"\' EXIT; cat >"$file" && ' +
  '"$(command -v mongosh || command -v mongo)" --quiet --port "${SWARMDECK_PORT:-27017}" admin "$file"'

/**
 * Appends SQL statements to the dump that change the passwords. The statements must run in the same database
 * session as the dump, because a new session would need the old password.
 */
export async function* appendPasswordChanges(
  kind: DatabaseKind,
  dump: AsyncIterable<Uint8Array>,
  credentials: readonly DatabaseCredentials[],
): AsyncGenerator<Uint8Array> {
  yield* dump
  for (const each of credentials) {
    if (kind === 'postgres') yield Buffer.from(`\n\\connect template1\n${alterRole(each.password)}`)
    if (kind === 'mysql') yield Buffer.from(`\n${MYSQL_SESSION}FLUSH PRIVILEGES;\n${alterUser(each)}`)
  }
}

/**
 * Sets the password in a separate step, because commands cannot be appended to a MongoDB dump. The old
 * password is not needed, because the temporary server runs without authentication.
 */
export async function setMongoPassword(
  engine: Engine,
  container: string,
  credentials: DatabaseCredentials,
  signal: AbortSignal,
): Promise<void> {
  const input = toInput(changeMongoUser(credentials))
  const { code } = await execInContainer(engine, container, ['sh', '-c', MONGO_SHELL], { signal, input })
  if (code !== 0)
    throw new AppError('operation.failed', 'The new MongoDB password could not be set.', {
      hint: 'Check that the image contains mongosh and that the user name has not changed.',
    })
}

/** The join skips the settings that this version or image lacks. */
const POSTGRES_NO_LOGS = `SELECT set_config(name, value, false) FROM pg_settings JOIN (VALUES
  ('log_statement', 'none'), ('log_min_error_statement', 'panic'), ('log_min_duration_statement', '-1'),
  ('log_min_duration_sample', '-1'), ('log_transaction_sample_rate', '0'), ('track_activities', 'off'),
  ('pg_stat_statements.track', 'none'), ('pgaudit.log', 'none')) AS quiet (name, value) USING (name);\n`
/** Only MariaDB runs a comment with `M!`, and only MariaDB logs passwords. Leaving its general log needs root. */
const MARIADB_NO_LOGS = `/*M! SET long_query_time = 86400 */;
/*M! EXECUTE IMMEDIATE IF(@@general_log, 'SET sql_log_off = 1', 'DO 1') */;\n`
const MYSQL_CLIENT = 'export MYSQL_PWD; "$(command -v mariadb || command -v mysql)"'

/** The scripts to try in turn, each with its input. A client stops at the first statement that fails. */
function listChangeAttempts(kind: DatabaseKind, next: DatabaseCredentials, current: string): string[][] {
  if (kind === 'mongodb')
    return [
      [
        MONGO_SHELL,
        `db.auth(${JSON.stringify(next.user)}, ${JSON.stringify(current)}); ${changeMongoUser(next)}`,
      ],
    ]
  if (kind === 'postgres')
    return [
      [
        'IFS= read -r PGPASSWORD; export PGPASSWORD; psql -wXh "$(hostname)" -U "$LOGIN_USER" -d template1 -v ON_ERROR_STOP=1',
        `${current}\n${POSTGRES_NO_LOGS}${alterRole(next.password)}`,
      ],
    ]
  const session = MARIADB_NO_LOGS + MYSQL_SESSION
  const asUser = `IFS= read -r MYSQL_PWD; ${MYSQL_CLIENT} -u"$LOGIN_USER"`
  if (next.user === 'root') return [[asUser, `${current}\n${session}${alterUser(next)}`]]
  const asRoot = buildScript(
    `MYSQL_PWD=$(first MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD); ${MYSQL_CLIENT} -uroot`,
  )
  return [
    [asRoot, session + alterUser(next)],
    [
      asUser,
      `${current}\n${session}SET PASSWORD = /*M! PASSWORD( */ ${quoteSql(next.password)} /*M! ) */;\n`,
    ],
  ]
}

/**
 * Changes a password in a running server. Throws AppError `operation.failed` unless the server then accepts it.
 * The error omits the client's output, which may quote the statement.
 */
export async function changePassword(
  engine: Engine,
  server: DatabaseServer & { readonly name: string },
  { current, ...next }: DatabaseCredentials & { readonly current: string },
  signal: AbortSignal,
): Promise<void> {
  const env = [...(await readPort(engine, server, signal)), `LOGIN_USER=${next.user}`]
  for (const [script = '', text = ''] of listChangeAttempts(server.kind, next, current)) {
    await execInContainer(engine, server.container, ['sh', '-c', script], {
      signal,
      env,
      input: toInput(text),
    })
    if (await acceptsPassword(engine, server, next, signal)) return
  }
  throw new AppError('operation.failed', `${server.name} did not accept the new password for ${next.user}.`, {
    hint: 'Check that the database is writable, that the password meets its rules, and that this user may turn off statement logging.',
  })
}

/** Tests a login to the database. `file` is the path of a password file inside the container. */
export async function acceptsPassword(
  engine: Engine,
  server: DatabaseServer,
  login: DatabaseCredentials | { readonly user: string; readonly file: string },
  signal: AbortSignal,
): Promise<boolean> {
  const port = await readPort(engine, server, signal)
  const env = [...port, `LOGIN_USER=${login.user}`, `LOGIN_FILE=${'file' in login ? login.file : '-'}`]
  const options = { signal, env, ...(!('file' in login) && { input: toInput(login.password) }) }
  const command = ['sh', '-c', LOGIN_SCRIPTS[server.kind]]
  return (await execInContainer(engine, server.container, command, options)).code === 0
}

async function* toInput(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text)
}

/** Lists the users whose password in the container's variables is rejected. Returns null if the server is not ready. */
export async function findRejectedUsers(
  engine: Engine,
  server: DatabaseServer,
  signal: AbortSignal,
): Promise<string[] | null> {
  return listRejectedUsers(engine, server, await readPort(engine, server, signal), signal)
}

const containerRecord = z.object({
  Config: z.object({ Env: list(z.string()), Entrypoint: list(z.string()), Cmd: list(z.string()) }),
})

async function readPort(engine: Engine, { container, kind }: DatabaseServer, signal: AbortSignal) {
  const raw = await inspectContainer(engine, container, signal)
  const { Env, Entrypoint, Cmd } = parseRecord(containerRecord, raw, 'a container').Config
  return portVariables(kind, serverArgs([...Entrypoint, ...Cmd], Env), Env)
}
