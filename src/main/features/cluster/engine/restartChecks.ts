// Inspects a node before a Docker restart, and waits for it to rejoin afterward.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Shell } from '#core/hosts/host.ts'
import { inspectRaftNode, type RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { retryTransient } from '#core/dockerRestart/retryTransient.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { StepProgress, Outcome } from '#core/actions/steps.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { sendKey } from '../keys/sendKey.ts'
import { pause } from '#shared/util/pause.ts'

const POLL_INTERVAL_MS = 1000

/** How long to retry the inspection. If Docker has just restarted, Swarmdeck needs time to reconnect. */
const INSPECT_RETRY_MS = 20_000

export async function* inspectWithRetry(
  engine: (signal: AbortSignal) => Promise<Engine>,
  shell: (signal: AbortSignal) => Promise<Shell>,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, RaftNodeInfo> {
  return yield* retryTransient(
    async (each) =>
      inspectRaftNode(await shell(each), await readDockerRootDir(await engine(each), each), each),
    { signal, limitMs: INSPECT_RETRY_MS },
  )
}

interface WaitOptions {
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly name: string
  /** The unlock key, used if the manager is locked after the restart. Empty if there is no key. */
  readonly key: string
  readonly signal: AbortSignal
  readonly timeoutMs: number
}

/**
 * Waits until Docker responds and `isReady` accepts the node's swarm state. Unlocks the node if needed.
 * Throws on timeout, or if the unlock key is missing or wrong.
 */
export async function* waitForMembership(
  isReady: (membership: SwarmMembership) => boolean,
  { engine, name, key, signal, timeoutMs }: WaitOptions,
): AsyncGenerator<StepProgress, SwarmMembership> {
  const deadline = Date.now() + timeoutMs
  let wasKeySent = false
  for (;;) {
    const membership = yield* retryTransient(async (each) => readMembership(await engine(each), each), {
      signal,
      limitMs: Math.max(0, deadline - Date.now()),
    })
    if (isReady(membership)) return membership
    if (membership.state === 'locked' && !wasKeySent) {
      if (key === '') {
        throw new AppError('swarm.locked', `${name} has restarted and is waiting for the unlock key.`, {
          hint: 'Unlock the swarm on that node.',
        })
      }
      yield { detail: `${name} is locked; unlocking it`, log: [`Unlocking ${name}`] }
      yield* retryTransient(async (each) => sendKey(await engine(each), key, true, each), {
        signal,
        limitMs: 60_000,
      })
      wasKeySent = true
      continue
    }
    if (Date.now() > deadline) {
      const reason = membership.error === '' ? `its swarm state is “${membership.state}”` : membership.error
      throw new AppError(
        'timeout',
        `Docker is running on ${name}, but the node has not rejoined the swarm: ${reason}.`,
        {
          hint: 'Docker will keep trying automatically. Check the node again later, or see its Docker log for details.',
        },
      )
    }
    yield { detail: membership.error || `The swarm state of ${name} is “${membership.state}”` }
    await pause(POLL_INTERVAL_MS, signal)
    signal.throwIfAborted()
  }
}

/**
 * Waits until the swarm reports the node as ready. A manager can take part in Raft while the swarm lists it as
 * down and gives it no tasks. Throws AppError `timeout` if the node stays down.
 */
export async function* waitForReadyNode(
  tools: StepTools,
  nodeId: string,
  timeoutMs: number,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
    const read = yield* retryRequest(
      tools,
      signal,
      (engine, each) => getNode(engine, nodeId, each),
      timeoutMs,
    )
    if (read === null) break
    const { hostname, state } = read.value
    if (state === 'ready') return { state: 'done', detail: 'Ready' }
    const detail = `The swarm reports ${hostname} as ${state}`
    if (attempt.elapsedMs() > timeoutMs)
      throw new AppError('timeout', `${detail}, so it cannot run tasks.`, {
        hint: `Check the Docker log on ${hostname}, then restart Docker there. With autolock, unlock the node afterward.`,
      })
    yield { detail }
  }
  return { state: 'stopped' }
}

/** True if the node is a manager and its swarm has a leader. */
export const isActiveManager = ({ state, manager, error }: SwarmMembership): boolean =>
  state === 'active' && manager && error === ''

/**
 * A node counts as demoted only after it has reported the worker role for this long. Right after starting, a
 * manager may briefly report that it is a worker.
 */
const ROLE_SETTLE_MS = 10_000

/**
 * Returns a predicate for polling whether the node has rejoined: either as an active manager or, if it was
 * demoted, as a worker for at least `ROLE_SETTLE_MS`.
 */
export function createRejoinCheck(): (membership: SwarmMembership) => boolean {
  let workerSince: number | null = null
  return (membership) => {
    const { state, manager, error } = membership
    workerSince = state === 'active' && !manager && error === '' ? (workerSince ?? Date.now()) : null
    return isActiveManager(membership) || (workerSince !== null && Date.now() - workerSince > ROLE_SETTLE_MS)
  }
}

/**
 * Runs a step. If it throws after the user has stopped the operation, returns `stopped` instead of the error.
 */
export async function* stopOnAbort(
  signal: AbortSignal,
  step: AsyncGenerator<StepProgress, Outcome>,
): AsyncGenerator<StepProgress, Outcome> {
  try {
    return yield* step
  } catch (error) {
    if (signal.aborted) return { state: 'stopped' }
    throw error
  }
}
