// Forwards ports on 127.0.0.1 to containers, through the connection to each container's node.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import net from 'node:net'
import { pipeline } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { PortForward } from '#shared/model/containers/portForward.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { SessionRegistry, type SessionRegistryDeps } from '#core/state/sessionRegistry.ts'
import { findCurrentTask } from '#core/state/findCurrentTask.ts'
import { readContainerAddress, readExposedPorts } from './containerAddress.ts'

export interface PortForwardsDeps extends SessionRegistryDeps {
  readonly clusters: SessionRegistryDeps['clusters'] & {
    get(id: string): { readonly feed: { synced(signal: AbortSignal): Promise<ClusterState> } }
  }
  readonly nodeConnections: Pick<NodeConnections, 'host'>
}

interface ActiveForward {
  readonly connectionId: string
  info: PortForward
  task: Task
  readonly server: net.Server
  readonly sockets: Set<net.Socket>
  readonly recordEnd: (error: AppError | null) => void
}

const CONNECT_TIMEOUT_MS = 15_000

export class PortForwards {
  readonly #deps: PortForwardsDeps
  readonly #sessions: SessionRegistry<ActiveForward>

  constructor(deps: PortForwardsDeps) {
    this.#deps = deps
    const readOnlyReason = 'traffic to a forwarded port could change data'
    this.#sessions = new SessionRegistry(deps, readOnlyReason, (id) => this.close(id))
  }

  watch(signal: AbortSignal): AsyncGenerator<PortForward[]> {
    return this.#sessions.watch(({ info }) => info, signal)
  }

  find(id: string): PortForward | undefined {
    return this.#sessions.all.get(id)?.info
  }

  async ports(connectionId: string, taskId: string, signal: AbortSignal): Promise<number[]> {
    const task = await this.#findRunningTask(connectionId, taskId, null, signal)
    const host = await this.#deps.nodeConnections.host(connectionId, task.nodeId ?? '', signal)
    return readExposedPorts(await host.engine(signal), task.containerId ?? '', signal)
  }

  /** Makes a test connection first, so that errors are reported immediately. */
  async open(
    connectionId: string,
    taskId: string,
    { port, localPort: requestedPort }: { readonly port: number; readonly localPort?: number | undefined },
    caller: Caller,
    signal: AbortSignal,
  ): Promise<PortForward> {
    this.#sessions.assertWritable(connectionId)
    const task = await this.#findRunningTask(connectionId, taskId, null, signal)
    const probe = await this.#connect(connectionId, task, port, signal)
    probe.destroy()
    const id = randomUUID()
    const server = net.createServer((socket) => void this.#relay(id, socket))
    const localPort = await (requestedPort === undefined
      ? listenOnPreferredPort(server, port)
      : listenOnExactPort(server, requestedPort))
    const info: PortForward = { id, connectionId, name: task.name, port, localPort, error: null }
    const text = `port ${port} opened at 127.0.0.1:${localPort}`
    const recordEnd = this.#sessions.audit(
      { connectionId, what: 'port.forward', target: task.name, text },
      caller,
    )
    this.#sessions.all.set(id, { connectionId, info, task, server, sockets: new Set(), recordEnd })
    this.#sessions.notify()
    return info
  }

  close(id: string): void {
    const forward = this.#sessions.all.get(id)
    if (forward === undefined) return
    this.#sessions.all.delete(id)
    forward.server.close()
    for (const socket of forward.sockets) socket.destroy()
    forward.recordEnd(null)
    this.#sessions.notify()
  }

  end(): void {
    this.#sessions.dispose()
    for (const id of this.#sessions.all.keys()) this.close(id)
  }

  async #relay(id: string, socket: net.Socket): Promise<void> {
    const forward = this.#sessions.all.get(id)
    socket.on('error', () => socket.destroy())
    if (forward === undefined) return void socket.destroy()
    forward.sockets.add(socket)
    socket.once('close', () => forward.sockets.delete(socket))
    const { connectionId, port } = forward.info
    const timeoutSignal = abortAfter(CONNECT_TIMEOUT_MS)
    try {
      forward.task = await this.#findRunningTask(connectionId, forward.task.id, forward.task, timeoutSignal)
      const remote = await this.#connect(connectionId, forward.task, port, timeoutSignal)
      if (socket.destroyed) return void remote.destroy()
      this.#setError(forward, null)
      pipeline(socket, remote, socket, () => remote.destroy())
    } catch (thrown) {
      socket.destroy()
      this.#setError(forward, toAppError(thrown, `${forward.task.name} port ${port}`))
    }
  }

  async #connect(connectionId: string, task: Task, port: number, signal: AbortSignal) {
    const host = await this.#deps.nodeConnections.host(connectionId, task.nodeId ?? '', signal)
    if (host.connect === undefined)
      throw new AppError(
        'host.noShell',
        `Ports cannot be forwarded over the connection to ${host.address}.`,
        {
          hint: 'Connect to this node over SSH.',
        },
      )
    const address = await readContainerAddress(await host.engine(signal), task.containerId ?? '', signal)
    return host.connect(address, port, signal)
  }

  async #findRunningTask(
    connectionId: string,
    id: string,
    previous: Task | null,
    signal: AbortSignal,
  ): Promise<Task> {
    const state = await this.#deps.clusters.get(connectionId).feed.synced(signal)
    const task = findCurrentTask([...state.tasks.values()], id, previous)
    if (task === null || task.phase !== 'running' || task.containerId === null || task.nodeId === null)
      throw new AppError('engine.notFound', `${task?.name ?? previous?.name ?? 'This task'} is not running.`)
    return task
  }

  #setError(forward: ActiveForward, error: AppError | null): void {
    if (forward.info.error === null && error === null) return
    forward.info = { ...forward.info, error: error?.toData() ?? null }
    this.#sessions.notify()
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
export const listenOnPreferredPort = (server: net.Server, port: number): Promise<number> =>
  port < 1024 ? listen(server, 0) : listen(server, port).catch(() => listen(server, 0))

async function listenOnExactPort(server: net.Server, port: number): Promise<number> {
  try {
    return await listen(server, port)
  } catch (cause) {
    const isDenied = cause instanceof Error && 'code' in cause && cause.code === 'EACCES'
    throw new AppError(
      'input.invalid',
      isDenied
        ? `Port ${port} needs administrator rights on this computer. Choose 1024 or higher.`
        : `Another program is using port ${port} on this computer. Choose another port.`,
      { field: 'localPort', cause },
    )
  }
}
