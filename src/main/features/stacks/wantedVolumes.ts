// Lists the named volumes that services mount, with the options that Docker would create them with.
import { maskedOptions } from '../../../shared/storage/volumeOptions.ts'
import type { Json } from '../../core/compose/stackRequests.ts'
import { passwordMark } from '../storage/index.ts'
import { at, listOf, recordOf, textOf } from '../../../shared/util/json.ts'

type Options = Readonly<Record<string, string>>

export interface WantedVolume {
  readonly name: string
  /** The services that mount it. */
  readonly services: readonly string[]
  /** The driver (under `driver`) and its options, with passwords masked. Null for an external volume. */
  readonly asked: Options | null
  /** A fingerprint for comparing the passwords that `asked` masks. */
  readonly passwordMark: string
}

interface NamedSpec {
  readonly name: string
  readonly spec: Json
}

/** Returns one entry per volume name, in mount order. */
export function wantedVolumes(services: readonly NamedSpec[]): WantedVolume[] {
  const found = new Map<string, WantedVolume>()
  for (const { name: service, spec } of services) {
    for (const mount of listOf(at(spec, 'TaskTemplate', 'ContainerSpec', 'Mounts'))) {
      const name = textOf(at(mount, 'Source'))
      if (at(mount, 'Type') !== 'volume' || name === '') continue
      const known = found.get(name)
      const made = known === undefined || known.asked === null ? madeOf(mount) : known
      found.set(name, {
        name,
        services: [...new Set([...(known?.services ?? []), service])],
        asked: made.asked,
        passwordMark: made.passwordMark,
      })
    }
  }
  return [...found.values()]
}

/** A volume that the stack creates has the stack's label. An external volume has no options. */
function madeOf(mount: unknown): Pick<WantedVolume, 'asked' | 'passwordMark'> {
  const made = at(mount, 'VolumeOptions', 'DriverConfig')
  const labels = recordOf(at(mount, 'VolumeOptions', 'Labels'))
  const options = Object.fromEntries(
    Object.entries(recordOf(at(made, 'Options'))).map(([key, value]) => [key, String(value)]),
  )
  const isMade = made !== undefined || 'com.docker.stack.namespace' in labels
  return {
    asked: isMade ? optionsWithDriver(textOf(at(made, 'Name')), options) : null,
    passwordMark: passwordMark(options),
  }
}

/** Treats the driver as one more option, so that it is compared in the same way. */
export const optionsWithDriver = (driver: string, options: Options): Record<string, string> => ({
  driver: driver === '' ? 'local' : driver,
  ...maskedOptions(options),
})
