// Parses a service's mounts and determines which of them store data on a node. Missing fields are tolerated.
import { z } from 'zod'
import type { ServiceData } from '#shared/model/swarm/service.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import {
  classifyMount,
  hostPathOf,
  type HostPathInfo,
  type MountFacts,
} from '#shared/storage/classifyMount.ts'
import { cleanSource } from '#shared/storage/hostPaths.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { locationOf } from '#shared/storage/shareLocation.ts'
import { findLogsAndCaches } from './logsAndCaches.ts'

const text = z
  .string()
  .nullish()
  .transform((value) => value ?? '')

/** `ContainerSpec.Mounts`, without anonymous volumes (mounts that have no source). */
export const mountsRecord = z
  .array(
    z.object({
      Type: text,
      Source: text.transform(cleanSource),
      Target: text,
      ReadOnly: z
        .boolean()
        .nullish()
        .transform((value) => value ?? false),
      VolumeOptions: z
        .object({
          DriverConfig: z
            .object({ Name: text, Options: z.record(z.string(), z.string()).nullish() })
            .nullish(),
        })
        .nullish(),
    }),
  )
  .nullish()
  .transform((mounts) => (mounts ?? []).filter((mount) => mount.Source !== ''))
export type Mounts = z.output<typeof mountsRecord>

export const toMountFacts = ({ Type, Source, Target, VolumeOptions }: Mounts[number]): MountFacts => ({
  type: Type || 'bind',
  source: Source,
  target: Target,
  driver: VolumeOptions?.DriverConfig?.Name,
  options: VolumeOptions?.DriverConfig?.Options ?? {},
})

/** The locations that the mounts specify, by volume name. */
export const listShareLocations = (mounts: Mounts): Map<string, string> =>
  new Map(
    mounts.map(toMountFacts).flatMap(({ source, driver, options = {} }) => {
      const location = locationOf(options, driver || 'local')
      return location === null || source.includes('{{') ? [] : [[source, location]]
    }),
  )

/** @param onNode returns what the service's node reports about a host path, if that is known */
export function getServiceData(
  all: Mounts,
  spec: ServiceSpec = {},
  onNode?: (path: string) => HostPathInfo | undefined,
): ServiceData {
  const labels = spec.Labels ?? {}
  const mounts = all.map((mount) => {
    const facts = toMountFacts(mount)
    const path = hostPathOf(facts)
    const info = path === null ? undefined : onNode?.(path)
    return { ...facts, path, readOnly: mount.ReadOnly, class: classifyMount(facts, labels, info) }
  })
  const sources = (list: typeof mounts): string[] => list.map(({ source }) => source)
  const local = mounts.filter((mount) => mount.class === 'local')
  const binds = local.filter(({ type }) => type === 'bind')
  const shares = sources(
    mounts.filter(({ options = {} }) => ['nfs', 'cifs'].includes(volumeKind('local', options))),
  )
  const readOnlyPaths = sources(binds.filter(({ readOnly }) => readOnly))
  const boundFolders = local.flatMap(({ type, source, path }) =>
    type === 'volume' && path !== null ? [[source, path] as const] : [],
  )
  const logsAndCaches = findLogsAndCaches(local, spec)
  return {
    ...(logsAndCaches.length > 0 && { logsAndCaches }),
    ...(shares.length > 0 && { shares, shareLocations: Object.fromEntries(listShareLocations(all)) }),
    ...(readOnlyPaths.length > 0 && { readOnlyPaths }),
    ...(boundFolders.length > 0 && { boundFolders: Object.fromEntries(boundFolders) }),
    written: sources(mounts.filter((mount) => !mount.readOnly && ['local', 'shared'].includes(mount.class))),
    localVolumes: sources(local.filter(({ type }) => type === 'volume')),
    hostPaths: sources(binds.filter(({ readOnly }) => !readOnly)),
  }
}
