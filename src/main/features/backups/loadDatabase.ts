// Loads a dump into a new database server, either to test a backup or to restore it into a volume. The
// server runs in a temporary container without a network.
import { z } from 'zod'
import {
  commandWords,
  optionValue,
  REDIS_OPTION_VARIABLES,
  splitWords,
  variableValue,
} from '../../../shared/databases/databaseCommand.ts'
import { AppError } from '../../../shared/errors.ts'
import { requestJson } from '../../core/docker/readRequests.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { execInContainer } from '../../core/docker/containerExec.ts'
import { parseRecord, text, numberOrZero } from '../../core/docker/fieldSchemas.ts'
import { removeContainer, createContainer } from '../../core/containers/createContainer.ts'
import { createTarStream } from '../../core/docker/tar.ts'
import type { RegistryAuthProvider } from '../../core/images/credentials.ts'
import { checkDataFiles, inspectServer } from './databaseContainer.ts'
import { COPY_FILES_HINT, databaseError, loadError, type ToolFailure } from './databaseErrors.ts'
import type { DatabaseKind } from './databaseImages.ts'
import { appendPasswordChanges, setMongoPassword, type DatabaseCredentials } from './databasePasswords.ts'
import { databaseTools } from './databaseDumpScripts.ts'
import { scratchLabels, createScratchName } from '../storage/index.ts'
import { putFiles } from './volumeFiles.ts'
import { pollAttempts } from '../../core/jobs/waitUntil.ts'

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
  /** Passwords that replace the ones in the dump. */
  readonly passwords?: readonly DatabaseCredentials[]
}

interface Dump {
  readonly data: AsyncIterable<Uint8Array>
  readonly bytes: number
}

const START_TIMEOUT_MS = 5 * 60_000
const POLL_INTERVAL_MS = 500
/** A large database can take a long time to flush its data on shutdown. */
const STOP_TIMEOUT_SECONDS = 300
const REMOVE_TIMEOUT_MS = 60_000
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
  const { superuser, data } =
    kind === 'postgres' ? await preparePostgresDump(dump.data) : { superuser: null, data: dump.data }
  const { Env, ...command } = serverSettings(server)
  const body = {
    Image: image,
    Env: [...tools.env, ...Env, ...(superuser === null ? [] : [`POSTGRES_USER=${superuser}`])],
    ...command,
    ...(user === null ? {} : { User: user }),
    // Request a TTY so that Docker returns the log as plain text instead of a multiplexed stream.
    Tty: true,
    Labels: scratchLabels(),
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      NetworkMode: 'none',
      LogConfig: { Type: 'json-file' },
      ShmSize: SHARED_MEMORY_BYTES,
      Mounts: [
        ...(volume === null ? [] : [{ Type: 'volume', Source: volume.name, Target: volume.folder }]),
        // Hide the image's init scripts, because the dump already contains everything they create.
        { Type: 'tmpfs', Target: '/docker-entrypoint-initdb.d' },
      ],
    },
  }
  const id = await createContainer(engine, body, { about, logins, name: createScratchName() }, signal)
  const post = (verb: string, query: Record<string, number> = {}): Promise<unknown> =>
    engineRequest(engine, { method: 'POST', path: `/containers/${id}/${verb}`, query, about }, signal)
  try {
    const { folder, marker, dataMount, clientEnv } = await inspectServer(
      engine,
      { container: id, kind },
      signal,
    )
    if (volume !== null && dataMount !== undefined && dataMount?.volume !== volume.name)
      throw new AppError(
        'engine.conflict',
        `${image} stores its data in ${folder}, which is not in the volume mounted at ${volume.folder}.`,
        { hint: `Mount the service’s volume at ${dataMount?.target ?? folder}, then try again.` },
      )
    if (tools.loadsFile) {
      const content = { kind: 'file', size: dump.bytes, read: () => data } as const
      const root = dataMount?.target ?? folder
      const archive = createTarStream([
        { path: `${folder}/${marker}`.slice(root.length + 1), mode: 0o644, content },
      ])
      await putFiles(engine, { container: id, path: root, data: archive }, signal)
    }
    await post('start')
    const env = [...clientEnv, `SWARMDECK_FOLDER=${folder}`, `SWARMDECK_MARKER=${marker}`]
    await waitUntilReady(engine, { id, about, ready: tools.ready, env }, signal)
    await checkDataFiles(engine, { container: id, kind, name: image }, signal, true)
    const script = volume === null ? tools.load : `${CHECK_MARKER}\n${tools.load}`
    const options = {
      signal,
      env,
      ...(tools.loadsFile ? {} : { input: appendPasswordChanges(kind, data, passwords) }),
    }
    const { code, stdout, stderr } = await execInContainer(engine, id, ['sh', '-c', script], options)
    if (code !== 0) throw loadError('The dump could not be loaded', { code, output: stderr }, FAILURE_HINT)
    if (kind === 'mongodb') for (const login of passwords) await setMongoPassword(engine, id, login, signal)
    if (volume !== null) await post('stop', { t: STOP_TIMEOUT_SECONDS })
    const summary = stdout.toString().trim().split('\n').at(-1) ?? ''
    return summary.replaceAll(/\b1 (\w+)s\b/g, '1 $1')
  } finally {
    await removeContainer(engine, id, AbortSignal.timeout(REMOVE_TIMEOUT_MS)).catch(() => {
      // Ignore the error: the next backup removes the leftover container.
    })
  }
}

/**
 * Selects the environment variables and arguments to copy from the database service to the temporary server.
 * With these settings, the temporary server writes data files that the service can read.
 */
export function serverSettings({ kind, volume, env, args }: NewServer): {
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
  const Cmd = inheritsArgs && !args.some((each) => /[/$]/.test(each)) ? args : pickOptions(words)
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
    ready,
    env,
  }: { readonly id: string; readonly about: string; readonly ready: string; readonly env: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  let failure: ToolFailure = { code: null, output: '' }
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
    if (attempt.elapsedMs() >= START_TIMEOUT_MS) break
    const raw = await requestJson(engine, { path: `/containers/${id}/json`, about }, signal)
    const { State } = parseRecord(containerState, raw, about)
    if (State.Status !== 'running') {
      const query = { stdout: 'true', stderr: 'true', tail: '10' }
      const request = { method: 'GET', path: `/containers/${id}/logs`, query, about } as const
      const log = await engineRequest(engine, request, signal)
      const output = Buffer.isBuffer(log) ? log.toString() : ''
      throw loadError(
        'The temporary database server did not start',
        { code: State.ExitCode, output },
        FAILURE_HINT,
      )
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

/**
 * Reads the superuser's name from the first line of a PostgreSQL dump. Removes the CREATE ROLE statement for
 * that user, because the new server already has the user. Only the start of the dump is buffered, because all
 * role statements come before the data.
 */
export async function preparePostgresDump(
  dump: AsyncIterable<Uint8Array>,
): Promise<{ readonly superuser: string; readonly data: AsyncIterable<Uint8Array> }> {
  const chunks = dump[Symbol.asyncIterator]()
  let head = ''
  while (!head.includes('\n\\connect ')) {
    const next = await chunks.next()
    if (next.done === true) break
    // Decode as latin1, which maps each byte to one character, so that the text converts back to the same
    // bytes.
    head += Buffer.from(next.value).toString('latin1')
  }
  const name = /^-- Superuser: (.+)\n/.exec(head)?.[1] ?? 'postgres'
  const createRoleStatements = [
    `\nCREATE ROLE ${name};\n`,
    `\nCREATE ROLE "${name.replaceAll('"', '""')}";\n`,
  ]
  for (const line of createRoleStatements) head = head.replace(line, () => '\n')
  return {
    superuser: Buffer.from(name, 'latin1').toString(),
    data: (async function* () {
      yield Buffer.from(head, 'latin1')
      yield* { [Symbol.asyncIterator]: () => chunks }
    })(),
  }
}
