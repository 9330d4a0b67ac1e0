import type { AppError, AppErrorData, ErrorCode } from '../../../shared/errors.ts'

const INITIAL_DELAY_MS = 500
const MAX_DELAY_MS = 5000

/**
 * Doubles from 0.5 s to 5 s, minus up to a third as jitter so that many windows do not retry at once.
 * @param attempt 1 after the first failure
 */
export function backoffMs(attempt: number, random: () => number = Math.random): number {
  const full = Math.min(MAX_DELAY_MS, INITIAL_DELAY_MS * 2 ** Math.min(attempt - 1, 20))
  return Math.round(full * (1 - random() / 3))
}

/** Errors that a booting server causes. They are retried only if the connection has worked before. */
const startupErrorCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.protocol',
  'docker.notFound',
  'docker.notAnEngine',
])

export const isWorthRetrying = (error: AppError, connectedBefore: boolean): boolean =>
  error.retryable ||
  (connectedBefore && (startupErrorCodes.has(error.code) || isInconclusiveAuthFailure(error)))

/**
 * While it boots or shuts down, a server drops every login except root's (pam_nologin) without explicitly
 * rejecting it.
 */
export const isInconclusiveAuthFailure = ({
  code,
  details,
}: Pick<AppErrorData, 'code' | 'details'>): boolean =>
  code === 'ssh.authFailed' && details?.['undecided'] === true
