// Parses a service's mounts and determines which of them store data on a node. Missing fields are tolerated.
import { z } from 'zod'
import type { ServiceData } from '../../../../shared/model/service.ts'
import { volumeKind } from '../../../../shared/storage/shareOptions.ts'
import { getPath, textOf } from '../../../../shared/util/json.ts'

const text = z
  .string()
  .nullish()
  .transform((value) => value ?? '')

/** `ContainerSpec.Mounts`, without anonymous volumes (mounts that have no source). */
export const mountsRecord = z
  .array(
    z.object({
      Type: text,
      Source: text,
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

/**
 * Whether the service's label `swarmdeck.data.shared` or `swarmdeck.data.disposable` lists the mount's target.
 * Shared data is the same on every node. Disposable data may be lost.
 */
export function isMarked(labels: unknown, mark: 'shared' | 'disposable', target: string): boolean {
  const normalize = (path: string): string => path.trim().replace(/(?<=.)\/+$/, '')
  const targets = textOf(getPath(labels, `swarmdeck.data.${mark}`))
  return targets !== '' && targets.split(',').some((each) => normalize(each) === normalize(target))
}

export function getServiceData(all: Mounts, labels?: unknown): ServiceData {
  const kindOf = ({ VolumeOptions: options }: Mounts[number]): string =>
    volumeKind(options?.DriverConfig?.Name || 'local', options?.DriverConfig?.Options ?? {})
  const mounts = all.filter(
    (each) => kindOf(each) !== 'tmpfs' && !isMarked(labels, 'disposable', each.Target),
  )
  const isLocal = ({ Target }: Mounts[number]): boolean => !isMarked(labels, 'shared', Target)
  const written = mounts.filter(
    (mount) =>
      !mount.ReadOnly &&
      (mount.Type === 'volume' ||
        mount.Type === 'cluster' ||
        (mount.Type === 'bind' && !isOnEveryNode(mount.Source))),
  )
  const shares = all.filter(({ VolumeOptions: options }) =>
    ['nfs', 'cifs'].includes(volumeKind('local', options?.DriverConfig?.Options ?? {})),
  )
  return {
    ...(shares.length === 0 ? {} : { shares: shares.map((mount) => mount.Source) }),
    written: written.map((mount) => mount.Source),
    localVolumes: mounts
      .filter(isLocal)
      .filter(({ Type: type, VolumeOptions: options }) => {
        const { Name: driver, Options: driverOptions } = options?.DriverConfig ?? {}
        return (
          type === 'volume' &&
          (driver === undefined || driver === '' || driver === 'local') &&
          !['nfs', 'cifs'].includes(volumeKind('local', driverOptions ?? {}))
        )
      })
      .map((mount) => mount.Source),
    hostPaths: written
      .filter((mount) => mount.Type === 'bind' && isLocal(mount))
      .map((mount) => mount.Source),
  }
}

/** Sockets and system paths exist on every node and hold no user data. */
const isOnEveryNode = (path: string): boolean =>
  /\.sock$|^\/(?:proc|sys|dev|run|var\/run|lib\/modules|etc\/(?:localtime|timezone))(?:\/|$)/.test(path)
