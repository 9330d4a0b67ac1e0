// Runs a deploy or removal while it holds the stack's lock. If another one holds the lock, the operation waits first.
import type { Action } from '../../../../shared/actions/index.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { AcceptedAction, StepStatus, StepTools } from '../../../core/actions/acceptedAction.ts'
import { retryRequest } from '../../../core/actions/retryRequest.ts'
import { runSteps, type Step } from '../../../core/actions/steps.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { pollAttempts } from '../../../core/jobs/waitUntil.ts'
import type { StackLock } from '../sharedHistory/sharedHistory.ts'
import type { StackActionTools } from '../stackActionTools.ts'
import { describeAuthor } from './recordDeploy.ts'
import type { ActionContext } from '../../../core/actions/defineAction.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'

const POLL_INTERVAL_MS = 1_500
const MAX_WAIT_MINUTES = 60

export type AcceptedDeploy = AcceptedAction & {
  readonly follow: { readonly kind: 'steps' }
  readonly isStuck?: (state: ClusterState) => boolean
}

/** Steps that must run before the deploy can start, such as builds. They run without the lock. */
export interface Preparation {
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

/** @param start plans and starts the deploy. It is called once the lock is held, and again after a preparation. */
export async function deployInTurn(
  { stack, action }: { readonly stack: string; readonly action: Action },
  { engine, tools, signal }: ActionContext<StackActionTools>,
  start: (engine: Engine, signal: AbortSignal, turn: Turn) => Promise<AcceptedDeploy | Preparation>,
): Promise<AcceptedAction> {
  const requested = action.kind === 'stack.deploy' ? action.requested : undefined
  const requestedAtMs = requested === undefined ? Date.now() : Date.parse(requested.at)
  const lock = tools.stacks.history.createLock(tools.connection.id, stack, describeAuthor(tools.caller))
  const holder = await lock.tryAcquire(signal)
  let deploy: AcceptedDeploy | undefined
  /** The steps to run before the next call of `start`. */
  let before = holder === null ? [] : [createWaitStep(lock, stack, holder)]
  let preparation: Preparation | undefined
  const tryStart = async (current: Engine, each: AbortSignal, hasWaited: boolean): Promise<void> => {
    const started = await start(current, each, { requestedAtMs, hasWaited, preparation })
    if (!('steps' in started)) return void (deploy = started)
    // A long build must not hold back a rollback.
    await lock.release()
    const needs = started.steps.map((step, index) => step.id ?? String(index))
    before = [
      ...started.steps.map((step, index) => ({ id: String(index), ...step })),
      { ...createWaitStep(lock, stack, 'other deploys'), needs },
    ]
    preparation = started
  }
  try {
    if (holder === null) await tryStart(engine, signal, false)
  } catch (error) {
    await lock.release()
    throw error
  }
  async function* run(steps: StepTools, stop: AbortSignal): AsyncGenerator<StepStatus> {
    let waited: StepStatus['steps'] = []
    while (before.length > 0) {
      const [earlier, pending] = [waited, before]
      before = []
      const planStep: Step = {
        title: 'Plan again',
        facts: { isReplan: true },
        async *run(stepTools, each) {
          await tryStart(await stepTools.engine(each), each, true)
          yield { detail: '' }
          return { state: 'done', detail: [...(deploy?.warnings ?? []), ...lock.listWarnings()].join(' ') }
        },
      }
      const summary = { done: () => 'Started', describeState: () => 'Nothing was applied' }
      try {
        for await (const status of runSteps([...pending, planStep], summary, steps, stop)) {
          waited = [...earlier, ...status.steps]
          // While all listed steps are done, `deploy --detach` would assume that Docker has every change.
          const shown = [
            ...waited,
            {
              title: `${action.kind === 'stack.remove' ? 'Remove' : 'Deploy'} ${stack}`,
              state: 'waiting',
              detail: '',
            } as const,
          ]
          if (status.state === 'converged') break
          yield { ...status, steps: shown, ...(deploy && { undo: deploy.undo }) }
          if (status.state !== 'running') return
        }
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        throw AppError.fromData({ ...error.toData(), details: { ...error.details, notStarted: true } })
      }
    }
    let isSent = false
    const finished = new AbortController()
    // A deploy whose tasks cannot start must not hold back the deploy that fixes them.
    const releaseWhenStuck = async (): Promise<void> => {
      for await (const _ of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal: finished.signal }))
        if (isSent && deploy?.isStuck?.(steps.state())) return lock.release()
    }
    // This fails only if the connection is removed, which also stops the deploy.
    releaseWhenStuck().catch(() => {})
    try {
      for await (const status of deploy?.follow.run(withLockCheck(steps, lock), stop) ?? []) {
        isSent = status.steps.every(
          ({ state, accepted }) => accepted || !['waiting', 'running'].includes(state),
        )
        yield { ...status, steps: [...waited, ...status.steps] }
      }
    } finally {
      finished.abort()
    }
  }

  return {
    ...(deploy ?? { target: { kind: 'stack', id: null, name: stack }, undo: null, action }),
    warnings: [...(deploy?.warnings ?? []), ...lock.listWarnings()],
    follow: { kind: 'steps', run },
    version: () => deploy?.version?.(),
    onEnd: (state, detail) => {
      try {
        deploy?.onEnd?.(state, detail)
      } finally {
        void lock.release()
      }
    },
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
