// Loads a dump into a new database server, either to test a backup or to restore it into a volume. The
// server runs in a temporary container without a network.
import { buffer } from 'node:stream/consumers'
import { z } from 'zod'
import {
  commandWords,
  optionValue,
  REDIS_OPTION_VARIABLES,
  runsServer,
  splitWords,
  variableValue,
} from '#shared/databases/databaseCommand.ts'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { execInContainer, type ExecResult } from '#core/docker/containerExec.ts'
import { parseRecord, text, numberOrZero } from '#core/docker/fieldSchemas.ts'
import { createTarStream } from '#core/docker/tar.ts'
import { inspectContainer, controlContainer, readContainerLogs } from '#core/docker/api/containers.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { checkDataFiles, inspectServer } from './databaseContainer.ts'
import { COPY_FILES_HINT, databaseError, loadError, startError, type ToolFailure } from './databaseErrors.ts'
import type { DatabaseKind } from './databaseImages.ts'
import {
  appendPasswordChanges,
  setMongoPassword,
  type DatabaseCredentials,
} from '#core/containers/databasePasswords.ts'
import { databaseTools } from './databaseDumpScripts.ts'
import { setDataFolderOwner } from './dataFolderOwner.ts'
import { readImageConfig } from './readImageConfig.ts'
import { isKnownOption, optionName } from './readServerConfig.ts'
import { writePostgresSettings, type PostgresSettings } from './postgresSettings.ts'
import { prepareDump } from './prepareDump.ts'
import { putFiles } from '../writeFiles.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { createHelper } from '#core/containers/startHelper.ts'
import { pause } from '#shared/util/pause.ts'
import { chunksToStream } from '../chunksToStream.ts'

export interface NewServer {
  readonly kind: DatabaseKind
  readonly image: string
  /** The data volume. If null, the data is discarded with the container. */
  readonly volume: { readonly name: string; readonly folder: string } | null
  /** The environment of the database's service. */
  readonly env: readonly string[]
  /** The service's entrypoint, if set, followed by its arguments. */
  readonly args: readonly string[]
  readonly user: string | null
  /** The settings from the service's configuration files. See `ServerConfig`. */
  readonly configOptions?: readonly string[] | undefined
  /** The settings from PostgreSQL's current data folder. Null if they cannot be read. */
  readonly settings?: PostgresSettings | null | undefined
  /** Passwords that replace the ones in the dump. */
  readonly passwords?: readonly DatabaseCredentials[]
}

export interface Dump {
  readonly data: AsyncIterable<Uint8Array>
  readonly bytes: number
  /**
   * A second dump of the same running database, to read MariaDB's settings from. `data` then starts only when the
   * new server is ready, because MariaDB ends a dump that is not read for a minute.
   */
  readonly probe?: AsyncIterable<Uint8Array>
  /** If set, the node fetches the dump itself, so that it does not pass through Swarmdeck. */
  readonly writeOnNode?: (target: DumpTarget, signal: AbortSignal) => Promise<void>
}

interface DumpTarget {
  readonly container: string
  /** A path in one of the container's volumes. */
  readonly path: string
  /** Whether to create a named pipe instead of a file. */
  readonly isPipe: boolean
  /** Replaces the dump's first `skippedBytes` bytes. */
  readonly head: Uint8Array
  readonly skippedBytes: number
  /** Follows the dump. */
  readonly tail: Uint8Array
}

const PIPE_FOLDER = '/swarmdeck-dump'
const PIPE_PATH = `${PIPE_FOLDER}/pipe`
const READ_FROM_PIPE = `until [ -p ${PIPE_PATH} ]; do sleep 1; done; exec <${PIPE_PATH}`
const NO_BYTES = Buffer.alloc(0)

const START_TIMEOUT_MS = 5 * 60_000
const POLL_INTERVAL_MS = 500
/** A large database can take a long time to flush its data on shutdown. */
const STOP_TIMEOUT_SECONDS = 300
const REMOVAL_TIMEOUT_MS = 60_000
const PIPE_GRACE_MS = 10_000
/** The size of /dev/shm. Parallel index builds need more than Docker's default of 64 MiB. */
const SHARED_MEMORY_BYTES = 256 * 2 ** 20

const FAILURE_HINT = `Try another backup. If dumps of this service always fail to load, ${COPY_FILES_HINT}.`
const CHECK_MARKER =
  '[ -e "$SWARMDECK_FOLDER/$SWARMDECK_MARKER" ] || { echo "swarmdeck: no data files" >&2; exit 1; }'

/**
 * @returns a summary of the loaded data, such as `3 databases, 42 tables`
 * @throws AppError `operation.failed` if a problem on the node causes the failure
 * @throws AppError `engine.conflict` if the server would store the data outside the volume
 * @throws AppError `host.commandFailed` or `image.unresolved`, or any error from `dump.data`
 */
export async function loadDatabase(
  engine: Engine,
  server: NewServer,
  dump: Dump,
  logins: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<string> {
  const { kind, image, volume, user, passwords = [] } = server
  const tools = databaseTools[kind]
  const about = `a temporary ${image} server`
  const { writeOnNode } = dump
  const { superuser, options, data, head, skippedBytes } = await prepareDump(kind, dump)
  const configOptions = (server.configOptions ?? []).filter(isKnownOption)
  const imageCommand =
    configOptions.length === 0 ? [] : ((await readImageConfig(engine, image, logins, signal))?.Cmd ?? [])
  // An image that starts its server through a script would not pass the options on.
  const { Env, ...command } =
    runsServer(imageCommand) && commandWords(imageCommand) === imageCommand
      ? serverSettings(server, [...options, ...configOptions], imageCommand)
      : serverSettings(server, options)
  const config = {
    Env: [...tools.env, ...Env, ...(superuser === null ? [] : [`POSTGRES_USER=${superuser}`])],
    ...command,
    ...(user === null ? {} : { User: user }),
    // Request a TTY so that Docker returns the log as plain text instead of a multiplexed stream.
    Tty: true,
  }
  const hostConfig = {
    LogConfig: { Type: 'json-file' },
    ShmSize: SHARED_MEMORY_BYTES,
    Mounts: [
      ...(volume === null ? [] : [{ Type: 'volume', Source: volume.name, Target: volume.folder }]),
      ...(writeOnNode === undefined ? [] : [{ Type: 'volume', Target: PIPE_FOLDER }]),
    ],
    // Hide the image's init scripts, because the dump already contains everything they create. In `Mounts`, a
    // tmpfs would keep another container from using this one's volumes.
    Tmpfs: { '/docker-entrypoint-initdb.d': '' },
  }
  const settings = { image, config, hostConfig, about, logins, removalTimeoutMs: REMOVAL_TIMEOUT_MS }
  await using helper = await createHelper(
    engine,
    { ...settings, purpose: 'backup', needs: 'command' },
    signal,
  )
  const { id } = helper
  const inspected = await inspectServer(engine, { container: id, kind }, signal)
  const { folder, marker, dataMount, clientEnv } = inspected
  if (volume !== null && dataMount !== undefined && dataMount?.volume !== volume.name)
    throw new AppError(
      'engine.conflict',
      `${image} stores its data in ${folder}, which is not in the volume mounted at ${volume.folder}.`,
      { hint: `Mount the service’s volume at ${dataMount?.target ?? folder}, then try again.` },
    )
  await setDataFolderOwner(engine, { ...inspected, container: id, image, kind }, logins, signal)
  const onNode = { container: id, head, skippedBytes }
  // Another container can write the file only if the data folder is in a volume.
  if (tools.loadsFile && writeOnNode !== undefined && dataMount)
    await writeOnNode({ ...onNode, path: `${folder}/${marker}`, isPipe: false, tail: NO_BYTES }, signal)
  else if (tools.loadsFile) {
    const content = { kind: 'file', size: dump.bytes, read: () => data } as const
    const root = dataMount?.target ?? folder
    const archive = createTarStream([
      { path: `${folder}/${marker}`.slice(root.length + 1), mode: 0o644, content },
    ])
    await putFiles(engine, { container: id, path: root, data: archive }, signal)
  }
  await controlContainer(engine, id, 'start', signal, { about })
  const env = [...clientEnv, `SWARMDECK_FOLDER=${folder}`, `SWARMDECK_MARKER=${marker}`]
  await waitUntilReady(engine, { id, about, kind, env }, signal)
  await checkDataFiles(engine, { container: id, kind, name: image }, signal, true)
  const script = volume === null ? tools.load : `${CHECK_MARKER}\n${tools.load}`
  const load = (text: string, input?: AsyncIterable<Uint8Array>): Promise<ExecResult> =>
    execInContainer(engine, id, ['sh', '-c', text], { signal, env, ...(input && { input }) })
  const { code, stdout, stderr } = tools.loadsFile
    ? await load(script)
    : writeOnNode === undefined
      ? await load(script, appendPasswordChanges(kind, data, passwords))
      : await loadFromPipe(load(`${READ_FROM_PIPE}\n${script}`), async (stop) => {
          const tail = await buffer(appendPasswordChanges(kind, chunksToStream(), passwords))
          await writeOnNode(
            { ...onNode, path: PIPE_PATH, isPipe: true, tail },
            AbortSignal.any([signal, stop]),
          )
        })
  if (code !== 0) throw loadError('The dump could not be loaded', { code, output: stderr }, FAILURE_HINT)
  if (kind === 'mongodb') for (const login of passwords) await setMongoPassword(engine, id, login, signal)
  if (volume !== null && server.settings)
    await writePostgresSettings(engine, { container: id, folder }, server.settings, signal)
  if (volume !== null)
    await controlContainer(engine, id, 'stop', signal, { query: { t: STOP_TIMEOUT_SECONDS }, about })
  const summary = stdout.toString().trim().split('\n').at(-1) ?? ''
  return summary.replaceAll(/\b1 (\w+)s\b/g, '1 $1')
}

/** Reports the cause: a failed load also breaks the pipe, and a damaged backup also fails the load. */
async function loadFromPipe(
  loading: Promise<ExecResult>,
  write: (stop: AbortSignal) => Promise<void>,
): Promise<ExecResult> {
  const finished = new AbortController()
  const failedLoad = loading.then(
    ({ code }) => code !== 0,
    () => true,
  )
  // The writer would wait forever for a server that exited before it opened the pipe.
  const stop = new AbortController()
  const stopAfterFailedLoad = async (): Promise<void> => {
    if (!(await failedLoad)) return
    await pause(PIPE_GRACE_MS, finished.signal)
    stop.abort()
  }
  void stopAfterFailedLoad()
  try {
    await write(stop.signal)
  } catch (error) {
    const isBrokenPipe =
      stop.signal.aborted || (error instanceof AppError && error.code === 'operation.failed')
    if (!isBrokenPipe || !(await Promise.race([failedLoad, pause(PIPE_GRACE_MS, finished.signal)])))
      throw error
  } finally {
    finished.abort()
  }
  return loading
}

/**
 * Selects the environment variables and arguments to copy from the database service to the temporary server.
 * With these settings, the temporary server writes data files that the service can read.
 * @param dumpOptions the options that the backup needs. They apply unless the service's command sets them.
 * @param imageCommand precedes the options if the service's command is not copied
 */
export function serverSettings(
  { kind, volume, env, args }: NewServer,
  dumpOptions: readonly string[] = [],
  imageCommand: readonly string[] = [],
): {
  readonly Env: string[]
  readonly Cmd?: readonly string[]
  readonly WorkingDir?: string
} {
  const { inheritedEnv, inheritsArgs, inheritedOptions, folderOption } = databaseTools[kind]
  // Copy the data folder option only when restoring into a volume. A backup test can use the image's default
  // folder.
  const names =
    volume === null || folderOption === null ? inheritedOptions : [...inheritedOptions, folderOption]
  const pickOptions = (words: readonly string[]): string[] =>
    names.flatMap((name) => {
      if (kind === 'mongodb' && name !== folderOption) return words.includes(name) ? [name] : []
      const value = optionValue(words, name)
      if (value === null || value.includes('$')) return []
      return kind === 'redis' ? [name, value] : [`${name}=${value}`]
    })
  const words = commandWords(args)
  const postgresFolder = kind === 'postgres' ? optionValue(words, '-D', '--data-directory') : null
  const Env = [
    ...inheritedEnv.flatMap((name) => {
      const value = (name === 'PGDATA' ? postgresFolder : null) ?? variableValue(env, name)
      return value === null ? [] : [`${name}=${value}`]
    }),
    ...REDIS_OPTION_VARIABLES.flatMap((name) => {
      const options = pickOptions(splitWords(variableValue(env, name) ?? ''))
      return options.length === 0 ? [] : [`${name}=${options.join(' ')}`]
    }),
  ]
  // If any argument contains a path or a variable, copy only the known options. The service's paths and
  // variables do not exist in the temporary container.
  const missing = dumpOptions.filter(
    (each) =>
      names.includes(optionName(each)) &&
      !words.includes(each) &&
      optionValue(words, optionName(each)) === null,
  )
  // pg_cron would run the restored jobs during the load.
  if (optionValue([...words, ...missing], '--shared-preload-libraries')?.includes('pg_cron'))
    missing.push('--cron.launch-active-jobs=off')
  // An option after `sh -c SCRIPT` would not reach the server.
  const canCopyArgs = !args.some((each) => /[/$]/.test(each)) && (words === args || missing.length === 0)
  const Cmd = [
    ...(inheritsArgs && canCopyArgs && args.length > 0 ? args : [...imageCommand, ...pickOptions(words)]),
    ...missing,
  ]
  // The Redis image's entrypoint runs `chown` only on the working directory. Make the data folder the working
  // directory, so that the Redis user can write to it.
  const folder = kind === 'redis' ? optionValue(Cmd, '--dir') : null
  return {
    Env,
    ...(Cmd.length > 0 && { Cmd }),
    ...(folder?.startsWith('/') === true && { WorkingDir: folder }),
  }
}

const containerState = z.object({ State: z.object({ Status: text, ExitCode: numberOrZero }) })

async function waitUntilReady(
  engine: Engine,
  {
    id,
    about,
    kind,
    env,
  }: {
    readonly id: string
    readonly about: string
    readonly kind: DatabaseKind
    readonly env: readonly string[]
  },
  signal: AbortSignal,
): Promise<void> {
  const { ready, loadsFile } = databaseTools[kind]
  let failure: ToolFailure = { code: null, output: '' }
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
    if (attempt.elapsedMs() >= START_TIMEOUT_MS) break
    const raw = await inspectContainer(engine, id, signal, { about })
    const { State } = parseRecord(containerState, raw, about)
    if (State.Status !== 'running') {
      const log = await readContainerLogs(engine, id, signal, { tail: loadsFile ? 10 : 50, about })
      const output = Buffer.isBuffer(log) ? log.toString() : ''
      const summary = 'The temporary database server did not start'
      const exit = { code: State.ExitCode, output }
      throw loadsFile ? loadError(summary, exit, FAILURE_HINT) : startError(summary, exit)
    }
    try {
      const { code, stderr } = await execInContainer(engine, id, ['sh', '-c', ready], { signal, env })
      if (code === 0) return
      failure = { code, output: stderr }
    } catch (error) {
      // A conflict means that the container has just exited. The next poll reports the reason.
      if (!(error instanceof AppError) || error.code !== 'engine.conflict') throw error
    }
  }
  signal.throwIfAborted()
  const { message, hint } = databaseError(
    `The temporary database server did not start within ${START_TIMEOUT_MS / 60_000} minutes`,
    failure,
    FAILURE_HINT,
  )
  throw new AppError('timeout', message, { hint })
}
