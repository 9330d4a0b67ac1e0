// The last step of a migration: removes the old volume from a node once its last container has exited.
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { insist, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { refuseMounted } from './removeVolumes.ts'
import { removeVolume } from './volumeVerbs.ts'
import { pause } from '../../../shared/util/pause.ts'

const tries = 30
const againMs = 1000

export const removingOld = (
  node: { readonly id: string; readonly hostname: string },
  volume: string,
  tools: Pick<ActionTools, 'nodeHost'>,
): Step => ({
  title: `Remove ${volume} from ${node.hostname}`,
  async *take(cluster: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
    for (let attempt = 1; ; attempt += 1) {
      // Check on every attempt, because a redeploy could mount the volume again and would then find it empty.
      const look = (engine: Engine, until: AbortSignal) => refuseMounted(engine, [volume], until)
      if ((yield* insist(cluster, signal, look)) === null) return { state: 'stopped' }
      try {
        const host = await tools.nodeHost(node.id, signal)
        const was = await removeVolume(await host.engine(signal), volume, true, signal)
        return was ? { state: 'done', detail: 'Removed' } : { state: 'skipped', detail: 'Already removed' }
      } catch (error) {
        if (signal.aborted) return { state: 'stopped' }
        if (!(error instanceof AppError) || error.code !== 'volume.inUse' || attempt === tries) throw error
        yield { detail: 'Waiting for the last container to release it' }
      }
      await pause(againMs, signal)
    }
  },
})
