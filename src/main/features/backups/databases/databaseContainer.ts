// Inspects the actual settings of the database server in a container: port, password option and data files.
import { z } from 'zod'
import { optionValue, serverArgs, variableValue } from '#shared/databases/databaseCommand.ts'
import {
  dataLayout,
  hasRedisConfigFile,
  findContainingMount,
  type DataLayout,
} from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import { portVariables } from '#core/containers/databaseLogin.ts'
import type { Engine } from '#core/docker/engine.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { COPY_FILES_HINT, databaseError } from './databaseErrors.ts'
import type { DatabaseKind } from './databaseImages.ts'
import { REDIS_FILES_SCRIPT } from './databaseDumpScripts.ts'

export interface DatabaseContainer {
  readonly container: string
  readonly kind: DatabaseKind
  /** The name used in error messages. */
  readonly name: string
  /** Dumps only this database, as the application's user. See `ServerConfig`. */
  readonly onlyDatabase?: string
}

export interface InspectedServer extends DataLayout {
  /**
   * The mount that contains the data folder. Its `volume` is empty if the mount is not a volume.
   * - `null`: no mount contains the data folder.
   * - `undefined`: Docker's response did not list the mounts.
   */
  readonly dataMount: { readonly volume: string; readonly target: string } | null | undefined
  readonly mounts: ReadonlyArray<{ readonly target: string }>
  /** The container's or the image's user, such as `1000:1000` or `mysql`. Empty if neither sets one. */
  readonly user: string
  readonly args: readonly string[]
  readonly hasRedisConfigFile: boolean
  /** Environment variables for the scripts in `databaseTools`. They may contain a password. */
  readonly clientEnv: readonly string[]
}

const containerRecord = z.object({
  Config: z.object({
    Image: text,
    User: text,
    Env: list(z.string()),
    Entrypoint: list(z.string()),
    Cmd: list(z.string()),
  }),
  Mounts: z.array(z.object({ Name: text, Destination: text })).nullish(),
})

export async function inspectServer(
  engine: Engine,
  { container, kind }: Omit<DatabaseContainer, 'name'>,
  signal: AbortSignal,
): Promise<InspectedServer> {
  const about = 'a container'
  const raw = await inspectContainer(engine, container, signal)
  const { Config: config, Mounts } = parseRecord(containerRecord, raw, about)
  const mounts = Mounts?.map(({ Name, Destination }) => ({ volume: Name, target: Destination }))
  const command = [...config.Entrypoint, ...config.Cmd]
  const settings = {
    image: config.Image,
    env: config.Env,
    command,
    targets: mounts?.map(({ target }) => target) ?? [],
  }
  const layout = dataLayout(kind, settings)
  return {
    ...layout,
    dataMount: mounts && (findContainingMount(layout.folder, mounts) ?? null),
    mounts: mounts ?? [],
    user: config.User,
    args: serverArgs(command, config.Env),
    hasRedisConfigFile: kind === 'redis' && hasRedisConfigFile(settings),
    clientEnv: clientVariables(kind, command, config.Env),
  }
}

export function clientVariables(
  kind: DatabaseKind,
  command: readonly string[],
  env: readonly string[],
): string[] {
  const args = serverArgs(command, env)
  return [...portVariables(kind, args, env), ...(kind === 'redis' ? redisPassword(command, args) : [])]
}

/** Reads the Redis password from the container's command, because Redis hides its arguments from the process list. */
function redisPassword(command: readonly string[], args: readonly string[]): string[] {
  // The value may be a shell expression, such as "$(cat /run/secrets/redis)", which the script must evaluate.
  const inScript = command.flatMap(
    (word) => /--requirepass[ =]+("[^"]*"|'[^']*'|\S+)/.exec(word)?.[1] ?? [],
  )[0]
  if (inScript !== undefined) return [`REDIS_PASSWORD_WORD=${inScript}`]
  const password = optionValue(args, '--requirepass')
  return password === null ? [] : [`REDISCLI_AUTH=${password}`]
}

/**
 * Checks that Redis loads its data from the paths that a restore writes to. If a config file changed these
 * paths, Redis would start empty.
 * @param isLoading if true, also checks that append-only mode is off, because Redis ignores a dump in that
 * mode
 * @throws AppError `engine.conflict` if the paths differ, or `host.commandFailed` if the settings cannot be
 * read
 */
export async function checkDataFiles(
  engine: Engine,
  database: DatabaseContainer,
  signal: AbortSignal,
  isLoading = false,
): Promise<void> {
  if (database.kind !== 'redis') return
  const server = await inspectServer(engine, database, signal)
  if (!server.hasRedisConfigFile) return
  const hint = `Set dir, dbfilename, appenddirname and appendfilename in the service’s command, not in the Redis configuration file. For new backups, ${COPY_FILES_HINT}.`
  const options = { signal, env: server.clientEnv }
  const { code, stdout, stderr } = await execInContainer(
    engine,
    database.container,
    ['sh', '-c', REDIS_FILES_SCRIPT],
    options,
  )
  const actual = stdout.toString().split('\n')
  const isAppendOnly = variableValue(actual, 'appendonly') === 'yes'
  if (variableValue(actual, 'dir') === null)
    throw databaseError(
      `The data files of ${database.name} could not be checked`,
      { code, output: stderr },
      hint,
    )
  const expected = {
    dir: server.folder,
    dbfilename: server.marker,
    ...(isLoading && { appendonly: 'no' }),
    ...(isAppendOnly && {
      appenddirname: optionValue(server.args, '--appenddirname') ?? 'appendonlydir',
      appendfilename: optionValue(server.args, '--appendfilename') ?? 'appendonly.aof',
    }),
  }
  const changed = Object.entries(expected).find(
    ([name, value]) => (variableValue(actual, name) ?? value) !== value,
  )
  if (changed !== undefined)
    throw new AppError(
      'engine.conflict',
      `${database.name}’s configuration file overrides the “${changed[0]}” setting, so Redis would not read the restored data.`,
      { hint, details: { isMisconfigured: true } },
    )
}
