// Unlocks the connected manager and, on request, all other managers. They get the key in parallel, because
// none of them finishes starting until a majority is unlocked.
import { AppError } from '#shared/errors.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'
import type { AcceptedAction, StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { runSteps, type Outcome, type Step, type StepProgress } from '#core/actions/steps.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { overlaysHint } from '#core/state/overlayCheck.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import type { ClusterTools } from '../clusterTools.ts'
import { inspectWithRetry, stopOnAbort } from '../engine/restartChecks.ts'
import { tryKeys } from '../keys/sendKey.ts'
import { inferStateFromError } from '../recovery/diagnoseQuorum.ts'
import { createOverlayRepair, findUnlockFault } from '../restore/overlayRepair.ts'
import { sendKeyIfLocked, waitForLeader, type ReachedManager } from './unlockManager.ts'
import { planUnlock, type UnlockAction, type UnlockPlan } from './unlockPlan.ts'
import type { PinJournal } from '#core/actions/actionTools.ts'

const LEADER_TIMEOUT_MS = 30_000
/** Managers that start together can need several elections. */
const ALL_MANAGERS_TIMEOUT_MS = 90_000
/** An unreachable manager must not hold up the result of the key check. */
const KEY_CHECK_TIMEOUT_MS = 15_000
const LEADER_DETAIL = 'Unlocked; the swarm has a leader'
const WAITING_DETAIL = 'Unlocked; waiting for the swarm to elect a leader'

interface Target {
  readonly name: string
  /** Null for the connected manager. */
  readonly nodeId: string | null
  readonly reach: (signal: AbortSignal) => Promise<ReachedManager>
}

/** Throws the errors of `planUnlock`, and AppError `swarm.unlockKeyWrong` if the key is rejected. */
export async function runUnlock(
  action: UnlockAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const plan = await planUnlock(action, tools, signal)
  const connected = await unlockConnected(plan, tools, signal)
  const sending = new AbortController()
  const others = plan.others.map(({ nodeId, hostname: name }): Target => {
    let sent: Promise<ReachedManager> | undefined
    const reach: Target['reach'] = (stop) => {
      stop.addEventListener('abort', () => sending.abort(stop.reason), { once: true })
      return (sent ??= sendKeyIfLocked(name, (each) => tools.nodeHost(nodeId, each), plan, sending.signal))
    }
    return { name, nodeId, reach }
  })
  if (connected === null) await assertKeyFits(others, sending, signal)
  return {
    target: { kind: 'cluster', id: plan.swarmId, name: tools.connection.name },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) =>
        action.allManagers === true || connected === null
          ? unlockAll(
              [...(connected === null ? [] : [connected]), ...others],
              tools.replicaJournal.pins,
              stepTools,
              stopSignal,
            )
          : followConnected(connected, stepTools, stopSignal),
    },
    warnings: [],
    undo: null,
    action,
  }
}

/** Sends the key before the action is accepted, so that the caller learns of a wrong key immediately. */
async function unlockConnected(
  { connected, keys, isSavedKey, others }: UnlockPlan,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<Target | null> {
  if (connected === null) return null
  const { engine, membership } = connected
  const target = { name: membership.name, nodeId: null }
  try {
    const attempt = await tryKeys(engine, keys, isSavedKey, signal)
    return {
      ...target,
      reach: async () => ({ host: (each) => tools.connectedHost(each), engine: async () => engine, attempt }),
    }
  } catch (error) {
    if (others.length === 0 || !(error instanceof AppError) || error.code === 'swarm.unlockKeyWrong')
      throw error
    return { ...target, reach: () => Promise.reject(error) }
  }
}

/** Throws if a manager rejects the key, and none accepts it. */
async function assertKeyFits(targets: readonly Target[], sending: AbortController, signal: AbortSignal) {
  const errors: unknown[] = []
  const accepted = targets.map(async ({ reach }) => {
    const manager = await reach(sending.signal).catch((error: unknown) => void errors.push(error))
    return manager?.attempt ?? Promise.reject(new Error('Not unlocked'))
  })
  const attempt = await waitAtMost(
    Promise.any(accepted).catch(() => {}),
    KEY_CHECK_TIMEOUT_MS,
    signal,
  )
  const wrong = errors.find((error) => error instanceof AppError && error.code === 'swarm.unlockKeyWrong')
  if (signal.aborted || (attempt === undefined && wrong)) sending.abort(wrong ?? signal.reason)
  sending.signal.throwIfAborted()
}

/** Succeeds even if no leader is elected in time, because the caller unlocks the other managers separately. */
function followConnected(
  { name, reach }: Target,
  tools: StepTools,
  signal: AbortSignal,
): AsyncIterable<StepStatus> {
  let result = 'Unlocked, but the swarm has no leader yet; unlock or start the other managers'
  async function* verify(): AsyncGenerator<StepProgress, Outcome> {
    yield { detail: WAITING_DETAIL }
    const manager = { ...(await reach(signal)), engine: (each: AbortSignal) => tools.engine(each) }
    if ((await waitForLeader(manager, LEADER_TIMEOUT_MS, signal)) !== 'noLeader') {
      result = await findUnlockFault(await manager.engine(signal), signal).then(
        (fault) =>
          fault === null ? LEADER_DETAIL : `${LEADER_DETAIL}, but this node ${fault}. ${overlaysHint}`,
        () => `${LEADER_DETAIL}, but this node could not be checked. Run “docker node ls” to see its status.`,
      )
    }
    return { state: 'done', detail: result }
  }
  const step: Step = { title: `Unlock ${name}`, run: () => stopOnAbort(signal, verify()) }
  return runSteps(
    [step],
    { done: () => result, describeState: () => `The key was sent to ${name}` },
    tools,
    signal,
  )
}

function unlockAll(
  targets: readonly Target[],
  journal: PinJournal | undefined,
  tools: StepTools,
  signal: AbortSignal,
): AsyncIterable<StepStatus> {
  const unlocked = new Set<string>()
  const restarts = new Semaphore(1)
  const runs = targets.map((target) => {
    const reached = target.reach(signal)
    const joined = reached.then(async (manager) => ({
      manager,
      role: await waitForLeader(manager, ALL_MANAGERS_TIMEOUT_MS, signal),
    }))
    return { ...target, reached, joined }
  })
  const allJoined = Promise.allSettled(runs.map(({ joined }) => joined))

  /** A manager that Swarmdeck cannot log in to may never have been locked. */
  async function isReportedUp(nodeId: string | null): Promise<boolean> {
    for (const each of await allJoined) {
      if (each.status === 'rejected' || each.value.role !== 'manager') continue
      const nodes = await listNodes(await each.value.manager.engine(signal), signal)
      const node = nodes.find(({ id }) => id === nodeId)
      return node?.state === 'ready' && node.manager?.reachability === 'reachable'
    }
    return false
  }

  async function* follow({
    name,
    nodeId,
    reached,
    joined,
  }: (typeof runs)[number]): AsyncGenerator<StepProgress, Outcome> {
    yield { detail: `Connecting to ${name}` }
    const manager = await reached.catch((error: unknown) => explainFailure(name, error))
    if (manager instanceof AppError) {
      yield { detail: manager.message }
      if (await isReportedUp(nodeId).catch(() => false)) return { state: 'skipped', detail: 'Not locked' }
      throw manager
    }
    if (manager.attempt !== null) yield { detail: WAITING_DETAIL }
    const { role } = await joined
    unlocked.add(name)
    if (role === 'noLeader') {
      const error = new AppError('swarm.noQuorum', `${name} is unlocked, but has not found a leader.`, {
        hint: 'Unlock or start the other managers, and check that they can reach each other on 2377/tcp.',
      })
      return { state: 'failed', detail: 'Unlocked, but the swarm has no leader', error }
    }
    if (manager.attempt === null) return { state: 'skipped', detail: 'Not locked' }
    const fault = role === 'manager' ? await findUnlockFault(await manager.engine(signal), signal) : null
    if (fault !== null) {
      await allJoined
      const release = await restarts.acquire(signal)
      try {
        yield* repairManager(name, fault, manager, journal, tools, signal)
      } finally {
        release()
      }
    }
    return { state: 'done', detail: role === 'manager' ? 'Unlocked' : 'Unlocked; now a worker' }
  }

  const steps = runs.map((each): Step => ({
    title: `Unlock ${each.name}`,
    needs: [],
    run: () => stopOnAbort(signal, follow(each)),
  }))
  const describeState = (): string =>
    unlocked.size === 0
      ? 'No manager is known to be unlocked'
      : `${formatList([...unlocked].toSorted())} ${unlocked.size === 1 ? 'is' : 'are'} unlocked`
  return runSteps(
    steps,
    { done: () => `${describeState()}; the swarm has a leader`, describeState },
    tools,
    signal,
  )
}

async function* repairManager(
  name: string,
  fault: string,
  { host, engine }: ReachedManager,
  journal: PinJournal | undefined,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress> {
  const shell = async (each: AbortSignal) => (await host(each)).shell(each)
  try {
    const machine = yield* inspectWithRetry(engine, shell, signal)
    const { step } = createOverlayRepair({
      name,
      host,
      journal,
      stopped: () => machine,
      mayStop: async () => true,
    })
    const outcome = yield* step.run(tools, signal)
    if (outcome.state === 'failed') throw outcome.error
  } catch (cause) {
    throw new AppError('engine.failed', `${name} ${fault}, and could not be repaired.`, {
      hint: `${overlaysHint} The repair ended with: ${toAppError(cause, 'Docker').message}`,
      cause,
    })
  }
}

/** Puts the remedy in the message, because a step shows no hint. */
function explainFailure(name: string, cause: unknown): AppError {
  const error = toAppError(cause, `Unlocking ${name}`)
  const { state } = inferStateFromError(error)
  const message =
    state === 'unreachable'
      ? `${name} is not responding. Power it on or fix its network, then unlock again.`
      : state === 'engineDown'
        ? `Docker is not running on ${name}. Start Docker, then unlock again.`
        : `${name} could not be unlocked. ${error.message} ${error.hint}`
  return new AppError(error.code, message, {
    hint: `You can also run “docker swarm unlock” on ${name}.`,
    cause,
  })
}
