// The connection to a single node. It uses the first working route and reconnects when that route fails.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { NodeLinkState } from '../../../shared/model/nodeLink.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Ask, Question } from '../endpoints/linkDeps.ts'
import type { Host } from '../hosts/host.ts'
import { Opening } from '../hosts/opening.ts'
import { confirmNode, inspectNode, type Finding } from './inspectNode.ts'
import { reachNode, type Reached } from './reachNode.ts'
import type { Candidate } from './ways.ts'

export interface NodeSurroundings {
  candidates(): Promise<readonly Candidate[]>
  open(candidate: Candidate): Host
  /** Closes a host that is no longer needed, unless it is shared. */
  release(candidate: Candidate, host: Host): Promise<void>
  /** Like `release`, but waits for active work to finish. */
  leave(candidate: Candidate, host: Host): Promise<void>
  isProven(candidate: Candidate): boolean
  worked(candidate: Candidate): void
  changed(): void
}

/** A node's identity is not verified again within this time. */
const freshMs = 5_000

export class OneNode {
  readonly #nodeId: string
  readonly #around: NodeSurroundings
  readonly #opening: Opening<Reached>
  #state: NodeLinkState = { state: 'untested' }
  #confirmedAt = 0
  /** Previous connections that are still in use. */
  readonly #left = new Set<Reached>()
  /** The number of running operations that may prompt the user. */
  #listeners = 0
  #hasAsked = false
  #question: { readonly askId: string; readonly answer: (answers: readonly string[] | null) => void } | null =
    null

  constructor(nodeId: string, around: NodeSurroundings) {
    this.#nodeId = nodeId
    this.#around = around
    this.#opening = new Opening(
      (signal) => this.#reach(signal),
      ({ candidate, host }) => void around.release(candidate, host),
    )
  }

  get state(): NodeLinkState {
    return this.#state
  }

  /** The route of the open connection. */
  get candidate(): Candidate | null {
    return this.#opening.current?.candidate ?? null
  }

  /** @throws AppError if no route works */
  async host(signal: AbortSignal): Promise<Host> {
    const { current } = this.#opening
    if (current && (await this.#stillLeadsThere(current, signal))) return current.host
    return (await this.#opening.get(signal)).host
  }

  /** Returns the prompt handler while a user is waiting for this node, and null otherwise. */
  readonly asker = (): Ask | null => (this.#listeners > 0 ? (question) => this.#ask(question) : null)

  readonly hasAsked = (): boolean => this.#listeners > 0 && this.#hasAsked

  /** Runs a user-initiated operation, during which login prompts are allowed. */
  async withUser<T>(work: () => Promise<T>): Promise<T> {
    const before = this.#state
    this.#listeners += 1
    this.#hasAsked = false
    try {
      return await work()
    } finally {
      this.#listeners -= 1
      this.#question?.answer(null)
      if (this.#hasAsked && this.#state.state === 'testing') this.#become(before)
    }
  }

  answer(askId: string, answers: readonly string[] | null): void {
    if (this.#question?.askId === askId) this.#question.answer(answers)
  }

  /** Retests the node, starting with the open connection. Throws only if the signal aborts. */
  async test(signal: AbortSignal): Promise<void> {
    const { current } = this.#opening
    try {
      if (current) {
        const finding = await this.#inspect(current, signal)
        if (finding) return this.#found(finding)
      }
      await this.#opening.get(signal)
    } catch (error) {
      if (signal.aborted) throw error
    }
  }

  /** Replaces the current connection with a newly verified one. */
  async take(reached: Reached): Promise<void> {
    const before = this.#opening.put(reached)
    this.#found(reached.finding)
    if (before) this.#leave(before)
  }

  /** Closes all connections and resets the state to `untested`. */
  async drop(): Promise<void> {
    const before = this.#opening.close(new AppError('cancelled', 'The route to this node changed.'))
    this.#become({ state: 'untested' })
    const all = before ? [before, ...this.#left] : [...this.#left]
    await Promise.all(all.map(({ candidate, host }) => this.#around.release(candidate, host)))
  }

  async #reach(signal: AbortSignal): Promise<Reached> {
    const before = this.#state
    const around = this.#around
    try {
      const reached = await reachNode(
        this.#nodeId,
        await around.candidates(),
        {
          open: (candidate) => around.open(candidate),
          release: (candidate, host) => around.release(candidate, host),
          isProven: (candidate) => around.isProven(candidate),
          hasAsked: this.hasAsked,
          onStep: (step) => signal.aborted || this.#become({ state: 'testing', step }),
        },
        signal,
      )
      around.worked(reached.candidate)
      this.#found(reached.finding)
      return reached
    } catch (error) {
      if (!signal.aborted) this.#failed(toAppError(error, 'Connecting to the node'))
      else if (this.#state.state === 'testing' || this.#state.state === 'asking') this.#become(before)
      throw error
    }
  }

  /** Rechecks the open connection. Returns null if it no longer reaches the node. */
  async #inspect(current: Reached, signal: AbortSignal): Promise<Finding | null> {
    const before = this.#state
    try {
      return await inspectNode(current.host, this.#nodeId, true, signal, (step) =>
        this.#become({ state: 'testing', step }),
      )
    } catch (error) {
      this.#become(before)
      if (signal.aborted) throw error
      this.#leave(current)
      return null
    }
  }

  async #stillLeadsThere(current: Reached, signal: AbortSignal): Promise<boolean> {
    if (this.#state.state === 'ready' && performance.now() - this.#confirmedAt < freshMs) return true
    try {
      await confirmNode(current.host, this.#nodeId, true, signal)
      this.#confirmedAt = performance.now()
      // Docker has recovered, so refresh the node's details.
      if (this.#state.state === 'failed') await this.test(signal)
      return true
    } catch (thrown) {
      if (signal.aborted) throw thrown
      const error = toAppError(thrown, `Connecting to ${current.host.address}`)
      if (error.code.startsWith('docker.')) {
        const hasShell = await current.host.shell(signal).then(
          (shell) => shell.run(':', { signal }).then(() => true),
          () => false,
        )
        if (hasShell) {
          this.#failed(error)
          return true
        }
      }
      signal.throwIfAborted()
      this.#leave(current)
      return false
    }
  }

  /** Drains instead of closing, because one failed request should not interrupt other work. */
  #leave(reached: Reached): void {
    this.#opening.lost(reached)
    this.#left.add(reached)
    void this.#around.leave(reached.candidate, reached.host).then(() => this.#left.delete(reached))
  }

  #ask(question: Question): Promise<readonly string[] | null> {
    this.#hasAsked = true
    this.#question?.answer(null)
    const askId = randomUUID()
    return new Promise((resolve) => {
      const answer = (answers: readonly string[] | null): void => {
        this.#question = null
        if (this.#state.state === 'asking') this.#become({ state: 'testing', step: 'Checking the answers' })
        resolve(answers)
      }
      this.#question = { askId, answer }
      this.#become({ state: 'asking', askId, ...question, prompts: [...question.prompts] })
    })
  }

  #found(finding: Finding): void {
    if (finding.kind === 'shellOnly') return this.#failed(finding.error)
    this.#confirmedAt = performance.now()
    this.#become({ state: 'ready', testedAt: new Date().toISOString(), ...finding.facts })
  }

  #failed(error: AppError): void {
    this.#become({ state: 'failed', testedAt: new Date().toISOString(), error: error.toData() })
  }

  #become(state: NodeLinkState): void {
    this.#state = state
    this.#around.changed()
  }
}
