// The connection to a single node. It tries the available routes, such as direct SSH or SSH through a
// manager, and uses the first route that works. If that route fails later, all routes are tried again.
import { randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { NodeConnectionState } from '#shared/model/nodeConnection.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { PromptUser, AuthPrompt } from '../dockerEndpoints/transportDeps.ts'
import type { Host } from '../hosts/host.ts'
import { LazyResource } from '../hosts/lazyResource.ts'
import { RecentRefusal } from '../hosts/recentRefusal.ts'
import { isFailedLogin } from '../jobs/retryPolicy.ts'
import { confirmNode, inspectNode, type NodeInspection } from './inspectNode.ts'
import { connectToNode, type ReachedNode } from './connectToNode.ts'
import type { RouteCandidate } from './routeCandidates.ts'

export interface NodeConnectionDeps {
  readonly isOneShot?: boolean | undefined
  candidates(): Promise<readonly RouteCandidate[]>
  open(candidate: RouteCandidate): Host
  /** Closes a host that is no longer needed. A host that the cluster connection also uses stays open. */
  release(candidate: RouteCandidate, host: Host): Promise<void>
  /** Like `release`, but waits for active work to finish. */
  drain(candidate: RouteCandidate, host: Host): Promise<void>
  isVerified(candidate: RouteCandidate): boolean
  /** The node's hostname, if it is a manager. */
  managerName(): string | undefined
  onConnected(candidate: RouteCandidate): void
  onChange(): void
}

/** How long a successful check of a host's node ID stays valid. */
const IDENTITY_CACHE_MS = 5_000

export class NodeConnection {
  readonly #nodeId: string
  readonly #deps: NodeConnectionDeps
  readonly #connection: LazyResource<ReachedNode>
  #state: NodeConnectionState = { state: 'untested' }
  #confirmedAt = 0
  readonly #refusal = new RecentRefusal()
  /** Previous connections that are still in use. */
  readonly #draining = new Set<ReachedNode>()
  /** The number of running operations that may prompt the user. */
  #interactiveOperations = 0
  #hasPrompted = false
  #pendingPrompt: {
    readonly askId: string
    readonly answer: (answers: readonly string[] | null) => void
  } | null = null

  constructor(nodeId: string, deps: NodeConnectionDeps) {
    this.#nodeId = nodeId
    this.#deps = deps
    this.#connection = new LazyResource(
      (signal) => this.#connect(signal),
      ({ candidate, host }) => void deps.release(candidate, host),
    )
  }

  get state(): NodeConnectionState {
    return this.#state
  }

  /** How the node is currently connected, or null if there is no open connection. */
  get candidate(): RouteCandidate | null {
    return this.#connection.current?.candidate ?? null
  }

  /** The last rejected login, until it may be tried again. */
  get refusal(): AppError | null {
    return this.#refusal.error
  }

  forgetRefusals(): void {
    this.#refusal.forget()
    this.#connection.current?.host.forgetSudoRefusal?.()
  }

  /** Returns the node's host, and connects if necessary. Throws if every connection method fails. */
  async host(signal: AbortSignal): Promise<Host> {
    this.#refusal.throwIfRecent()
    const { current } = this.#connection
    if (current && (await this.#isStillValid(current, signal))) return current.host
    return (await this.#connection.get(signal)).host
  }

  /** Returns the handler for login prompts, or null outside of `runInteractive`. */
  readonly getPrompter = (): PromptUser | null =>
    this.#interactiveOperations > 0 ? (question) => this.#promptUser(question) : null

  readonly hasPrompted = (): boolean => this.#interactiveOperations > 0 && this.#hasPrompted

  /** Runs a user-initiated operation, during which login prompts are allowed. */
  async runInteractive<T>(work: () => Promise<T>): Promise<T> {
    const before = this.#state
    this.#interactiveOperations += 1
    this.#hasPrompted = false
    try {
      return await work()
    } finally {
      this.#interactiveOperations -= 1
      this.#pendingPrompt?.answer(null)
      if (this.#hasPrompted && this.#state.state === 'testing') this.#setState(before)
    }
  }

  answer(askId: string, answers: readonly string[] | null): void {
    if (this.#pendingPrompt?.askId === askId) this.#pendingPrompt.answer(answers)
  }

  /**
   * Tests the open connection, or opens a new one if that fails. Failures are recorded in `state`, so this
   * throws only if the signal aborts.
   */
  async test(signal: AbortSignal): Promise<void> {
    const { current } = this.#connection
    try {
      if (current) {
        const inspection = await this.#inspect(current, signal)
        if (inspection) return this.#applyInspection(inspection)
      }
      await this.#connection.get(signal)
    } catch (error) {
      if (signal.aborted) throw error
    }
  }

  /** Replaces the current connection with a newly verified one. */
  async adopt(reached: ReachedNode): Promise<void> {
    const before = this.#connection.replace(reached)
    this.#applyInspection(reached.finding)
    if (before) this.#drain(before)
  }

  /** Closes all connections and resets the state to `untested`. */
  async drop(): Promise<void> {
    const before = this.#connection.close(
      new AppError('cancelled', 'The connection settings for this node changed.'),
    )
    this.#refusal.forget()
    this.#setState({ state: 'untested' })
    const all = before ? [before, ...this.#draining] : [...this.#draining]
    await Promise.all(all.map(({ candidate, host }) => this.#deps.release(candidate, host)))
  }

  async #connect(signal: AbortSignal): Promise<ReachedNode> {
    const before = this.#state
    const deps = this.#deps
    try {
      const reached = await connectToNode(
        this.#nodeId,
        await deps.candidates(),
        {
          open: (candidate) => deps.open(candidate),
          release: (candidate, host) => deps.release(candidate, host),
          isVerified: (candidate) => deps.isVerified(candidate),
          managerName: deps.managerName(),
          isOneShot: deps.isOneShot,
          hasPrompted: this.hasPrompted,
          onStep: (step) => signal.aborted || this.#setState({ state: 'testing', step }),
        },
        signal,
      )
      deps.onConnected(reached.candidate)
      this.#applyInspection(reached.finding)
      return reached
    } catch (error) {
      if (!signal.aborted) this.#setFailed(toAppError(error, 'Connecting to the node'))
      else if (this.#state.state === 'testing' || this.#state.state === 'asking') this.#setState(before)
      throw error
    }
  }

  /** Rechecks the open connection. Returns null if it no longer reaches the node. */
  async #inspect(current: ReachedNode, signal: AbortSignal): Promise<NodeInspection | null> {
    const before = this.#state
    try {
      return await inspectNode(current.host, this.#nodeId, true, signal, (step) =>
        this.#setState({ state: 'testing', step }),
      )
    } catch (error) {
      this.#setState(before)
      if (signal.aborted) throw error
      this.#drain(current)
      return null
    }
  }

  async #isStillValid(current: ReachedNode, signal: AbortSignal): Promise<boolean> {
    if (this.#state.state === 'ready' && performance.now() - this.#confirmedAt < IDENTITY_CACHE_MS)
      return true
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
          this.#setFailed(error)
          return true
        }
      }
      signal.throwIfAborted()
      this.#drain(current)
      if (!isFailedLogin(error) || error.details?.['hop'] !== 0) return false
      // A search for another route would offer the same credentials again.
      this.#setFailed(error)
      throw error
    }
  }

  /**
   * Waits until the connection is idle before closing it, so that one failed request does not interrupt other
   * work.
   */
  #drain(reached: ReachedNode): void {
    this.#connection.invalidate(reached)
    this.#draining.add(reached)
    void this.#deps.drain(reached.candidate, reached.host).then(() => this.#draining.delete(reached))
  }

  #promptUser(question: AuthPrompt): Promise<readonly string[] | null> {
    this.#hasPrompted = true
    this.#pendingPrompt?.answer(null)
    const askId = randomUUID()
    return new Promise((resolve) => {
      const answer = (answers: readonly string[] | null): void => {
        this.#pendingPrompt = null
        if (this.#state.state === 'asking') this.#setState({ state: 'testing', step: 'Verifying your login' })
        resolve(answers)
      }
      this.#pendingPrompt = { askId, answer }
      this.#setState({ state: 'asking', askId, ...question, prompts: [...question.prompts] })
    })
  }

  #applyInspection(inspection: NodeInspection): void {
    this.#refusal.forget()
    if (inspection.kind === 'shellOnly') return this.#setFailed(inspection.error)
    this.#confirmedAt = performance.now()
    this.#setState({ state: 'ready', testedAt: new Date().toISOString(), ...inspection.facts })
  }

  #setFailed(error: AppError): void {
    this.#refusal.record(error)
    this.#setState({ state: 'failed', testedAt: new Date().toISOString(), error: error.toData() })
  }

  #setState(state: NodeConnectionState): void {
    this.#state = state
    this.#deps.onChange()
  }
}
