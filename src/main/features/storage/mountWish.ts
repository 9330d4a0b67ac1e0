// What a volume that is to be mounted is made of. Where nothing is said, as it is already: so a node without it makes the same,
// with a password that no screen has ever held.
import { z } from 'zod'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { fromServices } from '../../core/state/read/rawServices.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { realOptions } from './realOptions.ts'
import type { MountAction } from './mountVolume.ts'
import { volumeScene, type VolumeScene } from './storageScene.ts'
import type { VolumeWish } from './volumeVerbs.ts'

const texts = z.record(z.string(), z.string()).nullish()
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
                    DriverConfig: z.object({ Name: z.string().nullish(), Options: texts }).nullish(),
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

/** Errors: a password that is not kept. */
export async function mountWish(
  engine: Engine,
  state: ClusterState,
  action: MountAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<{ readonly wish: VolumeWish; readonly scene: VolumeScene }> {
  const { name, driver, labels } = action
  const given = { name, driver, labels, options: realOptions(action, tools) }
  const [scene, [mounted]] = await Promise.all([
    volumeScene(engine, state, name, tools, signal),
    fromServices(engine, (raw) => asMounted([raw], name) ?? [], signal),
  ])
  if (driver !== 'local' || Object.keys(given.options).length > 0) return { wish: given, scene }
  const [held] = scene.held
  const there = mounted ?? (held === undefined ? {} : { driver: held.driver, options: held.options })
  return { wish: { ...given, ...there }, scene }
}

/** How the first service that says so has its nodes make it; null where none does. */
export function asMounted(
  services: readonly unknown[],
  name: string,
): Pick<VolumeWish, 'driver' | 'options'> | null {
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
