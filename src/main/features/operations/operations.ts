// Sends actions to Docker, records them in the audit log, and cleans up running operations at shutdown.
import {
  commandLine,
  type Action,
  getActionLabels,
  getSiteCheckService,
  withoutSecrets,
  maskForAudit,
} from '#shared/actions/index.ts'
import type { Caller, CoalescedSource } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmWrite } from '#shared/model/audit.ts'
import type { Operation } from '#shared/state/operation.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { Log } from '#core/deps.ts'
import { trackWrites } from '#core/docker/trackWrites.ts'
import { createShutdownError, type WorkTracker } from '#core/jobs/runningWork.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { isHarmlessFailure } from '../alerts/index.ts'
import type { ActionRegistry } from './actionRegistry.ts'
import { createActionState } from './actionState.ts'
import { createOperation } from './createOperation.ts'
import { emptiesNode } from './interruptedOperations.ts'
import type { ActionGuard } from './actionGuard.ts'
import { operationChanges, type OperationChange } from './operationChanges.ts'
import { MAX_BATCH_LINES } from '#core/actions/streamOutput.ts'
import { OperationList } from './operationList.ts'
import {
  describeLeftovers,
  describeOutcome,
  finishCleanup,
  ScaledServices,
  type Cleanup,
} from './cleanupOnQuit.ts'
import type { OperationJournal } from './operationJournal.ts'
import { getUnrevertableChanges, ProgressTracker } from './progressTracker.ts'
import { hasSameTarget } from './supersede.ts'
import { UndoGuard } from './undoGuard.ts'

interface OperationsDeps {
  readonly isOneShot?: boolean | undefined
  readonly clusters: Clusters
  readonly audit: AuditLog
  readonly log: Log
  readonly tools: (connection: ActionTools['connection'], caller: Caller) => ActionTools
  /** Records multi-step operations while they run, so that Swarmdeck can report them after a crash. */
  readonly unfinished: Pick<OperationJournal, 'note' | 'forget'>
  readonly work: WorkTracker
  readonly actions: Pick<ActionRegistry, 'engineFor' | 'onlyService'>
  readonly guard: Pick<ActionGuard, 'run'>
}

/**
 * How long to wait for Docker to accept or reject an action. The timeout is long because Docker may need to
 * contact a registry, and because the swarm leader can stall for a minute after a manager joins. Docker can
 * still apply a stalled change, even if the leader steps down (seen with Docker 20.10 on a busy host).
 */
const ACCEPT_TIMEOUT_MS = 100_000
/** How long shutdown waits for Docker to respond to a request that was already sent. */
const SHUTDOWN_ACCEPT_TIMEOUT_MS = 10_000

/** A multi-step operation whose steps or cleanup are still running. */
interface ActiveOperation extends Cleanup {
  readonly connectionId: string
  readonly auditId: number
  readonly clusterName: string
  readonly user: string
}

/** An action's audit entry is added when Docker has accepted it. `writes` holds the changes until then. */
interface AuditTrail {
  id?: number
  readonly writes: SwarmWrite[]
}

export class Operations {
  readonly undoGuard: UndoGuard
  readonly #deps: OperationsDeps
  readonly #list = new OperationList()
  readonly #progress: ProgressTracker
  readonly #closing = new AbortController()
  readonly #stopAccepting = new AbortController()
  readonly #active = new Map<string, ActiveOperation>()
  /** Descriptions of the changes that could not be reverted at shutdown. */
  readonly #leftovers: string[] = []

  constructor(deps: OperationsDeps) {
    this.#deps = deps
    // The command line polls this log to print it, so the log must keep every line until the next poll.
    if (deps.isOneShot) this.#list.maxLogLines = 2 * MAX_BATCH_LINES
    this.#progress = new ProgressTracker(deps, this.#list)
    this.undoGuard = new UndoGuard(this.#list, (id, signal) => deps.clusters.engine(id, signal))
    const { signal } = deps.work
    signal.addEventListener('abort', () => {
      for (const { id } of this.#list.all()) this.#list.detach(id, { reason: signal.reason })
      setTimeout(() => this.#stopAccepting.abort(), SHUTDOWN_ACCEPT_TIMEOUT_MS).unref()
    })
  }

  /**
   * Resolves once Docker has accepted the action, then tracks its progress in the background. A rejected
   * action throws and is recorded as `refused` in the audit log. Also throws if the connection
   * is read-only or not connected.
   * @param undoes the ID of the operation that the action undoes
   */
  async run(connectionId: string, action: Action, caller: Caller, undoes?: string): Promise<Operation> {
    const { clusters, work } = this.#deps
    if (work.signal.aborted) throw createShutdownError()
    const { title } = getActionLabels(withoutSecrets(action))
    const clusterName = clusters.connection(connectionId).name
    const trail: AuditTrail = { writes: [] }
    const onWrite = (write: SwarmWrite): void =>
      trail.id === undefined ? void trail.writes.push(write) : this.#deps.audit.addWrite(trail.id, write)
    return work.track({ title, clusterName }, () =>
      trackWrites(onWrite, () => this.#run(connectionId, action, caller, trail, undoes)),
    )
  }

  async #run(
    connectionId: string,
    action: Action,
    caller: Caller,
    trail: AuditTrail,
    undoes?: string,
  ): Promise<Operation> {
    const { clusters, tools, log, work } = this.#deps
    const { name, readOnly } = clusters.connection(connectionId)
    const record = (
      auditedAction: Action,
      outcome: 'running' | 'refused',
      detail: string,
      commands: readonly string[] = commandLine(maskForAudit(auditedAction)),
    ): number => {
      const description = getActionLabels(auditedAction)
      trail.id = this.#deps.audit.add({
        connectionId,
        connectionName: name,
        who: caller.user,
        via: caller.via,
        what: auditedAction.kind,
        target: description.target.name,
        text: description.clause,
        command: commands.join('\n') || null,
        outcome,
        detail,
        writes: trail.writes,
      })
      return trail.id
    }
    // Closing a page must not cancel a request that was already sent to Docker. The request is canceled only
    // if it times out or Swarmdeck shuts down.
    const signal = withTimeout(this.#stopAccepting.signal, ACCEPT_TIMEOUT_MS)
    const scaledServices = new ScaledServices()
    let accepted: AcceptedAction
    try {
      // `alwaysOn.move` is allowed on a read-only connection, because it changes only the server that runs
      // Swarmdeck (the always-on host) and not the cluster.
      if (readOnly && action.kind !== 'alwaysOn.move')
        throw new AppError('connection.readOnly', `${name} is read-only, so it cannot be changed.`)
      const connecting = AbortSignal.any([signal, work.signal])
      const engine = await this.#deps.actions.engineFor(action, () =>
        clusters.engine(connectionId, connecting),
      )
      work.signal.throwIfAborted()
      const getFeed = () => clusters.get(connectionId).feed
      const state = createActionState(getFeed, this.#deps.actions.onlyService(action), signal)
      const stateTools = { clusterState: state.read, shareState: state.share }
      const actionTools = { ...tools({ id: connectionId, name }, caller), ...stateTools }
      const service = getSiteCheckService(action)
      const siteGuard =
        service === undefined
          ? undefined
          : await actionTools.guardSites?.({ services: [service] }, connecting)
      if (undoes !== undefined) await this.undoGuard.check(undoes, connectionId, connecting)
      work.signal.throwIfAborted()
      const result = await this.#deps.guard.run(action, {
        engine,
        tools: { ...actionTools, replicaJournal: scaledServices.recording(actionTools.replicaJournal) },
        signal,
      })
      state.onAccepted()
      accepted = { ...result, siteGuard }
    } catch (error) {
      const appError = this.#toRunError(error, signal)
      record(action, 'refused', appError.message)
      throw appError
    }
    const auditId = record(accepted.action, 'running', '', accepted.commands)
    log('info', 'An action was accepted', { what: action.kind, connectionId })
    const operation = createOperation(
      connectionId,
      action,
      accepted,
      clusters.snapshot(connectionId)?.services,
    )
    this.#clearInterrupted(operation)
    const trackingSignal = this.#list.add(operation, (updated) => {
      const { id, title, state, detail, steps } = updated
      // During shutdown, keep the operation in the crash journal. `#recordQuit` removes it once its temporary
      // changes have been reverted.
      if (!work.signal.aborted && !this.#closing.signal.aborted)
        this.#tryWrite(() => this.#deps.unfinished.forget(id))
      if (state === 'running') return
      const failed = steps.flatMap((step) => (step.state === 'failed' ? (step.facts?.services ?? []) : []))
      const services = updated.failedServices ?? failed
      if (
        (state === 'failed' || state === 'rolledBack') &&
        (caller.ruleId === undefined || accepted.version)
      ) {
        // The window and the command line show the error to their user. A script may not even wait for it.
        const isAttended = caller.via !== 'rest' || this.#deps.isOneShot === true
        const isHarmless = isAttended && isHarmlessFailure(updated, accepted)
        this.#deps.audit.noteFailure(auditId, { title, services, version: accepted.version?.(), isHarmless })
      }
      this.#deps.audit.settle(auditId, state, detail)
      this.#tryWrite(() => accepted.onEnd?.(state, detail))
      this.clear(this.#list.findObsolete(updated))
      // A command offers no undo.
      if (!this.#deps.isOneShot && !work.signal.aborted) this.undoGuard.record(updated, accepted)
    })
    this.#tryWrite(() => accepted.onStart?.(operation.id))
    this.#progress.refresh(connectionId, accepted)
    if (accepted.follow.kind === 'nothing') {
      const { detail } = accepted.follow
      this.#list.update(operation.id, { state: 'converged', progress: null, detail, log: [detail] })
    }
    if (work.signal.aborted) this.#list.detach(operation.id, { reason: work.signal.reason })
    if (accepted.follow.kind === 'steps') {
      const { id, title } = operation
      const { follow: steps } = accepted
      const writeJournal = (): void =>
        void this.#tryWrite(() =>
          this.#deps.unfinished.note(this.get(operation.id), caller.user, getUnrevertableChanges(accepted)),
        )
      writeJournal()
      this.#active.set(id, {
        ...accepted,
        scaled: scaledServices,
        connectionId,
        auditId,
        clusterName: name,
        user: caller.user,
      })
      void work.track({ title, clusterName: name }, async () => {
        await this.#progress.runSteps(id, connectionId, accepted, steps, {
          signal: trackingSignal,
          writeJournal,
        })
        await this.#afterSteps(id, connectionId)
      })
    } else if (accepted.follow.kind !== 'nothing') {
      void this.#progress.follow(operation.id, connectionId, accepted, accepted.follow, trackingSignal)
    }
    return this.get(operation.id)
  }

  find(id: string): Operation | undefined {
    return this.#list.find(id)
  }

  list(): readonly Operation[] {
    return this.#list.all()
  }

  get(id: string): Operation {
    return this.#list.get(id)
  }

  /** Whether an operation is running on the service with this name, or has stopped it for a while. */
  isChanging(connectionId: string, service: string): boolean {
    const isStopped = this.#active
      .values()
      .some(
        ({ connectionId: id, scaled: { pending, restarted } }) =>
          id === connectionId &&
          [...pending.values(), ...restarted.values()].some(({ name }) => name === service),
      )
    return (
      isStopped ||
      this.#list
        .all()
        .some(
          ({ state, connectionId: operationConnectionId, target }) =>
            state === 'running' &&
            operationConnectionId === connectionId &&
            target.kind === 'service' &&
            target.name === service,
        )
    )
  }

  /** Whether a running operation has scaled the service temporarily, and has yet to scale it back. */
  hasScaled(connectionId: string, serviceId: string): boolean {
    return [...this.#active.values()].some(
      (each) => each.connectionId === connectionId && each.scaled.pending.has(serviceId),
    )
  }

  /** Stops tracking the operation. Changes that Docker has already accepted continue in the cluster. */
  detach(id: string): Operation {
    return this.#list.detach(id)
  }

  /** Stops tracking all operations of a connection. Call this before removing the connection. */
  detachAll(connectionId: string): void {
    for (const operation of this.#list.all()) {
      if (operation.connectionId === connectionId) this.detach(operation.id)
    }
  }

  /** Removes finished operations from the list and the crash journal. Running operations are ignored. */
  clear(ids: readonly string[]): void {
    for (const id of ids) {
      if (this.#list.find(id)?.state !== 'running') this.#tryWrite(() => this.#deps.unfinished.forget(id))
    }
    this.#list.clear(ids)
  }

  /** Adds an operation from before Swarmdeck's last restart to the list. */
  addFinished(operation: Operation): void {
    this.#list.add(operation, () => {})
  }

  /** Calls `listener` with the ID of each operation that changes. Returns an unsubscribe function. */
  subscribe(listener: (id: string) => void): () => void {
    return this.#list.subscribe(listener)
  }

  /** Streams the full list of operations, followed by each change. */
  watch(signal: AbortSignal): CoalescedSource<OperationChange> {
    return operationChanges(this.#list, signal)
  }

  /**
   * Abandons the running operations. They stay in the journal, which Swarmdeck reads at its next start.
   * @returns one sentence for each temporary change that shutdown did not revert
   */
  close(): readonly string[] {
    const abandoned = [...this.#active].map(([id, active]) => ({ operation: this.get(id), active }))
    this.#active.clear()
    this.#closing.abort()
    this.#stopAccepting.abort()
    for (const { id } of this.#list.all()) this.#list.detach(id, { atOnce: true })
    for (const { operation, active } of abandoned) this.#recordQuit(operation, active, null)
    return this.#leftovers
  }

  async #afterSteps(id: string, connectionId: string): Promise<void> {
    const { clusters, log, work } = this.#deps
    const active = this.#active.get(id)
    if (active === undefined) return
    if (!work.signal.aborted) return void this.#active.delete(id)
    const getEngine = (signal: AbortSignal) => clusters.engine(connectionId, signal)
    const reverted = await finishCleanup(active, getEngine, this.#closing.signal).catch((error: unknown) => {
      if (!this.#closing.signal.aborted)
        log('warn', 'The cleanup of an operation failed', { operationId: id, error: String(error) })
      return null
    })
    if (this.#active.delete(id)) this.#recordQuit(this.get(id), active, reverted)
  }

  #recordQuit(operation: Operation, active: ActiveOperation, reverted: string | null): void {
    const { audit, unfinished } = this.#deps
    const { id, state } = operation
    const leftovers = describeLeftovers(active, operation)
    this.#leftovers.push(...leftovers.map((sentence) => `${active.clusterName}: ${sentence}`))
    const detail = describeOutcome(operation, reverted === null ? leftovers : [reverted, ...leftovers])
    audit.settle(active.auditId, state === 'running' ? 'stopped' : state, detail)
    if (leftovers.length > 0) return
    // Keep the journal entry, so that Swarmdeck can offer to undo a drain, demotion or conversion after it restarts.
    if (state === 'stopped' && (emptiesNode(operation) || operation.undo?.kind === 'compose.restore'))
      this.#tryWrite(() => unfinished.note(operation, active.user))
    else this.#tryWrite(() => unfinished.forget(id))
  }

  /**
   * A new operation replaces any interrupted operations on the same target, so remove those from the list.
   */
  #clearInterrupted(operation: Operation): void {
    const interrupted = this.#list
      .all()
      .filter((each) => each.error?.details?.['cutOff'] === true && hasSameTarget(each, operation))
    this.clear(interrupted.map(({ id }) => id))
  }

  #toRunError(error: unknown, signal: AbortSignal): AppError {
    if (this.#stopAccepting.signal.aborted)
      return new AppError(
        'cancelled',
        'Swarmdeck quit before Docker confirmed the change. The change may still have been applied.',
        { cause: error },
      )
    if (signal.aborted) {
      return new AppError(
        'timeout',
        `Docker did not accept the change within ${ACCEPT_TIMEOUT_MS / 1000} s.`,
        {
          hint: 'The change may still have been applied. Check the current state before you try again.',
          cause: error,
        },
      )
    }
    if (error instanceof AppError) return error
    this.#deps.log('error', 'An action failed unexpectedly', { error: String(error) })
    return new AppError('internal', 'The action failed unexpectedly.', { cause: error })
  }

  /**
   * Runs a database write. A failure is logged instead of thrown, because Docker has already accepted the
   * change and Swarmdeck must keep tracking it.
   */
  #tryWrite<T>(write: () => T): T | null {
    try {
      return write()
    } catch (error) {
      this.#deps.log('error', 'An operation could not be saved', { error: String(error) })
      return null
    }
  }
}
