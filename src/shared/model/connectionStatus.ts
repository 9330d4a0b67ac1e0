// The one word for a saved connection: how its link and the cluster behind it stand. Pure.
import { assertNever, type AppErrorData, type ErrorCode } from '../errors.ts'
import type { ConnectionGlance } from './cluster.ts'
import type { LinkState } from './connection.ts'

/** The status of a connection and its label, shown in the page and in the tray. */
export interface ConnectionStatus {
  readonly status: 'ok' | 'busy' | 'warn' | 'bad' | 'hold' | 'idle'
  readonly word: string
}

/** Failures that wait for an answer of the user, not for the network. */
const waiting: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.hostKeyUnknown',
  'ssh.passphraseNeeded',
  'ssh.secretNeeded',
])

/** Whether a failed link goes on once the user answers (a key to compare, a secret to enter). */
export const waitsForReader = (error: AppErrorData): boolean => waiting.has(error.code)

/** Whether the cluster is unreachable because the computer that runs Swarmdeck has no network connection. */
export const isOffline = (link: LinkState): boolean =>
  (link.state === 'reconnecting' || link.state === 'failed') && link.error.details?.['offline'] === true

/** How a link stands, by itself. */
export function linkStatus(link: LinkState): ConnectionStatus {
  if (isOffline(link)) return { status: 'idle', word: 'Offline' }
  switch (link.state) {
    case 'idle':
      return { status: 'idle', word: 'Not connected' }
    case 'connecting':
      return { status: 'busy', word: 'Connecting' }
    case 'asking':
      return { status: 'warn', word: 'Asks for an answer' }
    case 'connected':
      return link.failover === undefined
        ? { status: 'ok', word: 'Connected' }
        : { status: 'warn', word: `Connected through ${link.failover.to}` }
    case 'reconnecting':
      return { status: 'busy', word: 'Reconnecting' }
    case 'failed':
      return waitsForReader(link.error)
        ? { status: 'warn', word: 'Waits for you' }
        : { status: 'bad', word: link.nextTryAt === null ? 'Failed' : 'Out of reach' }
  }
  return assertNever(link)
}

/** After so many attempts, a link that was lost is no longer a hiccup. */
const brieflyLost = 2

/** How a connection stands on a badge or card: its cluster where that is known, else its link. */
export function glanceStatus(glance: ConnectionGlance): ConnectionStatus {
  if (glance.link.state === 'reconnecting' && glance.link.attempt > brieflyLost && !isOffline(glance.link))
    return { status: 'bad', word: 'Out of reach' }
  if (glance.link.state !== 'connected') return linkStatus(glance.link)
  if (glance.problem !== null) return problemStatus(glance.problem.code)
  switch (glance.overall) {
    case null:
      return { status: 'busy', word: 'Reading' }
    case 'healthy':
      return { status: 'ok', word: 'Healthy' }
    case 'degraded':
      return { status: 'warn', word: 'Degraded' }
    case 'critical':
      return { status: 'bad', word: 'Critical' }
  }
  return assertNever(glance.overall)
}

/** Why there is no cluster behind a link that works. An engine in no swarm is nothing that broke. */
function problemStatus(code: ErrorCode): ConnectionStatus {
  switch (code) {
    case 'swarm.none':
      return { status: 'idle', word: 'In no swarm' }
    case 'swarm.notManager':
      return { status: 'idle', word: 'A worker' }
    case 'swarm.locked':
      return { status: 'hold', word: 'Locked' }
    case 'swarm.noQuorum':
      return { status: 'bad', word: 'Without a majority' }
    default:
      return { status: 'bad', word: 'No cluster to show' }
  }
}

/** As in `2 healthy, 1 degraded, 1 out of reach`: all connections in one line. */
export function glanceSummary(glances: readonly ConnectionGlance[]): string {
  const count = (test: (glance: ConnectionGlance) => boolean) => glances.filter(test).length
  const isLive = (glance: ConnectionGlance) => glance.link.state === 'connected'
  const parts: readonly (readonly [number, string])[] = [
    [count((each) => isLive(each) && each.overall === 'healthy' && each.problem === null), 'healthy'],
    [count((each) => isLive(each) && each.overall === 'degraded' && each.problem === null), 'degraded'],
    [count((each) => isLive(each) && each.overall === 'critical' && each.problem === null), 'critical'],
    [count((each) => isLive(each) && each.problem !== null), 'without a cluster'],
    [count((each) => each.link.state === 'asking' || isWaiting(each)), 'waiting for you'],
    [count(({ link }) => linkStatus(link).word === 'Failed'), 'failed'],
    [count(({ link }) => ['Reconnecting', 'Out of reach'].includes(linkStatus(link).word)), 'out of reach'],
    [count(({ link }) => isOffline(link)), 'offline'],
    [count((each) => each.link.state === 'idle'), 'not connected'],
  ]
  return parts
    .filter(([number]) => number > 0)
    .map(([number, word]) => `${number} ${word}`)
    .join(', ')
}

const isWaiting = ({ link }: ConnectionGlance): boolean =>
  link.state === 'failed' && waitsForReader(link.error)
