// Converts Docker, SSH and system errors to AppErrors.
import { z } from 'zod'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { CommandEnded } from '../ssh/channelSocket.ts'

/** The error that docker-modem throws for an unsuccessful response. */
const modemErrorSchema = z.object({
  statusCode: z.number(),
  json: z.object({ message: z.string() }).nullish().catch(null),
  reason: z.string().nullish().catch(null),
  /** For stream requests, the response body appears only in this field. */
  message: z
    .string()
    .transform((text) => /^\(HTTP code \d+\) .*? - (?!\s*[<[])(.*\S)/s.exec(text)?.[1])
    .optional(),
})

/**
 * @param subject the prefix of the message, for example `Scaling web` or `Service web`
 * @returns the same error if it is already an AppError. A converted Docker API error keeps Docker's message.
 */
export function toAppError(error: unknown, subject: string): AppError {
  if (error instanceof AppError) return error
  const modemError = modemErrorSchema.safeParse(error)
  if (modemError.success) {
    const { statusCode, json, reason, message } = modemError.data
    const text = (json?.message ?? message ?? reason ?? `HTTP status ${statusCode}`).trim()
    const code = toErrorCode(statusCode, text)
    const isForbidden = code === 'engine.invalid' && (statusCode === 401 || statusCode === 403)
    return new AppError(code, formatMessage(subject, text), {
      cause: error,
      details: { status: statusCode },
      ...(isForbidden ? { hint: forbiddenHint } : {}),
    })
  }
  if (!(error instanceof Error))
    return new AppError('internal', formatMessage(subject, String(error)), { cause: error })
  // An AppError may arrive wrapped: as the reason of an abort, or as the cause of a broken stream.
  if (error.cause instanceof AppError) return error.cause
  if (error.name === 'AbortError')
    return new AppError('cancelled', formatMessage(subject, 'the request was canceled'), { cause: error })
  if (error.name === 'TimeoutError')
    return new AppError('timeout', formatMessage(subject, 'the request timed out'), { cause: error })
  const code = 'code' in error ? String(error.code) : ''
  if (
    connectionLostCodes.has(code) ||
    isInterruptedDial(error) ||
    /socket hang up|^aborted$|Not connected|Channel open failure|No response from server/i.test(error.message)
  )
    return new AppError('link.lost', formatMessage(subject, 'the connection to Docker was lost'), {
      cause: error,
    })
  // `CommandEnded` means that `docker system dial-stdio` exited, which it does if it cannot connect to Docker.
  if (code === 'ENOENT' || code === 'ECONNREFUSED' || error instanceof CommandEnded)
    return new AppError('docker.notRunning', formatMessage(subject, 'Docker is not accepting connections'), {
      cause: error,
    })
  if (code === 'EACCES' || code === 'EPERM')
    return new AppError(
      'docker.permission',
      formatMessage(subject, 'this account does not have permission to use Docker'),
      {
        cause: error,
      },
    )
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN')
    return new AppError('docker.unreachable', formatMessage(subject, 'the hostname cannot be resolved'), {
      cause: error,
    })
  if (code.startsWith('HPE_'))
    return new AppError('docker.notAnEngine', formatMessage(subject, 'the response is not HTTP'), {
      cause: error,
    })
  return new AppError('internal', formatMessage(subject, error.message), { cause: error })
}

const connectionLostCodes: ReadonlySet<string> = new Set([
  'ECONNRESET',
  'EPIPE',
  'ECONNABORTED',
  'ETIMEDOUT',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ERR_STREAM_DESTROYED',
  'ERR_STREAM_PREMATURE_CLOSE',
])

/**
 * Whether `docker system dial-stdio` exited after reaching Docker. If so, the request may have taken effect.
 */
const isInterruptedDial = (error: Error): boolean =>
  error instanceof CommandEnded && ((error.exitCode ?? 0) === 0 || /error while copy/i.test(error.stderr))

const forbiddenHint =
  'If you use a socket proxy or an authorization plugin, configure it to allow this request. Otherwise, fix the problem named in the error.'

/**
 * Docker reports all of these conditions with status 500 or 503, so only the message tells them apart. Each
 * entry is the start of a message in Moby or SwarmKit. The first match wins.
 */
const SWARM_CONDITIONS: ReadonlyArray<readonly [string, ErrorCode]> = [
  ['Swarm is encrypted and ', 'swarm.locked'],
  ["This node is not a swarm manager. Worker nodes can't be used", 'swarm.notManager'],
  ['This node is not a swarm manager. Manager is being prepared', 'swarm.noQuorum'],
  ['This node is not a swarm manager.', 'swarm.none'],
  ['This node is not part of a swarm', 'swarm.none'],
  ['The swarm does not have a leader', 'swarm.noQuorum'],
  ['raft: no elected cluster leader', 'swarm.noQuorum'],
  ['update out of sequence', 'engine.conflict'],
]

/** Ignores a phrase in the middle of a clause, where it can be the name of an object. */
const startsClause = (text: string, phrase: string): boolean =>
  text.startsWith(phrase) || text.includes(`: ${phrase}`) || text.includes(` desc = ${phrase}`)

/** Returns the condition that a server error or the `Swarm.Error` field of GET /info describes. */
export const findSwarmCondition = (text: string): ErrorCode | undefined =>
  SWARM_CONDITIONS.find(([phrase]) => startsClause(text, phrase))?.[1]

function toErrorCode(status: number, text: string): ErrorCode {
  if (status >= 500) return findSwarmCondition(text) ?? 'engine.failed'
  if (/^client version \S+ is too new/.test(text)) return 'docker.tooOld'
  if (/^client version \S+ is too old/.test(text)) return 'docker.tooNew'
  if (status === 404) return 'engine.notFound'
  if (status === 409) return 'engine.conflict'
  // 4xx errors from Docker or a proxy are permanent, except for 408 and 429.
  if (status >= 400 && status !== 408 && status !== 429) return 'engine.invalid'
  return 'engine.failed'
}

const formatMessage = (subject: string, text: string): string =>
  `${subject}: ${text}${/[.!?]$/.test(text) ? '' : '.'}`

/** Extracts Docker's message from a request error. */
export function getDockerMessage(error: unknown): string {
  if (error instanceof AppError && typeof error.details?.['engine'] === 'string')
    return error.details['engine']
  if (typeof error === 'object' && error !== null && 'json' in error) {
    const { json } = error
    if (typeof json === 'object' && json !== null && 'message' in json && typeof json.message === 'string') {
      return json.message
    }
  }
  return errorMessage(error)
}
