// Tracks an action that Docker has accepted until it finishes, and writes its progress to the operation list.
import { setTimeout as pause } from 'node:timers/promises'
import { AppError } from '#shared/errors.ts'
import { MAX_LISTED_ADDRESSES } from '#shared/state/operation.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { Log } from '#core/deps.ts'
import type { AcceptedAction, FollowPlan, StepStatus } from '#core/actions/acceptedAction.ts'
import type { PollStatus } from '#core/actions/progressPoller.ts'
import { pollProgress, type PolledPlan } from '#core/actions/pollProgress.ts'
import { withSiteGuard } from '#core/actions/siteCheckAfterDeploy.ts'
import type { OperationList } from './operationList.ts'
import { listPublishedUrls } from './publishedUrls.ts'
import { hasSameTarget, isInStack } from './supersede.ts'

/** How long Docker's response may lag behind the change that it confirms. */
const RESPONSE_GRACE_MS = 500

interface ProgressTrackerDeps {
  readonly clusters: Clusters
  readonly log: Log
}

export class ProgressTracker {
  readonly #deps: ProgressTrackerDeps
  readonly #list: OperationList

  constructor(deps: ProgressTrackerDeps, list: OperationList) {
    this.#deps = deps
    this.#list = list
  }

  async follow(
    id: string,
    connectionId: string,
    accepted: AcceptedAction,
    plan: PolledPlan,
    signal: AbortSignal,
  ): Promise<void> {
    const { clusters, log } = this.#deps
    const clusterAccess = {
      engine: (each: AbortSignal) => clusters.engine(connectionId, each),
      nodes: () => clusters.get(connectionId).feed.state.nodes,
      history: () => clusters.get(connectionId).feed,
    }
    try {
      const updates = pollProgress(plan, accepted.target.name, clusterAccess, signal)
      const siteGuard = 'unchanged' in plan ? undefined : accepted.siteGuard
      for await (const status of withSiteGuard(updates, siteGuard, signal)) {
        if (signal.aborted) return
        const supersedingOperation = status.state === 'superseded' ? await this.#findSuperseding(id) : null
        const detail =
          supersedingOperation === null
            ? status.detail
            : `Superseded by a later change in Swarmdeck: ${supersedingOperation.title}`
        const reportedStatus = supersedingOperation === null ? status : { ...status, detail, log: [detail] }
        if (reportedStatus.state === 'converged') await this.#verify(connectionId, accepted, signal)
        this.#update(id, connectionId, withAdvice(reportedStatus, accepted))
      }
      this.refresh(connectionId, accepted)
    } catch (error) {
      if (signal.aborted) return
      const appError =
        error instanceof AppError
          ? error
          : new AppError('internal', 'Swarmdeck could not track the progress of the operation.', {
              cause: error,
            })
      log('warn', 'Could not track the progress of an operation', {
        operationId: id,
        code: appError.code,
        error: String(error),
      })
      this.#list.update(
        id,
        { state: 'failed', progress: null, detail: appError.message, log: [appError.message] },
        appError,
      )
    }
  }

  async runSteps(
    id: string,
    connectionId: string,
    accepted: AcceptedAction,
    { run }: Extract<FollowPlan, { kind: 'steps' }>,
    { signal, writeJournal }: { readonly signal: AbortSignal; readonly writeJournal: () => void },
  ): Promise<void> {
    const { clusters, log } = this.#deps
    const clusterAccess = {
      engine: (each: AbortSignal) => clusters.engine(connectionId, each),
      state: () => clusters.get(connectionId).feed.state,
      history: () => clusters.get(connectionId).feed,
    }
    try {
      let journaledState = ''
      for await (const status of withSiteGuard(run(clusterAccess, signal), accepted.siteGuard, signal)) {
        if (status.state === 'converged') await this.#verify(connectionId, accepted, signal)
        this.#update(id, connectionId, { ...withAdvice(status, accepted), version: accepted.version?.() })
        const currentState = [
          ...status.steps.map((step) => step.state),
          ...(getUnrevertableChanges(accepted) ?? []),
        ].join()
        if (currentState !== journaledState && status.state === 'running' && !signal.aborted) writeJournal()
        journaledState = currentState
      }
      const { state, progress } = this.#list.get(id)
      if (state === 'running') {
        const detail = signal.aborted ? 'Stopped; the remaining steps were skipped' : 'All steps are done'
        this.#list.update(id, {
          state: signal.aborted ? 'stopped' : 'converged',
          progress,
          detail,
          log: [detail],
        })
      }
    } catch (error) {
      const appError =
        error instanceof AppError ? error : new AppError('internal', 'A step failed.', { cause: error })
      const { progress } = this.#list.get(id)
      if (signal.aborted && appError.code === 'cancelled') {
        this.#list.update(id, {
          state: 'stopped',
          progress,
          detail: appError.message,
          log: [appError.message],
        })
        return this.refresh(connectionId, accepted)
      }
      log('warn', 'A step of an operation failed', {
        operationId: id,
        code: appError.code,
        // Only the stack traces explain a bug, or a cancellation that the user did not request.
        error: ['internal', 'cancelled'].includes(appError.code) ? appError : String(error),
      })
      this.#list.update(
        id,
        { state: 'failed', progress, detail: appError.message, log: [appError.message] },
        appError,
      )
    }
    this.refresh(connectionId, accepted)
  }

  /** Runs the action's final check before success is reported. If the check throws, the caller fails the operation. */
  async #verify(connectionId: string, { verify }: AcceptedAction, signal: AbortSignal): Promise<void> {
    const { clusters } = this.#deps
    const tools = {
      engine: (each: AbortSignal) => clusters.engine(connectionId, each),
      state: () => clusters.get(connectionId).feed.state,
    }
    await verify?.(tools, signal)
  }

  /** Saves the operation's status. When a deploy succeeds, also logs the URLs of its published ports. */
  #update(
    id: string,
    connectionId: string,
    status: (PollStatus | StepStatus) & Pick<Operation, 'version'>,
  ): void {
    const { clusters } = this.#deps
    // Omit the URLs in the demo, because its node addresses are not real.
    const addresses =
      status.state === 'converged' && !clusters.connection(connectionId).demo
        ? listPublishedUrls(this.#list.get(id), clusters.get(connectionId).feed.state)
        : []
    const links = `Open ${formatList(addresses, MAX_LISTED_ADDRESSES)}`
    this.#list.update(
      id,
      addresses.length === 0 ? status : { ...status, log: [...status.log, links], links, addresses },
    )
  }

  /**
   * Finds a later Swarmdeck operation on the same service or stack. Null means that the newer change came
   * from another tool.
   */
  async #findSuperseding(id: string): Promise<Operation | null> {
    // Give the newer operation time to appear in the list. It is added only when Docker responds, which can
    // be after a poll has already seen the change.
    await pause(RESPONSE_GRACE_MS)
    const earlier = this.#list.get(id)
    const all = this.#list.all()
    const later = all.slice(all.findIndex((each) => each.id === id) + 1)
    return later.find((each) => hasSameTarget(each, earlier) || isInStack(earlier, each)) ?? null
  }

  /** Refreshes the cluster state now, so that the change appears before the next poll. */
  refresh(connectionId: string, { target }: AcceptedAction): void {
    try {
      const { feed } = this.#deps.clusters.get(connectionId)
      if (target.kind === 'cluster') feed.reread()
      else if (target.kind === 'stack') {
        // Docker's events report the stack's new services.
        for (const { id, stack } of feed.state.services.values()) if (stack === target.name) feed.refresh(id)
      } else feed.refresh(target.kind === 'service' ? (target.id ?? undefined) : undefined)
    } catch {
      // The connection has been removed, so there is nothing to refresh.
    }
  }
}

function withAdvice<Status extends PollStatus | StepStatus>(
  status: Status,
  accepted: AcceptedAction,
): Status {
  const isDone = status.state === 'converged'
  const advice = accepted.advice?.().filter(({ isImmediate }) => isDone || isImmediate) ?? []
  if (advice.length === 0) return status
  return { ...status, advice, log: [...(isDone ? advice.map(({ text }) => text) : []), ...status.log] }
}

/** Describes the temporary changes that would not be reverted automatically if Swarmdeck crashed now. */
export function getUnrevertableChanges({ action, leftovers }: AcceptedAction): readonly string[] | undefined {
  return action.kind === 'node.update' || action.kind === 'backup.restore' ? leftovers?.() : undefined
}
