// A swarm of two fake nodes, on which the real steps of backups and restores run. Tasks start and stop at once.
import type { z } from 'zod'
import type { AcceptedAction, StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { rawSpec, replicasOf } from '#core/state/read/rawService.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import { toolsWith, type AllTools } from '../actions/actionDepsFixture.ts'
import { fastForward } from '../fastForward.ts'
import { manager, taskOf } from '../services/swarmFixtures.ts'
import { sampleInfo, sampleState } from '../state/samples.ts'
import { FakeNode, type NodeRequest } from './fakeNode.ts'
import { service } from './servicesAndVolumesFixture.ts'

type Hostname = 'node1' | 'node2'

interface FakeService {
  readonly model: Service
  spec: z.infer<typeof rawSpec>
  /** The node on which the next task starts. */
  node: Hostname
}

export class FakeDataSwarm {
  readonly node1 = new FakeNode((request) => this.#route(request))
  readonly node2 = new FakeNode()
  readonly services = new Map<string, FakeService>()
  /** For example, `web=0`. */
  readonly scaled: string[] = []
  readonly steps: StepTools = { engine: async () => this.node1.engine, state: () => this.state() }

  /** Starts one task, in the container `NAME.1`, unless the service has 0 replicas. */
  addService(
    name: string,
    mounts: ReadonlyArray<string | object>,
    { node = 'node1', ...overrides }: Partial<Service> & { readonly node?: Hostname } = {},
  ): FakeService {
    const { raw, model } = service(name, mounts, overrides)
    const added = { model, spec: rawSpec.parse(raw.Spec), node }
    this.services.set(model.id, added)
    this.#schedule(added)
    return added
  }

  state(): ClusterState {
    const state = sampleState({
      nodes: [manager('node1'), manager('node2')],
      services: [...this.services.values()].map(({ model }) => model),
      tasks: this.#tasks().map(({ name, node }) => taskOf(name, node, { containerId: name })),
    })
    return { ...state, info: sampleInfo }
  }

  context(overrides: Partial<AllTools> = {}, signal = new AbortController().signal) {
    const tools = toolsWith({
      clusterState: async () => this.state(),
      nodeHost: async (id) => (id === 'id-node1' ? this.node1 : this.node2).host,
      logins: async () => null,
      ...overrides,
    })
    return { engine: this.node1.engine, tools, signal }
  }

  /** Runs the steps of an action. Returns its last state and message, or `failed` and the error. */
  run(start: () => Promise<AcceptedAction>, signal = new AbortController().signal): Promise<string> {
    return fastForward(async () => {
      const { follow } = await start()
      if (follow.kind !== 'steps') throw new Error('The action has no steps.')
      let last: StepStatus | undefined
      for await (last of follow.run(this.steps, signal));
      return `${last?.state}: ${last?.detail}`
    }).catch((error: Error) => `failed: ${error.message}`)
  }

  #schedule({ model, spec, node }: FakeService): void {
    const name = `${model.name}.1`
    for (const each of [this.node1, this.node2]) each.containers.delete(name)
    if (replicasOf(spec) === 0) return
    const Labels = { 'com.docker.swarm.task.id': `id-${name}`, 'com.docker.swarm.service.name': model.name }
    this[node].addContainer(name, { Image: model.image, Labels, HostConfig: { Mounts: mountsOf(spec) } })
  }

  #tasks() {
    return [...this.services].flatMap(([id, { model, spec }]) =>
      (['node1', 'node2'] as const).flatMap((node) => {
        const name = `${model.name}.1`
        return replicasOf(spec) !== 0 && this[node].containers.has(name) ? { id, name, node } : []
      }),
    )
  }

  #route({ line, query, body }: NodeRequest): unknown {
    const [, kind, id = '', verb] = line.split('/')
    const toRaw = ([ID, { spec }]: [string, FakeService]) => ({ ID, Version: { Index: 1 }, Spec: spec })
    if (line === 'GET /services') return [...this.services].map(toRaw)
    if (line === 'GET /tasks')
      return this.#tasks()
        .filter((task) => JSON.stringify(query).includes(task.id))
        .map(({ id: ServiceID, name, node }) => ({
          ID: `id-${name}`,
          ServiceID,
          NodeID: `id-${node}`,
          Slot: 1,
          DesiredState: 'running',
          Status: { State: 'running', ContainerStatus: { ContainerID: name } },
        }))
    const found = kind === 'services' ? this.services.get(id) : undefined
    if (found === undefined || verb !== 'update') return found && toRaw([id, found])
    found.spec = rawSpec.parse(body)
    this.scaled.push(`${found.model.name}=${replicasOf(found.spec)}`)
    this.#schedule(found)
    return {}
  }
}
