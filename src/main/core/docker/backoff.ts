import type { AppError, AppErrorData, ErrorCode } from '../../../shared/errors.ts'

const firstMs = 500
const longestMs = 5000

/**
 * Doubles from 0.5 s to 5 s, minus up to a third as jitter so that many windows do not retry at once.
 * @param attempt 1 after the first failure
 */
export function backoffMs(attempt: number, random: () => number = Math.random): number {
  const full = Math.min(longestMs, firstMs * 2 ** Math.min(attempt - 1, 20))
  return Math.round(full * (1 - random() / 3))
}

/** Errors that a booting server causes. They are retried only if the connection has worked before. */
const whileStarting: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.protocol',
  'docker.notFound',
  'docker.notAnEngine',
])

export const isWorthRetrying = (error: AppError, stoodBefore: boolean): boolean =>
  error.retryable || (stoodBefore && (whileStarting.has(error.code) || isUndecided(error)))

/**
 * While it boots or shuts down, a server drops every login except root's (pam_nologin) without explicitly
 * rejecting it.
 */
export const isUndecided = ({ code, details }: Pick<AppErrorData, 'code' | 'details'>): boolean =>
  code === 'ssh.authFailed' && details?.['undecided'] === true
