// Finds the volumes that service specs mount.
import { z } from 'zod'
import type { VolumeService } from '#shared/model/data/volume.ts'
import { maskOptions } from '#shared/storage/volumeOptions.ts'
import type { Engine } from '#core/docker/engine.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { list, parseRecord, stackOf, text } from '#core/docker/fieldSchemas.ts'
import { passwordFingerprint } from '../shares/passwordFingerprint.ts'
import { cleanSource } from '#shared/storage/hostPaths.ts'

const stringMap = z
  .record(z.string(), z.string())
  .nullish()
  .transform((value) => value ?? {})
const mountRecord = z.object({
  Type: text,
  Source: text,
  Target: text,
  ReadOnly: z.boolean().nullish(),
  VolumeOptions: z.object({ DriverConfig: z.object({ Name: text, Options: stringMap }).nullish() }).nullish(),
})
const serviceRecord = z.object({
  ID: z.string(),
  Spec: z.object({
    Name: text,
    Labels: stringMap,
    TaskTemplate: z.object({ ContainerSpec: z.object({ Mounts: list(z.unknown()) }).nullish() }),
  }),
})

/** A service that mounts a volume. `passwordMark` is a hash of the mount's passwords and stays in the main process. */
export type MountingService = VolumeService & { readonly passwordMark: string }
/** Services by volume name. A service that mounts a volume twice is listed twice. */
export type ServiceMounts = ReadonlyMap<string, readonly MountingService[]>

export interface VolumeMount {
  readonly volume: string
  readonly by: MountingService
}

export const readServiceMounts = async (engine: Engine, signal: AbortSignal): Promise<ServiceMounts> =>
  groupByVolume(await collectFromServices(engine, volumeMounts, signal))

export const groupByVolume = (mounts: readonly VolumeMount[]): ServiceMounts =>
  new Map(
    [...Map.groupBy(mounts, ({ volume }) => volume)].map(([volume, all]) => [
      volume,
      all.map(({ by }) => by),
    ]),
  )

/** @param raw an item from GET /services */
export const volumeMounts = (raw: unknown): readonly VolumeMount[] => parseMounts(raw, 'volume')

/** For a bind mount, `volume` is the host path. */
export function parseMounts(raw: unknown, type: 'volume' | 'bind'): readonly VolumeMount[] {
  const { ID, Spec } = parseRecord(serviceRecord, raw, 'a service')
  return (Spec.TaskTemplate.ContainerSpec?.Mounts ?? []).flatMap((rawMount) => {
    const mount = parseRecord(mountRecord, rawMount, `a mount of ${Spec.Name}`)
    if ((mount.Type || 'bind') !== type || mount.Source === '') return []
    const options = mount.VolumeOptions?.DriverConfig?.Options ?? {}
    const by = {
      id: ID,
      name: Spec.Name,
      stack: stackOf(Spec.Labels),
      target: mount.Target,
      readOnly: mount.ReadOnly ?? false,
      options: maskOptions(options),
      passwordMark: passwordFingerprint(options),
    }
    return { volume: cleanSource(mount.Source), by }
  })
}
