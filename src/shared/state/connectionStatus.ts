// Derives a connection's status label from its state and its cluster's health.
import { assertNever, type AppErrorData, type ErrorCode } from '../errors.ts'
import type { ConnectionSummary } from './cluster.ts'
import type { LinkState } from '../model/connection.ts'
import { formatProblemCount } from './problem.ts'

/** The status of a connection and its label, shown in the page and in the tray. */
export interface ConnectionStatus {
  readonly status: 'ok' | 'busy' | 'warn' | 'bad' | 'hold' | 'idle'
  readonly word: string
}

const userInputCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.hostKeyUnknown',
  'ssh.passphraseNeeded',
  'ssh.secretNeeded',
])

/** True if the connection can proceed once the user verifies a host key or enters a secret. */
export const needsUserInput = (error: AppErrorData): boolean => userInputCodes.has(error.code)

/** Whether the cluster is unreachable because the computer that runs Swarmdeck has no network connection. */
export const isOffline = (link: LinkState): boolean =>
  (link.state === 'reconnecting' || link.state === 'failed') && link.error.details?.['offline'] === true

/** The status of the connection alone, ignoring cluster health. */
export function linkStatus(link: LinkState): ConnectionStatus {
  if (isOffline(link)) return { status: 'idle', word: 'Offline' }
  switch (link.state) {
    case 'idle':
      return { status: 'idle', word: 'Not connected' }
    case 'connecting':
      return { status: 'busy', word: 'Connecting' }
    case 'asking':
      return { status: 'warn', word: 'Login prompt' }
    case 'connected':
      return link.failover === undefined
        ? { status: 'ok', word: 'Connected' }
        : { status: 'warn', word: `Connected through ${link.failover.to}` }
    case 'reconnecting':
      return { status: 'busy', word: 'Reconnecting' }
    case 'failed':
      return needsUserInput(link.error)
        ? { status: 'warn', word: 'Needs input' }
        : { status: 'bad', word: link.nextTryAt === null ? 'Failed' : 'Unreachable' }
  }
  return assertNever(link)
}

/** After this many attempts, a reconnecting cluster is shown as unreachable. */
const MAX_BRIEF_OUTAGE_ATTEMPTS = 2

/** The status for badges and cards: the cluster's health if it is known, otherwise the connection's status. */
export function getClusterStatus(summary: ConnectionSummary): ConnectionStatus {
  if (
    summary.link.state === 'reconnecting' &&
    summary.link.attempt > MAX_BRIEF_OUTAGE_ATTEMPTS &&
    !isOffline(summary.link)
  )
    return { status: 'bad', word: 'Unreachable' }
  if (summary.link.state !== 'connected') return linkStatus(summary.link)
  if (summary.problem !== null) return problemStatus(summary.problem.code)
  const count = summary.problemCount === undefined ? null : formatProblemCount(summary.problemCount)
  switch (summary.overall) {
    case null:
      return { status: 'busy', word: 'Loading' }
    case 'healthy':
      return { status: 'ok', word: 'Healthy' }
    case 'degraded':
      return { status: 'warn', word: count ?? 'Degraded' }
    case 'critical':
      return { status: 'bad', word: count ?? 'Critical' }
  }
  return assertNever(summary.overall)
}

/** Returns 0 while the swarm cannot be read, because the connection's status is shown instead. */
export const getProblemCount = ({ link, problem, problemCount = 0 }: ConnectionSummary): number =>
  link.state === 'connected' && problem === null ? problemCount : 0

/** For example, `3 problems: node2 is down`. */
export function describeCluster(summary: ConnectionSummary): string {
  const { status, word } = getClusterStatus(summary)
  if (status === 'ok') return formatProblemCount(0)
  return getProblemCount(summary) > 0 ? `${word}: ${summary.summary}` : word
}

/**
 * The status to show if Docker responds but the swarm is unusable. A host that has not joined a swarm is not
 * shown as an error.
 */
function problemStatus(code: ErrorCode): ConnectionStatus {
  switch (code) {
    case 'swarm.none':
      return { status: 'idle', word: 'Not in a swarm' }
    case 'swarm.notManager':
      return { status: 'idle', word: 'Worker node' }
    case 'swarm.locked':
      return { status: 'hold', word: 'Locked' }
    case 'swarm.noQuorum':
      return { status: 'bad', word: 'No quorum' }
    case 'swarm.stateDamaged':
      return { status: 'bad', word: 'Raft state damaged' }
    default:
      return { status: 'bad', word: 'Cluster unavailable' }
  }
}

/** For example, `2 healthy, 1 degraded, 1 unreachable`. */
export function formatStatusCounts(summaries: readonly ConnectionSummary[]): string {
  const count = (test: (summary: ConnectionSummary) => boolean) => summaries.filter(test).length
  const isConnected = (summary: ConnectionSummary) => summary.link.state === 'connected'
  const counts: readonly (readonly [number, string])[] = [
    [count((each) => isConnected(each) && each.overall === 'healthy' && each.problem === null), 'healthy'],
    [count((each) => isConnected(each) && each.overall === 'degraded' && each.problem === null), 'degraded'],
    [count((each) => isConnected(each) && each.overall === 'critical' && each.problem === null), 'critical'],
    [count((each) => isConnected(each) && each.problem !== null), 'without a cluster'],
    [count((each) => each.link.state === 'asking' || isWaitingForInput(each)), 'waiting for you'],
    [count(({ link }) => linkStatus(link).word === 'Failed'), 'failed'],
    [count(({ link }) => ['Reconnecting', 'Unreachable'].includes(linkStatus(link).word)), 'unreachable'],
    [count(({ link }) => isOffline(link)), 'offline'],
    [count((each) => each.link.state === 'idle'), 'not connected'],
  ]
  return counts
    .filter(([number]) => number > 0)
    .map(([number, word]) => `${number} ${word}`)
    .join(', ')
}

const isWaitingForInput = ({ link }: ConnectionSummary): boolean =>
  link.state === 'failed' && needsUserInput(link.error)
