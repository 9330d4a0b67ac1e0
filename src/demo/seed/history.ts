// Seeds the demo swarm with past events and the matching changes to its objects.
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { DemoSecret, DemoService } from '../swarmObjectSchemas.ts'
import { digestOf } from '../random.ts'
import { getEventFields } from '../swarm/emitEvents.ts'
import type { Cluster } from '../swarm/cluster.ts'

/** Past service updates. Each began `ago` minutes before the simulation starts and lasted `took` minutes. */
const rollouts = [
  { service: 'shop_web', ago: 15, took: 1, from: 'registry.example.com/shop/web:4.11.3' },
  { service: 'monitoring_grafana', ago: 290, took: 0.3, from: 'grafana/grafana:11.2.2' },
] as const
const scaling = { service: 'shop_api', ago: 47, from: 3 } as const
const createdObjects = [
  { kind: 'config', name: 'edge_traefik-dynamic', ago: 24 },
  { kind: 'secret', name: 'shop_webhook-key', ago: 1510 },
] as const
const nodeLabelChange = { ago: 118 } as const
const nodePause = { ago: 214, took: 9 } as const

/**
 * Returns the creation time (epoch milliseconds) of the task in this slot. Returns null if the seeded
 * history does not specify a time.
 */
export function getSeededCreationTime(cluster: Cluster, service: string, slot: number): number | null {
  const rollout = rollouts.find((each) => each.service === service)
  if (rollout) return minutesAgo(cluster, rollout.ago) + slot * 5_000
  return service === scaling.service && slot > scaling.from ? minutesAgo(cluster, scaling.ago) + 500 : null
}

const traefikConfigText = 'http:\n  middlewares:\n    gzip:\n      compress: {}\n'

export function seedHistory(cluster: Cluster): void {
  const events: Array<{ at: number; emit: (timeMs: number) => void }> = []
  const addEvent = (
    ago: number,
    type: string,
    action: string,
    id: string,
    attributes: Record<string, string>,
  ): void => {
    const timeMs = minutesAgo(cluster, ago)
    events.push({ at: timeMs, emit: () => cluster.emit(type, action, id, attributes, timeMs) })
  }
  for (const { service: name, ago, took, from } of rollouts) {
    const service = findServiceByName(cluster, name)
    if (!service) continue
    const old = `${from}@${digestOf(from)}`
    markRolledOut(cluster, service, { image: old, ago, took })
    addEvent(ago, 'service', 'update', service.ID, {
      name,
      'image.new': getEventFields(service).image,
      'image.old': old,
      'updatestate.new': 'updating',
    })
    addEvent(ago - took, 'service', 'update', service.ID, {
      name,
      'updatestate.new': 'completed',
      'updatestate.old': 'updating',
    })
  }
  const scaled = findServiceByName(cluster, scaling.service)
  if (scaled) {
    scaled.UpdatedAt = cluster.clock.stamp(minutesAgo(cluster, scaling.ago))
    addEvent(scaling.ago, 'service', 'update', scaled.ID, {
      name: scaling.service,
      'replicas.new': String(getEventFields(scaled).replicas),
      'replicas.old': String(scaling.from),
    })
  }
  for (const { kind, name, ago } of createdObjects) {
    const object = createObject(cluster, name, cluster.clock.stamp(minutesAgo(cluster, ago)))
    if (kind === 'config') object.Spec.Data = Buffer.from(traefikConfigText).toString('base64')
    ;(kind === 'config' ? cluster.configs : cluster.secrets).set(object.ID, object)
    addEvent(ago, kind, 'create', object.ID, { name })
  }
  seedNodeEvents(cluster, addEvent)
  for (const each of events.sort((a, b) => a.at - b.at)) each.emit(each.at)
}

type AddEvent = (
  ago: number,
  type: string,
  action: string,
  id: string,
  attributes: Record<string, string>,
) => void

function seedNodeEvents(cluster: Cluster, addEvent: AddEvent): void {
  const last = cluster.nodeList.at(-1)
  if (last) {
    // For a label change, Docker only reports that the node was updated.
    last.UpdatedAt = cluster.clock.stamp(minutesAgo(cluster, nodeLabelChange.ago))
    addEvent(nodeLabelChange.ago, 'node', 'update', last.ID, { name: last.Description.Hostname })
  }
  const from = minutesAgo(cluster, nodePause.ago)
  const until = minutesAgo(cluster, nodePause.ago - nodePause.took)
  // Pick a node to show as temporarily paused in the seeded history. A paused node gets no new tasks, so skip
  // any node with a task that was created during the pause.
  const pausedNode = cluster.nodeList.find(
    (node) =>
      node !== last &&
      node.Spec.Role === 'worker' &&
      [...cluster.tasksOn(node.ID)].every(({ createdMs }) => createdMs < from || createdMs > until),
  )
  if (!pausedNode) return
  const { Hostname: name } = pausedNode.Description
  pausedNode.UpdatedAt = cluster.clock.stamp(until)
  const change = (now: string, was: string) => ({ name, 'availability.new': now, 'availability.old': was })
  addEvent(nodePause.ago, 'node', 'update', pausedNode.ID, change('pause', 'active'))
  addEvent(nodePause.ago - nodePause.took, 'node', 'update', pausedNode.ID, change('active', 'pause'))
}

/** Sets the update status and previous spec that a completed update leaves on a service. */
function markRolledOut(
  cluster: Cluster,
  service: DemoService,
  { image, ago, took }: { image: string; ago: number; took: number },
): void {
  const earlier = structuredClone(service.Spec)
  if (earlier.TaskTemplate.ContainerSpec) earlier.TaskTemplate.ContainerSpec.Image = image
  service.PreviousSpec = earlier
  service.UpdateStatus = {
    State: 'completed',
    StartedAt: cluster.clock.stamp(minutesAgo(cluster, ago)),
    CompletedAt: cluster.clock.stamp(minutesAgo(cluster, ago - took)),
    Message: 'update completed',
  }
  service.UpdatedAt = service.UpdateStatus.CompletedAt ?? service.UpdatedAt
}

const minutesAgo = (cluster: Cluster, minutes: number): number => cluster.clock.now() - minutes * MINUTE_MS

const findServiceByName = (cluster: Cluster, name: string): DemoService | undefined =>
  cluster.services.get(cluster.serviceIdByName.get(name) ?? '')

const createObject = (cluster: Cluster, name: string, stamp: string): DemoSecret => ({
  ID: cluster.random.id(),
  Version: { Index: cluster.nextIndex() },
  CreatedAt: stamp,
  UpdatedAt: stamp,
  Spec: { Name: name, Labels: { [STACK_LABEL]: name.split('_', 1)[0] ?? '' } },
})
