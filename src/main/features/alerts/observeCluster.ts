// Decides whether Swarmdeck can watch a cluster. A state is a failure unless it is listed here as expected.
import { assertNever, type AppErrorData } from '#shared/errors.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { describeLostQuorum } from '#core/state/health/health.ts'
import type { AlertDetails } from './alertStore.ts'

export interface ConnectionFacts {
  readonly name: string
  readonly link: LinkState
  readonly problem: AppErrorData | null
  /** Whether the swarm has been read over the current connection. */
  readonly isFresh: boolean
  /** True if the user disconnected the cluster. */
  readonly isDisconnected: boolean
  readonly wasManager: boolean
  /** True for Docker on the desktop app's own computer, which people stop and reset routinely. */
  readonly isDesktopEngine: boolean
  /** Whether the last change that was made through Swarmdeck took the engine out of its swarm. */
  readonly hasLeft: () => boolean
}

export type ClusterObservation =
  | { readonly state: 'ok' | 'unknown' | 'removed' }
  | {
      readonly state: 'failing'
      /** `unreadable` also covers the first moments of each connection. */
      readonly cause: 'unreachable' | 'unreadable' | 'noQuorum'
      readonly details: Pick<AlertDetails, 'text' | 'because' | 'remedy'>
    }

export function observeCluster(facts: ConnectionFacts): ClusterObservation {
  const { name, link, problem } = facts
  if (facts.isDisconnected) return { state: 'removed' }
  switch (link.state) {
    case 'connected':
      if (problem !== null) return observeSwarmError(problem, facts)
      return facts.isFresh ? { state: 'ok' } : unreadable(facts, 'Docker has not reported the swarm’s state.')
    case 'idle':
    case 'connecting':
      return unreadable(facts, 'Swarmdeck is still trying to connect.')
    case 'asking':
      return unreadable(facts, 'The SSH server is waiting for a login.', 'Open the cluster and log in.')
    case 'reconnecting':
    case 'failed': {
      const { code, message, hint } = link.error
      const isStopped = facts.isDesktopEngine && (code === 'docker.notRunning' || code === 'docker.notFound')
      if (isStopped || !facts.wasManager) return { state: 'unknown' }
      if (facts.hasLeft()) return { state: 'removed' }
      const remedy =
        link.state === 'failed' && link.nextTryAt === null
          ? hint
          : 'Swarmdeck keeps trying to reconnect. The swarm itself may still be running normally.'
      const details = { text: `${name} is unreachable`, because: message, remedy }
      return { state: 'failing', cause: 'unreachable', details }
    }
  }
  return assertNever(link)
}

function observeSwarmError(error: AppErrorData, facts: ConnectionFacts): ClusterObservation {
  const { code, message: because, hint: remedy } = error
  const { name } = facts
  switch (code) {
    case 'swarm.noQuorum': {
      const details = {
        text: describeLostQuorum(name),
        because: 'Too few managers are responding. Nothing can be changed or restarted.',
        remedy,
      }
      return { state: 'failing', cause: 'noQuorum', details }
    }
    case 'swarm.locked': {
      const details = {
        text: `${name} is locked`,
        because: `${because} Services may be down until you unlock it.`,
        remedy,
      }
      return { state: 'failing', cause: 'unreadable', details }
    }
    case 'swarm.stateDamaged': {
      const details = {
        text: `${name} has a damaged Raft state`,
        because: `${because} Services may be down until you recover the manager.`,
        remedy,
      }
      return { state: 'failing', cause: 'unreadable', details }
    }
    case 'swarm.none':
    case 'swarm.notManager':
      if (facts.isDesktopEngine || facts.hasLeft()) return { state: 'removed' }
      return unreadable(facts, because, `${remedy} If this is intended, disconnect the cluster.`)
    default:
      return unreadable(facts, because, remedy)
  }
}

const unreadable = (
  { name, wasManager }: ConnectionFacts,
  because: string,
  remedy: string | null = null,
): ClusterObservation =>
  wasManager
    ? {
        state: 'failing',
        cause: 'unreadable',
        details: { text: `${name} cannot be monitored`, because, remedy },
      }
    : { state: 'unknown' }
