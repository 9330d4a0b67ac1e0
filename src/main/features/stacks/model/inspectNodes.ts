// Queries each node for the stack's volumes, networks, host paths and images, and for containers that use its ports.
// Managers do not have this information. Slow nodes are skipped.
import { folderDigestLabel } from '#core/compose/adaptToSwarm/generatedNames.ts'
import type { ActionTools, FoundVolume, VolumesByNode } from '#core/actions/actionTools.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { stackOf } from '#core/docker/fieldSchemas.ts'
import {
  listNodeContainers,
  listNodeVolumes,
  toFillHelperName,
  type EngineContainer,
} from '../../storage/index.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { optionsWithDriver } from './desiredVolumes.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { boundFolderOf } from '#shared/storage/hostPaths.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import type { Host } from '#core/hosts/host.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { ipvsCheckScript } from '#core/nodeConnections/readSystemDetails.ts'
import { COMPOSE_PROJECT_LABEL } from '#shared/util/dockerLabels.ts'
import { listRawNetworks } from '#core/docker/api/networks.ts'
import { parseLiveNetwork, type LiveNetwork } from './readLiveSwarm.ts'
import { isReplaced, type ProjectOnNode } from '#shared/model/swarm/runningProject.ts'
import type { PortBinding } from '../../preflight/index.ts'

/** Total timeout for inspecting all nodes. */
const TIMEOUT_MS = 4000
/** A shorter timeout applies if only ports and networks are checked, because no data depends on them. */
const PORTS_ONLY_TIMEOUT_MS = 1000
/** Longer than the time after which `inspectHostPaths` skips a path that hangs. */
const PATHS_TIMEOUT_MS = 8000
const RETRY_TIMEOUT_MS = 60_000
const CONCURRENCY = 8

/** A volume that no stack created. */
export interface StandaloneVolume {
  readonly name: string
  /** The volume's key in its Compose file, or else its name. */
  readonly key: string
  readonly project: string | undefined
  readonly isMounted: boolean
  /** The images of the containers that mount the volume. */
  readonly userImages: readonly string[]
  readonly projectImages: readonly string[]
}

export interface NodeInspection {
  readonly volumes: VolumesByNode
  /** The volumes whose key matches that of a requested volume, by node ID. */
  readonly standaloneVolumes?: ReadonlyMap<string, readonly StandaloneVolume[]> | undefined
  /** The containers that use the requested ports, by node ID. */
  readonly holders: ReadonlyMap<string, readonly PortBinding[]>
  /** The local networks that have a requested name, by node ID. */
  readonly localNetworks?: ReadonlyMap<string, readonly LiveNetwork[]> | undefined
  /** By node ID and path. */
  readonly hostPaths?: ReadonlyMap<string, ReadonlyMap<string, HostPathInfo>> | undefined
  /** The requested images that each node has. */
  readonly images?: ReadonlyMap<string, readonly string[]>
  /** The IDs of the nodes that lack the ip_vs kernel module. */
  readonly withoutIpvs?: readonly string[]
}

export interface NodeQuery {
  /** Volume names to look for, in addition to the volumes that the stack created. */
  readonly volumes: ReadonlySet<string>
  /** The published ports to look for, such as `80/tcp`. */
  readonly ports: ReadonlySet<string>
  /** If set, the folders that the volumes bind are inspected too. */
  readonly paths?: readonly string[]
  readonly images?: readonly string[]
  readonly networks?: readonly string[]
  readonly checksIpvs?: boolean
  /** Its containers hold no ports. */
  readonly replacedProject?: ProjectOnNode | undefined
  /** The nodes to inspect. Defaults to all nodes. */
  readonly nodeIds?: readonly string[] | undefined
  /** These nodes get a second, longer try, because the deploy may be refused without their volumes. */
  readonly requiredNodeIds?: readonly string[]
}

/** Never throws. Nodes that are not ready, return an error or time out are left out of the result. */
export async function inspectNodes(
  state: ClusterState,
  stack: string,
  query: NodeQuery,
  nodeHost: ActionTools['nodeHost'],
  signal: AbortSignal,
): Promise<NodeInspection> {
  const first = await inspectOnce(state, stack, query, nodeHost, signal)
  const missing = query.requiredNodeIds?.filter((id) => !first.volumes.has(id)) ?? []
  if (missing.length === 0) return first
  const nodeIds = [...first.volumes.keys(), ...missing]
  return inspectOnce(state, stack, { ...query, nodeIds }, nodeHost, signal, RETRY_TIMEOUT_MS)
}

async function inspectOnce(
  state: ClusterState,
  stack: string,
  {
    volumes: names,
    ports,
    paths,
    images: imageNames = [],
    networks = [],
    checksIpvs = false,
    replacedProject,
    nodeIds,
  }: NodeQuery,
  nodeHost: ActionTools['nodeHost'],
  signal: AbortSignal,
  timeoutMs?: number,
): Promise<NodeInspection> {
  const volumes = new Map<string, readonly FoundVolume[]>()
  const holders = new Map<string, readonly PortBinding[]>()
  const hostPaths = new Map<string, ReadonlyMap<string, HostPathInfo>>()
  const images = new Map<string, readonly string[]>()
  const standaloneVolumes = new Map<string, readonly StandaloneVolume[]>()
  const localNetworks = new Map<string, readonly LiveNetwork[]>()
  const withoutIpvs: string[] = []
  if (names.size + ports.size + networks.length === 0 && !paths?.length && !checksIpvs)
    return { volumes, holders }
  const deadline = withTimeout(
    signal,
    timeoutMs ??
      (paths?.length
        ? PATHS_TIMEOUT_MS
        : names.size === 0 && !checksIpvs
          ? PORTS_ONLY_TIMEOUT_MS
          : TIMEOUT_MS),
  )
  const nodes = [...state.nodes.values()].filter(
    (node) => node.state === 'ready' && (nodeIds?.includes(node.id) ?? true),
  )
  const readPaths = async (id: string, host: Host) => {
    if (paths === undefined) return
    const bound = volumes
      .get(id)
      ?.flatMap(({ options }) => boundFolderOf(options['driver'] ?? '', options) ?? [])
    const all = [...new Set([...paths, ...(bound ?? [])])]
    hostPaths.set(id, await inspectHostPaths(host, all, deadline, { withContent: true }))
  }
  const readImages = async (id: string, host: Host) => {
    const results = await Promise.allSettled(
      imageNames.map(async (name) =>
        inspectImage(await host.engine(deadline), name, deadline, { noTimeout: true }),
      ),
    )
    images.set(
      id,
      imageNames.filter((_, index) => results[index]?.status === 'fulfilled'),
    )
  }
  const readNetworks = async (id: string, host: Host) => {
    if (networks.length === 0) return
    const all = await listRawNetworks(await host.engine(deadline), deadline, {
      filters: { scope: ['local'] },
    })
    localNetworks.set(
      id,
      all.map(parseLiveNetwork).filter(({ name }) => networks.includes(name)),
    )
  }
  const readIpvs = async (id: string, host: Host) => {
    const output =
      checksIpvs && (await (await host.shell(deadline)).run(ipvsCheckScript, { signal: deadline }))
    if (output && output.stdout.includes('ipvs:no')) withoutIpvs.push(id)
  }
  const readVolumesAndPorts = async (id: string, host: Host) => {
    const engine = await host.engine(deadline)
    const containers = listNodeContainers(engine, deadline)
    const [nodeContainers, nodeVolumes] = await Promise.all([
      containers,
      names.size === 0 ? null : listNodeVolumes(engine, false, deadline, containers),
    ])
    const remaining = nodeContainers.filter(({ project }) => !isReplaced(replacedProject, id, project))
    holders.set(id, findPortBindings(remaining, ports))
    if (nodeVolumes === null) return
    standaloneVolumes.set(
      id,
      nodeVolumes.flatMap(({ name, labels, users }) => {
        const key = labels['com.docker.compose.volume'] ?? name
        if (stackOf(labels) !== null || names.has(name) || !names.has(`${stack}_${key}`)) return []
        const project = labels[COMPOSE_PROJECT_LABEL]
        return {
          name,
          key,
          project,
          isMounted: users.length > 0,
          userImages: listImageNames(nodeContainers.filter((each) => each.volumes.includes(name))),
          projectImages: listImageNames(nodeContainers.filter((each) => each.project === (project ?? ''))),
        }
      }),
    )
    volumes.set(
      id,
      nodeVolumes.flatMap(({ name, driver, options, passwordMark, labels, users }) => {
        const owner = stackOf(labels)
        if (owner !== stack && !names.has(name)) return []
        const fillHelper = users.find((each) => each.name === toFillHelperName(name))?.name
        const fill = {
          folderDigest: labels[folderDigestLabel],
          fillHelper,
          ...(fillHelper && { isOnlyFilled: users.length === 1 }),
        }
        return { name, stack: owner, options: optionsWithDriver(driver, options), passwordMark, ...fill }
      }),
    )
  }
  const inspection = forEachConcurrent(nodes, CONCURRENCY, async ({ id }) => {
    try {
      const host = await nodeHost(id, deadline)
      await Promise.allSettled([
        readVolumesAndPorts(id, host),
        readImages(id, host),
        readNetworks(id, host),
        readIpvs(id, host),
      ])
      await readPaths(id, host)
    } catch {
      // Ignore the error. The plan reports this node as not checked, and the Volumes page shows the reason.
    }
  })
  // A node that hangs must not block the plan.
  await Promise.race([
    inspection,
    new Promise((resolve) => deadline.addEventListener('abort', resolve, { once: true })),
  ])
  // Return copies of the maps, because a node that responds after the timeout still writes to the originals.
  return {
    volumes: new Map(volumes),
    standaloneVolumes: new Map(standaloneVolumes),
    holders: new Map(holders),
    localNetworks: new Map(localNetworks),
    hostPaths: new Map(hostPaths),
    images: new Map(images),
    withoutIpvs: [...withoutIpvs],
  }
}

/** Docker lists only an image ID if the container's tag has moved to another image. */
const listImageNames = (containers: readonly EngineContainer[]): string[] =>
  containers.flatMap(({ image, imageId }) => (image === imageId ? [] : image))

const findPortBindings = (
  containers: readonly EngineContainer[],
  ports: ReadonlySet<string>,
): PortBinding[] =>
  containers
    .filter(({ running }) => running)
    .flatMap(({ name, service, project, ports: published }) =>
      // Remove duplicates, because Docker lists a port's IPv4 and IPv6 bindings separately.
      [...new Set(published)]
        .filter((port) => ports.has(port))
        .map((port) => ({ container: name, service, project, port })),
    )
