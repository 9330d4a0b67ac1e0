// A one-node demo swarm whose builds a test can record, hold and fail.
import { onTestFinished } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import type { DemoBuild } from '../../demo/http/buildRoutes.ts'
import { localImageName } from '#shared/apps/localImages.ts'
import { listImages } from '#core/docker/api/images.ts'
import { engineAt } from './fakeEngine.ts'

export async function startBuildingEngine() {
  const builds: DemoBuild[] = []
  const onBuild = (build: DemoBuild): Promise<unknown> => {
    builds.push(build)
    return engine.duringBuild()
  }
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100, onBuild })
  onTestFinished(() => demo.close())
  const engine = {
    socketPath: demo.socketPath,
    builds,
    /** Runs during each build. A rejection fails the build. */
    duringBuild: async (): Promise<unknown> => undefined,
    countImages: async () => {
      const filters = { reference: [localImageName('*')] }
      return (await listImages(engineAt(demo.socketPath), AbortSignal.timeout(60_000), { filters })).length
    },
  }
  return engine
}
