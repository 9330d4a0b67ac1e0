// Defines which errors are temporary. `AppError.retryable` marks the errors that a retry can fix in any
// situation, and is public. Each function here adds the errors that are also expected in one situation.
// A temporary error does not prove that the request had no effect, so retry only idempotent requests.
import { AppError, type AppErrorData, type ErrorCode } from '#shared/errors.ts'

/** An error code, or a group of codes such as `docker.*`. */
type CodePattern = ErrorCode | `${'docker' | 'swarm' | 'nodeLink'}.*`

const hasCode = (error: unknown, ...patterns: CodePattern[]): boolean =>
  error instanceof AppError &&
  patterns.some((pattern) => pattern === error.code || pattern === error.code.replace(/\..*/, '.*'))

/** Swarm errors that mean the request was rejected, so a retry would not help. */
const SWARM_REJECTIONS: readonly ErrorCode[] = [
  'swarm.already',
  'swarm.quorumAtRisk',
  'swarm.lastManager',
  'swarm.tokenRefused',
  'swarm.unlockKeyWrong',
]

/**
 * Excludes problems with credentials and host keys. Only the user can fix them, and fail2ban blocks a client
 * after a few failed logins.
 */
const isSshOutage = (error: unknown): boolean =>
  hasCode(error, 'ssh.unreachable', 'ssh.jumpFailed', 'ssh.forwardRefused', 'ssh.protocol') ||
  (error instanceof AppError && isInconclusiveAuthFailure(error))

/** Docker reports some rejections of the request itself as server errors. Only the message tells them apart. */
const DOCKER_REJECTION =
  /\b(?:network|secret|config|plugin) \S+ not found|code = (?:InvalidArgument|NotFound|AlreadyExists|Unimplemented)\b|message larger than max|raft message is too large/

/** The default for a running operation: the connection is down, or the swarm is temporarily unavailable. */
export const isTransientError = (error: unknown): boolean =>
  error instanceof AppError &&
  !SWARM_REJECTIONS.includes(error.code) &&
  !(error.code === 'engine.failed' && DOCKER_REJECTION.test(error.message)) &&
  (error.retryable || isSshOutage(error) || hasCode(error, 'docker.*', 'swarm.*'))

/** Transient errors that a restart or an election explains for a few minutes. After that, they are permanent. */
export const isBrieflyTransient = (error: unknown): boolean =>
  hasCode(
    error,
    'engine.failed',
    'swarm.none',
    'swarm.notManager',
    'docker.permission',
    'docker.tooOld',
    'docker.tooNew',
  )

/**
 * For a node whose Docker daemon restarts. Docker's own responses (`engine.failed`, `swarm.*`) are excluded,
 * because the caller must evaluate them.
 */
export const isNodeUnreachable = (error: unknown): boolean =>
  isSshOutage(error) ||
  hasCode(error, 'docker.*', 'nodeLink.*', 'link.lost', 'timeout', 'cancelled', 'connection.notConnected')

/**
 * Whether a reboot could explain the error. For example, a server that is shutting down or starting may
 * accept an SSH login but refuse to run commands.
 */
export const isRebootError = (error: unknown): boolean =>
  isTransientError(error) || hasCode(error, 'nodeLink.*', 'host.noShell', 'cancelled')

/** For a node that is told to leave the swarm, and may still be restarting or changing its role. */
export const isTransientLeaveError = (error: unknown): boolean =>
  isTransientError(error) ||
  hasCode(error, 'swarm.quorumAtRisk', 'swarm.lastManager', 'nodeLink.otherMachine', 'cancelled')

/** For a role change that directly follows another. Docker rejects it until the first change is committed. */
export const isRoleChangePending = (error: unknown): boolean =>
  hasCode(error, 'engine.failed', 'engine.conflict', 'swarm.quorumAtRisk')

/**
 * For a saved connection, which reconnects without a time limit. Errors that can occur while a server boots
 * are retried only if the connection has worked before.
 */
export const shouldReconnect = (error: AppError, connectedBefore: boolean): boolean =>
  error.retryable ||
  (connectedBefore &&
    (hasCode(error, 'ssh.protocol', 'docker.notFound', 'docker.notAnEngine') ||
      isInconclusiveAuthFailure(error)))

/**
 * Whether the SSH server disconnected without rejecting the credentials, which may therefore be valid. For
 * example, pam_nologin disconnects non-root users while a server boots or shuts down.
 */
export const isInconclusiveAuthFailure = ({
  code,
  details,
}: Pick<AppErrorData, 'code' | 'details'>): boolean =>
  code === 'ssh.authFailed' && details?.['undecided'] === true

/**
 * Whether the SSH server may have counted a failed login. A missing passphrase or password is also reported
 * after the server has rejected other keys.
 */
export const isFailedLogin = ({ code }: Pick<AppErrorData, 'code'>): boolean =>
  code === 'ssh.authFailed' || code === 'ssh.passphraseNeeded' || code === 'ssh.secretNeeded'

/** How long background work waits after a failed login. Servers count failures over 10 to 15 minutes. */
export const FAILED_LOGIN_DELAY_MS = 15 * 60_000
