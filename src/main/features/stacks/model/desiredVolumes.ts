// Lists the named volumes that services mount, with the options that Docker would create them with.
import { maskOptions } from '#shared/storage/volumeOptions.ts'
import { passwordFingerprint } from '../../storage/index.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { mountsOf, type MountSpec, type ServiceSpec } from '#shared/services/dockerSpec.ts'

type Options = Readonly<Record<string, string>>

export interface DesiredVolume {
  readonly name: string
  /** The names of the services that mount the volume. */
  readonly services: readonly string[]
  /**
   * The requested driver options, with passwords masked. The `driver` key holds the driver name. Null for an
   * external volume.
   */
  readonly asked: Options | null
  /**
   * A fingerprint of the passwords in the driver options. The options themselves are masked, so the
   * fingerprint is the only way to detect a changed password.
   */
  readonly passwordMark: string
}

interface NamedSpec {
  readonly name: string
  readonly spec: ServiceSpec
}

/** Returns one entry per volume name, in mount order. */
export function findDesiredVolumes(services: readonly NamedSpec[]): DesiredVolume[] {
  const volumes = new Map<string, DesiredVolume>()
  for (const { name: service, spec } of services) {
    for (const mount of mountsOf(spec)) {
      const name = mount.Source ?? ''
      if (mount.Type !== 'volume' || name === '') continue
      const existing = volumes.get(name)
      const config = existing === undefined || existing.asked === null ? getCreateOptions(mount) : existing
      volumes.set(name, {
        name,
        services: [...new Set([...(existing?.services ?? []), service])],
        asked: config.asked,
        passwordMark: config.passwordMark,
      })
    }
  }
  return [...volumes.values()]
}

/**
 * Reads a volume's driver options from its mount. `asked` is null for an external volume, whose mount has no
 * driver config and no stack label.
 */
function getCreateOptions(mount: MountSpec): Pick<DesiredVolume, 'asked' | 'passwordMark'> {
  const config = mount.VolumeOptions?.DriverConfig
  const labels = mount.VolumeOptions?.Labels ?? {}
  const options = config?.Options ?? {}
  const isOwnedByStack = config !== undefined || STACK_LABEL in labels
  return {
    asked: isOwnedByStack ? optionsWithDriver(config?.Name ?? '', options) : null,
    passwordMark: passwordFingerprint(options),
  }
}

/**
 * Returns the options with passwords masked and with the driver name added as `driver`. A single comparison
 * then detects a change to either the driver or its options.
 */
export const optionsWithDriver = (driver: string, options: Options): Record<string, string> => ({
  driver: driver === '' ? 'local' : driver,
  ...maskOptions(options),
})
