// Runs a deploy or removal while it holds the stack's lock. If another one holds the lock, the operation waits first.
import type { Action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { BuildLine } from '#shared/model/apps/app.ts'
import { asNotStarted } from '#shared/state/deployTurn.ts'
import type { AcceptedAction, StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { createDeployLog } from '../revisions/deployLog.ts'
import type { StackLock } from '../sharedHistory/sharedHistory.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { describeAuthor } from './recordDeploy.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

const POLL_INTERVAL_MS = 1_500
const MAX_WAIT_MINUTES = 60

export type AcceptedDeploy = AcceptedAction & {
  readonly kind: 'started'
  readonly follow: { readonly kind: 'steps' }
  readonly isStuck?: (state: ClusterState) => boolean
  readonly saveLog?: (lines: readonly BuildLine[]) => void
}

/** Steps that must run before the deploy can start, such as builds. They run without the lock. */
export interface Preparation {
  readonly kind: 'preparation'
  readonly steps: readonly Step[]
  /** The ID of the stack's newest revision before the steps. */
  readonly revision: string | undefined
}

export interface Turn {
  /** On this computer's clock. */
  readonly requestedAtMs: number
  /** True if the stack may have changed since the deploy was requested. */
  readonly hasWaited: boolean
  /** Set once its steps have run. */
  readonly preparation: Preparation | undefined
}

type Phase = { readonly kind: 'queued'; readonly holder: string } | Preparation | AcceptedDeploy

interface TurnRequest {
  readonly stack: string
  readonly action: Action
  /** If it is already known, it runs before the lock is requested. */
  readonly preparation?: Preparation | undefined
}

/** @param start plans and starts the deploy. It is called once the lock is held, and again after a preparation. */
export async function deployInTurn(
  { stack, action, preparation: known }: TurnRequest,
  { engine, tools, signal }: ActionContext<StackActionTools>,
  start: (engine: Engine, signal: AbortSignal, turn: Turn) => Promise<AcceptedDeploy | Preparation>,
): Promise<AcceptedAction> {
  const requested = action.kind === 'stack.deploy' ? action.requested : undefined
  const requestedAtMs = requested === undefined ? Date.now() : Date.parse(requested.at)
  const lock = tools.stacks.history.createLock(tools.connection.id, stack, describeAuthor(tools.caller))
  // After an error, the cluster is read again, and the next reader waits for that or fails.
  const refreshState = (each: AbortSignal) => tools.clusterState(each).catch(() => {})
  const takeTurn = async (current: Engine, each: AbortSignal, after?: Phase): Promise<Phase> => {
    let next: Phase | undefined
    // The checks share one state. It is read under the lock, while the stack is planned.
    const stopSharing = tools.shareState?.()
    if (stopSharing) void refreshState(each)
    try {
      const preparation = after?.kind === 'preparation' ? after : undefined
      return (next = await start(current, each, {
        requestedAtMs,
        hasWaited: after !== undefined,
        preparation,
      }))
    } finally {
      stopSharing?.()
      // A long build must not hold back a rollback.
      if (next?.kind !== 'started') await lock.release()
    }
  }
  const tryTurn = async (): Promise<Phase> => {
    const holder = await lock.tryAcquire(signal)
    return holder === null ? takeTurn(engine, signal) : { kind: 'queued', holder }
  }
  let phase: Phase = known ?? (await tryTurn())
  const getDeploy = () => (phase.kind === 'started' ? phase : undefined)
  const listWarnings = () => [...(getDeploy()?.warnings ?? []), ...lock.listWarnings()]
  const planStep: Step = {
    title: 'Plan again',
    facts: { isReplan: true },
    async *run(steps, stop) {
      phase = await takeTurn(await steps.engine(stop), stop, phase)
      yield { detail: '' }
      return { state: 'done', detail: listWarnings().join(' '), facts: { warnings: listWarnings() } }
    },
  }
  // Keep a step pending. Otherwise, `deploy --detach` would assume that Docker has accepted every change.
  const title = `${action.kind === 'stack.remove' ? 'Remove' : 'Deploy'} ${stack}`
  const upcoming = { title, state: 'waiting', detail: '' } as const
  const notStarted = { title, state: 'skipped', detail: 'Not started' } as const
  const log = createDeployLog()

  async function* run(steps: StepTools, stop: AbortSignal): AsyncGenerator<StepStatus> {
    let waited: StepStatus['steps'] = []
    while (phase.kind !== 'started') {
      const [earlier, pending] = [
        waited,
        [...listStepsBeforeTurn(phase, lock, stack, refreshState), planStep],
      ]
      const summary = { done: () => 'Started', describeState: () => 'Nothing was applied' }
      try {
        for await (const status of runSteps(pending, summary, steps, stop)) {
          waited = [...earlier, ...status.steps]
          if (status.state === 'converged') break
          log.add(status.log)
          const hasEnded = status.state !== 'running' || waited.some(({ state }) => state === 'failed')
          const last = hasEnded ? notStarted : upcoming
          yield { ...status, steps: [...waited, last], undo: getDeploy()?.undo ?? null }
          if (status.state !== 'running') return
        }
      } catch (error) {
        throw error instanceof AppError ? asNotStarted(error) : error
      }
    }
    for await (const status of followDeploy(phase, lock, steps, stop)) {
      log.add(status.log)
      yield { ...status, steps: [...waited, ...status.steps] }
    }
  }

  return {
    ...(getDeploy() ?? { target: { kind: 'stack', id: null, name: stack }, undo: null, action }),
    warnings: listWarnings(),
    follow: { kind: 'steps', run },
    version: () => getDeploy()?.version?.(),
    onEnd: (state, detail) => {
      try {
        getDeploy()?.onEnd?.(state, detail)
        getDeploy()?.saveLog?.(log.read())
      } finally {
        void lock.release()
      }
    },
  }
}

function listStepsBeforeTurn(
  phase: Exclude<Phase, AcceptedDeploy>,
  lock: StackLock,
  stack: string,
  refreshState: (signal: AbortSignal) => Promise<unknown>,
): Step[] {
  if (phase.kind === 'queued') return [createWaitStep(lock, stack, phase.holder)]
  const steps = phase.steps.map((step, index) => ({ id: String(index), ...step }))
  const wait = createWaitStep(lock, stack, 'other deploys')
  const run: Step['run'] = async function* (tools, stop) {
    // The next plan takes the cached state, which must have the labels that the steps gave the nodes.
    const refreshing = refreshState(stop)
    const result = yield* wait.run(tools, stop)
    await refreshing
    return result
  }
  return [...steps, { ...wait, run, needs: steps.map(({ id }) => id) }]
}

async function* followDeploy(deploy: AcceptedDeploy, lock: StackLock, steps: StepTools, stop: AbortSignal) {
  let isSent = false
  const finished = new AbortController()
  // A deploy whose tasks cannot start must not hold back the deploy that fixes them.
  const releaseWhenStuck = async (): Promise<void> => {
    for await (const _ of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal: finished.signal }))
      if (isSent && deploy.isStuck?.(steps.state())) return lock.release()
  }
  // This fails only if the connection is removed, which also stops the deploy.
  releaseWhenStuck().catch(() => {})
  try {
    for await (const status of deploy.follow.run(withLockCheck(steps, lock), stop)) {
      isSent = status.steps.every(
        ({ state, accepted }) => accepted || !['waiting', 'running'].includes(state),
      )
      yield status
    }
  } finally {
    finished.abort()
  }
}

const createWaitStep = (lock: StackLock, stack: string, firstHolder: string): Step => ({
  title: `Wait for ${firstHolder}`,
  async *run(steps, stop) {
    for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal: stop })) {
      const holder = yield* retryRequest(steps, stop, (_, signal) => lock.tryAcquire(signal))
      if (holder === null) break
      if (holder.value === null) return { state: 'done', detail: '' }
      if (attempt.elapsedMs() > MAX_WAIT_MINUTES * 60_000)
        throw new AppError(
          'timeout',
          `${holder.value} is still deploying ${stack} after ${MAX_WAIT_MINUTES} minutes.`,
          {
            hint: 'Deploy again when that deploy has finished or was stopped.',
          },
        )
      yield { detail: `Waiting for ${holder.value} to finish deploying ${stack}` }
    }
    return { state: 'stopped' }
  },
})

/** Refuses each change once the lock is lost, so that the changes of two deploys do not mix. */
const withLockCheck = (steps: StepTools, lock: StackLock): StepTools => ({
  ...steps,
  engine: async (signal) => {
    const engine = await steps.engine(signal)
    return {
      ...engine,
      intercept: async (request, each) => {
        const checked = (await engine.intercept?.(request, each)) ?? request
        await lock.assertHeld()
        return checked
      },
    }
  },
})
