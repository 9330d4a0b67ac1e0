// Polls an accepted action once a second until it finishes, and waits out lost connections.
import { AppError, assertNever, type ErrorCode } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import type { Follow } from './accepted.ts'
import { CONNECTION_TIMEOUT_MS, STALL_TIMEOUT_MS, stallError, unreachableError } from './deadlines.ts'
import { followCaRotation } from './followCaRotation.ts'
import { followDrain } from './followDrain.ts'
import { followRemoval } from './followRemoval.ts'
import { followRole } from './followRole.ts'
import { followService } from './followService.ts'
import { StallTimer, type Follower, type Nodes, type Sighting } from './sighting.ts'
import { pause } from '../../../shared/util/pause.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'

export interface Surroundings {
  /** Rejects with the connection error while disconnected. */
  engine(signal: AbortSignal): Promise<Engine>
  nodes(): Nodes
}

const everyMs = 1000

/** Changes that Docker carries out and Swarmdeck only polls. */
export type Followed = Exclude<Follow, { kind: 'nothing' | 'steps' }>

/** Yields a status per poll until the state is no longer `running`. If `signal` aborts, there is no final status. */
export async function* follow(
  what: Followed,
  name: string,
  surroundings: Surroundings,
  signal: AbortSignal,
): AsyncGenerator<Sighting> {
  yield* followBy(followerOf(what, name), surroundings, signal)
}

/** Like `follow`, with a custom follower. Errors: `timeout` if it makes no progress or the cluster stays unreachable. */
export async function* followBy(
  follower: Follower,
  surroundings: Surroundings,
  signal: AbortSignal,
): AsyncGenerator<Sighting> {
  const stall = new StallTimer()
  let awaySince: number | null = null
  let last: Sighting | null = null
  while (!signal.aborted) {
    let sighting: Sighting
    try {
      const engine = await surroundings.engine(signal)
      sighting = await follower.look(engine, surroundings.nodes(), signal)
    } catch (error) {
      if (signal.aborted) return
      const because = errorMessage(error)
      if (!passes(error)) throw error
      follower.resume()
      stall.skipTo(Date.now())
      const detail = `Waiting for the cluster: ${because}`
      const log = awaySince === null ? [detail] : []
      awaySince ??= Date.now()
      if (Date.now() - awaySince >= CONNECTION_TIMEOUT_MS)
        throw unreachableError(CONNECTION_TIMEOUT_MS, because, last?.detail)
      yield { state: 'running', progress: last?.progress ?? null, detail, log, isAway: true }
      await pause(everyMs, signal)
      continue
    }
    yield awaySince === null ? sighting : { ...sighting, log: ['Connection restored', ...sighting.log] }
    if (sighting.state !== 'running') return
    awaySince = null
    last = sighting
    const { progress, detail, timeoutMs = STALL_TIMEOUT_MS } = sighting
    // A new timeout starts a new wait, as when a job ends during a drain.
    if (stall.check(`${progress?.done}/${timeoutMs}`, Date.now()) >= timeoutMs)
      throw stallError(timeoutMs, detail)
    await pause(everyMs, signal)
  }
}

/** These clear up automatically or when the user reconnects. The change continues in the cluster meanwhile. */
const passing: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'connection.notConnected',
  'link.lost',
  'timeout',
])
/** Swarm errors that mean a rejection, not an outage. */
const lasting: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'swarm.already',
  'swarm.quorumAtRisk',
  'swarm.lastManager',
  'swarm.tokenRefused',
  'swarm.unlockKeyWrong',
])
/** Whether a retry may succeed: the connection is down, or the swarm is temporarily unavailable. */
export const passes = (error: unknown): boolean =>
  error instanceof AppError &&
  !lasting.has(error.code) &&
  (error.retryable || passing.has(error.code) || /^(?:ssh|docker|tls|swarm)\./.test(error.code))

function followerOf(what: Followed, name: string): Follower {
  switch (what.kind) {
    case 'serviceConverges':
      return followService(what.serviceId, what.rollback)
    case 'jobEnds':
      return followService(what.serviceId, false, { asJob: true })
    case 'tasksGone':
      return followRemoval(what.serviceId, name)
    case 'nodeDrains':
      return followDrain(what.nodeId)
    case 'roleSettles':
      return followRole(what.nodeId, what.role, what.connected)
    case 'caRotates':
      return followCaRotation(what.round, what.issuerBefore)
    default:
      return assertNever(what)
  }
}
