// Runs actions: the engine accepts or refuses, then each is followed to its end in the cluster and written down.
import { setTimeout as pause } from 'node:timers/promises'
import { commandLine, type Action, inWords, withoutValues } from '../../shared/actions/index.ts'
import type { Caller, CoalescedSource } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { Operation } from '../../shared/model/operation.ts'
import type { Clusters } from '../live/clusters.ts'
import type { Log } from '../deps.ts'
import type { WorkTracker } from '../runningWork.ts'
import type { AuditLog } from '../store/auditLog.ts'
import type { Accepted, ActionTools, Follow, StepSighting } from '../actions/accepted.ts'
import type { Sighting } from '../actions/sighting.ts'
import { engineFor, runAction } from '../actions/registry.ts'
import { begun } from './begun.ts'
import { follow, type Followed } from '../actions/follow.ts'
import { operationChanges, type OperationChange } from './operationChanges.ts'
import { OperationList } from './operationList.ts'
import { publishedAt } from './publishedAt.ts'
import type { UnfinishedBook } from './unfinishedBook.ts'

interface Parts {
  readonly clusters: Clusters
  readonly audit: AuditLog
  readonly log: Log
  /** What actions may use besides the engine, for one connection. */
  readonly tools: (connection: ActionTools['connection'], caller: Caller) => ActionTools
  /** Where operations of several steps stand while they are taken, for the next program should this one be killed. */
  readonly unfinished: Pick<UnfinishedBook, 'note' | 'forget'>
  readonly work: WorkTracker
}

/**
 * The engine has this long to accept or refuse; a registry may have to be asked first. And a leader that has just let another
 * manager in may decide nothing for a minute, gives its lead away then, and takes the change after all (seen with Engine 20.10
 * on a busy machine). Milliseconds.
 */
const acceptMs = 100_000
/** Between the engine's change and its answer; milliseconds. */
const answerMs = 500

/** Owns every operation and whoever follows it. */
export class Operations {
  readonly #parts: Parts
  readonly #list = new OperationList()
  readonly #closing = new AbortController()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /**
   * Sends an action; resolves when the engine has accepted it and follows it from then on. What it refuses is thrown
   * and written to the audit log as `refused`. Errors: `connection.readOnly`, `connection.notConnected`, the verb's own.
   */
  async run(connectionId: string, action: Action, caller: Caller): Promise<Operation> {
    const { clusters, tools, log } = this.#parts
    const { name, readOnly } = clusters.connection(connectionId)
    const record = (
      about: Action,
      outcome: 'running' | 'refused',
      detail: string,
      commands: readonly string[] = commandLine(withoutValues(about)),
    ): number => {
      const words = inWords(about)
      return this.#parts.audit.add({
        connectionId,
        connectionName: name,
        who: caller.user,
        via: caller.via,
        what: about.kind,
        target: words.target.name,
        text: words.clause,
        command: commands.join('\n') || null,
        outcome,
        detail,
      })
    }
    // A change that was sent is not called back because a page was closed: only time and the program's end stop it.
    const signal = AbortSignal.any([this.#closing.signal, AbortSignal.timeout(acceptMs)])
    let accepted: Accepted
    try {
      if (readOnly)
        throw new AppError('connection.readOnly', `${name} is read-only: nothing is changed there.`)
      const engine = await engineFor(action, () => clusters.engine(connectionId, signal))
      accepted = await runAction(action, {
        engine,
        tools: tools({ id: connectionId, name }, caller),
        signal,
      })
    } catch (error) {
      const said = this.#refusal(error, signal)
      record(action, 'refused', said.message)
      throw said
    }
    const auditId = record(accepted.action, 'running', '', accepted.commands)
    log('info', 'An action was accepted', { what: action.kind, connectionId })
    const operation = begun(connectionId, accepted)
    this.#dropCutOff(operation)
    const following = this.#list.add(operation, (now) => {
      const { id, state, detail } = now
      // What is ended by closing the program is for the next one to tell.
      if (!this.#closing.signal.aborted) this.#write(() => this.#parts.unfinished.forget(id))
      if (state === 'running') return
      this.#parts.audit.settle(auditId, state, detail)
      this.#write(() => accepted.ended?.(state, detail))
      this.clear(this.#list.settledBy(now))
    })
    this.#write(() => accepted.begun?.(operation.id))
    this.#refresh(connectionId, accepted)
    if (accepted.follow.kind === 'nothing') {
      const { detail } = accepted.follow
      this.#list.see(operation.id, { state: 'converged', progress: null, detail, log: [detail] })
    } else if (accepted.follow.kind === 'steps') {
      const note = (): void =>
        void this.#write(() => this.#parts.unfinished.note(this.get(operation.id), caller.user))
      note()
      const finish = this.#parts.work.start({ title: operation.title, clusterName: name })
      void this.#takeSteps(operation.id, connectionId, accepted, accepted.follow, {
        signal: following,
        note,
      }).finally(finish)
    } else {
      void this.#follow(operation.id, connectionId, accepted, accepted.follow, following)
    }
    return this.get(operation.id)
  }

  /** Errors: `engine.notFound` where this run of the program knows no such operation. */
  find(id: string): Operation | undefined {
    return this.#list.find(id)
  }

  get(id: string): Operation {
    return this.#list.get(id)
  }

  /** Whether one on a service of this name is under way. */
  isChanging(connectionId: string, service: string): boolean {
    return this.#list
      .all()
      .some(
        ({ state, connectionId: on, target }) =>
          state === 'running' && on === connectionId && target.kind === 'service' && target.name === service,
      )
  }

  /** Stops following; what the engine was told goes on there. An ended operation stays as it is. */
  detach(id: string): Operation {
    return this.#list.detach(id)
  }

  /** Detaches all of one connection that is about to go. */
  detachAll(connectionId: string): void {
    for (const operation of this.#list.all()) {
      if (operation.connectionId === connectionId) this.detach(operation.id)
    }
  }

  /** Drops ended operations; those still running stay. */
  clear(ids: readonly string[]): void {
    for (const id of ids) {
      if (this.#list.find(id)?.state !== 'running') this.#write(() => this.#parts.unfinished.forget(id))
    }
    this.#list.clear(ids)
  }

  /** Takes one in that ended in an earlier run of the program. */
  list(ended: Operation): void {
    this.#list.add(ended, () => {})
  }

  /** All operations, then each as it changes. */
  watch(signal: AbortSignal): CoalescedSource<OperationChange> {
    return operationChanges(this.#list, signal)
  }

  /** Ends following at the end of the program: what still runs is written down as detached. */
  close(): void {
    this.#closing.abort()
    for (const { id } of this.#list.all()) this.#list.detach(id, true)
  }

  async #follow(
    id: string,
    connectionId: string,
    accepted: Accepted,
    what: Followed,
    signal: AbortSignal,
  ): Promise<void> {
    const { clusters, log } = this.#parts
    const surroundings = {
      engine: (each: AbortSignal) => clusters.engine(connectionId, each),
      nodes: () => clusters.get(connectionId).feed.state.nodes,
    }
    try {
      for await (const sighting of follow(what, accepted.target.name, surroundings, signal)) {
        if (signal.aborted) return
        const next = sighting.state === 'superseded' ? await this.#nextOn(id) : null
        const detail =
          next === null ? sighting.detail : `Replaced by the next change from here: ${next.title}`
        this.#see(id, connectionId, next === null ? sighting : { ...sighting, detail, log: [detail] })
      }
      this.#refresh(connectionId, accepted)
    } catch (error) {
      if (signal.aborted) return
      const said =
        error instanceof AppError ? error : new AppError('internal', 'Following failed.', { cause: error })
      log('warn', 'An operation could not be followed', {
        operationId: id,
        code: said.code,
        error: String(error),
      })
      this.#list.see(id, { state: 'failed', progress: null, detail: said.message, log: [said.message] }, said)
    }
  }

  async #takeSteps(
    id: string,
    connectionId: string,
    accepted: Accepted,
    { run }: Extract<Follow, { kind: 'steps' }>,
    { signal, note }: { readonly signal: AbortSignal; readonly note: () => void },
  ): Promise<void> {
    const { clusters, log } = this.#parts
    const surroundings = {
      engine: (each: AbortSignal) => clusters.engine(connectionId, each),
      state: () => clusters.get(connectionId).feed.state,
    }
    try {
      let at = ''
      for await (const sighting of run(surroundings, signal)) {
        this.#see(id, connectionId, sighting)
        const now = sighting.steps.map((step) => step.state).join()
        if (now !== at && sighting.state === 'running' && !signal.aborted) note()
        at = now
      }
      const { state, progress } = this.#list.get(id)
      if (state === 'running') {
        const detail = signal.aborted ? 'Stopped; what had not begun was left out' : 'All steps are done'
        this.#list.see(id, {
          state: signal.aborted ? 'stopped' : 'converged',
          progress,
          detail,
          log: [detail],
        })
      }
    } catch (error) {
      const said =
        error instanceof AppError ? error : new AppError('internal', 'A step failed.', { cause: error })
      log('warn', 'An operation failed in one of its steps', {
        operationId: id,
        code: said.code,
        error: String(error),
      })
      const { progress } = this.#list.get(id)
      this.#list.see(id, { state: 'failed', progress, detail: said.message, log: [said.message] }, said)
    }
    this.#refresh(connectionId, accepted)
  }

  /** Once a deploy has converged, its last line says where its ports answer. */
  #see(id: string, connectionId: string, sighting: Sighting | StepSighting): void {
    const { clusters } = this.#parts
    // Nobody is at the made-up addresses of a demo.
    const open =
      sighting.state === 'converged' && !clusters.connection(connectionId).demo
        ? publishedAt(this.get(id), clusters.get(connectionId).feed.state)
        : null
    this.#list.see(id, open === null ? sighting : { ...sighting, log: [...sighting.log, open] })
  }

  /** A later operation on the same service, or on its stack: then it was nobody else who changed it. */
  async #nextOn(id: string): Promise<Operation | null> {
    // The engine may tell of a change before it has answered whoever asked for it here.
    await pause(answerMs)
    const { connectionId, target } = this.#list.get(id)
    const all = this.#list.all()
    const later = all.slice(all.findIndex((each) => each.id === id) + 1)
    const isSame = ({ target: other }: Operation): boolean =>
      other.id === target.id || (other.kind === 'stack' && target.name.startsWith(`${other.name}_`))
    return later.find((each) => each.connectionId === connectionId && isSame(each)) ?? null
  }

  /** Whoever acts on it again has decided what becomes of what an earlier program left in the middle. */
  #dropCutOff({ connectionId, target }: Operation): void {
    const left = this.#list
      .all()
      .filter(
        (each) =>
          each.error?.details?.['cutOff'] === true &&
          each.connectionId === connectionId &&
          each.target.kind === target.kind &&
          each.target.id === target.id,
      )
    this.clear(left.map(({ id }) => id))
  }

  #refusal(error: unknown, signal: AbortSignal): AppError {
    if (this.#closing.signal.aborted)
      return new AppError('cancelled', 'Swarmdeck is closing.', { cause: error })
    if (signal.aborted) {
      return new AppError('timeout', `The engine did not accept the change within ${acceptMs / 1000} s.`, {
        hint: 'It may have been accepted all the same: look at the present state before trying again.',
        cause: error,
      })
    }
    if (error instanceof AppError) return error
    this.#parts.log('error', 'An action failed unexpectedly', { error: String(error) })
    return new AppError('internal', 'The action failed unexpectedly.', { cause: error })
  }

  /** Lets the live picture read what changed now instead of at its next turn. */
  #refresh(connectionId: string, { target }: Accepted): void {
    try {
      const { feed } = this.#parts.clusters.get(connectionId)
      if (target.kind === 'cluster') feed.reread()
      else feed.refresh(target.kind === 'service' ? (target.id ?? undefined) : undefined)
    } catch {
      // The connection was removed meanwhile: nobody looks at it.
    }
  }

  /** What the engine has accepted is followed even where it cannot be written down. */
  #write<T>(write: () => T): T | null {
    try {
      return write()
    } catch (error) {
      this.#parts.log('error', 'An operation could not be written down', { error: String(error) })
      return null
    }
  }
}
