// Reverts the pauses and temporary replica counts that an operation could not revert, because of an outage or
// a crash. It retries until it succeeds, and reports each interrupted service as a failure until then.
import { toStackResources } from '#shared/access/stackScope.ts'
import type { Caller } from '#shared/contract/index.ts'
import { isLive } from '#shared/model/connection.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Log } from '#core/deps.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { Host } from '#core/hosts/host.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { readService, replicasOf } from '#core/state/read/rawService.ts'
import { isStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { removeScratch, unpauseCommand, unpauseContainer } from '#core/containers/scratchContainers.ts'
import type { Failure, WorkCheck } from '../alerts/index.ts'
import type { Operations } from './operations.ts'
import type { PauseStore, StoredPause } from './pauseStore.ts'
import type { ReplicaChangeStore, StoredReplicaChange } from './replicaChangeStore.ts'

export const RESUME_INTERVAL_MS = 2000
/** A restart or a short network gap must not raise an alert. */
const REPORT_AFTER_MS = 120_000
const REQUEST_TIMEOUT_MS = 60_000
const MAX_OUTAGE_DELAY_MS = 15_000
/** Each refused attempt adds an entry to the audit log. */
const MAX_REFUSAL_DELAY_MS = 5 * 60_000

export interface ResumeDeps {
  readonly replicas: ReplicaChangeStore
  readonly pauses: PauseStore
  readonly clusters: Pick<Clusters, 'snapshot' | 'engine'>
  readonly nodeHost: (connectionId: string, nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly operations: Pick<Operations, 'run' | 'hasScaled'>
  readonly isSettling: () => boolean
  readonly log: Log
  readonly caller: Caller
  readonly signal: AbortSignal
}

interface Change {
  readonly key: string
  readonly connectionId: string
  /** The service that was scaled, or the node of the paused containers. */
  readonly objectId: string
  /** No operation will revert the change. */
  readonly isAbandoned: boolean
  /** Null if the change does not interrupt the service. */
  readonly failure: Failure | null
  readonly revert: (signal: AbortSignal) => Promise<'ok' | 'removed'>
}

interface Progress {
  readonly change: Change
  /** Like `waitMs`, this adds up polls, so that sleep does not count. */
  stuckMs: number
  waitMs: number
  attempts: number
  running: Promise<void> | null
  isListed: boolean
}

export function createServiceResumer(deps: ResumeDeps) {
  const { replicas, pauses, clusters, operations } = deps
  const tracked = new Map<string, Progress>()

  function fromReplicaChange(change: StoredReplicaChange): Change {
    const { connectionId, id, from, to, owner } = change
    const revert: Change['revert'] = async (signal) => {
      // After an outage, the cached state may be older than the change.
      const service = await orNull(readService(await clusters.engine(connectionId, signal), id, signal))
      if (operations.hasScaled(connectionId, id)) return 'ok'
      const isWanted = service !== null && !isStoppedSpec(service.Spec)
      if (isWanted && replicasOf(service.Spec) === to) {
        const action = {
          kind: 'service.scale',
          service: id,
          replicas: from,
          from: to,
          stackFile: false,
        } as const
        await operations.run(connectionId, action, deps.caller)
      }
      if (!operations.hasScaled(connectionId, id)) replicas.remove(connectionId, id)
      return isWanted ? 'ok' : 'removed'
    }
    return {
      key: `${connectionId} ${id}`,
      connectionId,
      objectId: id,
      isAbandoned: owner === 'self' ? !operations.hasScaled(connectionId, id) : owner === 'exited',
      failure: to === 0 ? describeStop(change) : null,
      revert,
    }
  }

  function fromPause(pause: StoredPause & Pick<Change, 'isAbandoned'>): Change {
    const { connectionId, nodeId, helperId, containers, isAbandoned } = pause
    const revert: Change['revert'] = async (signal) => {
      if (readState(connectionId)?.nodes.has(nodeId) === false) {
        pauses.remove(helperId)
        return 'removed'
      }
      const host = await deps.nodeHost(connectionId, nodeId, signal)
      for (const { id } of containers) await unpauseContainer(await host.engine(signal), id, signal)
      pauses.remove(helperId)
      await removeScratch(host, helperId)
      return 'ok'
    }
    const failure = describePause(pause)
    return { key: helperId, connectionId, objectId: nodeId, isAbandoned, failure, revert }
  }

  function readState(connectionId: string) {
    const state = clusters.snapshot(connectionId)
    return isLive(state) ? state : null
  }

  const listChanges = (): Change[] => [
    ...replicas.list().map(fromReplicaChange),
    ...pauses.list().map(fromPause),
  ]

  function track(change: Change): Progress {
    const known = tracked.get(change.key)
    if (known?.isListed === true) return known
    const progress = { change, stuckMs: 0, waitMs: 0, attempts: 0, running: null, isListed: true }
    tracked.set(change.key, progress)
    return progress
  }

  function revertOnce(change: Change): Promise<void> {
    const progress = track(change)
    const attempt = async (): Promise<void> => {
      const signal = withTimeout(deps.signal, REQUEST_TIMEOUT_MS)
      try {
        if ((await change.revert(signal)) === 'removed') tracked.delete(change.key)
      } catch (error) {
        const maxMs = signal.aborted || isTransientError(error) ? MAX_OUTAGE_DELAY_MS : MAX_REFUSAL_DELAY_MS
        progress.waitMs = Math.min(RESUME_INTERVAL_MS * 2 ** progress.attempts++, maxMs)
        if (progress.attempts === 1 && !deps.signal.aborted)
          deps.log('warn', 'A temporary change could not be reverted yet', { error: errorMessage(error) })
        throw error
      }
    }
    return (progress.running ??= attempt().finally(() => (progress.running = null)))
  }

  for (const change of listChanges()) track(change)

  return {
    poll: (): void => {
      const changes = listChanges()
      for (const [key, progress] of tracked) progress.isListed &&= changes.some((each) => each.key === key)
      for (const change of changes) {
        const { connectionId, isAbandoned, key } = change
        if (!isAbandoned && readState(connectionId) !== null) {
          const progress = tracked.get(key)
          if (progress !== undefined) progress.stuckMs = 0
          continue
        }
        const progress = track(change)
        progress.stuckMs = deps.isSettling() ? 0 : progress.stuckMs + RESUME_INTERVAL_MS
        progress.waitMs -= RESUME_INTERVAL_MS
        const isDisconnected = (clusters.snapshot(connectionId)?.link.state ?? 'idle') === 'idle'
        if (isAbandoned && !isDisconnected && progress.waitMs <= 0) revertOnce(change).catch(() => {})
      }
    },
    resumeNow: async (connectionId: string, objectIds: readonly string[]): Promise<void> => {
      const changes = listChanges().filter(
        (each) => each.isAbandoned && each.connectionId === connectionId && objectIds.includes(each.objectId),
      )
      await Promise.all(changes.map(revertOnce))
    },
    checks: (connectionId: string): WorkCheck[] =>
      [...tracked.values()].flatMap(({ change, stuckMs, isListed }): WorkCheck | [] => {
        const { failure } = change
        if (failure === null || change.connectionId !== connectionId) return []
        if (isListed && stuckMs >= REPORT_AFTER_MS) return failure
        return { about: failure.about, state: isListed ? 'unknown' : 'ok' }
      }),
  }
}

const describeStop = ({ id, name, from }: StoredReplicaChange): Failure => ({
  about: `stopped ${id}`,
  what: 'automation',
  target: name,
  text: `${name} was left stopped`,
  because: `Swarmdeck stopped it temporarily, and keeps trying to start it. To start it now, run “${shellLine(['docker', 'service', 'scale', `${name}=${from}`])}” on a manager.`,
  remedy: 'Check the connection to the cluster, and look for refused attempts in the audit log.',
  concerns: toStackResources('service', name),
})

function describePause({ helperId, nodeId, hostname, containers }: StoredPause): Failure {
  const names = [...new Set(containers.map(({ name }) => name))]
  return {
    about: `paused ${helperId} ${nodeId}`,
    what: 'automation',
    target: names[0] ?? hostname,
    text: `${formatList(names, 3)} ${names.length === 1 ? 'was' : 'were'} left paused`,
    because: `A backup could not end its pause, and Swarmdeck keeps trying. To end it now, run “${unpauseCommand(containers)}” on ${hostname}.`,
    remedy: `Check the connection to ${hostname}.`,
    concerns: toStackResources('service', ...names),
  }
}
