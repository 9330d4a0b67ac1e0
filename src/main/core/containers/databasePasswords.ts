// Sets the passwords of a database's accounts, and checks that the running server accepts them.
import { z } from 'zod'
import { serverArgs } from '../../../shared/databases/databaseCommand.ts'
import { AppError } from '../../../shared/errors.ts'
import type { DatabaseKind } from '../../../shared/model/data/databaseStorage.ts'
import { inspectContainer } from '../docker/api/containers.ts'
import { execInContainer } from '../docker/containerExec.ts'
import type { Engine } from '../docker/engine.ts'
import { list, parseRecord } from '../docker/fieldSchemas.ts'
import { listRejectedUsers, LOGIN_SCRIPTS, portVariables } from './databaseLogin.ts'

interface DatabaseServer {
  readonly container: string
  readonly kind: DatabaseKind
}

export interface DatabaseCredentials {
  readonly user: string
  readonly password: string
}

const quoteSql = (text: string): string => `'${text.replaceAll(/['\\]/g, '$&$&').replaceAll('\r', '\\r')}'`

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
  for (const { user, password } of credentials) {
    if (kind === 'postgres')
      yield Buffer.from(
        `\n\\connect template1\n\\encoding UTF8\nALTER ROLE CURRENT_USER PASSWORD E${quoteSql(password)};\n`,
      )
    if (kind === 'mysql') {
      const changes = ['%', 'localhost', '127.0.0.1', '::1'].map(
        (host) => `ALTER USER IF EXISTS ${quoteSql(user)}@'${host}' IDENTIFIED BY ${quoteSql(password)};\n`,
      )
      yield Buffer.from(`\nSET NAMES utf8mb4, sql_mode = '';\nFLUSH PRIVILEGES;\n${changes.join('')}`)
    }
  }
}

/**
 * Sets the password in a separate step, because commands cannot be appended to a MongoDB dump. The old
 * password is not needed, because the temporary server runs without authentication.
 */
export async function setMongoPassword(
  engine: Engine,
  container: string,
  { user, password }: DatabaseCredentials,
  signal: AbortSignal,
): Promise<void> {
  const env = [`SCRIPT=db.changeUserPassword(${JSON.stringify(user)}, ${JSON.stringify(password)})`]
  const script =
    'printf %s "$SCRIPT" >/dev/shm/login.js && "$(command -v mongosh || command -v mongo)" --quiet admin /dev/shm/login.js'
  const { code } = await execInContainer(engine, container, ['sh', '-c', script], { signal, env })
  if (code !== 0)
    throw new AppError('operation.failed', 'The new MongoDB password could not be set.', {
      hint: 'Check that the image contains mongosh and that the user name has not changed.',
    })
}

/** Tests a login to the database. `file` is the path of the password file inside the container. */
export async function acceptsPassword(
  engine: Engine,
  server: DatabaseServer,
  { user, file }: { readonly user: string; readonly file: string },
  signal: AbortSignal,
): Promise<boolean> {
  const env = [...(await readPort(engine, server, signal)), `LOGIN_USER=${user}`, `LOGIN_FILE=${file}`]
  const command = ['sh', '-c', LOGIN_SCRIPTS[server.kind]]
  return (await execInContainer(engine, server.container, command, { signal, env })).code === 0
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
