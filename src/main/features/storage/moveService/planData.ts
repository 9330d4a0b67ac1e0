// Decides what a move does with each mount of a service.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import {
  classifyMount,
  hostPathOf,
  isLogFolder,
  isNetworkFileSystem,
  type MountClass,
  type HostPathInfo,
  type MountFacts,
} from '#shared/storage/classifyMount.ts'
import { isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { findCoverage, type ResolvedPath } from '#shared/storage/pathCoverage.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { recordOf } from '#shared/util/json.ts'
import type { Host } from '#core/hosts/host.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import type { RawService } from '#core/state/read/rawService.ts'
import { toMountFacts } from '#core/state/records/mountsRecord.ts'
import { readCleanMounts } from '../../services/index.ts'
import { inspectVolume } from '../volumes/volumeApi.ts'
import { compareLocations } from '../volumes/volumeLocation.ts'
import type { PathUse, Side } from './moveJournalEntry.ts'

export const conflictError = (message: string, hint: string): AppError =>
  new AppError('engine.conflict', message, { hint })

export interface PlannedPath {
  readonly path: string
  readonly use: PathUse
  /** The volume that binds the folder, or null for a bind mount. */
  readonly volume: string | null
  readonly info: Readonly<Record<Side, HostPathInfo>>
}

export interface PlannedData {
  /** The plain local volumes to copy. */
  readonly volumes: readonly string[]
  /** The volumes in `volumes` that the target node already has. */
  readonly staleVolumes: readonly string[]
  readonly paths: readonly PlannedPath[]
}

export interface MoveNodes {
  readonly nodes: Readonly<Record<Side, SwarmNode>>
  readonly hosts: Readonly<Record<Side, Host>>
}

export async function planData(
  { Spec }: RawService,
  move: MoveNodes,
  signal: AbortSignal,
): Promise<PlannedData> {
  const labels = recordOf(Spec['Labels'])
  const volumes: string[] = []
  const staleVolumes: string[] = []
  const hostMounts: Array<{ facts: MountFacts; path: string; readOnly: boolean }> = []
  for (const mount of readCleanMounts(Spec)) {
    let facts = toMountFacts(mount)
    const mountClass = classifyMount(facts, labels)
    if (facts.type === 'volume' && mountClass === 'local') {
      const found = await inspectLocalVolume(facts, move, signal)
      facts = found.facts
      if (found.isPlain) volumes.push(facts.source)
      if (found.isPlain && found.isOnTarget) staleVolumes.push(facts.source)
    }
    const path = hostPathOf(facts)
    if (path === null) continue
    if (isHostPath(path) && !path.includes('{{')) hostMounts.push({ facts, path, readOnly: mount.ReadOnly })
    else if (mountClass === 'local' && !mount.ReadOnly)
      throw conflictError(
        `${Spec.Name} writes to the host path ${path}, which cannot be moved.`,
        'Use an absolute Linux path without a template.',
      )
  }
  const inspect = (side: Side) =>
    inspectHostPaths(
      move.hosts[side],
      hostMounts.map(({ path }) => path),
      signal,
    )
  const [onSource, onTarget] = await Promise.all([inspect('source'), inspect('target')])
  const paths = hostMounts.map(({ facts, path, readOnly }): PlannedPath => {
    const unknown = { kind: 'unknown', realPath: path, fileSystem: null } as const
    const info = { source: onSource.get(path) ?? unknown, target: onTarget.get(path) ?? unknown }
    const use = toUse(classifyMount(facts, labels, info.source), path, readOnly, info.source)
    return { path, use, volume: facts.type === 'volume' ? facts.source : null, info }
  })
  return { volumes, staleVolumes, paths }
}

function toUse(mountClass: MountClass, path: string, readOnly: boolean, { kind }: HostPathInfo): PathUse {
  if (mountClass === 'local') return readOnly ? 'read' : 'write'
  if (mountClass === 'system' && kind === 'folder' && isLogFolder(path)) return 'disposable'
  // A service rarely works with an empty file, so a disposable file is copied if the target lacks it.
  return mountClass === 'disposable' && kind === 'file' ? 'read' : mountClass
}

/** Reads the volume's options on both nodes, because a spec does not show the options of an external volume. */
async function inspectLocalVolume(mount: MountFacts, { nodes, hosts }: MoveNodes, signal: AbortSignal) {
  const { source: name } = mount
  const { source, target } = nodes
  const inspect = async (side: Side) => inspectVolume(await hosts[side].engine(signal), name, signal)
  const [volume, other] = await Promise.all([inspect('source'), inspect('target')])
  if (volume === null)
    throw conflictError(
      `${source.hostname} has no volume named ${name}.`,
      'Start the service so that Docker creates the volume, or unmount the volume.',
    )
  const { Driver: driver, Options: options } = volume
  const facts = { ...mount, driver, options }
  const kind = volumeKind(driver, options)
  const isPlain = isPlainVolume(volume)
  const result = { facts, isPlain, isOnTarget: other !== null }
  if (kind === 'tmpfs') return result
  const isShare = kind === 'nfs' || kind === 'cifs'
  if (!isPlain && !isShare && hostPathOf(facts) === null)
    throw conflictError(
      `${name} uses a device or a plugin, so it cannot be moved.`,
      'Migrate the data to a plain local volume first.',
    )
  const isSame =
    other !== null &&
    (isPlain
      ? isPlainVolume(other)
      : compareLocations({ driver, options }, { driver: other.Driver, options: other.Options }) === 'same')
  if (isSame || (other === null && !isShare)) return result
  throw isShare
    ? conflictError(
        `The share ${name} is not set up on ${target.hostname}.`,
        'Create a volume with the same name and options on that node.',
      )
    : conflictError(
        `${target.hostname} has a volume named ${name} with different options.`,
        'Remove that volume, or choose another node.',
      )
}

const isPlainVolume = ({ Driver, Options }: { Driver: string; Options: object }): boolean =>
  Driver === 'local' && Object.keys(Options).length === 0

/** Throws if a copy of the folder would hold only the mount's data, or only the link that leads to it. */
export function assertNoLinkBetween(mount: ResolvedPath, folder: ResolvedPath, hostname: string): void {
  const { isCovered, dataPath } = findCoverage(mount, folder)
  if (!isCovered && (dataPath !== null || isInFolder(mount.path, folder.path)))
    throw conflictError(
      `${mount.path} and ${folder.path} overlap through a symbolic link on ${hostname}.`,
      `Mount ${mount.realPath} and ${folder.realPath} instead.`,
    )
}

const PRECEDENCE: readonly PathUse[] = ['shared', 'write', 'read', 'disposable', 'system']

/**
 * Returns one entry for each path, with every folder before the paths inside it. Throws if the paths cannot be
 * copied independently of each other.
 */
export function mergePaths(all: readonly PlannedPath[], { source }: MoveNodes['nodes']): PlannedPath[] {
  const sorted = all.toSorted(
    (a, b) => a.path.length - b.path.length || PRECEDENCE.indexOf(a.use) - PRECEDENCE.indexOf(b.use),
  )
  const paths = sorted.filter((each) => sorted.find(({ path }) => path === each.path) === each)
  for (const outer of paths.filter(({ use }) => use === 'write')) {
    if (outer.info.source.kind === 'missing')
      throw conflictError(
        `${outer.path} does not exist on ${source.hostname}.`,
        'Create it, or remove the mount from the service.',
      )
    for (const { path, use, info } of paths) {
      if (use !== 'shared' && use !== 'system')
        assertNoLinkBetween(
          { path, realPath: info.source.realPath },
          { path: outer.path, realPath: outer.info.source.realPath },
          source.hostname,
        )
      // Setting the folder above a mount point aside would take the mount along.
      if (
        use === 'shared' &&
        isInFolder(path, outer.path) &&
        path.slice(outer.path.length + 1).includes('/') &&
        isNetworkFileSystem(info.target.fileSystem)
      )
        throw conflictError(
          `${outer.path} cannot be replaced, because the share ${path} is mounted deep inside it.`,
          'Mount the share outside of that folder, or directly below it.',
        )
    }
  }
  return paths
}
