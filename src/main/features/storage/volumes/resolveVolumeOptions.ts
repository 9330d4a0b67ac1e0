// Determines the driver and options for a volume mount. By default, they are copied from the existing volume,
// so that other nodes can create an identical volume. Copying them here keeps any password out of the
// renderer.
import { z } from 'zod'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { unmaskSharePassword } from '../shares/unmaskSharePassword.ts'
import type { MountAction } from '../mounts/mountVolume.ts'
import { readVolumeUsage, type VolumeUsage } from './volumeUsage.ts'
import type { VolumeSpec } from './volumeApi.ts'

const stringMap = z.record(z.string(), z.string()).nullish()
const service = z.object({
  Spec: z.object({
    TaskTemplate: z.object({
      ContainerSpec: z
        .object({
          Mounts: z
            .array(
              z.object({
                Type: z.string().nullish(),
                Source: z.string().nullish(),
                VolumeOptions: z
                  .object({
                    DriverConfig: z.object({ Name: z.string().nullish(), Options: stringMap }).nullish(),
                  })
                  .nullish(),
              }),
            )
            .nullish(),
        })
        .nullish(),
    }),
  }),
})

/** Throws AppError `input.invalid` if the volume needs a password that is not saved. */
export async function resolveVolumeOptions(
  engine: Engine,
  state: ClusterState,
  action: MountAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<{ readonly volumeSpec: VolumeSpec; readonly usage: VolumeUsage }> {
  const { name, driver, labels } = action
  const requested = { name, driver, labels, options: unmaskSharePassword(action, tools) }
  const [usage, [mounted]] = await Promise.all([
    readVolumeUsage(engine, state, name, tools, signal),
    collectFromServices(engine, (raw) => findMountOptions([raw], name) ?? [], signal),
  ])
  if (driver !== 'local' || Object.keys(requested.options).length > 0) return { volumeSpec: requested, usage }
  const onNode = usage.instances.find(({ node }) => !usage.oldNodes.includes(node.id))
  const existing = mounted ?? (onNode === undefined ? {} : { driver: onNode.driver, options: onNode.options })
  return { volumeSpec: { ...requested, ...existing }, usage }
}

/** Returns the driver and options from the first service that mounts the volume with options, or null. */
export function findMountOptions(
  services: readonly unknown[],
  name: string,
): Pick<VolumeSpec, 'driver' | 'options'> | null {
  for (const each of services) {
    const mounts = service.safeParse(each).data?.Spec.TaskTemplate.ContainerSpec?.Mounts ?? []
    for (const { Type, Source, VolumeOptions } of mounts) {
      const config = VolumeOptions?.DriverConfig
      if (Type !== 'volume' || Source !== name || !config?.Options) continue
      if (Object.keys(config.Options).length > 0)
        return { driver: config.Name ?? 'local', options: config.Options }
    }
  }
  return null
}
