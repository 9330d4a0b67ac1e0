// Parses a service's mounts and determines which of them store data on a node. Missing fields are tolerated.
import { z } from 'zod'
import type { ServiceData } from '../../../../shared/model/service.ts'
import { volumeKind } from '../../../../shared/storage/shareOptions.ts'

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

export function getServiceData(mounts: Mounts): ServiceData {
  const written = mounts.filter(
    (mount) =>
      !mount.ReadOnly &&
      (mount.Type === 'volume' ||
        mount.Type === 'cluster' ||
        (mount.Type === 'bind' && !isOnEveryNode(mount.Source))),
  )
  const shares = mounts.filter(({ VolumeOptions: options }) =>
    ['nfs', 'cifs'].includes(volumeKind('local', options?.DriverConfig?.Options ?? {})),
  )
  return {
    ...(shares.length === 0 ? {} : { shares: shares.map((mount) => mount.Source) }),
    written: written.map((mount) => mount.Source),
    localVolumes: mounts
      .filter(({ Type: type, VolumeOptions: options }) => {
        const { Name: driver, Options: driverOptions } = options?.DriverConfig ?? {}
        return (
          type === 'volume' &&
          (driver === undefined || driver === '' || driver === 'local') &&
          !['nfs', 'cifs'].includes(volumeKind('local', driverOptions ?? {}))
        )
      })
      .map((mount) => mount.Source),
    hostPaths: written.filter((mount) => mount.Type === 'bind').map((mount) => mount.Source),
  }
}

/** Sockets and system paths exist on every node and hold no user data. */
const isOnEveryNode = (path: string): boolean =>
  /\.sock$|^\/(?:proc|sys|dev|run|var\/run|lib\/modules|etc\/(?:localtime|timezone))(?:\/|$)/.test(path)
