import { z } from 'zod'
import { classifyMount, hostPathOf, isConfigFile, type MountFacts } from '#shared/storage/classifyMount.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { inspectRawVolume } from '../docker/api/volumes.ts'
import { parseRecord, text } from '../docker/fieldSchemas.ts'
import { orNull } from '../docker/notFound.ts'
import { forEachConcurrent } from '../jobs/forEachConcurrent.ts'
import type { Host } from './host.ts'
import { inspectHostPaths } from './inspectHostPaths.ts'

const volumeRecord = z.object({ Driver: text, Options: z.record(z.string(), z.string()).nullish() })

const MAX_PARALLEL_REQUESTS = 4

/** Returns the volumes and host paths whose data exists only on this host. A missing volume would be local. */
export async function filterLocalData(
  host: Host,
  sources: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const engine = await host.engine(signal)
  const mounts: MountFacts[] = []
  await forEachConcurrent(sources, MAX_PARALLEL_REQUESTS, async (source) => {
    const type = isHostPath(source) ? 'bind' : 'volume'
    const raw = type === 'bind' ? null : await orNull(inspectRawVolume(engine, source, signal))
    const { Driver, Options } = parseRecord(volumeRecord, raw ?? {}, 'a volume')
    mounts.push({ type, source, target: '', driver: Driver, options: Options ?? {} })
  })
  const paths = await inspectHostPaths(
    host,
    mounts.flatMap((mount) => hostPathOf(mount) ?? []),
    signal,
  )
  return mounts.flatMap((mount) => {
    const onNode = paths.get(hostPathOf(mount) ?? '')
    return classifyMount(mount, {}, onNode) === 'local' && !isConfigFile(onNode) ? mount.source : []
  })
}
