// Detects host paths whose share or disk is not mounted. Such a path is a folder on the node's own disk, so it looks
// like valid data to a service, a backup and a restore.
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import { isNetworkFileSystem, type HostPathInfo } from '#shared/storage/classifyMount.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { ClusterState } from '../clusterState.ts'
import type { DataFacts } from './dataFacts.ts'
import { listNames } from './shareFindings.ts'

const LOCAL_LABEL = 'swarmdeck.data.local'

interface PathOnNode {
  readonly path: string
  readonly hostname: string
  readonly info: HostPathInfo | undefined
  /** The services that mount the path. */
  readonly services?: ReadonlyArray<Pick<Service, 'name' | 'labels'>>
}

export interface MissingMount {
  readonly message: string
  readonly hint: string
  readonly isShare: boolean
}

/** @param facts if omitted, earlier backups are not considered */
export function findMissingMount(
  { path, hostname, info, services = [] }: PathOnNode,
  facts?: DataFacts,
): MissingMount | null {
  if (info === undefined || info.fileSystem === null) return null
  const { unmounted, isHiddenInUse, fileSystem } = info
  if (unmounted !== undefined)
    return {
      message: `${unmounted.point} is not mounted on ${hostname}.`,
      hint: `Run “sudo mount ${shellQuote(unmounted.point)}” on ${hostname}, then restart the services that use it. If you moved the data to the node’s own disk, remove the mount from /etc/fstab.`,
      isShare: isNetworkFileSystem(unmounted.type),
    }
  const isShare = isNetworkFileSystem(fileSystem)
  if (isHiddenInUse === true)
    return {
      message: `${path} was mounted on ${hostname} after a container started, so that container does not see its data.`,
      hint: 'Restart the services that use it. If several tasks share a volume, stop them all first. Files that they wrote in the meantime stay on the node’s own disk, hidden by the mount.',
      isShare,
    }
  // With the second label, a backup counts as a share's on any file system.
  const isLabeled = services.some(
    ({ labels }) => labels[LOCAL_LABEL] === 'true' || 'swarmdeck.data.shared' in labels,
  )
  const backups = facts?.pathBackups?.get(path) ?? []
  const last =
    backups.find(({ node }) => node === hostname) ??
    backups.find(({ service }) => services.some(({ name }) => name === service))
  // A path that did not respond may be a link to a dead share.
  if (isShare || info.kind === 'unknown' || isLabeled || last?.isShare !== true) return null
  return {
    message: `${path} was on a network share, and is now on ${hostname}’s own disk.`,
    hint: `Mount the share on ${hostname}, then restart the services that use it. If the data now belongs on that disk, add the service label ${LOCAL_LABEL}=true.`,
    isShare: true,
  }
}

export const missingMountError = ({ message, hint }: Omit<MissingMount, 'isShare'>): AppError =>
  new AppError('engine.conflict', message, { hint })

export function assertMounted(target: PathOnNode, facts?: DataFacts): void {
  const missing = findMissingMount(target, facts)
  if (missing !== null) throw missingMountError(missing)
}

export function listHostPaths({ data, declaredData = data }: Service): string[] {
  const { hostPaths, written, readOnlyPaths = [], boundFolders = {} } = declaredData
  return [
    ...new Set([
      ...hostPaths,
      ...written.filter(isHostPath),
      ...readOnlyPaths,
      ...Object.values(boundFolders),
    ]),
  ]
}

/** Docker rejects a task if its folder below the mount point does not exist. */
export const needsHostPaths = ({ phase, state }: Task, { running, desired }: Service): boolean =>
  phase === 'running' || (running < desired && (state === 'rejected' || state === 'failed'))

type MountFinding = Pick<
  HealthReason,
  'severity' | 'kind' | 'link' | 'text' | 'because' | 'remedy' | 'services'
>

/** Reports the first missing mount of each node. */
export function missingMountFindings({ dataFacts, nodes, services, tasks }: ClusterState): MountFinding[] {
  return [...(dataFacts?.hostPaths ?? [])].flatMap(([id, paths]): MountFinding[] => {
    const node = nodes.get(id)
    const suspects = [...paths].filter(
      ([path, { unmounted, isHiddenInUse, fileSystem }]) =>
        unmounted ?? isHiddenInUse ?? (dataFacts?.pathBackups?.has(path) && !isNetworkFileSystem(fileSystem)),
    )
    if (node?.state !== 'ready' || suspects.length === 0) return []
    const { hostname } = node
    const onNode = [...tasks.values()].flatMap((task) => {
      const service = task.nodeId === id ? services.get(task.serviceId) : undefined
      return service && (task.phase === 'starting' || needsHostPaths(task, service)) ? service : []
    })
    const found = suspects.flatMap(([path, info]) => {
      const users = onNode.filter((service) => listHostPaths(service).includes(path))
      const missing = findMissingMount({ path, hostname, info, services: users }, dataFacts)
      return missing === null ? [] : users.map(({ name }) => ({ ...missing, name }))
    })
    return found.slice(0, 1).map(({ message, hint }) => ({
      severity: 'critical',
      kind: 'mountMissing',
      link: { kind: 'node', id, name: hostname },
      text: message.slice(0, -1),
      because: `this affects ${listNames(found.flatMap((each) => (each.message === message ? each.name : [])))}`,
      remedy: hint,
      services: [...new Set(found.map(({ name }) => name))],
    }))
  })
}
