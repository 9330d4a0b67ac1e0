// Manages the terminals of all connections. Terminals survive page reloads and are closed at shutdown.
import { randomUUID } from 'node:crypto'
import { AppError, assertNever } from '../../../shared/errors.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { Terminal, TerminalSize, TerminalTarget } from '../../../shared/model/terminal.ts'
import type { NodeLinks } from '../../core/nodeLinks/nodeLinks.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { OpenThings, type OpenThingsParts } from '../../core/state/openThings.ts'
import { presentTask } from '../../core/state/presentTask.ts'
import { containerPlace, machinePlace, type Place } from './place.ts'
import type { ScreenItem } from './screen.ts'
import type { Session } from './session.ts'
import { pause } from '../../../shared/util/pause.ts'

export interface TerminalsParts extends OpenThingsParts {
  readonly clusters: OpenThingsParts['clusters'] & {
    get(id: string): { readonly feed: { synced(signal: AbortSignal): Promise<ClusterState> } }
  }
  readonly nodeLinks: Pick<NodeLinks, 'host'>
}

export interface Wish {
  readonly connectionId: string
  readonly target: TerminalTarget
  /** Empty selects the best available shell. */
  readonly shell: string
  /** Empty selects the container's default user. */
  readonly user: string
}

/** May differ from the requested target if the task has been replaced. */
interface Found {
  readonly target: TerminalTarget
  readonly name: string
  readonly nodeId: string
  readonly node: string
  readonly place: Place
  /** Null for a node terminal. */
  readonly task: Task | null
}

interface One {
  readonly connectionId: string
  wish: Wish
  found: Found
  readonly session: Session
  /** Completes the current shell's audit log entry. */
  noteEnd: (error: AppError | null) => void
}

const findMs = 15_000
const newsMs = 300
const mostNewsMs = 3_000

export class Terminals {
  readonly #parts: TerminalsParts
  readonly #open: OpenThings<One>
  readonly #lifetime = new AbortController()

  constructor(parts: TerminalsParts) {
    this.#parts = parts
    const whyNot = 'a terminal could change anything in the cluster'
    this.#open = new OpenThings(parts, whyNot, (id) => void this.close(id))
  }

  watch(signal: AbortSignal): AsyncGenerator<Terminal[]> {
    return this.#open.watch(described, signal)
  }

  /** Errors: `connection.readOnly`, `engine.notFound`, connection errors. */
  async open(wish: Wish, size: TerminalSize, caller: Caller, signal: AbortSignal): Promise<Terminal> {
    this.#open.refuseReadOnly(wish.connectionId)
    // Imported on first use to keep xterm out of startup.
    const { Session } = await import('./session.ts')
    const found = await this.#find(wish, null, signal)
    const id = randomUUID()
    const session = new Session(found.name, size, {
      changed: () => this.#open.tell(),
      began: ({ user }) => {
        const { target, text } = begunWords(one.found, user)
        const noted = { connectionId: one.connectionId, what: 'terminal.open', target, text }
        one.noteEnd = this.#open.note(noted, caller)
      },
      over: (error) => {
        one.noteEnd(error)
        one.noteEnd = () => {}
      },
      lifetime: this.#lifetime.signal,
    })
    const { connectionId } = wish
    const one: One = { connectionId, wish, found, session, noteEnd: () => {} }
    this.#open.all.set(id, one)
    void session.start(found.place, wish.shell)
    return described(one, id)
  }

  find(id: string): Pick<Terminal, 'connectionId' | 'target' | 'name'> | null {
    const one = this.#open.all.get(id)
    return one === undefined
      ? null
      : { connectionId: one.connectionId, target: one.found.target, name: one.found.name }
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

  /** Restarts in the same target, or in the task that replaced it. */
  async restart(id: string, wish: Partial<Pick<Wish, 'shell' | 'user'>>, signal: AbortSignal): Promise<void> {
    const one = this.#get(id)
    this.#open.refuseReadOnly(one.connectionId)
    const wanted = { ...one.wish, ...wish }
    const found = await this.#find({ ...wanted, target: one.found.target }, one.found.task, signal)
    await one.session.hangUp()
    one.wish = wanted
    one.found = found
    void one.session.start(found.place, wanted.shell)
  }

  async close(id: string): Promise<void> {
    const closed = this.#get(id).session.close()
    this.#open.all.delete(id)
    this.#open.tell()
    await closed
  }

  /** Call before a manual disconnect, to terminate the shells while they are reachable. Their output is kept. */
  async hangUpAll(connectionId: string): Promise<void> {
    const own = [...this.#open.all.values()].filter((each) => each.connectionId === connectionId)
    await Promise.all(own.map(({ session }) => session.hangUp()))
  }

  async end(): Promise<void> {
    this.#open.end()
    await Promise.all([...this.#open.all.keys()].map((id) => this.close(id)))
    this.#lifetime.abort()
  }

  #get(id: string): One {
    const one = this.#open.all.get(id)
    if (one === undefined) throw new AppError('terminal.notFound', 'This terminal was closed.')
    return one
  }

  /** @param before the terminal's previous task */
  async #find(wish: Wish, before: Task | null, signal: AbortSignal): Promise<Found> {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(findMs)])
    const { feed } = this.#parts.clusters.get(wish.connectionId)
    // A task that has just started may not be in the cluster state yet.
    for (let waited = 0; ; waited += newsMs) {
      const state = await feed.synced(limit)
      try {
        return this.#findIn(state, wish, before)
      } catch (error) {
        if (waited >= mostNewsMs) throw error
        await pause(newsMs, limit)
      }
    }
  }

  #findIn(state: ClusterState, { connectionId, target, user }: Wish, before: Task | null): Found {
    const reach = (nodeId: string) => (each: AbortSignal) =>
      this.#parts.nodeLinks.host(connectionId, nodeId, each)
    switch (target.kind) {
      case 'node': {
        const node = state.nodes.get(target.id)
        if (node === undefined) throw new AppError('engine.notFound', 'This node is no longer in the swarm.')
        const { id: nodeId, hostname: name } = node
        return { target, name, nodeId, node: name, place: machinePlace(reach(nodeId)), task: null }
      }
      case 'task': {
        const task = presentTask([...state.tasks.values()], target.id, before)
        if (task === null)
          throw new AppError('engine.notFound', `${before?.name ?? 'This task'} is no longer running.`)
        const { id, name, nodeId, containerId } = task
        if (nodeId === null || containerId === null || task.phase !== 'running')
          throw new AppError(
            'engine.conflict',
            `${name} is not running, so no terminal can be opened in it.`,
            {
              hint: 'Open a terminal in a running task of its service.',
            },
          )
        return {
          target: { kind: 'task', id },
          name,
          nodeId,
          node: state.nodes.get(nodeId)?.hostname ?? nodeId,
          place: containerPlace(reach(nodeId), containerId, user, name),
          task,
        }
      }
      default:
        return assertNever(target)
    }
  }
}

const described = ({ connectionId, wish, found, session }: One, id: string): Terminal => ({
  id,
  connectionId,
  target: found.target,
  name: found.name,
  nodeId: found.nodeId,
  node: found.node,
  wantedShell: wish.shell,
  wantedUser: wish.user,
  shell: session.shell?.shell ?? '',
  user: session.shell?.user ?? '',
  shells: [...(session.shell?.shells ?? [])],
  state: session.state,
})

const begunWords = ({ name, node, task }: Found, user: string) => ({
  target: name,
  text: `terminal opened${task === null ? '' : ` on ${node}`}${user === '' ? '' : ` as ${user}`}`,
})
