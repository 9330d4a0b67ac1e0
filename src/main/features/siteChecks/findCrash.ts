// Finds a service that has started to crash since its update converged. Between two crashes, its task counts as
// running, and its site may even respond.
import { runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { runToEnd, watch } from '#core/actions/steps.ts'
import { createBatchReader, watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'

const TIMEOUT_MS = 120_000

export interface Crash {
  readonly service: string
  readonly detail: string
}

/** After a task has exited, waits until the service is stable or keeps failing. Never rejects. */
export async function findCrash(
  services: readonly Service[],
  cluster: StepTools,
  signal: AbortSignal,
): Promise<Crash | undefined> {
  const options = { unchanged: 'Running', read: createBatchReader() }
  const stop = withTimeout(signal, TIMEOUT_MS)
  const check = async ({ id, name, update }: Service): Promise<Crash[]> => {
    const poller = watchServiceUpdate(id, update.state.startsWith('rollback'), options)
    const result = await runToEnd(watch(cluster, stop, poller)).catch(() => null)
    return result?.state === 'failed' && !result.hasNodeFault
      ? [{ service: name, detail: `${name} is crashing. ${result.detail}` }]
      : []
  }
  return (await Promise.all(services.filter((each) => !runsToCompletion(each)).map(check))).flat()[0]
}
