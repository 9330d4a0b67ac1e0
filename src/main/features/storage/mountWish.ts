// Works out the driver and options of a volume to mount. If the action has none, the existing volume's are reused,
// so that other nodes create the same volume and its password never reaches the renderer.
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

/** Errors: `input.invalid` if a required password is not stored. */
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

/** Returns the driver and options from the first service that specifies any, or null. */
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
