// Because of Docker bugs, an unlocked manager can lack overlay networking, or stay listed as down. This step
// restarts Docker, up to `MAX_DOCKER_RESTARTS` times, until the manager can run tasks.
import { AppError } from '#shared/errors.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import type { Engine } from '#core/docker/engine.ts'
import { DockerRestartJob } from '#core/dockerRestart/dockerRestartJob.ts'
import type { RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { retryTransient } from '#core/dockerRestart/retryTransient.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { lacksOverlays, MAX_DOCKER_RESTARTS, overlaysHint } from '#core/state/overlayCheck.ts'
import { readUnlockKey } from '../keys/unlockKey.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { StepProgress, Step } from '#core/actions/steps.ts'
import { createRejoinCheck, waitForMembership, isActiveManager } from '../engine/restartChecks.ts'
import { restart } from '../engine/restartEngine.ts'
import { createRestartPins } from '../engine/restartPins.ts'
import type { PinJournal } from '#core/actions/actionTools.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { getNode } from '#core/state/read/nodes.ts'

interface OverlayRepairOptions {
  readonly name: string
  readonly journal: PinJournal | undefined
  readonly host: (signal: AbortSignal) => Promise<Host>
  /**
   * Returns the node's details if an earlier step stopped Docker. Otherwise returns null, and the repair is
   * skipped.
   */
  readonly stopped: () => RaftNodeInfo | null
  /** Whether the swarm can tolerate another restart of this manager. */
  readonly mayStop: (tools: StepTools, signal: AbortSignal) => Promise<boolean>
}

const REJOIN_TIMEOUT_MS = 3 * 60_000
const RESTART_TIMEOUT_MS = 10 * 60_000
/**
 * Allows for two attempts to reach the leader, which Docker makes up to eight seconds apart. The limit is a
 * number of checks, one per second, so that the time of a leader election does not count.
 */
const MAX_READY_CHECKS = 20
const ELECTION_TIMEOUT_MS = 90_000
const STAYS_DOWN = 'is still listed as down'
/** If a manager is still down after this many restarts, the cause is probably not Docker's bug. */
const MAX_RESTARTS_IF_DOWN = 2

/** Returns why an unlocked manager needs another restart, or null. Throws if its status stays unknown. */
export async function findUnlockFault(engine: Engine, signal: AbortSignal): Promise<string | null> {
  if (await lacksOverlays(engine, signal)) return 'cannot create overlay networks'
  // Docker bug: if a restarted node reconnects just as the leader's heartbeat timeout for it expires, the
  // swarm lists the node as down until it reconnects again.
  const staysDown = await waitUntil({
    read: () => isListedAsDown(engine, signal),
    isDone: (isDown) => !isDown,
    intervalMs: 1000,
    maxAttempts: MAX_READY_CHECKS,
    signal,
  })
  return staysDown ? STAYS_DOWN : null
}

async function isListedAsDown(engine: Engine, signal: AbortSignal): Promise<boolean> {
  const isDown = await waitUntil({
    read: async () => {
      const membership = await readMembership(engine, signal)
      if (!isActiveManager(membership) || membership.nodeId === null) return false
      // The request can fail during a leader election, or while another manager restarts.
      const node = await getNode(engine, membership.nodeId, signal).catch(() => null)
      return node === null ? null : node.state === 'down'
    },
    isDone: (value) => value !== null,
    intervalMs: 1000,
    timeoutMs: ELECTION_TIMEOUT_MS,
    signal,
  })
  if (isDown !== null) return isDown
  throw new AppError('engine.failed', 'The manager is unlocked, but Docker did not report its status.', {
    hint: 'Run “docker node ls” on a manager, and check that the node is ready.',
  })
}

/**
 * Creates the repair step. The returned `pendingMessage` function returns a warning if Docker may still be
 * stopped.
 */
export function createOverlayRepair({ name, host, journal, stopped, mayStop }: OverlayRepairOptions): {
  readonly step: Step
  readonly pendingMessage: () => string | null
  readonly leftovers: () => string[]
} {
  const engine = async (signal: AbortSignal) => (await host(signal)).engine(signal)
  const pins = createRestartPins(engine, journal)
  const job = new DockerRestartJob(name, async (signal) => (await host(signal)).shell(signal), pins.add)
  const step: Step = {
    title: `Check overlay networking on ${name}`,
    always: true,
    async *run(tools, signal) {
      const machine = stopped()
      if (machine === null) return { state: 'skipped', detail: 'Docker was not stopped' }
      for (let restartCount = 0, downCount = 0; ; restartCount += 1) {
        const fault = yield* retryTransient(async (each) => findUnlockFault(await engine(each), each), {
          signal,
          limitMs: REJOIN_TIMEOUT_MS,
        })
        if (fault === null) return { state: 'done', detail: 'Working' }
        const problem = `${name} is unlocked, but ${fault}`
        if (fault === STAYS_DOWN) downCount += 1
        const isAtLimit = restartCount === MAX_DOCKER_RESTARTS || downCount > MAX_RESTARTS_IF_DOWN
        if (isAtLimit || signal.aborted || !(await mayStop(tools, signal))) {
          const error = new AppError('engine.failed', `${problem}.`, { hint: overlaysHint })
          return { state: 'failed', detail: problem, error }
        }
        const detail = `${problem}; restarting Docker`
        yield { detail, log: [detail] }
        yield* restartAndUnlock(machine)
      }
    },
  }
  return {
    step: pins.releaseAfter(step),
    pendingMessage: () => job.pendingMessage,
    leftovers: () => job.leftovers,
  }

  /** Ignores the user's stop signal, because stopping midway would leave the node locked. */
  async function* restartAndUnlock(machine: RaftNodeInfo): AsyncGenerator<StepProgress> {
    const signal = abortAfter(RESTART_TIMEOUT_MS)
    const docker = await engine(signal)
    // Read the role and the unlock key again, because either may have changed since the first restart.
    const { manager } = await readMembership(docker, signal)
    const key = manager ? await readUnlockKey(docker, signal) : ''
    let failure: unknown = null
    try {
      yield* restart(job, machine, signal)
    } catch (error) {
      failure = error
    }
    try {
      yield* waitForMembership(createRejoinCheck(), {
        engine,
        name,
        key,
        signal,
        timeoutMs: REJOIN_TIMEOUT_MS,
      })
    } catch (error) {
      throw failure ?? error
    }
    if (failure !== null) throw failure
  }
}
