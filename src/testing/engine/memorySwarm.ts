// A three-node swarm with volumes, containers and host paths. It uses no sockets, so an action runs in
// milliseconds on Vitest's fake timers. Tasks start at once, and a stopped task's container exits a second later.
import { Readable } from 'node:stream'
import { expect, vi } from 'vitest'
import { z } from 'zod'
import { DockerApiError, rpcError } from '../../demo/dockerApiError.ts'
import { readFilters } from '../../demo/http/filters.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { Pin } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import * as hostPaths from '#core/hosts/inspectHostPaths.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { rawSpec, replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { normalizeNode } from '#core/state/records/nodeRecord.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { normalizeTask } from '#core/state/records/taskRecord.ts'
import { readCleanMounts } from '../../main/features/services/index.ts'
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { SERVICE_ID_LABEL, TASK_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { recordOf } from '#shared/util/json.ts'
import { toolsWith, type AllTools } from '../actions/actionDepsFixture.ts'
import { fakeHost } from '../docker/fakeHost.ts'
import { sampleInfo, sampleState } from '../state/samples.ts'
import { engineAt } from './fakeEngine.ts'
import { rawNode, type RawTaskObject } from './swarmObjects.ts'
import { labelMap } from '#core/docker/fieldSchemas.ts'

type Labels = Record<string, string>
const EXIT_DELAY_MS = 1000

export const volume = (Source: string, more: object = {}) => ({
  Type: 'volume',
  Source,
  Target: '/data',
  ...more,
})
export const folder = (Source: string, ReadOnly = false) => ({
  Type: 'bind',
  Source,
  Target: Source,
  ReadOnly,
})

export interface ServiceOptions {
  readonly mounts?: readonly object[]
  readonly constraints?: readonly string[]
  readonly replicas?: number
  readonly image?: string
  readonly networks?: readonly string[]
  readonly container?: object
  /** Merged into the spec. */
  readonly spec?: object
}

export const specOf = (Name: string, options: ServiceOptions = {}): RawSpec => {
  const { mounts = [], constraints = [], replicas = 1, image = 'web:1', networks = [] } = options
  return {
    Name,
    Labels: {},
    Mode: { Replicated: { Replicas: replicas } },
    UpdateConfig: { Monitor: 1 },
    TaskTemplate: {
      ContainerSpec: { Image: image, Mounts: mounts, ...options.container },
      Placement: { Constraints: [...constraints] },
      Networks: networks.map((Target) => ({ Target })),
    },
    ...options.spec,
  }
}

interface Container {
  readonly Id: string
  readonly Names: readonly string[]
  State: string
  /** Merged into the response to an inspect request. */
  details?: object
  readonly Labels: Labels
  readonly Mounts: ReadonlyArray<{ Type: string; Name: string; Source: string; RW: boolean }>
}

export class MemoryNode {
  readonly raw
  readonly id: string
  readonly volumes = new Map<string, { Name: string; Driver: string; Options: Labels; Labels: Labels }>()
  readonly containers = new Map<string, Container>()
  /** A path that is not listed is missing. A listed path defaults to a folder on ext4. */
  readonly paths = new Map<string, Partial<HostPathInfo>>()
  isReachable = true

  constructor(hostname: string) {
    this.raw = rawNode(hostname, hostname === 'node1' ? 'leader' : null)
    this.id = this.raw.ID
  }

  addVolume(Name: string, Options: Labels = {}, Labels: Labels = {}): void {
    this.volumes.set(Name, { Name, Driver: 'local', Options, Labels })
  }

  addContainer(name: string, mounts: readonly object[], State = 'running', Labels: Labels = {}): Container {
    const Mounts = readCleanMounts(specOf(name, { mounts })).map(({ Type, Source, Target, ReadOnly }) => {
      if (Type === 'volume' && !this.volumes.has(Source)) this.addVolume(Source)
      return { Type, Name: Type === 'volume' ? Source : '', Source, Destination: Target, RW: !ReadOnly }
    })
    const container = { Id: name, Names: [`/${name}`], State, Labels, Mounts }
    this.containers.set(name, container)
    return container
  }
}

interface Request {
  readonly method: string
  readonly path: string
  readonly query: Record<string, unknown>
  readonly body: unknown
}
type MemoryTask = RawTaskObject & { Spec: RawSpec['TaskTemplate']; Status: { ContainerStatus: object } }

const notFound = (name: string): never => {
  throw new DockerApiError(404, `${name} not found`)
}
const filtersOf = ({ query }: Request, ...allowed: string[]) =>
  readFilters(JSON.stringify(query['filters'] ?? {}), allowed)
const responseSchema = z.union([z.array(z.unknown()), z.looseObject({})])
const labels = z.record(z.string(), z.string()).default({})

export class MemorySwarm {
  readonly node1 = new MemoryNode('node1')
  readonly node2 = new MemoryNode('node2')
  readonly node3 = new MemoryNode('node3')
  /** A new task goes to the last node that meets its constraints. */
  nodes = [this.node1, this.node2, this.node3]
  readonly services = new Map<string, RawService>()
  tasks: MemoryTask[] = []
  readonly objects: Record<string, Array<{ ID: string; Spec: { Name: string } }>> = {
    secrets: [],
    configs: [],
    networks: [],
  }
  /** The changes, such as `start db on node2`, `stop db`, `exit db` and `remove volume data on node1`. */
  readonly events: string[] = []
  readonly pins = new Map<string, Pin>()
  /** The replica counts that crash recovery would restore, by service name. */
  readonly replicaJournal = new Map<string, number>()
  canStart: (spec: RawSpec, hostname: string) => boolean = () => true
  /** Can throw a `DockerApiError` to refuse a request. */
  onRequest: (request: Request) => void = () => {}
  readonly engine = this.#createEngine(this.node1)
  readonly steps: StepTools = { engine: async () => this.engine, state: () => this.state() }
  readonly #hooks = new Map<string, () => void>()
  readonly #stop = new AbortController()
  #taskCount = 0
  #cache: { key: string; state: ClusterState } | undefined

  constructor() {
    vi.useFakeTimers({
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
    })
    vi.spyOn(hostPaths, 'inspectHostPaths').mockImplementation(async ({ address }, paths) => {
      const read = (realPath: string): HostPathInfo => {
        const info = this.#findNode(address).paths.get(realPath)
        return { kind: info ? 'folder' : 'missing', realPath, fileSystem: 'ext4', ...info }
      }
      return new Map(paths.map((path) => [path, read(path)]))
    })
  }

  /** Starts a service on `node`, without recording events. Its ID is `id-NAME`. */
  add(name: string, options: ServiceOptions = {}, node = this.node1): RawService {
    const service = { ID: `id-${name}`, Version: { Index: 1 }, Spec: specOf(name, options) }
    this.services.set(service.ID, service)
    for (const { Type, Source } of readCleanMounts(service.Spec))
      if (Type === 'bind' && !node.paths.has(Source)) node.paths.set(Source, {})
    if (replicasOf(service.Spec) !== 0) this.#startTask(service, node)
    return service
  }

  /** Changes a service, as another user would. */
  update(name: string, change: (spec: RawSpec) => RawSpec): void {
    const service = this.#findService(name)
    Object.assign(service, {
      PreviousSpec: service.Spec,
      Spec: change(service.Spec),
      Version: { Index: service.Version.Index + 1 },
      UpdatedAt: new Date().toISOString(),
      UpdateStatus: undefined,
    })
    this.#schedule(service)
  }

  scale(name: string, Replicas: number): void {
    this.update(name, (spec) => ({ ...spec, Mode: { Replicated: { Replicas } } }))
  }

  spec(name: string): RawSpec {
    return this.#findService(name).Spec
  }

  /** Returns the hostname of the node that runs the service, or null. */
  locate(name: string): string | null {
    const task = this.tasks.find((each) => each.ServiceID === `id-${name}` && each.Status.State === 'running')
    return task?.NodeID.slice(3) ?? null
  }

  record(event: string): void {
    this.events.push(event)
    const hook = this.#hooks.get(event)
    this.#hooks.delete(event)
    hook?.()
  }

  /** Calls `hook` at the next event with this text. The hook can throw to fail the step. */
  on(event: string, hook: () => void): void {
    this.#hooks.set(event, hook)
  }

  cancel(): void {
    this.#stop.abort()
  }

  state(): ClusterState {
    const raw = [this.nodes.map((node) => node.raw), this.#listServices(), this.tasks] as const
    const key = JSON.stringify(raw)
    if (this.#cache?.key === key) return this.#cache.state
    const names = { service: () => undefined, nodeName: () => undefined }
    const state = sampleState({
      nodes: raw[0].map(normalizeNode),
      services: raw[1].map(normalizeService),
      tasks: raw[2].flatMap((task) => normalizeTask(task, names) ?? []),
    })
    this.#cache = { key, state: { ...state, info: sampleInfo } }
    return this.#cache.state
  }

  context(overrides: Partial<AllTools> = {}) {
    const tools = toolsWith({
      clusterState: async () => this.state(),
      logins: async () => null,
      nodeHost: async (id) => {
        const node = this.#findNode(id)
        if (!node.isReachable) throw new AppError('link.lost', `${id} is unreachable.`)
        return fakeHost({ address: id, engine: this.#createEngine(node) })
      },
      findVolumes: async (names, ids) =>
        new Map(
          this.nodes
            .filter(({ id, isReachable }) => isReachable && (ids?.includes(id) ?? true))
            .map(({ id, volumes }) => [
              id,
              [...volumes.values()]
                .filter(({ Name }) => names.includes(Name))
                .map(({ Name, Options }) => ({
                  name: Name,
                  stack: null,
                  options: Options,
                  passwordMark: '',
                })),
            ]),
        ),
      replicaJournal: {
        note: ({ name, from }) => void this.replicaJournal.set(name, from),
        forget: (id) => void this.replicaJournal.delete(id.slice(3)),
        pins: {
          get: (id) => this.pins.get(id) ?? null,
          add: (pin) => void this.pins.set(pin.id, pin),
          remove: (id) => void this.pins.delete(id),
          releaseLater() {},
        },
      },
      ...overrides,
    })
    return { engine: this.engine, tools, signal: new AbortController().signal }
  }

  /** Advances the clock until `work` settles. */
  async settle<T>(work: Promise<T>): Promise<T> {
    const progress = { isSettled: false }
    void work.catch(() => {}).then(() => (progress.isSettled = true))
    while (!progress.isSettled) await vi.advanceTimersToNextTimerAsync()
    return work
  }

  /** Runs an action's steps. Returns `STATE: DETAIL`, with the state `refused` or `failed` for an error. */
  async run(accepting: Promise<AcceptedAction>): Promise<string> {
    const follow = async (accepted: AcceptedAction): Promise<string> => {
      if (accepted.follow.kind !== 'steps') return 'accepted'
      accepted.onStart?.('operation')
      let last
      try {
        for await (last of accepted.follow.run(this.steps, this.#stop.signal));
      } catch (error) {
        accepted.onEnd?.('failed', '')
        return `failed: ${errorMessage(error)}`
      }
      if (last === undefined || last.state === 'running') return expect.unreachable()
      accepted.onEnd?.(last.state, last.detail)
      return `${last.state}: ${last.detail}`
    }
    return this.settle(accepting.then(follow, (error: unknown) => `refused: ${errorMessage(error)}`))
  }

  #findNode(reference: string): MemoryNode {
    return this.nodes.find(({ id }) => id === reference || id === `id-${reference}`) ?? notFound(reference)
  }

  #findService(reference: string): RawService {
    return this.services.get(reference) ?? this.services.get(`id-${reference}`) ?? notFound(reference)
  }

  #listServices() {
    return [...this.services.values()].map((service) => ({
      ...service,
      ServiceStatus: {
        RunningTasks: this.locate(service.Spec.Name) === null ? 0 : 1,
        DesiredTasks: replicasOf(service.Spec) ?? 1,
      },
    }))
  }

  #startTask(service: RawService, node: MemoryNode): boolean {
    const { ID: ServiceID, Spec } = service
    const ID = `${Spec.Name}.1.task${(this.#taskCount += 1)}`
    const isRunning = this.canStart(Spec, node.raw.Description.Hostname)
    const CreatedAt = new Date().toISOString()
    const State = isRunning ? 'running' : 'failed'
    this.tasks.push({
      ID,
      Version: { Index: 1 },
      ServiceID,
      NodeID: node.id,
      Slot: 1,
      DesiredState: isRunning ? 'running' : 'shutdown',
      Status: { State, Timestamp: CreatedAt, ContainerStatus: { ContainerID: ID } },
      CreatedAt,
      Spec: Spec.TaskTemplate,
    })
    const taskLabels = { [TASK_ID_LABEL]: ID, [SERVICE_ID_LABEL]: ServiceID }
    if (isRunning) node.addContainer(ID, readCleanMounts(Spec), 'running', taskLabels)
    else service.UpdateStatus = { State: 'paused', Message: 'a task failed' }
    return isRunning
  }

  #schedule(service: RawService): void {
    const { ID, Spec } = service
    const { Placement, ContainerSpec } = Spec.TaskTemplate
    const isWanted = this.services.has(ID) && replicasOf(Spec) !== 0
    const eligible = this.nodes.filter(
      ({ raw }) =>
        isWanted &&
        raw.Status.State === 'ready' &&
        meetsConstraints(normalizeNode(raw), Placement?.Constraints ?? []),
    )
    const task = this.tasks.find((each) => each.ServiceID === ID && each.DesiredState === 'running')
    const isCurrent = JSON.stringify(task?.Spec.ContainerSpec) === JSON.stringify(ContainerSpec)
    if (isCurrent && eligible.some(({ id }) => id === task?.NodeID)) return
    this.tasks = this.tasks.filter((each) => each.ServiceID !== ID)
    if (task !== undefined) {
      const { containers } = this.#findNode(task.NodeID)
      setTimeout(() => containers.delete(task.ID) && this.record(`exit ${Spec.Name}`), EXIT_DELAY_MS)
      this.record(`stop ${Spec.Name}`)
    }
    const node = eligible.at(-1)
    if (node !== undefined)
      this.record(`${this.#startTask(service, node) ? 'start' : 'fail'} ${Spec.Name} on ${node.id.slice(3)}`)
  }

  #createEngine(node: MemoryNode): Engine {
    const engine = engineAt('/nonexistent')
    engine.docker.modem.dial = ({ method = '', path, options, isStream }, callback) => {
      const fields = recordOf(options)
      const query = recordOf(fields['_query'] ?? fields)
      const request = { method, path: decodeURIComponent(path.slice(0, -1)), query, body: fields['_body'] }
      try {
        this.onRequest(request)
        const json = JSON.stringify(this.#routeNode(node, request) ?? this.#routeSwarm(request))
        callback?.(
          null,
          isStream === true ? Readable.from([Buffer.from(json)]) : responseSchema.parse(JSON.parse(json)),
        )
      } catch (error) {
        if (!(error instanceof DockerApiError)) throw error
        callback?.(Object.assign(error, { statusCode: error.status, json: { message: error.message } }), null)
      }
    }
    return engine
  }

  #routeNode(node: MemoryNode, request: Request): unknown {
    const { method, path, query, body } = request
    const [, kind, name = ''] = path.split('/')
    const where = `on ${node.id.slice(3)}`
    if (kind === 'images') return {}
    if (kind === 'distribution') throw new DockerApiError(500, 'the registry is unreachable')
    if (path === '/volumes') return { Volumes: [...node.volumes.values()] }
    if (path === '/volumes/create') {
      const spec = z.object({ Name: z.string(), DriverOpts: labels, Labels: labels }).parse(body)
      if (!node.volumes.has(spec.Name)) node.addVolume(spec.Name, spec.DriverOpts, spec.Labels)
      this.record(`create volume ${spec.Name} ${where}`)
      return {}
    }
    if (kind === 'volumes') {
      const found = node.volumes.get(name) ?? notFound(name)
      if (method === 'GET') return found
      if ([...node.containers.values()].some(({ Mounts }) => Mounts.some(({ Name }) => Name === name)))
        throw new DockerApiError(409, `remove ${name}: volume is in use`)
      node.volumes.delete(name)
      this.record(`remove volume ${name} ${where}`)
      return {}
    }
    if (path === '/containers/json') {
      const filters = filtersOf(request, 'volume', 'label')
      return [...node.containers.values()].filter(
        ({ State, Labels, Mounts }) =>
          (query['all'] === true || State === 'running') &&
          filters.labels('label', Labels) &&
          filters.some('volume', (each) => Mounts.some(({ Name }) => Name === each)),
      )
    }
    if (kind !== 'containers') return undefined
    const { State, Labels, Mounts, details } = node.containers.get(name) ?? notFound(name)
    if (method === 'GET')
      return {
        State: { Status: State, Running: State === 'running' },
        Config: { Labels },
        HostConfig: {},
        Mounts,
        ...details,
      }
    if (State === 'running' && query['force'] !== true) throw new DockerApiError(409, 'container is running')
    node.containers.delete(name)
    return {}
  }

  #routeSwarm(request: Request): unknown {
    const { method, path, query, body } = request
    const [, kind = '', name, verb] = path.split('/')
    if (path === '/nodes') return this.nodes.map(({ raw }) => raw)
    if (path === '/services') {
      const filters = filtersOf(request, 'id', 'label')
      return this.#listServices().filter(
        ({ ID, Spec }) =>
          filters.some('id', (id) => id === ID) && filters.labels('label', labelMap.parse(Spec['Labels'])),
      )
    }
    if (path === '/tasks') {
      const filters = filtersOf(request, 'service', 'name', 'node', 'desired-state', '_up-to-date', 'label')
      return this.tasks.filter(
        (task) =>
          filters.some('service', (id) => id === task.ServiceID) &&
          filters.labels('label', labelMap.parse(this.services.get(task.ServiceID)?.Spec['Labels'])) &&
          filters.some('name', (prefix) => task.ID.startsWith(prefix)) &&
          filters.some('node', (id) => id === task.NodeID) &&
          filters.some('desired-state', (state) => state === task.DesiredState),
      )
    }
    const objects = this.objects[kind]
    if (name === undefined) return objects ?? notFound(path)
    if (kind === 'tasks') return this.tasks.find(({ ID }) => ID === name) ?? notFound(name)
    if (kind === 'nodes') {
      const { raw } = this.#findNode(name)
      return verb === 'update' ? Object.assign(raw, { Spec: body }) : raw
    }
    if (objects !== undefined) return this.#routeObject(objects, kind.slice(0, -1), name, request)
    if (kind !== 'services') return notFound(path)
    if (name === 'create') {
      const Spec = rawSpec.parse(body)
      if (this.services.has(`id-${Spec.Name}`)) throw new DockerApiError(409, 'name conflicts')
      const service = { ID: `id-${Spec.Name}`, Version: { Index: 1 }, Spec }
      this.services.set(service.ID, service)
      this.#schedule(service)
      return { ID: service.ID }
    }
    const service = this.#findService(name)
    if (method === 'GET') return verb === undefined ? service : notFound(path)
    if (method === 'DELETE') {
      this.services.delete(service.ID)
      this.#schedule(service)
    } else if (query['version'] === service.Version.Index) this.update(name, () => rawSpec.parse(body))
    else throw rpcError(500, 'Unknown', 'update out of sequence')
    return {}
  }

  #routeObject(
    objects: MemorySwarm['objects'][string],
    kind: string,
    name: string,
    { method, body }: Request,
  ) {
    const toSpec = () => z.looseObject({ Name: z.string() }).parse(body)
    if (name === 'create') {
      const Spec = toSpec()
      if (objects.some((each) => each.Spec.Name === Spec.Name))
        throw new DockerApiError(409, 'name conflicts')
      this.record(`create ${kind} ${Spec.Name}`)
      return this.addObject(`${kind}s`, Spec)
    }
    const found = objects.find(({ ID, Spec }) => ID === name || Spec.Name === name) ?? notFound(name)
    if (method === 'POST') found.Spec = toSpec()
    if (method === 'DELETE') {
      objects.splice(objects.indexOf(found), 1)
      this.record(`remove ${kind} ${found.Spec.Name}`)
    }
    return found
  }

  /** Adds a secret, config or network. The record has the fields of all three. */
  addObject(kind: string, Spec: { readonly Name: string; readonly Labels?: Labels }) {
    const ID = `id-${Spec.Name}`
    const object = { ID, Id: ID, Version: { Index: 1 }, Scope: 'swarm', ...Spec, Spec }
    this.objects[kind]?.push(object)
    return object
  }
}
