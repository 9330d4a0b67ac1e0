// Runs one install, update or uninstall at a time, and reports its steps. These tasks are not operations, because they
// belong to no cluster.
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { HostTaskResult } from '#shared/state/alwaysOn.ts'
import type { OperationStep } from '#shared/state/operation.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { runSteps, type Step, type StepsSummary } from '#core/actions/steps.ts'
import { withProgress, type ReportProgress } from '#core/actions/withProgress.ts'
import type { Core } from '#core/core.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

export interface HostTask {
  readonly steps: readonly Step[]
  readonly summary: StepsSummary
  /** Called when the task has ended, whatever its result. */
  readonly close: () => Promise<void>
}

const KINDS = {
  install: 'Installing the always-on host',
  update: 'Updating the always-on host',
  uninstall: 'Uninstalling the always-on host',
}

const withoutCluster = (): never => {
  throw new AppError('internal', 'This step belongs to no cluster.')
}
const noTools: StepTools = { engine: withoutCluster, state: withoutCluster }

/** `run` may return a detail for the finished step. */
export const taskStep = (
  title: string,
  run: (signal: AbortSignal, report: ReportProgress) => Promise<string | void>,
): Step => ({
  title,
  async *run(_, signal) {
    try {
      return { state: 'done', detail: (yield* withProgress((report) => run(signal, report))) ?? '' }
    } catch (error) {
      const isStop = error === signal.reason || (error instanceof AppError && error.code === 'cancelled')
      if (signal.aborted && isStop) return { state: 'stopped' }
      throw error
    }
  },
})

export class HostTasks {
  readonly #core: Pick<Core, 'work' | 'store'>
  readonly #listeners = new Set<() => void>()
  #steps: readonly OperationStep[] = []
  #stop: AbortController | null = null

  constructor(core: Pick<Core, 'work' | 'store'>) {
    this.#core = core
  }

  get isRunning(): boolean {
    return this.#stop !== null
  }

  /** The caller must check that no other task is running. */
  async run(
    kind: keyof typeof KINDS,
    target: string,
    caller: Caller,
    task: HostTask,
  ): Promise<HostTaskResult> {
    const { work, store } = this.#core
    const auditId = addAuditEntry(store.audit, caller, null, {
      what: `alwaysOn.${kind}`,
      target,
      text: `${kind} the always-on host`,
      outcome: 'running',
    })
    this.#stop = new AbortController()
    const signal = AbortSignal.any([this.#stop.signal, work.signal])
    const finish = work.start({ title: KINDS[kind], clusterName: null })
    try {
      let result: HostTaskResult = { isComplete: false, detail: '' }
      for await (const { steps, state, detail } of runSteps(task.steps, task.summary, noTools, signal)) {
        this.#steps = steps
        result = { isComplete: state === 'converged', detail }
        for (const listener of this.#listeners) listener()
      }
      store.audit.settle(auditId, result.isComplete ? 'converged' : 'stopped', result.detail)
      return result
    } catch (error) {
      store.audit.settle(auditId, 'failed', errorMessage(error))
      throw error
    } finally {
      await task.close().finally(() => {
        this.#stop = null
        finish()
      })
    }
  }

  stop(): void {
    this.#stop?.abort()
  }

  /** Yields the steps of the running task, or of the last one. */
  async *watch(signal: AbortSignal): AsyncGenerator<OperationStep[]> {
    const subscribe = (listener: () => void) => {
      this.#listeners.add(listener)
      return () => void this.#listeners.delete(listener)
    }
    for await (const _ of watchChanges(subscribe, signal, 100)) yield [...this.#steps]
  }
}
