// A demo swarm of one manager and one worker, with injected faults. `web` fails, the rules scale `batch`, and
// `files` has the volume, on the worker. `timer` and `slow`, which a deploy takes long to stop, are always healthy.
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { listHelperContainers } from '../../demo/http/helperContainers.ts'
import { createEngineServer } from '../../demo/http/server.ts'
import { needsManager } from '../../demo/http/swarmRoutes.ts'
import { infoView } from '../../demo/http/systemResponses.ts'
import { startSimulation, type Simulation } from '../../demo/simulation.ts'
import { markNodeDown } from '../../demo/swarm/nodes.ts'
import { createService, updateService } from '../../demo/swarm/services.ts'
import { failTask } from '../../demo/swarm/taskLifecycle.ts'
import { serviceSpec, type DemoNode, type DemoService } from '../../demo/swarmObjectSchemas.ts'
import { demoNodeHeader } from '#shared/swarm/demoNode.ts'
import { MemoryConnection } from './memoryNetwork.ts'
import type { FaultKind } from './scenarios.ts'
import { scratchLabel } from '#core/containers/scratchContainers.ts'

export const PORTS = { manager: 1, worker: 2 }
const SECOND_NS = 1e9
const COPY_DURATION_MS = 30_000

const NO_LEADER =
  "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of the managers are online."
const LOCKED =
  'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.'
const MANAGER_ERRORS = [
  { kind: 'locked', status: 503, message: LOCKED, state: 'locked' },
  { kind: 'dockerErrors', status: 500, message: 'irreparable WAL error', state: 'error' },
  { kind: 'noQuorum', status: 500, message: NO_LEADER, state: 'active' },
] as const

export class FaultySwarm {
  readonly connections = new Set<MemoryConnection>()
  /** The times at which Swarmdeck started to read the volume. */
  readonly copies: number[] = []
  /** The time of the last request during which the service `files` was running. */
  filesRanAt = 0
  readonly #active: ReadonlySet<FaultKind>
  readonly #simulation: Simulation
  readonly #engine: Server
  readonly #nodes: Record<keyof typeof PORTS, DemoNode>
  readonly #services: Record<'web' | 'batch' | 'files' | 'timer' | 'slow', DemoService>

  constructor(seed: number, active: ReadonlySet<FaultKind>) {
    this.#active = active
    this.#simulation = startSimulation({
      nodes: 2,
      services: 0,
      seed,
      randomEvents: false,
      now: Date.now() - 3_600_000,
      hostname: (number) => (number === 1 ? 'manager' : 'worker'),
    })
    this.#engine = createEngineServer(this.#simulation, Date.now)
    const { cluster, orchestrator } = this.#simulation
    const [manager, worker] = cluster.nodeList
    if (!manager?.ManagerStatus || !worker) throw new Error('The demo swarm needs a manager and a worker.')
    this.#nodes = { manager, worker }
    manager.ManagerStatus.Addr = '127.0.0.1:2377'
    manager.Spec.Labels = { web: 'true' }
    for (const [index, node] of cluster.nodeList.entries()) {
      node.Status.Addr = `127.0.0.${index + 1}`
      // Swarmdeck takes shortcuts for nodes with the demo's label.
      Object.assign(node.Description.Engine, { Labels: {} })
    }
    const add = (
      Name: string,
      Replicas: number,
      constraint: string,
      container = {},
      task = {},
    ): DemoService =>
      createService(
        cluster,
        orchestrator,
        serviceSpec.parse({
          Name,
          Mode: { Replicated: { Replicas } },
          TaskTemplate: {
            ContainerSpec: { Image: 'nginx:1.27', ...container },
            ...task,
            Placement: { Constraints: [constraint] },
          },
        }),
      )
    this.#services = {
      web: add('web', 1, 'node.labels.web==true'),
      batch: add('batch', 2, 'node.hostname==manager'),
      files: add('files', 1, 'node.hostname==worker', {
        Mounts: [{ Type: 'volume', Source: 'uploads', Target: '/data' }],
      }),
      timer: add(
        'timer',
        1,
        'node.hostname==manager',
        { Command: ['sleep', '5'] },
        { RestartPolicy: { Condition: 'any', Delay: 900 * SECOND_NS } },
      ),
      slow: add('slow', 1, 'node.hostname==manager', {
        Command: ['sleep', '99999999'],
        StopGracePeriod: 100 * SECOND_NS,
      }),
    }
    this.advance(0)
  }

  get batchReplicas(): number | undefined {
    return this.#services.batch.Spec.Mode.Replicated?.Replicas ?? undefined
  }

  get filesState(): 'running' | 'paused' | 'stopped' {
    if (this.#services.files.Spec.Mode.Replicated?.Replicas === 0) return 'stopped'
    return this.#simulation.cluster.pausedContainerIds.size > 0 ? 'paused' : 'running'
  }

  connect(port: number): Duplex {
    const isWorker = port === PORTS.worker
    const blockers: FaultKind[] = ['unreachable', 'networkGap']
    if (isWorker) blockers.push('nodeDown', 'nodeUnreachable')
    const connection = new MemoryConnection(() => !blockers.some((kind) => this.#active.has(kind)))
    this.connections.add(connection)
    createServer({ keepAliveTimeout: 0 }, (request, response) =>
      this.#respond(this.#nodes[isWorker ? 'worker' : 'manager'], request, response),
    )
      .on('upgrade', (...args) => this.#engine.emit('upgrade', ...args))
      .emit('connection', connection.server)
    return connection.client
  }

  advance(ms: number): void {
    this.#simulation.advance(Date.now())
    for (const connection of this.connections) {
      if (connection.client.destroyed) {
        connection.drop()
        this.connections.delete(connection)
      } else connection.advance(ms)
    }
  }

  applyFault(kind: FaultKind, isActive: boolean): void {
    const { cluster, orchestrator } = this.#simulation
    const { manager, worker } = this.#nodes
    if (kind === 'serviceDown') {
      manager.Spec.Labels = { web: String(!isActive) }
      this.#updateNode(manager)
    } else if (kind === 'nodeDown' && isActive) {
      markNodeDown(cluster, worker)
      for (const task of Array.from(cluster.tasksOn(worker.ID)))
        failTask(cluster, task, 255, 'task: non-zero exit (255)')
    } else if (kind === 'nodeDown') {
      // Until now, nobody could know whether the paused containers had survived.
      cluster.pausedContainerIds.clear()
      worker.Status = { State: 'ready', Addr: worker.Status.Addr }
      this.#updateNode(worker)
    } else if (kind === 'deploy' && isActive) {
      const { batch, timer, slow } = this.#services
      for (const service of [batch, timer, slow]) {
        const TaskTemplate = { ...service.Spec.TaskTemplate, ForceUpdate: cluster.nextIndex() }
        updateService(cluster, orchestrator, service, service.Version.Index, {
          ...service.Spec,
          TaskTemplate,
        })
      }
    } else if (kind === 'locked' && isActive) for (const connection of this.connections) connection.reset()
  }

  /** A real restart changes the instance ID by which Swarmdeck recognizes its own helper containers. */
  orphanHelpers(): void {
    for (const { Labels } of listHelperContainers(this.#nodes.worker)) Labels[scratchLabel] += '-exited'
  }

  #updateNode(node: DemoNode): void {
    const { cluster, orchestrator } = this.#simulation
    cluster.touch(node)
    cluster.emit('node', 'update', node.ID, { name: node.Description.Hostname })
    orchestrator.nodeChanged(node)
  }

  #respond(node: DemoNode, request: IncomingMessage, response: ServerResponse): void {
    if (this.filesState === 'running') this.filesRanAt = Date.now()
    const path = (request.url ?? '').replaceAll(/^\/v[\d.]+|\?.*/g, '')
    const send = (status: number, json: object): void =>
      void response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(json))
    const error = node.ManagerStatus && MANAGER_ERRORS.find(({ kind }) => this.#active.has(kind))
    if (error && needsManager(path)) return send(error.status, { message: error.message })
    if (error && path === '/info') {
      const isMember = error.state === 'active'
      const Swarm = {
        NodeID: isMember ? node.ID : '',
        LocalNodeState: error.state,
        ControlAvailable: isMember,
        Error: error.message,
      }
      return send(200, { ...infoView(this.#simulation.cluster, node), Swarm })
    }
    request.headers[demoNodeHeader] = node.ID
    const forward = (): void => void this.#engine.emit('request', request, response)
    if (request.method !== 'GET' || !path.endsWith('/archive')) return forward()
    this.copies.push(Date.now())
    this.#simulation.cluster.clock.after(COPY_DURATION_MS, forward)
  }
}
