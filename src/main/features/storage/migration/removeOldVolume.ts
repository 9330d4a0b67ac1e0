// The last step of a migration: removes the old volume from a node once its last container has exited.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { StepProgress, Outcome, Step } from '#core/actions/steps.ts'
import { assertNotMounted } from '../volumes/removeVolumes.ts'
import { removeVolume } from '../volumes/volumeApi.ts'
import { pause } from '#shared/util/pause.ts'

const MAX_ATTEMPTS = 30
const RETRY_DELAY_MS = 1000

export const removeOldVolumeStep = (
  node: { readonly id: string; readonly hostname: string },
  volume: string,
  tools: Pick<ActionTools, 'nodeHost'>,
): Step => ({
  title: `Remove ${volume} from ${node.hostname}`,
  async *run(cluster: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    for (let attempt = 1; ; attempt += 1) {
      // Before each attempt, check that no service mounts the volume. A redeploy may have mounted it again.
      // Removing it would then leave the redeployed service with an empty volume.
      const checkUnmounted = (engine: Engine, requestSignal: AbortSignal) =>
        assertNotMounted(engine, [volume], requestSignal)
      if ((yield* retryRequest(cluster, signal, checkUnmounted)) === null) return { state: 'stopped' }
      try {
        const host = await tools.nodeHost(node.id, signal)
        const wasRemoved = await removeVolume(await host.engine(signal), volume, true, signal, (each) =>
          cluster.engine(each),
        )
        return wasRemoved
          ? { state: 'done', detail: 'Removed' }
          : { state: 'skipped', detail: 'Already removed' }
      } catch (error) {
        if (signal.aborted) return { state: 'stopped' }
        if (!(error instanceof AppError) || error.code !== 'volume.inUse' || attempt === MAX_ATTEMPTS)
          throw error
        yield { detail: 'Waiting for the last container to release the volume' }
      }
      await pause(RETRY_DELAY_MS, signal)
    }
  },
})
