// The in-memory list of running and recently finished operations.
import { isDeepStrictEqual } from 'node:util'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { OperationList as Listed } from './operationChanges.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import type { PollStatus } from '#core/actions/progressPoller.ts'
import { isInStack, outdatesUndo, supersedes } from './supersede.ts'
import { joinEvidence } from '#shared/state/operation.ts'

interface Entry {
  operation: Operation
  readonly following: AbortController
  readonly onEnd: (ended: Operation) => void
}

const MAX_FINISHED = 200
const ROLLBACK_KINDS = new Set([
  'stack.restore',
  'service.rollback',
  'service.image',
  'service.edit',
  'app.switch',
])

export class OperationList implements Listed {
  readonly #entries = new Map<string, Entry>()
  readonly #listeners = new Set<(id: string) => void>()
  maxLogLines = 200

  /**
   * `onEnd` is called once when the operation finishes. The returned signal aborts when `detach` is called.
   */
  add(operation: Operation, onEnd: (ended: Operation) => void): AbortSignal {
    const controller = new AbortController()
    this.#entries.set(operation.id, { operation, following: controller, onEnd })
    this.#dropOldest()
    this.#notify(operation.id)
    if (operation.state === 'running') this.#reviseEarlier(operation)
    return controller.signal
  }

  all(): Operation[] {
    return [...this.#entries.values()].map(({ operation }) => operation)
  }

  find(id: string): Operation | undefined {
    return this.#entries.get(id)?.operation
  }

  /** Throws AppError `engine.notFound` if the operation is not in the list. */
  get(id: string): Operation {
    const operation = this.find(id)
    if (operation === undefined) {
      throw new AppError('engine.notFound', 'The operation does not exist or is no longer available.', {
        hint: 'Operations are kept until Swarmdeck quits. Earlier operations are in the audit log.',
      })
    }
    return operation
  }

  /**
   * After an object is removed, its other finished operations are obsolete. Returns their IDs. For a stack,
   * this includes operations on its services.
   */
  findObsolete(removal: Operation): string[] {
    const { id, connectionId, action, target, state } = removal
    if (state !== 'converged' || !action.kind.endsWith('.remove')) return []
    const isGone = (each: Operation): boolean =>
      each.target.kind === target.kind ? each.target.name === target.name : isInStack(each, removal)
    return this.all().flatMap((each) =>
      each.id !== id && each.connectionId === connectionId && each.state !== 'running' && isGone(each)
        ? [each.id]
        : [],
    )
  }

  subscribe(listener: (id: string) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Applies a status update. Ignored if the operation has finished. */
  update(
    id: string,
    {
      state,
      progress,
      detail,
      log,
      steps,
      exitCode,
      evidence,
      undo,
      advice,
      links,
      addresses,
      unverified,
      failedServices,
      downServices,
      hasNodeFault,
      version,
    }: PollStatus &
      Pick<Operation, 'advice' | 'links' | 'addresses' | 'unverified' | 'version'> &
      Partial<Pick<StepStatus, 'steps' | 'undo' | 'downServices'>>,
    error: AppError | null = null,
  ): void {
    const entry = this.#entries.get(id)
    if (entry === undefined || entry.operation.state !== 'running') return
    const before = entry.operation
    const ended = state !== 'running'
    const isUnchanged =
      !ended &&
      (steps === undefined || isDeepStrictEqual(steps, before.steps)) &&
      log.length === 0 &&
      detail === before.detail &&
      progress?.done === before.progress?.done &&
      progress?.total === before.progress?.total
    if (isUnchanged) return
    const at = new Date().toISOString()
    const nextUndo = undo === undefined ? before.undo : undo
    const wouldUndoFail = hasNodeFault === true && ROLLBACK_KINDS.has(nextUndo?.kind ?? '')
    entry.operation = {
      ...before,
      state,
      progress,
      detail,
      ...(exitCode !== undefined && { exitCode }),
      ...(evidence !== undefined && { evidence: joinEvidence([before, { evidence }]) }),
      ...(advice !== undefined && { advice }),
      ...(failedServices !== undefined && { failedServices }),
      ...(downServices !== undefined && { downServices }),
      ...(links !== undefined && { links, addresses }),
      ...(unverified !== undefined && { unverified }),
      ...(version !== undefined && { version }),
      steps: steps === undefined ? before.steps : [...steps],
      error: error?.toData() ?? before.error,
      endedAt: ended ? at : null,
      // After Docker's rollback, nothing is left to undo. After a newer change, the undo would revert that change.
      undo: state === 'rolledBack' || state === 'superseded' || wouldUndoFail ? null : nextUndo,
      log: [...before.log, ...log.map((text) => ({ at, text }))].slice(-this.maxLogLines),
    }
    if (ended) entry.onEnd(entry.operation)
    this.#notify(id)
    if (ended) this.#reviseEarlier(entry.operation)
  }

  /**
   * Stops tracking the operation. Docker still completes any change that it has accepted. A multi-step
   * operation finishes its current step, then stops and reports its state.
   * During shutdown, pass `atOnce` to mark a multi-step operation as stopped immediately.
   */
  detach(id: string, { atOnce = false, reason }: { atOnce?: boolean; reason?: unknown } = {}): Operation {
    const { progress, ending, state } = this.get(id)
    this.#entries.get(id)?.following.abort(reason)
    if (ending === 'stop') {
      const detail = atOnce ? 'Interrupted because Swarmdeck quit' : 'Stopping after the current step'
      this.update(id, { state: atOnce ? 'stopped' : state, progress, detail, log: [detail] })
      return this.get(id)
    }
    const detail = 'Stopped watching; the change continues in the cluster'
    this.update(id, { state: 'detached', progress, detail, log: ['Stopped watching'] })
    return this.get(id)
  }

  withdrawUndo(id: string): void {
    const entry = this.#entries.get(id)
    if (entry === undefined) return
    entry.operation = { ...entry.operation, undo: null }
    this.#notify(id)
  }

  /** Removes the given operations from the list, except those that are still running. */
  clear(ids: readonly string[]): void {
    for (const id of ids) {
      if (this.find(id)?.state === 'running' || !this.#entries.delete(id)) continue
      this.#notify(id)
    }
  }

  #reviseEarlier(later: Operation): void {
    for (const entry of this.#entries.values()) {
      const earlier = entry.operation
      if (earlier.id === later.id) return
      // A running operation reports for itself whether it was superseded.
      const isSuperseded =
        earlier.state !== 'running' && earlier.supersededBy === undefined && supersedes(later, earlier)
      const isUndoOutdated = outdatesUndo(later, earlier)
      if (!isSuperseded && !isUndoOutdated) continue
      entry.operation = {
        ...earlier,
        ...(isSuperseded && { supersededBy: later.id }),
        ...(isUndoOutdated && { undo: null }),
      }
      this.#notify(earlier.id)
    }
  }

  #dropOldest(): void {
    const ended = this.all().filter(({ state }) => state !== 'running')
    this.clear(ended.slice(0, Math.max(0, ended.length - MAX_FINISHED)).map(({ id }) => id))
  }

  #notify(id: string): void {
    for (const listener of this.#listeners) listener(id)
  }
}
