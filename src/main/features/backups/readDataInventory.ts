// Reads the mounts of all services and the volumes of all nodes, for the Backups page and for a backup's plan.
import { z } from 'zod'
import type { ActionContext } from '../../core/actions/defineAction.ts'
import { list, parseRecord, text } from '../../core/docker/fieldSchemas.ts'
import { collectFromServices, listRawServices } from '../../core/state/read/rawServices.ts'
import { groupByVolume, readVolumes, volumeMounts, type ReadVolumesDeps } from '../storage/index.ts'
import { planBackup, type BackupAction, type BackupPlan, type Inventory } from './backupPlan.ts'
import { findData, findUnsupported, type DataSnapshot, type OtherMount } from './findClusterData.ts'
import type { BackupTools } from './backupTools.ts'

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
    (raw) => ({ named: volumeMounts(raw), other: parseOtherMounts(raw) }),
    signal,
  )
  const mounts = groupByVolume(services.flatMap(({ named }) => named))
  const other = services.flatMap((service) => service.other)
  for await (const { nodes, volumes, ended } of readVolumes({ ...deps, mounts }, includeSizes, signal))
    yield { state: deps.state, nodes, volumes, mounts: other, ended }
}

/** Yields an initial snapshot, then an update after each node is read. Throws the same errors as `readVolumes`. */
export async function* readData(
  deps: ReadVolumesDeps,
  includeSizes: boolean,
  signal: AbortSignal,
): AsyncGenerator<DataSnapshot> {
  for await (const { state, nodes, volumes, mounts, ended } of readInventory(deps, includeSizes, signal))
    yield {
      nodes,
      data: findData(state, volumes),
      unsupported: findUnsupported(state, volumes, mounts),
      ended,
    }
}

/** More ids than this would not fit into the request URL. */
const MAX_FILTER_IDS = 50

/**
 * Plans a backup. If the backup includes only running databases, skips listing the volumes on every node,
 * which is slow.
 */
export async function readPlan(
  action: BackupAction,
  { engine, tools, signal }: ActionContext<BackupTools>,
): Promise<BackupPlan> {
  const state = await tools.clusterState(signal)
  const running = new Set(findData(state, []).flatMap(({ name, node }) => (node === null ? [] : name)))
  const names = new Set(action.sources.map((source) => (source.kind === 'database' ? source.service : '')))
  let inventory: Inventory = { state, nodes: [], volumes: [], mounts: [] }
  const hasOnlyDatabases = [...names].every((name) => running.has(name)) && !action.reportedServices?.length
  if (names.size > 0 && names.size <= MAX_FILTER_IDS && hasOnlyDatabases) {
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
  const earlier = await tools.copies.listOwn(action.destination, signal).catch(() => [])
  return planBackup(inventory, action, earlier)
}
