import { isBrowsable } from '#shared/storage/classifyMount.ts'
import { serviceSpecRecord } from '#api/serviceSpecSchema.ts'

/**
 * Returns the named volumes and host paths whose files can be shown.
 * @param raw the response of `services.inspect`
 */
export const findBrowsableMounts = (raw: unknown) =>
  (serviceSpecRecord.parse(raw).Spec?.TaskTemplate?.ContainerSpec?.Mounts ?? [])
    .map(({ Type, Source, Target, VolumeOptions }) => ({
      type: Type ?? 'volume',
      source: Source ?? '',
      target: Target ?? '',
      options: VolumeOptions?.DriverConfig?.Options ?? {},
    }))
    .filter((mount) => mount.source !== '' && mount.type !== 'cluster' && isBrowsable(mount))
