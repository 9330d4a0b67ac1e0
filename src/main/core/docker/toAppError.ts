// The one place that turns what the engine, SSH or the system throws into an AppError.
import { z } from 'zod'
import { AppError, type ErrorCode } from '../../../shared/errors.ts'
import { CommandEnded } from '../ssh/channelSocket.ts'

/** What docker-modem throws for an answer that is not a success. */
const engineRefusal = z.object({
  statusCode: z.number(),
  json: z.object({ message: z.string() }).nullish().catch(null),
  reason: z.string().nullish().catch(null),
  /** Where a stream was asked for, the answer stands here alone. */
  message: z
    .string()
    .transform((text) => /^\(HTTP code \d+\) .*? - (?!\s*[<[])(.*\S)/s.exec(text)?.[1])
    .optional(),
})

/**
 * @param about what was being done or asked about, as in `Scaling web` or `Service web`; it begins the message
 * @returns the error itself where it is an AppError already. Engine answers keep the engine's own words.
 */
export function toAppError(error: unknown, about: string): AppError {
  if (error instanceof AppError) return error
  const refusal = engineRefusal.safeParse(error)
  if (refusal.success) {
    const { statusCode, json, reason, message } = refusal.data
    const text = (json?.message ?? message ?? reason ?? `HTTP status ${statusCode}`).trim()
    const code = codeOf(statusCode, text)
    const isBarred = code === 'engine.invalid' && (statusCode === 401 || statusCode === 403)
    return new AppError(code, sentence(about, text), {
      cause: error,
      details: { status: statusCode },
      ...(isBarred ? { hint: barredHint } : {}),
    })
  }
  if (!(error instanceof Error))
    return new AppError('internal', sentence(about, String(error)), { cause: error })
  // An AppError may arrive wrapped: as the reason of an abort, or as the cause of a broken stream.
  if (error.cause instanceof AppError) return error.cause
  if (error.name === 'AbortError')
    return new AppError('cancelled', sentence(about, 'it was stopped'), { cause: error })
  if (error.name === 'TimeoutError')
    return new AppError('timeout', sentence(about, 'no answer in time'), { cause: error })
  const code = 'code' in error ? String(error.code) : ''
  if (
    lostCodes.has(code) ||
    brokeOff(error) ||
    /socket hang up|^aborted$|Not connected|Channel open failure|No response from server/i.test(error.message)
  )
    return new AppError('link.lost', sentence(about, 'the link to the engine broke'), { cause: error })
  // `docker system dial-stdio` ends like this where a socket of our own would be refused.
  if (code === 'ENOENT' || code === 'ECONNREFUSED' || error instanceof CommandEnded)
    return new AppError('docker.notRunning', sentence(about, 'the engine does not listen'), { cause: error })
  if (code === 'EACCES' || code === 'EPERM')
    return new AppError('docker.permission', sentence(about, 'this account may not use the engine'), {
      cause: error,
    })
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN')
    return new AppError('docker.unreachable', sentence(about, 'the host name cannot be resolved'), {
      cause: error,
    })
  if (code.startsWith('HPE_'))
    return new AppError('docker.notAnEngine', sentence(about, 'the answer is not HTTP'), { cause: error })
  return new AppError('internal', sentence(about, error.message), { cause: error })
}

const lostCodes: ReadonlySet<string> = new Set([
  'ECONNRESET',
  'EPIPE',
  'ECONNABORTED',
  'ETIMEDOUT',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ERR_STREAM_DESTROYED',
  'ERR_STREAM_PREMATURE_CLOSE',
])

/** `docker system dial-stdio` ended after it had reached the engine: what was asked for may have been done all the same. */
const brokeOff = (error: Error): boolean =>
  error instanceof CommandEnded && ((error.exitCode ?? 0) === 0 || /error while copy/i.test(error.stderr))

const barredHint =
  'If a socket proxy or an authorization plugin stands before the engine, allow this there; else correct what the answer names.'

/** The engine's status codes are coarse; its words tell swarm's own conditions apart (moby/swarmkit error texts). */
function codeOf(status: number, text: string): ErrorCode {
  if (/swarm is encrypted|needs to be unlocked|swarm is locked/i.test(text)) return 'swarm.locked'
  if (/worker nodes can't be used|is not a swarm manager\. (?:worker|either)/i.test(text))
    return 'swarm.notManager'
  // It calls itself no manager, as a machine does that is in no swarm, while it is starting or cut off from the others.
  if (/manager is being prepared/i.test(text)) return 'swarm.noQuorum'
  if (/not a swarm manager|not part of a swarm|not participating as/i.test(text)) return 'swarm.none'
  if (/does not have a leader|lost quorum|no leader|raft: no elected|quorum/i.test(text))
    return 'swarm.noQuorum'
  if (/client version .* is too new/i.test(text)) return 'docker.tooOld'
  if (/client version .* is too old/i.test(text)) return 'docker.tooNew'
  if (/update out of sequence/i.test(text)) return 'engine.conflict'
  if (status === 404) return 'engine.notFound'
  if (status === 409) return 'engine.conflict'
  // Refused for good, by the engine or by what stands before it; only these two mean that it may be asked again.
  if (status >= 400 && status < 500 && status !== 408 && status !== 429) return 'engine.invalid'
  return 'engine.failed'
}

const sentence = (about: string, text: string): string => `${about}: ${text}${/[.!?]$/.test(text) ? '' : '.'}`
