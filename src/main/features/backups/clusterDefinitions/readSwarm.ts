// Reads the Docker objects for a cluster definition. The specs come from the running swarm, so it does not
// matter which tool deployed a stack.
import { z } from 'zod'
import type { ClusterDefinition, SavedObject, SavedVolume } from '#shared/state/clusterDefinition.ts'
import { TEMPORARY_LABEL } from '#shared/model/swarm/service.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { withPath } from '#shared/util/json.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { labelMap, parseRecord, stackOf, text } from '#core/docker/fieldSchemas.ts'
import { listRawObjects } from '#core/docker/api/objects.ts'
import { readUnlistedNetworks } from '#core/state/read/unlistedNetworks.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { inspectVolume } from '../../storage/index.ts'
import { readInventory } from '../inventory/readDataInventory.ts'
import type { Inventory } from '../create/backupPlan.ts'
import { readStoppedLocation } from '#core/state/read/stoppedSpec.ts'
import { scratchLabel } from '#core/containers/scratchContainers.ts'

export interface SwarmSnapshot extends Pick<
  ClusterDefinition,
  'nodes' | 'networks' | 'configs' | 'volumes' | 'services'
> {
  readonly secrets: readonly SavedObject[]
}

const objectRecord = z.object({ ID: z.string(), Spec: z.looseObject({ Name: z.string(), Labels: labelMap }) })

function parseObject(raw: unknown): SavedObject {
  const { ID, Spec } = parseRecord(objectRecord, raw, 'a swarm object')
  return { id: ID, name: Spec.Name, stack: stackOf(Spec.Labels), spec: Spec }
}

const flag = z.boolean().optional()
const networkRecord = z.object({
  Id: z.string(),
  Name: z.string(),
  Scope: text,
  Driver: text,
  Labels: labelMap,
  Options: labelMap,
  IPAM: z.looseObject({}).nullish(),
  ConfigFrom: z.object({ Network: text }).nullish(),
  Internal: flag,
  Attachable: flag,
  Ingress: flag,
  EnableIPv6: flag,
})

function parseNetwork(raw: unknown): SavedObject {
  const { Id, Options, IPAM, ConfigFrom, ...common } = parseRecord(networkRecord, raw, 'a network')
  // Omit the VXLAN IDs, because Swarm assigns new IDs when the network is restored.
  const { 'com.docker.network.driver.overlay.vxlanid_list': _, ...options } = Options
  const spec = { ...common, ...(ConfigFrom?.Network ? { ConfigFrom } : { Options: options, IPAM }) }
  return { id: Id, name: common.Name, stack: stackOf(common.Labels), spec }
}

export const secretIdsOf = ({ spec }: { readonly spec: ServiceSpec }): string[] =>
  spec.TaskTemplate?.ContainerSpec?.Secrets?.map(({ SecretID }) => SecretID ?? '') ?? []

const isScratch = (spec: ServiceSpec): boolean =>
  [scratchLabel, TEMPORARY_LABEL].some((label) => label in (spec.Labels ?? {}))

const withReplicas = (spec: ServiceSpec, replicas: number | undefined): ServiceSpec =>
  replicas === undefined || !spec.Mode?.Replicated
    ? spec
    : withPath(spec, ['Mode', 'Replicated', 'Replicas'], replicas)

function withoutConstraints(spec: ServiceSpec, removed: readonly string[] = []): ServiceSpec {
  if (removed.length === 0) return spec
  const remaining = spec.TaskTemplate?.Placement?.Constraints?.filter((each) => !removed.includes(each))
  return withPath(spec, ['TaskTemplate', 'Placement', 'Constraints'], remaining ?? [])
}

/** @param stack null for the whole cluster */
export async function readSwarm(stack: string | null, context: ActionContext): Promise<SwarmSnapshot> {
  const { engine, tools, signal } = context
  const isInScope = (object: SavedObject): boolean => stack === null || object.stack === stack
  const select = (objects: readonly SavedObject[], usedIds: readonly string[]): SavedObject[] =>
    objects.filter((each) => isInScope(each) || usedIds.includes(each.id))

  const state = await tools.clusterState(signal)
  const activeTasks = [...state.tasks.values()].filter(({ desiredState }) => desiredState === 'running')
  const tasks = Map.groupBy(activeTasks, ({ serviceId }) => serviceId)
  const services = (await collectFromServices(engine, parseObject, signal))
    .filter((each) => isInScope(each) && !isScratch(each.spec))
    .map((each) => ({
      ...each,
      // Another operation may have temporarily scaled the service down or added a placement constraint.
      // Save the spec without those changes.
      spec: withoutConstraints(
        withReplicas(each.spec, tools.replicaJournal.findOriginal?.(each.id)),
        tools.replicaJournal.pins?.get(each.id)?.constraints,
      ),
      nodeIds: readStoppedLocation(each.id, each.spec)?.nodes ?? [
        ...new Set(tasks.get(each.id)?.flatMap(({ nodeId }) => nodeId ?? [])),
      ],
    }))
  const networkIds = services
    .flatMap(({ spec }) => spec.TaskTemplate?.Networks ?? spec.Networks ?? [])
    .map(({ Target }) => Target ?? '')
  const listed = (await listRawObjects(engine, 'network', signal))
    .map(parseNetwork)
    .filter(({ spec }) => spec['Scope'] === 'swarm')
  const unlistedIds = [...new Set(networkIds)].filter((id) => !listed.some((each) => each.id === id))
  const configIds = services
    .flatMap(({ spec }) => spec.TaskTemplate?.ContainerSpec?.Configs ?? [])
    .map(({ ConfigID }) => ConfigID ?? '')
  return {
    // List ready nodes first, because lookups by hostname use the first match. A node that rejoined the swarm
    // is listed twice, and its old entry is down.
    nodes: [...state.nodes.values()]
      .sort((a, b) => Number(b.state === 'ready') - Number(a.state === 'ready'))
      .map(({ id, hostname, role, availability, address, os, architecture, labels }) => ({
        id,
        hostname,
        role,
        availability,
        address,
        os,
        architecture,
        labels,
      })),
    services,
    networks: [
      ...select(listed, networkIds),
      ...(await readUnlistedNetworks(engine, unlistedIds, parseNetwork, signal)),
    ],
    configs: select((await listRawObjects(engine, 'config', signal)).map(parseObject), configIds),
    secrets: select(
      (await listRawObjects(engine, 'secret', signal)).map(parseObject),
      services.flatMap(secretIdsOf),
    ),
    volumes: await readVolumeDefinitions(stack, context),
  }
}

async function readVolumeDefinitions(
  stack: string | null,
  { engine, tools, signal }: ActionContext,
): Promise<SavedVolume[]> {
  const state = await tools.clusterState(signal)
  let volumes: Inventory['volumes'] = []
  for await ({ volumes } of readInventory({ engine, state, tools }, false, signal)) continue
  const saved: SavedVolume[] = []
  for (const { name, on, services, anonymous, kind } of volumes) {
    const isMounted = services.some((each) => stack === null || each.stack === stack)
    const isStandalone = !anonymous && (kind !== 'local' || on.some(({ users }) => users.length > 0))
    if (isHostPath(name) || (!isMounted && !(stack === null && isStandalone))) continue
    for (const { nodeId, driver, options, labels } of on) {
      // Mounting a network share can require a password. The volume inventory omits passwords, so inspect
      // the volume on its node.
      const inspected =
        kind === 'local'
          ? null
          : await inspectVolume(await (await tools.nodeHost(nodeId, signal)).engine(signal), name, signal)
      saved.push({ name, nodeId, driver, options: inspected?.Options ?? options, labels })
    }
  }
  return saved
}
