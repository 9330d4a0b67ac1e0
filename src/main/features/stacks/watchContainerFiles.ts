// A crash passes no check, so the files below left-out mounts are also reported while the tasks run.
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import type { Core } from '#core/core.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import { checkContainerFiles, listRisks } from '../preflight/index.ts'
import { listLeftOutMounts } from './plan/listProjectServices.ts'
import type { SwarmHistory } from './sharedHistory/sharedHistory.ts'
import { syncStacks } from './sharedHistory/syncStacks.ts'
import type { StackTools } from './plan/stackTools.ts'

/** Docker may compare the whole image with each container. */
const CHECK_INTERVAL_MS = 15 * 60_000
const DELAY_MS = 15_000

export interface ContainerFilesRequest {
  readonly connectionId: string
  readonly services: ReadonlyArray<{ readonly id: string; readonly name: string }>
}

function toContainerFilesFinding(
  { id, name }: { readonly id: string; readonly name: string },
  risks: readonly DataRisk[] = [],
): HealthReason | [] {
  const risk = risks.find(({ service }) => service === name)
  if (risk === undefined) return []
  const details = { because: risk.text, evidence: null, remedy: risk.detail, action: null }
  const link = { kind: 'service', id, name } as const
  return {
    kind: 'containerFiles',
    severity: 'degraded',
    text: `${name} has files outside a volume`,
    link,
    ...details,
    ...(risk.fixes && { fixes: risk.fixes }),
  }
}

/** Sends no request for services without left-out mounts. Call `history.sync` for their stacks first. */
export async function findContainerFiles(
  { clusters }: Pick<Core, 'clusters'>,
  { revisions, nodeHost }: Pick<StackTools, 'revisions' | 'nodeHost'>,
  { connectionId, services }: ContainerFilesRequest,
  signal: AbortSignal,
): Promise<HealthReason[]> {
  const { state } = clusters.get(connectionId).feed
  const problems = await checkContainerFiles([], {
    engine: await clusters.engine(connectionId, signal),
    state,
    nodes: state.nodes,
    signal,
    nodeHost: (nodeId, each) => nodeHost(connectionId, nodeId, each),
    projectServices: [],
    removedIds: new Set(services.map(({ id }) => id)),
    leftOutMounts: async (stack) => listLeftOutMounts(revisions.list(state.info?.swarmId ?? '', stack)),
  })
  const { dataRisks } = listRisks(problems)
  return services.flatMap((each) => toContainerFilesFinding(each, dataRisks))
}

export function watchContainerFiles(
  { clusters, work, deps }: Pick<Core, 'clusters' | 'work' | 'deps'>,
  history: SwarmHistory,
  stacks: StackTools,
) {
  async function check(connectionId: string, feed: ClusterFeed): Promise<void> {
    const services = [...feed.state.services.values()]
    const built = services.flatMap(({ image, stack }) => (parseBuiltImage(image) ? stack : []))
    await syncStacks(history, connectionId, built, work.signal, { ifChanged: true })
    const containerFiles = await findContainerFiles(
      { clusters },
      stacks,
      { connectionId, services },
      work.signal,
    )
    if (containerFiles.length > 0 || feed.state.containerFiles?.length)
      feed.setCheckResults({ containerFiles })
  }

  return (id: string, feed: ClusterFeed): (() => void) => {
    if (deps.isOneShot) return () => {}
    const log = (error: unknown) =>
      deps.log('debug', 'Container files were not checked', { error: String(error) })
    const run = () => void (feed.fresh && check(id, feed).catch(log))
    const [soon, timer] = [setTimeout(run, DELAY_MS).unref(), setInterval(run, CHECK_INTERVAL_MS).unref()]
    const stop = history.onChange((changed) => changed === id && soon.refresh())
    return () => {
      clearTimeout(soon)
      clearInterval(timer)
      stop()
    }
  }
}
