// Follows an accepted action with one look a second until it has ended, across losses of the link.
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
  /** An engine that answers; rejects with the link's error while there is none. */
  engine(signal: AbortSignal): Promise<Engine>
  nodes(): Nodes
}

const everyMs = 1000

/** What the engine does by itself and is looked at from here. */
export type Followed = Exclude<Follow, { kind: 'nothing' | 'steps' }>

/** Yields each sighting; the last one has another state than `running`. Ends early, without one, when `signal` aborts. */
export async function* follow(
  what: Followed,
  name: string,
  surroundings: Surroundings,
  signal: AbortSignal,
): AsyncGenerator<Sighting> {
  yield* followBy(followerOf(what, name), surroundings, signal)
}

/** The same with any follower. Errors: `timeout` if it makes no progress or the cluster stays unreachable. */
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
    yield awaySince === null ? sighting : { ...sighting, log: ['The link is back', ...sighting.log] }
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

/** What ends by itself or by the user's hand: the operation goes on in the cluster meanwhile. */
const passing: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'connection.notConnected',
  'link.lost',
  'timeout',
])
/** What the swarm decided, not what keeps it from deciding. */
const lasting: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'swarm.already',
  'swarm.quorumAtRisk',
  'swarm.lastManager',
  'swarm.tokenRefused',
  'swarm.unlockKeyWrong',
])
/** Whether waiting may help: the link is away, or the swarm cannot answer for now. */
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
