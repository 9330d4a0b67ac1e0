// Reads the mounts of all services and the volumes of all nodes, for the Backups page and for a backup's plan.
import { z } from 'zod'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { collectFromServices, listRawServices } from '#core/state/read/rawServices.ts'
import {
  groupByVolume,
  readVolumes,
  volumeMounts,
  type ReadVolumesDeps,
  hostMounts,
  isStandalone,
  type EngineContainer,
} from '../../storage/index.ts'
import { planBackup, type BackupAction, type BackupPlan, type Inventory } from '../create/backupPlan.ts'
import { findUnknownDatabases } from '../create/findUnknownDatabases.ts'
import { addFileCopies } from './addFileCopies.ts'
import { classifyContainerMounts, listContainerMounts, markContainerDatabases } from './containerData.ts'
import {
  findData,
  findUnmountedShares,
  findUnsupported,
  type DataSnapshot,
  type OtherMount,
} from './findClusterData.ts'
import type { BackupTools } from '../backupTools.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import type { Volume } from '#shared/model/data/volume.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { classifyVolumes, findHostPath, listBindMounts, type HostPathsByNode } from './hostPathData.ts'
import { listHostPaths } from '#core/state/health/missingMounts.ts'

const mountRecord = z.object({ Type: text, Source: text, Target: text })
const serviceRecord = z.object({
  ID: z.string(),
  Spec: z.object({
    TaskTemplate: z.object({ ContainerSpec: z.object({ Mounts: list(mountRecord) }).nullish() }),
  }),
})

/** Returns all mounts except named volumes from a service object of the Docker API. */
export function parseOtherMounts(raw: unknown): OtherMount[] {
  const { ID, Spec } = parseRecord(serviceRecord, raw, 'a service')
  return (Spec.TaskTemplate.ContainerSpec?.Mounts ?? []).flatMap(({ Type, Source, Target }) =>
    Type === 'volume' && Source !== ''
      ? []
      : { serviceId: ID, type: Type || 'bind', source: Source, target: Target },
  )
}

export async function* readInventory(
  deps: ReadVolumesDeps,
  includeSizes: boolean,
  signal: AbortSignal,
): AsyncGenerator<Inventory & { readonly ended: boolean }> {
  const services = await collectFromServices(
    deps.engine,
    (raw) => ({ named: volumeMounts(raw), binds: hostMounts(raw), other: parseOtherMounts(raw) }),
    signal,
  )
  const mounts = groupByVolume(services.flatMap(({ named }) => named))
  const other = services.flatMap((service) => service.other)
  const { state } = deps
  const containers = new Map<string, readonly EngineContainer[]>()
  const onContainers: ReadVolumesDeps['onContainers'] = (nodeId, all) =>
    containers.set(nodeId, all.filter(isStandalone))
  for await (const { nodes, volumes, ended } of readVolumes(
    { ...deps, mounts, onContainers },
    includeSizes,
    signal,
  )) {
    const inventory = { state, nodes, mounts: other, ended }
    const nodeIds = new Set(nodes.flatMap((node) => (node.state === 'read' ? node.nodeId : [])))
    if (!ended) {
      yield { ...inventory, volumes: classifyVolumes(volumes, state, new Map(), nodeIds) }
      continue
    }
    const all = [
      ...volumes,
      ...listBindMounts(groupByVolume(services.flatMap(({ binds }) => binds)), state, nodeIds),
    ]
    const containerMounts = listContainerMounts(containers, state)
    // These are inspected separately, so that a container's hung share cannot affect the paths of services.
    const [found, foundForContainers] = await Promise.all([
      inspectNodes(all, deps, signal),
      inspectNodes(containerMounts, deps, signal),
    ])
    const classified = classifyVolumes(all, state, found, nodeIds)
    const folders = classifyContainerMounts(containerMounts, classified, state, foundForContainers)
    yield {
      ...inventory,
      volumes: markContainerDatabases(classified, containers),
      containerMounts: markContainerDatabases(folders, containers),
    }
  }
}

const MAX_CONCURRENT_NODES = 8

/** Asks only the nodes that have a host path. */
async function inspectNodes(
  volumes: readonly Volume[],
  { tools }: ReadVolumesDeps,
  signal: AbortSignal,
): Promise<HostPathsByNode> {
  const paths = volumes.flatMap(({ name, on }) =>
    on.flatMap((each) => {
      const path = findHostPath(name, each)
      return path === null ? [] : { nodeId: each.nodeId, path }
    }),
  )
  const slots = new Semaphore(MAX_CONCURRENT_NODES)
  const results = [...Map.groupBy(paths, ({ nodeId }) => nodeId)].map(async ([nodeId, onNode]) => {
    const release = await slots.acquire(signal)
    try {
      const host = await tools.nodeHost(nodeId, signal)
      return [
        [
          nodeId,
          await inspectHostPaths(host, [...new Set(onNode.map(({ path }) => path))], signal, {
            withContainers: true,
          }),
        ] as const,
      ]
    } catch {
      signal.throwIfAborted()
      return []
    } finally {
      release()
    }
  })
  return new Map((await Promise.all(results)).flat())
}

/** Yields an initial snapshot, then an update after each node is read. Throws the same errors as `readVolumes`. */
export async function* readData(
  deps: ReadVolumesDeps,
  includeSizes: boolean,
  signal: AbortSignal,
): AsyncGenerator<DataSnapshot> {
  for await (const { state, nodes, volumes, containerMounts = [], mounts, ended } of readInventory(
    deps,
    includeSizes,
    signal,
  )) {
    const data = findData(state, [...volumes, ...containerMounts])
    for (const each of ended ? findUnmountedShares(state, volumes) : [])
      if (!data.some(({ share }) => share !== null && share === each.share)) data.push(each)
    yield {
      nodes,
      data,
      oldCopies: volumes.flatMap(({ name, on }) =>
        on.flatMap(({ isOld, hostname }) => (isOld ? { name, node: hostname } : [])),
      ),
      unsupported: findUnsupported(state, volumes, mounts),
      ended,
    }
  }
}

/** More ids than this would not fit into the request URL. */
const MAX_FILTER_IDS = 50

export const readPlan = async (
  action: BackupAction,
  context: ActionContext<BackupTools>,
): Promise<BackupPlan> =>
  findUnknownDatabases(await addFileCopies(planFromSpecs, action, context), action, context)

/**
 * Plans a backup. If the backup includes only running databases without host paths, skips listing the volumes on
 * every node, which is slow.
 */
async function planFromSpecs(
  request: BackupAction,
  { engine, tools, signal }: ActionContext<BackupTools>,
): Promise<BackupPlan> {
  // Only rules from earlier releases lack the field. They must not grow unless the user agrees.
  const action = { ...request, hostFolders: request.hostFolders ?? tools.caller.ruleId === undefined }
  const state = await tools.clusterState(signal)
  const running = new Set(findData(state, []).flatMap(({ name, node }) => (node === null ? [] : name)))
  const names = new Set(action.sources.map((source) => (source.kind === 'database' ? source.service : '')))
  let inventory: Inventory = { state, nodes: [], volumes: [], mounts: [] }
  const hasOnlyDatabases = [...names].every((name) => running.has(name)) && !action.reportedServices?.length
  const hasHostPaths = [...state.services.values()].some(
    (each) => names.has(each.name) && listHostPaths(each).length > 0,
  )
  if (!hasHostPaths && names.size > 0 && names.size <= MAX_FILTER_IDS && hasOnlyDatabases) {
    const ids = [...state.services.values()].flatMap(({ id, name }) => (names.has(name) ? id : []))
    inventory = {
      ...inventory,
      mounts: (await listRawServices(engine, ids, signal)).flatMap(parseOtherMounts),
    }
  } else for await (inventory of readInventory({ engine, state, tools }, false, signal)) continue
  signal.throwIfAborted()
  const plan = planBackup(inventory, action)
  if (!plan.items.some((item) => item.kind === 'volume' && item.isUnused)) return plan
  // Earlier backups show which service an unused volume belonged to. Ignore destination errors here, because
  // writing the backup reports them later.
  const earlier = await tools.storedBackups.listOwn(action.destination, signal).catch(() => [])
  return planBackup(inventory, action, earlier)
}
