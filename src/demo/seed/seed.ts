// Seeds a simulated swarm with nodes, networks, secrets, services and running tasks.
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { DemoSecret, DemoService } from '../swarmObjectSchemas.ts'
import type { Cluster } from '../swarm/cluster.ts'
import { parseConstraints, satisfies } from '../swarm/constraints.ts'
import { findNetwork } from '../swarm/findObject.ts'
import type { IncidentConfig } from '../swarm/incidents.ts'
import { createTask, seedRunningTask } from '../swarm/taskLifecycle.ts'
import { placeTask } from '../swarm/scheduler.ts'
import { addService } from '../swarm/services.ts'
import { seedApps } from './apps.ts'
import { getSeededCreationTime, seedHistory } from './history.ts'
import { addEngineNetworks, addStackNetwork } from './networks.ts'
import { addNodes } from './nodes.ts'
import { type ServicePlan, toServiceSpec } from './servicePlan.ts'
import { plans, tourPlans } from './demoServices.ts'

export const demoIncidents: IncidentConfig = {
  crashes: new Map([['shop_checkout', 137]]),
  unhealthy: ['auth_keycloak', 'shop_api'],
  repeats: ['jobs_nightly-backup'],
}

/** The content of the demo's configs. */
const configText =
  'global:\n  scrape_interval: 15s\n\nscrape_configs:\n  - job_name: nodes\n    dns_sd_configs:\n      - names: [tasks.node-exporter]\n        type: A\n        port: 9100\n'

const teams = ['orders', 'billing', 'catalog', 'media', 'search', 'mail', 'reports', 'stock', 'maps', 'chat']
const components = [
  ['web', 'nginx:1.27-alpine'],
  ['api', 'registry.example.com/platform/api:5.4.1'],
  ['worker', 'registry.example.com/platform/worker:5.4.1'],
  ['scheduler', 'registry.example.com/platform/scheduler:2.0.3'],
  ['cache', 'redis:7.4-alpine'],
  ['queue', 'rabbitmq:4.0-alpine'],
  ['index', 'registry.example.com/platform/index:1.18.0'],
  ['metrics', 'prom/statsd-exporter:v0.28.0'],
] as const

/**
 * Generates additional services for performance tests with a large swarm.
 * Each stack has eight services, with an average of just over ten replicas per service.
 */
function generateExtraServices(count: number): ServicePlan[] {
  return Array.from({ length: count }, (_, index): ServicePlan => {
    const stackNumber = Math.floor(index / components.length)
    const [name, image] = components[index % components.length] ?? components[0]
    return {
      stack: `${teams[stackNumber % teams.length] ?? 'team'}-${Math.floor(stackNumber / teams.length) + 1}`,
      name,
      image,
      replicas: 1 + ((index * 7) % 20),
      networks: ['net'],
    }
  })
}

/** Tasks start out running, except for jobs and tasks that cannot be scheduled. */
export function seedSwarm(
  cluster: Cluster,
  size: { nodes: number; services: number; hostname?: (number: number) => string },
): void {
  addNodes(cluster, size.nodes, size.hostname)
  addEngineNetworks(cluster)
  const servicePlans = [
    ...(cluster.isTour ? tourPlans : plans).slice(0, size.services),
    ...generateExtraServices(Math.max(0, size.services - plans.length)),
  ]
  const stackNetworks = new Map<string, string>()
  for (const plan of servicePlans)
    for (const name of plan.networks ?? []) {
      const full = `${plan.stack}_${name}`
      if (stackNetworks.has(full)) continue
      stackNetworks.set(full, addStackNetwork(cluster, plan.stack, name, stackNetworks.size + 1).Id)
    }
  const names = {
    network: (name: string) => stackNetworks.get(name) ?? findNetwork(cluster, name).Id,
    externalNetwork: (name: string) => stackNetworks.get(name),
    secret: (name: string) => findOrCreateByName(cluster, cluster.secrets, name),
    config: (name: string) => findOrCreateByName(cluster, cluster.configs, name),
  }
  for (const [index, plan] of servicePlans.entries()) {
    const createdMs =
      cluster.clock.now() - 30 * DAY_MS + (index % 20) * DAY_MS + cluster.random.between(0, DAY_MS)
    const service = addService(cluster, toServiceSpec(plan, names), createdMs)
    seedTasks(cluster, service)
  }
  seedApps(cluster)
  seedHistory(cluster)
}

function seedTasks(cluster: Cluster, service: DemoService): void {
  const { Mode, TaskTemplate } = service.Spec
  const since = (): number =>
    Math.max(Date.parse(service.CreatedAt), cluster.clock.now() - cluster.random.between(600_000, 6 * DAY_MS))
  if (Mode.Global) {
    const constraints = parseConstraints(TaskTemplate.Placement?.Constraints)
    for (const node of cluster.nodes.values()) {
      if (!satisfies(node, constraints)) continue
      const createdMs = since()
      const task = createTask(cluster, service, {
        slot: null,
        nodeId: node.ID,
        desired: 'running',
        createdMs,
      })
      seedRunningTask(cluster, task, node.ID, createdMs + 4000)
    }
  }
  for (let slot = 1; slot <= (Mode.Replicated?.Replicas ?? 0); slot++) {
    const createdMs = getSeededCreationTime(cluster, service.Spec.Name, slot) ?? since()
    const task = createTask(cluster, service, { slot, nodeId: null, desired: 'running', createdMs })
    const placement = placeTask(cluster, service, task)
    if ('node' in placement) seedRunningTask(cluster, task, placement.node.ID, createdMs + 4000)
    else {
      // No node can run this task, so remove it. The orchestrator then creates a replacement, which stays
      // pending with a scheduling error.
      cluster.removeTask(task)
      return
    }
  }
}

function findOrCreateByName(cluster: Cluster, collection: Map<string, DemoSecret>, name: string): string {
  for (const existing of collection.values()) if (existing.Spec.Name === name) return existing.ID
  const stamp = cluster.clock.stamp(cluster.clock.now() - 30 * DAY_MS)
  const created: DemoSecret = {
    ID: cluster.random.id(),
    Version: { Index: cluster.nextIndex() },
    CreatedAt: stamp,
    UpdatedAt: stamp,
    Spec: {
      Name: name,
      Labels: { [STACK_LABEL]: name.split('_', 1)[0] ?? '' },
      ...(collection === cluster.configs ? { Data: Buffer.from(configText).toString('base64') } : {}),
    },
  }
  collection.set(created.ID, created)
  return created.ID
}
