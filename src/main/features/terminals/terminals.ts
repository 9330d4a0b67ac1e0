// Manages the terminals of all connections. Terminals survive page reloads and are closed at shutdown.
import { randomUUID } from 'node:crypto'
import { AppError, assertNever } from '#shared/errors.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import {
  isDebugTarget,
  type Terminal,
  type TerminalSize,
  type TerminalTarget,
} from '#shared/model/containers/terminal.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { SessionRegistry, type SessionRegistryDeps } from '#core/state/sessionRegistry.ts'
import { findCurrentTask } from '#core/state/findCurrentTask.ts'
import { createDebugBackend } from './debugBackend.ts'
import { createContainerBackend, createNodeBackend, type TerminalBackend } from './terminalBackend.ts'
import { runCommand, type CommandOptions, type CommandOutcome } from './runCommand.ts'
import type { ScreenItem } from './screen.ts'
import type { Session } from './session.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'

export interface TerminalsDeps extends SessionRegistryDeps {
  readonly clusters: SessionRegistryDeps['clusters'] & {
    get(id: string): {
      readonly feed: { readonly state: ClusterState; synced(signal: AbortSignal): Promise<ClusterState> }
    }
  }
  readonly nodeConnections: Pick<NodeConnections, 'host'>
  readonly logins: RegistryAuthProvider
}

export interface TerminalOptions {
  readonly connectionId: string
  readonly target: TerminalTarget
  /** If empty, the best available shell is used. */
  readonly shell: string
  /** If empty, the container's default user is used. */
  readonly user: string
}

export interface TaskCommand extends Omit<CommandOptions, 'getHost' | 'container'> {
  readonly connectionId: string
  readonly task: Task
  /** Limits the connection to the node, but not the command. */
  readonly connectSignal: AbortSignal
}

/** Where the terminal actually runs. Differs from the requested target if the task has been replaced. */
interface ResolvedTarget {
  readonly target: TerminalTarget
  readonly name: string
  readonly nodeId: string
  readonly node: string
  readonly backend: TerminalBackend
  /** Null for a node terminal. */
  readonly task: Task | null
}

interface OpenTerminal {
  readonly connectionId: string
  options: TerminalOptions
  resolved: ResolvedTarget
  readonly session: Session
  /** Completes the current shell's audit log entry. */
  auditEnd: (error: AppError | null) => void
}

const RESOLVE_TIMEOUT_MS = 15_000
const RETRY_INTERVAL_MS = 300
const MAX_RETRY_MS = 3_000
/** How long debug shells outlive the last window. This leaves time for a reload. */
const UNWATCHED_TIMEOUT_MS = 30_000

export class Terminals {
  readonly #deps: TerminalsDeps
  readonly #registry: SessionRegistry<OpenTerminal>
  readonly #lifetime = new AbortController()
  #watchers = 0
  #unwatchedTimer: NodeJS.Timeout | undefined

  constructor(deps: TerminalsDeps) {
    this.#deps = deps
    const readOnlyReason = 'a terminal could change anything in the cluster'
    this.#registry = new SessionRegistry(deps, readOnlyReason, (id) => void this.close(id))
  }

  /** Every window watches the terminals, so debug shells are stopped after the last watcher has left. */
  async *watch(signal: AbortSignal): AsyncGenerator<Terminal[]> {
    this.#watchers += 1
    clearTimeout(this.#unwatchedTimer)
    try {
      yield* this.#registry.watch(toTerminal, signal)
    } finally {
      this.#watchers -= 1
      if (this.#watchers === 0 && !this.#lifetime.signal.aborted)
        this.#unwatchedTimer = setTimeout(() => this.#hangUpDebugShells(), UNWATCHED_TIMEOUT_MS).unref()
    }
  }

  /**
   * Throws AppError `connection.readOnly` if the connection is read-only, `engine.notFound` if the task or node does not
   * exist, and `engine.conflict` if the task is not running. Connection errors are passed on.
   */
  async open(
    options: TerminalOptions,
    size: TerminalSize,
    caller: Caller,
    signal: AbortSignal,
  ): Promise<Terminal> {
    this.#registry.assertWritable(options.connectionId)
    // Imported on first use, so that loading xterm does not slow down Swarmdeck's startup.
    const { Session } = await import('./session.ts')
    const resolved = await this.#resolveTarget(options, null, signal)
    const id = randomUUID()
    const session = new Session(resolved.name, size, {
      changed: () => this.#registry.notify(),
      started: ({ user }) => {
        const { target, text } = describeOpened(terminal.resolved, user)
        const auditEntry = { connectionId: terminal.connectionId, what: 'terminal.open', target, text }
        terminal.auditEnd = this.#registry.audit(auditEntry, caller)
      },
      ended: (error) => {
        terminal.auditEnd(error)
        terminal.auditEnd = () => {}
      },
      lifetime: this.#lifetime.signal,
    })
    const { connectionId } = options
    const terminal: OpenTerminal = { connectionId, options, resolved, session, auditEnd: () => {} }
    this.#registry.all.set(id, terminal)
    void session.start(resolved.backend, options.shell)
    return toTerminal(terminal, id)
  }

  /** Runs a command on the caller's streams. The audit log omits the command, which may contain secrets. */
  async run(options: TaskCommand, caller: Caller, signal: AbortSignal): Promise<CommandOutcome> {
    const { connectionId, task, connectSignal, user } = options
    this.#registry.assertWritable(connectionId)
    const nodeId = task.nodeId ?? ''
    const { nodes } = await this.#deps.clusters.get(connectionId).feed.synced(connectSignal)
    const node = nodes.get(nodeId)?.hostname ?? nodeId
    const getHost = (each: AbortSignal) => this.#deps.nodeConnections.host(connectionId, nodeId, each)
    await getHost(connectSignal).catch((error: unknown) => {
      if (connectSignal.aborted) throw new AppError('cancelled', 'The command was not started.')
      const { code, message, hint } = toAppError(error, node)
      throw new AppError(code, `${task.name} runs on ${node}, which cannot be reached. ${message}`, {
        hint,
        details: { node },
      })
    })
    const text = `${options.tty ? 'terminal' : 'command'} opened on ${node}${user ? ` as ${user}` : ''}`
    const auditEnd = this.#registry.audit(
      { connectionId, what: 'terminal.open', target: task.name, text },
      caller,
    )
    try {
      const outcome = await runCommand({ ...options, getHost, container: task.containerId ?? '' }, signal)
      auditEnd(toAuditError(outcome))
      return outcome
    } catch (thrown) {
      const error = toAppError(thrown, task.name)
      auditEnd(new AppError(error.code, 'The command was not started.'))
      throw error
    }
  }

  find(id: string): Pick<Terminal, 'connectionId' | 'target' | 'name'> | null {
    const terminal = this.#registry.all.get(id)
    return terminal === undefined
      ? null
      : {
          connectionId: terminal.connectionId,
          target: terminal.resolved.target,
          name: terminal.resolved.name,
        }
  }

  read(id: string, signal: AbortSignal): AsyncIterable<ScreenItem> {
    return this.#get(id).session.read(signal)
  }

  async write(id: string, text: string): Promise<void> {
    return this.#get(id).session.write(text)
  }

  async resize(id: string, size: TerminalSize): Promise<void> {
    return this.#get(id).session.resize(size)
  }

  async program(id: string): Promise<string | null> {
    return this.#get(id).session.program()
  }

  /** Restarts the shell on the same node or in the same task. If the task was replaced, uses its replacement. */
  async restart(
    id: string,
    options: Partial<Pick<TerminalOptions, 'shell' | 'user'>>,
    signal: AbortSignal,
  ): Promise<void> {
    const terminal = this.#get(id)
    this.#registry.assertWritable(terminal.connectionId)
    const nextOptions = { ...terminal.options, ...options }
    const resolved = await this.#resolveTarget(
      { ...nextOptions, target: terminal.resolved.target },
      terminal.resolved.task,
      signal,
    )
    await terminal.session.hangUp()
    terminal.options = nextOptions
    terminal.resolved = resolved
    void terminal.session.start(resolved.backend, nextOptions.shell)
  }

  async close(id: string): Promise<void> {
    const closed = this.#get(id).session.close()
    this.#registry.all.delete(id)
    this.#registry.notify()
    await closed
  }

  /**
   * Terminates the connection's shells and keeps their output. Call this before a manual disconnect, while
   * the shells are still reachable.
   */
  async hangUpAll(connectionId: string): Promise<void> {
    const matching = [...this.#registry.all.values()].filter((each) => each.connectionId === connectionId)
    await Promise.all(matching.map(({ session }) => session.hangUp()))
  }

  async end(): Promise<void> {
    this.#registry.dispose()
    await Promise.all([...this.#registry.all.keys()].map((id) => this.close(id)))
    this.#lifetime.abort()
    clearTimeout(this.#unwatchedTimer)
  }

  #hangUpDebugShells(): void {
    for (const { resolved, session } of this.#registry.all.values())
      if (isDebugTarget(resolved.target)) void session.hangUp()
  }

  #get(id: string): OpenTerminal {
    const terminal = this.#registry.all.get(id)
    if (terminal === undefined) throw new AppError('terminal.notFound', 'This terminal was closed.')
    return terminal
  }

  async #resolveTarget(
    options: TerminalOptions,
    previousTask: Task | null,
    signal: AbortSignal,
  ): Promise<ResolvedTarget> {
    const deadline = withTimeout(signal, RESOLVE_TIMEOUT_MS)
    const { feed } = this.#deps.clusters.get(options.connectionId)
    // Retry briefly, because a task that has just started may not be in the cluster state yet.
    for (let waited = 0; ; waited += RETRY_INTERVAL_MS) {
      const state = await feed.synced(deadline).catch((error: unknown) => {
        // A terminal needs only its node, which may respond before the cluster has reconnected.
        const { synced, link } = feed.state
        if (signal.aborted || !synced || link.state === 'idle' || link.state === 'failed') throw error
        return feed.state
      })
      try {
        return this.#resolveTargetInState(state, options, previousTask)
      } catch (error) {
        if (waited >= MAX_RETRY_MS) throw error
        await pause(RETRY_INTERVAL_MS, deadline)
      }
    }
  }

  #resolveTargetInState(
    state: ClusterState,
    { connectionId, target, user }: TerminalOptions,
    previousTask: Task | null,
  ): ResolvedTarget {
    const hostProvider = (nodeId: string) => (each: AbortSignal) =>
      this.#deps.nodeConnections.host(connectionId, nodeId, each)
    switch (target.kind) {
      case 'node': {
        const node = state.nodes.get(target.id)
        if (node === undefined) throw new AppError('engine.notFound', 'This node is no longer in the swarm.')
        const { id: nodeId, hostname: name } = node
        return {
          target,
          name,
          nodeId,
          node: name,
          backend: createNodeBackend(hostProvider(nodeId)),
          task: null,
        }
      }
      case 'task': {
        const task = findCurrentTask([...state.tasks.values()], target.id, previousTask)
        if (task === null)
          throw new AppError('engine.notFound', `${previousTask?.name ?? 'This task'} is no longer running.`)
        const { id, name, nodeId, containerId } = task
        if (nodeId === null || containerId === null || task.phase !== 'running')
          throw new AppError(
            'engine.conflict',
            `${name} is not running, so no terminal can be opened in it.`,
            {
              hint: 'Open a terminal in a running task of the same service.',
            },
          )
        return {
          target: { ...target, id },
          name,
          nodeId,
          node: state.nodes.get(nodeId)?.hostname ?? nodeId,
          backend: isDebugTarget(target)
            ? createDebugBackend(hostProvider(nodeId), containerId, user, name, this.#deps.logins)
            : createContainerBackend(hostProvider(nodeId), containerId, user, name),
          task,
        }
      }
      default:
        return assertNever(target)
    }
  }
}

const toTerminal = ({ connectionId, options, resolved, session }: OpenTerminal, id: string): Terminal => ({
  id,
  connectionId,
  target: resolved.target,
  name: resolved.name,
  nodeId: resolved.nodeId,
  node: resolved.node,
  wantedShell: options.shell,
  wantedUser: options.user,
  shell: session.shell?.shell ?? '',
  user: session.shell?.user ?? '',
  shells: [...(session.shell?.shells ?? [])],
  state: session.state,
})

function toAuditError(outcome: CommandOutcome): AppError | null {
  if (outcome.kind === 'disconnected') return new AppError('link.lost', 'The connection was lost.')
  if (outcome.kind !== 'exited') return new AppError('cancelled', 'The command was interrupted.')
  return outcome.exitCode === 0 ? null : new AppError('command.failed', `Exit code ${outcome.exitCode}`)
}

const describeOpened = ({ target, name, node, task }: ResolvedTarget, user: string) => ({
  target: name,
  text: `${isDebugTarget(target) ? 'debug shell' : 'terminal'} opened${task === null ? '' : ` on ${node}`}${user === '' ? '' : ` as ${user}`}`,
})
