import { describe, expect, it } from 'vitest'
import { serviceSpec } from './swarmObjectSchemas.ts'
import type { DemoService, ServiceSpec } from './swarmObjectSchemas.ts'
import type { Simulation } from './simulation.ts'
import { startSimulation } from './simulation.ts'
import { findNode, findService } from './swarm/findObject.ts'
import { updateNode } from './swarm/nodes.ts'
import { createService, removeService, updateService } from './swarm/services.ts'

const start = Date.parse('2026-01-01T00:00:00Z')

function startQuietSimulation(nodes = 5, services = 12): Simulation & { later: (seconds: number) => void } {
  let now = start
  const simulation = startSimulation({ nodes, services, now, randomEvents: false })
  return { ...simulation, later: (seconds) => simulation.advance((now += seconds * 1000)) }
}

function running(simulation: Simulation, service: DemoService): number {
  return [...simulation.cluster.tasksOf(service.ID)].filter((task) => task.state === 'running').length
}

function change(simulation: Simulation, service: DemoService, edit: (spec: ServiceSpec) => void): void {
  const spec = structuredClone(service.Spec)
  edit(spec)
  updateService(simulation.cluster, simulation.orchestrator, service, service.Version.Index, spec)
}

const withImage = (image: string) => (spec: ServiceSpec) => {
  spec.TaskTemplate.ContainerSpec!.Image = image
}

describe('the simulated swarm', () => {
  it('starts with all tasks running except one unschedulable replica', () => {
    const { cluster } = startQuietSimulation()
    const pending = [...cluster.tasks.values()].filter((task) => task.state === 'pending')
    expect(pending.map((task) => task.err)).toEqual([
      'no suitable node (scheduling constraints not satisfied on 3 nodes; max replicas per node limit exceed)',
    ])
    expect([...cluster.nodes.values()].filter((node) => node.ManagerStatus?.Leader)).toHaveLength(1)
  })

  it('scales up within seconds without restarting existing tasks', () => {
    const simulation = startQuietSimulation()
    const service = findService(simulation.cluster, 'shop_cache')
    const before = [...simulation.cluster.tasksOf(service.ID)]
    change(simulation, service, (spec) => {
      spec.Mode.Replicated!.Replicas = 5
    })
    simulation.later(6)
    expect(running(simulation, service)).toBe(5)
    expect(before.every((task) => task.state === 'running')).toBe(true)
    expect(service.UpdateStatus).toBeUndefined()
  })

  it('replaces tasks for a port change, but not for a placement change that their nodes satisfy', () => {
    const simulation = startQuietSimulation()
    const service = findService(simulation.cluster, 'shop_search')
    const before = [...simulation.cluster.tasksOf(service.ID)].filter(({ state }) => state === 'running')
    change(simulation, service, (spec) => {
      spec.TaskTemplate.Placement = {}
    })
    simulation.later(40)
    expect(running(simulation, service)).toBe(3)
    expect(before.map(({ state }) => state)).toEqual(['running', 'running'])
    change(simulation, service, (spec) => {
      spec.EndpointSpec = { Ports: [{ TargetPort: 9200 }] }
    })
    simulation.later(60)
    expect(before.map(({ state }) => state)).toEqual(['shutdown', 'shutdown'])
    expect(running(simulation, service)).toBe(3)
  })

  it.each(['Replicated', 'Global'])('runs a finished %s service again only if its tasks change', (mode) => {
    const simulation = startQuietSimulation(1, 0)
    const TaskTemplate = {
      ContainerSpec: { Image: 'tool:1', Args: ['sleep', '1'] },
      RestartPolicy: { Condition: 'none' },
    }
    const spec = serviceSpec.parse({ Name: 'once', Mode: { [mode]: {} }, TaskTemplate })
    const service = createService(simulation.cluster, simulation.orchestrator, spec)
    const listStatesAfter = (edit: (spec: ServiceSpec) => void): string[] => {
      simulation.later(20)
      change(simulation, service, edit)
      simulation.later(20)
      return [...simulation.cluster.tasksOf(service.ID)].map(({ state }) => state)
    }
    expect(listStatesAfter((each) => void (each.Labels = { a: 'b' }))).toEqual(['complete'])
    expect(listStatesAfter(withImage('tool:2'))).toEqual(['complete', 'complete'])
    expect(service.UpdateStatus?.State).toBe('paused')
  })

  it('reports the status of an update and a rollback', () => {
    const simulation = startQuietSimulation()
    const service = findService(simulation.cluster, 'shop_web')
    const image = service.Spec.TaskTemplate.ContainerSpec?.Image
    change(simulation, service, withImage('registry.example.com/shop/web:5.0.0'))
    expect(service.UpdateStatus?.State).toBe('updating')
    simulation.later(40)
    expect(service.UpdateStatus?.State).toBe('completed')
    updateService(simulation.cluster, simulation.orchestrator, service, service.Version.Index, 'previous')
    expect(service.UpdateStatus?.State).toBe('rollback_started')
    simulation.later(40)
    expect(service.UpdateStatus?.State).toBe('rollback_completed')
    expect(service.Spec.TaskTemplate.ContainerSpec?.Image).toBe(image)
    expect(running(simulation, service)).toBe(6)
  })

  it('pauses or rolls back a failing update according to its policy', () => {
    const simulation = startQuietSimulation()
    const paused = findService(simulation.cluster, 'shop_cache')
    const undone = findService(simulation.cluster, 'shop_checkout')
    change(simulation, paused, withImage('redis:broken'))
    change(simulation, undone, withImage('registry.example.com/shop/checkout:broken'))
    simulation.later(40)
    expect(paused.UpdateStatus?.State).toBe('paused')
    expect(paused.UpdateStatus?.Message).toMatch(
      /^update paused due to failure or early termination of task /,
    )
    expect(undone.UpdateStatus?.State).toBe('rollback_completed')
    expect(running(simulation, undone)).toBe(3)
  })

  it('rejects tasks with a missing image and retries after the restart delay', () => {
    const simulation = startQuietSimulation()
    const service = createService(
      simulation.cluster,
      simulation.orchestrator,
      serviceSpec.parse({ Name: 'lost', TaskTemplate: { ContainerSpec: { Image: 'nginx:missing' } } }),
    )
    simulation.later(20)
    const rejected = [...simulation.cluster.tasksOf(service.ID)].filter((task) => task.state === 'rejected')
    expect(rejected.length).toBeGreaterThanOrEqual(2)
    expect(rejected.length).toBeLessThanOrEqual(4)
    expect(rejected[0]?.err).toBe('No such image: nginx:missing')
  })

  it('rejects an update based on a stale version', () => {
    const { cluster, orchestrator } = startQuietSimulation()
    const service = findService(cluster, 'shop_api')
    expect(() =>
      updateService(cluster, orchestrator, service, service.Version.Index - 1, service.Spec),
    ).toThrow('rpc error: code = Unknown desc = update out of sequence')
  })

  it('moves tasks off a drained node, and counts that node as unavailable in scheduling errors', () => {
    const simulation = startQuietSimulation()
    const { cluster, orchestrator } = simulation
    const node = findNode(cluster, 'demo-node4')
    updateNode(cluster, orchestrator, node, node.Version.Index, { ...node.Spec, Availability: 'drain' })
    simulation.later(10)
    const left = [...cluster.tasksOn(node.ID)].filter((task) => task.state === 'running')
    expect(left).toEqual([])
    expect(running(simulation, findService(cluster, 'shop_web'))).toBe(6)
    const search = findService(cluster, 'shop_search')
    const errors = [...cluster.tasksOf(search.ID)].map((task) => task.err).filter((text) => text !== null)
    expect(errors).toContain(
      'no suitable node (scheduling constraints not satisfied on 3 nodes; 1 node not available for new tasks; max replicas per node limit exceed)',
    )
  })

  it('lets jobs finish on a drained node and honors the restart condition none', () => {
    const simulation = startQuietSimulation(2)
    const { cluster, orchestrator } = simulation
    const node = findNode(cluster, 'demo-node2')
    const create = (Name: string, overrides: object) =>
      createService(
        cluster,
        orchestrator,
        serviceSpec.parse({
          Name,
          TaskTemplate: {
            ContainerSpec: { Image: 'nginx' },
            Placement: { Constraints: ['node.hostname==demo-node2'] },
            RestartPolicy: { Condition: 'none' },
          },
          ...overrides,
        }),
      )
    const job = create('job', { Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } } })
    const once = create('once', {})
    const states = (service: DemoService) => [...cluster.tasksOf(service.ID)].map(({ state }) => state)
    while (states(job)[0] !== 'running' || states(once)[0] !== 'running') simulation.later(0.5)
    updateNode(cluster, orchestrator, node, node.Version.Index, { ...node.Spec, Availability: 'drain' })
    expect(states(job)).toEqual(['running'])
    simulation.later(30)
    expect(states(job)).toEqual(['complete'])
    expect(states(once)).toEqual(['shutdown'])
  })

  it.each([
    [{ Condition: 'none' }, 1],
    [{ Condition: 'on-failure', MaxAttempts: 2 }, 3],
  ])(
    'retries a failed job as the policy %j says, and runs it again with each update',
    (RestartPolicy, attempts) => {
      const simulation = startQuietSimulation(2)
      const { cluster, orchestrator } = simulation
      const TaskTemplate = { ContainerSpec: { Image: 'migrate:broken' }, RestartPolicy }
      const spec = serviceSpec.parse({ Name: 'job', Mode: { ReplicatedJob: {} }, TaskTemplate })
      const job = createService(cluster, orchestrator, spec)
      for (const iteration of [0, 1]) {
        simulation.later(60)
        const tasks = [...cluster.tasksOf(job.ID)].filter((task) => task.jobIteration === iteration)
        expect(tasks.map(({ state }) => state)).toEqual(Array.from({ length: attempts }, () => 'failed'))
        change(simulation, job, () => {})
      }
    },
  )

  it('removes a service together with its tasks', () => {
    const simulation = startQuietSimulation()
    const service = findService(simulation.cluster, 'shop_web')
    removeService(simulation.cluster, simulation.orchestrator, service)
    simulation.later(3)
    expect(simulation.cluster.tasksOf(service.ID).size).toBe(0)
    expect(() => findService(simulation.cluster, 'shop_web')).toThrow('service shop_web not found')
  })

  it('has an event history that matches its objects', () => {
    const { cluster } = startQuietSimulation()
    const past = cluster.events.filter((event) => event.time * 1000 < start - 180_000)
    expect(past.length).toBeGreaterThanOrEqual(8)
    expect(past.map((event) => event.timeNano)).toEqual(
      past.map((event) => event.timeNano).sort((a, b) => a - b),
    )
    const kinds = {
      service: cluster.services,
      node: cluster.nodes,
      config: cluster.configs,
      secret: cluster.secrets,
    }
    for (const [kind, objects] of Object.entries(kinds)) {
      const ids = past.filter((event) => event.Type === kind).map((event) => event.Actor.ID)
      expect(ids.length, kind).toBeGreaterThan(0)
      expect(ids.filter((id) => !objects.has(id))).toEqual([])
    }
    const web = findService(cluster, 'shop_web')
    const updateStarted = past.find(
      (event) => event.Actor.Attributes['updatestate.new'] === 'updating' && event.Actor.ID === web.ID,
    )
    expect(start / 1000 - (updateStarted?.time ?? 0)).toBe(18 * 60)
    expect(updateStarted?.Actor.Attributes['image.new']).toBe(web.Spec.TaskTemplate.ContainerSpec?.Image)
    expect(updateStarted?.Actor.Attributes['image.old']).toBe(
      web.PreviousSpec?.TaskTemplate.ContainerSpec?.Image,
    )
    expect(web.UpdateStatus?.State).toBe('completed')
    const tasks = [...cluster.tasksOf(web.ID)].map((task) => task.createdMs / 1000)
    expect(tasks.filter((at) => at < (updateStarted?.time ?? 0))).toEqual([])
  })

  it('has no history for services that do not exist', () => {
    const { cluster } = startQuietSimulation(1, 0)
    expect(cluster.events.filter((event) => event.Type === 'service')).toEqual([])
  })

  it('is reproducible for the same seed', () => {
    const names = (): string[] => [...startQuietSimulation().cluster.tasks.keys()]
    expect(names()).toEqual(names())
  })

  it('holds three thousand nodes and twenty thousand tasks', () => {
    const { cluster } = startQuietSimulation(3000, 2000)
    expect(cluster.nodes.size).toBe(3000)
    expect(cluster.services.size).toBe(2000)
    expect(cluster.tasks.size).toBeGreaterThan(20_000)
  }, 60_000)
})
