// Forwards ports on 127.0.0.1 to containers, through the connection to each container's node.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import net from 'node:net'
import { pipeline } from 'node:stream'
import { AppError } from '../../../shared/errors.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import type { PortForward } from '../../../shared/model/portForward.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { NodeLinks } from '../../core/nodeLinks/nodeLinks.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { OpenThings, type OpenThingsParts } from '../../core/state/openThings.ts'
import { presentTask } from '../../core/state/presentTask.ts'
import { containerAddress, exposedPorts } from './containerAddress.ts'

export interface ForwardsParts extends OpenThingsParts {
  readonly clusters: OpenThingsParts['clusters'] & {
    get(id: string): { readonly feed: { synced(signal: AbortSignal): Promise<ClusterState> } }
  }
  readonly nodeLinks: Pick<NodeLinks, 'host'>
}

interface One {
  readonly connectionId: string
  shown: PortForward
  task: Task
  readonly server: net.Server
  readonly sockets: Set<net.Socket>
  readonly noteEnd: (error: AppError | null) => void
}

const connectMs = 15_000

export class Forwards {
  readonly #parts: ForwardsParts
  readonly #open: OpenThings<One>

  constructor(parts: ForwardsParts) {
    this.#parts = parts
    const whyNot = 'traffic to a forwarded port could change data'
    this.#open = new OpenThings(parts, whyNot, (id) => this.close(id))
  }

  watch(signal: AbortSignal): AsyncGenerator<PortForward[]> {
    return this.#open.watch(({ shown }) => shown, signal)
  }

  find(id: string): PortForward | undefined {
    return this.#open.all.get(id)?.shown
  }

  async ports(connectionId: string, taskId: string, signal: AbortSignal): Promise<number[]> {
    const task = await this.#task(connectionId, taskId, null, signal)
    const host = await this.#parts.nodeLinks.host(connectionId, task.nodeId ?? '', signal)
    return exposedPorts(await host.engine(signal), task.containerId ?? '', signal)
  }

  /** Makes a test connection first, so that errors are reported immediately. */
  async open(
    connectionId: string,
    taskId: string,
    { port, localPort: wanted }: { readonly port: number; readonly localPort?: number | undefined },
    caller: Caller,
    signal: AbortSignal,
  ): Promise<PortForward> {
    this.#open.refuseReadOnly(connectionId)
    const task = await this.#task(connectionId, taskId, null, signal)
    const first = await this.#connect(connectionId, task, port, signal)
    first.destroy()
    const id = randomUUID()
    const server = net.createServer((socket) => void this.#carry(id, socket))
    const localPort = await (wanted === undefined ? listenNear(server, port) : listenAt(server, wanted))
    const shown: PortForward = { id, connectionId, name: task.name, port, localPort, error: null }
    const text = `port ${port} opened at 127.0.0.1:${localPort}`
    const noteEnd = this.#open.note({ connectionId, what: 'port.forward', target: task.name, text }, caller)
    this.#open.all.set(id, { connectionId, shown, task, server, sockets: new Set(), noteEnd })
    this.#open.tell()
    return shown
  }

  close(id: string): void {
    const one = this.#open.all.get(id)
    if (one === undefined) return
    this.#open.all.delete(id)
    one.server.close()
    for (const socket of one.sockets) socket.destroy()
    one.noteEnd(null)
    this.#open.tell()
  }

  end(): void {
    this.#open.end()
    for (const id of this.#open.all.keys()) this.close(id)
  }

  async #carry(id: string, socket: net.Socket): Promise<void> {
    const one = this.#open.all.get(id)
    socket.on('error', () => socket.destroy())
    if (one === undefined) return void socket.destroy()
    one.sockets.add(socket)
    socket.once('close', () => one.sockets.delete(socket))
    const { connectionId, port } = one.shown
    const limit = AbortSignal.timeout(connectMs)
    try {
      one.task = await this.#task(connectionId, one.task.id, one.task, limit)
      const far = await this.#connect(connectionId, one.task, port, limit)
      if (socket.destroyed) return void far.destroy()
      this.#show(one, null)
      pipeline(socket, far, socket, () => far.destroy())
    } catch (thrown) {
      socket.destroy()
      this.#show(one, toAppError(thrown, `${one.task.name} port ${port}`))
    }
  }

  async #connect(connectionId: string, task: Task, port: number, signal: AbortSignal) {
    const host = await this.#parts.nodeLinks.host(connectionId, task.nodeId ?? '', signal)
    if (host.connect === undefined)
      throw new AppError('host.noShell', `Ports cannot be forwarded over ${host.address}.`, {
        hint: 'Connect to this node over SSH.',
      })
    const address = await containerAddress(await host.engine(signal), task.containerId ?? '', signal)
    return host.connect(address, port, signal)
  }

  async #task(connectionId: string, id: string, before: Task | null, signal: AbortSignal): Promise<Task> {
    const state = await this.#parts.clusters.get(connectionId).feed.synced(signal)
    const task = presentTask([...state.tasks.values()], id, before)
    if (task === null || task.phase !== 'running' || task.containerId === null || task.nodeId === null)
      throw new AppError('engine.notFound', `${task?.name ?? before?.name ?? 'This task'} is not running.`)
    return task
  }

  #show(one: One, error: AppError | null): void {
    if (one.shown.error === null && error === null) return
    one.shown = { ...one.shown, error: error?.toData() ?? null }
    this.#open.tell()
  }
}

/** Listens on the loopback interface only. */
async function listen(server: net.Server, port: number): Promise<number> {
  server.listen(port, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  return typeof address === 'object' && address !== null ? address.port : 0
}

/** Falls back to a random port if the given one is privileged or in use. */
export const listenNear = (server: net.Server, port: number): Promise<number> =>
  port < 1024 ? listen(server, 0) : listen(server, port).catch(() => listen(server, 0))

async function listenAt(server: net.Server, port: number): Promise<number> {
  try {
    return await listen(server, port)
  } catch (cause) {
    const isBarred = cause instanceof Error && 'code' in cause && cause.code === 'EACCES'
    throw new AppError(
      'input.invalid',
      isBarred
        ? `Port ${port} needs administrator rights on this computer. Choose 1024 or higher.`
        : `Another program uses port ${port} on this computer. Choose another one.`,
      { field: 'localPort', cause },
    )
  }
}
