// Measures Docker's disk usage on a node. Log sizes come from the shell and everything else from the Docker
// API.
import { z } from 'zod'
import type { NodeDisk } from '#shared/model/nodeConnection.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { SERVICE_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { separateBuildCache } from '../docker/buildCache.ts'
import { readDiskUsage } from '../docker/diskUsage.ts'
import { labelMap, list, parseRecord, numberOrZero } from '../docker/fieldSchemas.ts'
import type { Host } from '../hosts/host.ts'
import { toAppError } from '../docker/toAppError.ts'
import { readDockerRootDir } from '../docker/readDockerRootDir.ts'

type DiskCategory = NodeDisk['parts'][number]
type SizedItem = NonNullable<DiskCategory['largest']>

const containerSchema = z.object({
  Id: z.string(),
  Names: list(z.string()),
  SizeRw: numberOrZero,
  Labels: labelMap,
})
const volumeSchema = z.object({
  Name: z.string(),
  UsageData: z.object({ Size: numberOrZero }).nullish(),
})

/** Throws if Docker is not responding or `signal` aborts. A failure to measure the logs only adds a note. */
export async function readNodeDiskUsage(host: Host, signal: AbortSignal): Promise<NodeDisk> {
  const engine = await host.engine(signal)
  const usage = await readDiskUsage(engine, ['image', 'container', 'volume', 'build-cache'], signal)
  const containers = usage.containers.map((each) => parseRecord(containerSchema, each, 'a container'))
  const names = new Map(
    // Strip the task ID from the name, leaving for example `shop_web.1`.
    containers.map(({ Id, Names }) => [
      Id,
      (Names[0] ?? Id.slice(0, 12)).replace(/^\//, '').replace(/\.[a-z0-9]{25}$/, ''),
    ]),
  )
  const volumes = usage.volumes.map((each) => parseRecord(volumeSchema, each, 'a volume'))
  const { imageBytes, buildCache } = separateBuildCache(usage)
  const notes: string[] = []
  const serviceIds = new Map(containers.map(({ Id, Labels }) => [Id, Labels[SERVICE_ID_LABEL]]))
  const logs = await readLogSizes(host, names, serviceIds, signal).catch((error: unknown): SizedItem[] => {
    if (signal.aborted) throw error
    notes.push(`Container logs: ${toAppError(error, 'Measuring the logs').message}`)
    return []
  })
  const categories: DiskCategory[] = [
    { kind: 'images', bytes: imageBytes, largest: null },
    summarizeCategory(
      'containers',
      containers.map(({ Id, SizeRw }) => ({ name: names.get(Id) ?? Id, bytes: SizeRw })),
    ),
    summarizeCategory(
      'volumes',
      // Docker reports -1 if the size is unknown.
      volumes.map(({ Name, UsageData }) => ({ name: Name, bytes: Math.max(0, UsageData?.Size ?? 0) })),
    ),
    { kind: 'buildCache', bytes: buildCache.reduce((sum, each) => sum + each.sizeBytes, 0), largest: null },
    ...(notes.length === 0 ? [summarizeCategory('logs', logs)] : []),
  ]
  return { parts: categories.sort((one, other) => other.bytes - one.bytes), notes }
}

function summarizeCategory(kind: DiskCategory['kind'], all: readonly SizedItem[]): DiskCategory {
  const [largest] = all.toSorted((one, other) => other.bytes - one.bytes)
  return {
    kind,
    bytes: all.reduce((sum, { bytes }) => sum + bytes, 0),
    largest: largest === undefined || largest.bytes === 0 ? null : largest,
  }
}

/** Estimates log sizes from the size of each container's directory. The other files in it are negligible. */
async function readLogSizes(
  host: Host,
  names: ReadonlyMap<string, string>,
  serviceIds: ReadonlyMap<string, string | undefined>,
  signal: AbortSignal,
): Promise<SizedItem[]> {
  const shell = await host.shell(signal)
  const folder = `${await readDockerRootDir(await host.engine(signal), signal, 'system information')}/containers`
  const output = await shell.runOrThrow(`cd ${shellQuote(folder)} && du -sk ./* 2>/dev/null; :`, {
    signal,
    asRoot: true,
  })
  return output.split('\n').flatMap((line) => {
    const [, kib, id = ''] = /^(\d+)\s+\.\/(\w+)$/.exec(line) ?? []
    return kib === undefined
      ? []
      : [{ name: names.get(id) ?? id.slice(0, 12), bytes: Number(kib) * 1024, serviceId: serviceIds.get(id) }]
  })
}
