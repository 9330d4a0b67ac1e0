// Converts the output of database tools to a short error message. The output of a dump or load is never included, because
// it may quote statements, rows and passwords. A message contains only fixed text, an error number, and
// sometimes the name of a schema object or setting.
import { AppError } from '#shared/errors.ts'

export interface ToolFailure {
  /** The exit code; null if it is unknown. */
  readonly code: number | null
  readonly output: string
}

/** `node` marks a failure caused by the node or the service's mounts rather than by the backup. */
type Cause = readonly [reason: string, hint?: string | undefined, origin?: 'node' | undefined]

export const COPY_FILES_HINT =
  'set the service label swarmdeck.backup=volume to copy the database files instead'
export const LOCK_HINT = 'End the transaction that holds the lock, or schedule the backup for another time.'
const IMAGE_HINT = 'Use an image with the same version and extensions as the database that was backed up.'

/**
 * The first matching pattern wins. In the message, `$1` is replaced by the pattern's capture group. That
 * group must capture only a name, never user data.
 */
const CAUSES: ReadonlyArray<readonly [RegExp, ...Cause]> = [
  [
    /^swarmdeck: no data files/,
    'the server keeps its files outside the volume',
    'Mount the volume at the image’s data folder.',
    'node',
  ],
  [
    /^swarmdeck: limited user/,
    'its user cannot read all databases',
    `Give the root user in the service’s variables access to all databases, or ${COPY_FILES_HINT}.`,
  ],
  [
    /no space left|disk (?:is )?full|^ERROR (?:1021|1114)\b/i,
    'the disk is full',
    'Free up space on the node, then try again.',
    'node',
  ],
  [
    /due to (?:statement|lock) timeout|lock wait timeout|could not obtain lock/i,
    'another session has locked a table for too long',
    LOCK_HINT,
  ],
  [
    /access denied|authentication ?failed|requires authentication|NOAUTH|WRONGPASS|no password supplied|FATAL: +role .* does not exist/i,
    'the server rejected the credentials',
    `Correct the credentials in the service’s environment variables, or ${COPY_FILES_HINT}.`,
  ],
  [
    /\bView '([^']{1,129})' references invalid table/,
    'the view $1 is broken',
    'The view uses a table, column or function that no longer exists, or its definer lacks access. Drop or correct the view.',
  ],
  [
    /max_allowed_packet/,
    'a row exceeds the maximum packet size of 1 GiB',
    `Reduce the size of the database row, or ${COPY_FILES_HINT}.`,
  ],
  [
    /kernel versions 6\.19/,
    'this MongoDB version does not run on the node’s kernel',
    'Use a node with a different kernel version, or use MongoDB 7.0.',
    'node',
  ],
  [
    /can't handle RDB format|unsupported version|server version mismatch/i,
    'the database versions do not match',
    IMAGE_HINT,
  ],
  [/ERROR: +\w{5}: (extension "[\w-]{1,63}") is not available/, '$1 is not available', IMAGE_HINT],
  [
    /ERROR: +(?:42|3F)\w{3}: ((?:column|relation|function|type|role|schema|collation) "?[\w.]{1,127}"?)(?:\(.*\))? does not exist/,
    '$1 does not exist',
    IMAGE_HINT,
  ],
  [
    /ERROR: +42\w{3}: ((?:database|relation|function|type|role|schema|extension) "[\w.]{1,127}") already exists/,
    '$1 already exists',
  ],
  [
    /could not (?:access file|open extension control file|load library)/,
    'the image lacks an extension',
    IMAGE_HINT,
  ],
  [/^ERROR 1273 .*Unknown collation: '(\w{1,64})'/, 'the collation $1 is unknown', IMAGE_HINT],
  [
    /(?:unrecognized configuration parameter|unknown (?:variable|option)) ["']-*([\w.-]{1,64})/,
    'the server does not recognize the setting $1',
    `Check that the service runs with this setting and its extension. For new backups, you can ${COPY_FILES_HINT}.`,
  ],
  [/ERROR: +23505|^ERROR 1062\b|E11000/, 'a unique key has duplicate values'],
  [/ERROR: +23\w{3}:|^ERROR (?:1452|4025)\b/, 'a row violates a constraint'],
  [/ERROR: +22\w{3}:|^ERROR (?:1292|1366|1406)\b/, 'a value is not valid for its column'],
  [/ERROR: +42601|^ERROR 1064\b/, 'the server does not understand a statement', IMAGE_HINT],
  [
    /out of memory|cannot allocate memory|could not resize shared memory/i,
    'the server ran out of memory',
    undefined,
    'node',
  ],
  [
    /lost connection|gone away|closed the connection|terminating connection|connection reset/i,
    'the server closed the connection',
  ],
  [
    /connection refused|(?:can't|could not|failed to) connect|connection to server .* failed|server selection/i,
    'the server is not accepting connections',
    `Check that the database is running. If a configuration file sets a custom port, set the same port in the service’s command. Alternatively, ${COPY_FILES_HINT}.`,
  ],
  [/permission denied|operation not permitted/i, 'permission was denied'],
  [/corrupt|short read|wrong (?:RDB checksum|signature)|invalid page/i, 'the data is damaged'],
  [/no such file/i, 'a file is missing'],
  [
    /Unable to start server|server did not start in time/,
    'the image gave up waiting for it',
    'Try again when the node is less busy.',
  ],
]

const EXIT_CAUSES: Readonly<Record<number, Cause>> = {
  127: ['the image lacks the database tools', `Use the official image, or ${COPY_FILES_HINT}.`],
  132: [
    'the processor lacks an instruction that the server needs',
    'MongoDB needs AVX or ARMv8.2. Use another node.',
    'node',
  ],
  137: ['it was killed', 'Check that the service and the node have enough memory.', 'node'],
}

/** Matches a PostgreSQL SQLSTATE, or an error number from MariaDB, MySQL or MongoDB. */
const ERROR_NUMBER =
  /ERROR: {2}([\dA-Z]{5}):|^ERROR (\d{4})\b|: (?:Got e|E)rror:? (\d{4})\b|\b(E11000)\b|: Couldn't execute .* \((\d{4})\)$/

/**
 * @param summary the start of the message, such as `The dump of shop_db failed`
 * @param fallbackHint the hint to show if the detected cause has no specific hint
 * @param nodeCode the error code if the node caused the failure
 */
export function databaseError(
  summary: string,
  { code, output }: ToolFailure,
  fallbackHint: string,
  nodeCode: AppError['code'] = 'host.commandFailed',
): AppError {
  const lines = output.split(/\r?\n/)
  // If a line has an error number, look for the cause in that line only. The other lines may quote user data,
  // which could match one of the error patterns by accident.
  const numbered = lines.find((line) => ERROR_NUMBER.test(line))
  const number = ERROR_NUMBER.exec(numbered ?? '')
    ?.slice(1)
    .find(Boolean)
  const [reason, hint, origin] =
    findCause(numbered === undefined ? lines : [numbered]) ?? EXIT_CAUSES[code ?? 0] ?? []
  const status =
    number !== undefined ? `error ${number}` : code === null ? 'no exit code' : `exit code ${code}`
  return new AppError(
    origin === 'node' ? nodeCode : 'host.commandFailed',
    `${summary}${reason === undefined ? '' : `: ${reason}`} (${status}).`,
    { hint: hint ?? fallbackHint },
  )
}

/**
 * Creates the error for a dump that could not be loaded. The code is normally `host.commandFailed`, which
 * marks the backup as unrestorable. If the node caused the failure, the code is `operation.failed` instead.
 */
export const loadError = (summary: string, failure: ToolFailure, fallbackHint: string): AppError =>
  databaseError(summary, failure, fallbackHint, 'operation.failed')

const MAX_QUOTED_LINES = 3

/**
 * Creates the error for a server that exited before it received the dump. The backup is not at fault, and the log
 * cannot contain its data. Values after `=` are hidden, because they may be passwords from the service's command.
 */
export function startError(summary: string, { code, output }: ToolFailure): AppError {
  const lines = output.split(/\r?\n/).filter((line) => line.trim() !== '')
  const errors = lines.filter(
    (line) => /\bERROR\b|FATAL|PANIC|\b[Ee]rror:|"s":"[EF]"/.test(line) && !/\[Warning]/.test(line),
  )
  const relevant = errors.length > 0 ? errors : lines.slice(-MAX_QUOTED_LINES)
  const { message, hint } = databaseError(
    summary,
    { code, output: relevant.join('\n') },
    'Check the node, then try again.',
  )
  const quoted = relevant.slice(0, MAX_QUOTED_LINES).map((line) => line.replace(/=.*/, '=…').slice(0, 300))
  return new AppError('operation.failed', message, {
    hint: quoted.length === 0 ? hint : `${hint} The server logged: ${quoted.join(' ')}`,
  })
}

function findCause(lines: readonly string[]): Cause | undefined {
  for (const [pattern, reason, hint, origin] of CAUSES) {
    const match = lines.map((line) => pattern.exec(line)).find(Boolean)
    if (match) return [reason.replace('$1', match[1] ?? ''), hint, origin]
  }
  return undefined
}
