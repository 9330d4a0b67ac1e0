// Describes a database server's data in a form that can be compared between services and containers.
import { posix } from 'node:path'
import { optionValue, runsOnlyClients, runsServer, serverArgs } from '#shared/databases/databaseCommand.ts'
import { databaseKindOf, databaseStorage } from '#shared/databases/databaseStorage.ts'
import type { DatabaseKind } from '#shared/model/data/databaseStorage.ts'
import { classifyMount, hostPathOf, type MountFacts } from '#shared/storage/classifyMount.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { locationOf } from '#shared/storage/shareLocation.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { toMountFacts } from '#core/state/records/mountsRecord.ts'
import { readCleanMounts } from '../../services/index.ts'
import { isDisposable, mountAt } from '../data/dataRisk.ts'

export interface DatabaseServer {
  readonly kind: DatabaseKind
  readonly mount: MountFacts
  /** The path of the engine's marker file within the mount's source. */
  readonly file: string
  /** According to the spec alone. */
  readonly isShared: boolean
  /** False if the command is an unknown script, or if the server is a cache or may write other files. */
  readonly isCertain: boolean
}

const CUSTOM_ENTRYPOINT = /(?<!docker-)entrypoint\.sh$/

export type NodeVolumes = ReadonlyMap<string, Pick<MountFacts, 'driver' | 'options'>>

/** Returns null for a client, for a read-only mount, and for a folder that a template makes unique. */
export function findDatabaseServer(spec: ServiceSpec): DatabaseServer | null {
  const storage = databaseStorage(spec)
  const mount = storage?.mount && mountAt(readCleanMounts(spec), storage.mountAt)
  if (!storage || !mount || mount.ReadOnly) return null
  const { Mounts, Command, Args, Env } = spec.TaskTemplate?.ContainerSpec ?? {}
  const command = [...(Command ?? []), ...(Args ?? [])]
  if (runsOnlyClients(command, { mountsData: false, hasRemoteHost: false })) return null
  if (command.some((word) => /-sentinel\b/.test(word))) return null
  if (/\{\{\s*\.(?:Service|Task\.(?:ID|Name))/.test(JSON.stringify([mount, storage.folder]))) return null
  const raw = Mounts?.find((each) => cleanPath(each.Target ?? '') === storage.mountAt)
  const facts = toMountFacts(mount)
  const args = serverArgs(command, Env ?? [])
  const savesNothing = optionValue(args, '--save') === '' && optionValue(args, '--appendonly') !== 'yes'
  // A config file can choose another folder, but PostgreSQL's image takes the folder from PGDATA.
  const writesFolder =
    storage.kind === 'redis'
      ? storage.dumped && !savesNothing && !isDisposable(spec, storage.mountAt)
      : storage.kind === 'postgres' || storage.hasCustomConfig !== true
  return {
    kind: storage.kind,
    mount: facts,
    file: posix.join(raw?.VolumeOptions?.Subpath ?? '', storage.marker),
    isShared: classifyMount(facts, spec.Labels ?? {}) === 'shared',
    isCertain: runsServer(command) && !args.some((word) => CUSTOM_ENTRYPOINT.test(word)) && writesFolder,
  }
}

/** A node that has the volume ignores the options in the spec. */
export const resolveMount = (mount: MountFacts, volumes: NodeVolumes | undefined): MountFacts => ({
  ...mount,
  ...volumes?.get(mount.source),
})

/** The share, host path or volume behind a mount. */
export const rootOf = (mount: MountFacts): string =>
  (
    locationOf(mount.options ?? {}, mount.driver || 'local') ??
    hostPathOf(mount) ??
    `/var/lib/docker/volumes/${mount.source}/_data`
  ).replace(/\/$/, '')

export const locateFile = ({ mount, file }: DatabaseServer, volumes?: NodeVolumes): string =>
  `${rootOf(resolveMount(mount, volumes))}/${file}`

export const hasDatabaseImage = (spec: ServiceSpec): boolean =>
  databaseKindOf(imageOf(spec), spec.Labels ?? {}) !== null

/** Returns the mount paths at which a command could start a server on these files. An app may share a parent folder. */
export const findDatabaseMounts = (
  spec: ServiceSpec,
  server: DatabaseServer,
  volumes?: NodeVolumes,
): string[] =>
  readCleanMounts(spec).flatMap((mount) => {
    const root = rootOf(resolveMount(toMountFacts(mount), volumes))
    const subpath = spec.TaskTemplate?.ContainerSpec?.Mounts?.find(({ Target }) => Target === mount.Target)
      ?.VolumeOptions?.Subpath
    const isRelated = hasDatabaseImage(spec) || root === rootOf(resolveMount(server.mount, volumes))
    return !mount.ReadOnly &&
      isRelated &&
      isInFolder(locateFile(server, volumes), posix.join(root, subpath ?? ''))
      ? mount.Target
      : []
  })

/**
 * Returns the removed services whose data a changed service may take over, as after a rename. The preflight
 * ignores removed services, so they must have stopped before the others start.
 */
export function findReplacedServers<T extends { readonly spec: ServiceSpec }>(
  removed: readonly T[],
  desired: ReadonlyArray<{ readonly spec: ServiceSpec; readonly changes: boolean }>,
): T[] {
  return removed.filter((old) => {
    const kind = findDatabaseServer(old.spec)?.kind
    return (
      kind !== undefined &&
      desired.some(({ spec, changes }) => changes && findDatabaseServer(spec)?.kind === kind)
    )
  })
}
