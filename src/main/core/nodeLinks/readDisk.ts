// Measures Docker's disk usage on a node. Log sizes come from the shell and everything else from the Docker API.
import { z } from 'zod'
import type { NodeDisk } from '../../../shared/model/nodeLink.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { askJson } from '../docker/ask.ts'
import { diskUse } from '../docker/diskUse.ts'
import { list, parseRecord, text, whole } from '../docker/fields.ts'
import type { Host } from '../hosts/host.ts'
import { toAppError } from '../docker/toAppError.ts'

type Part = NodeDisk['parts'][number]
interface Sized {
  readonly name: string
  readonly bytes: number
}

const infoRecord = z.object({ DockerRootDir: text })
const containerRecord = z.object({ Id: z.string(), Names: list(z.string()), SizeRw: whole })
const volumeRecord = z.object({
  Name: z.string(),
  UsageData: z.object({ Size: whole }).nullish(),
})
const cacheRecord = z.object({ Size: whole, Shared: z.boolean().nullish() })

/** @throws AppError if Docker is not responding, or the signal's reason */
export async function readDisk(host: Host, signal: AbortSignal): Promise<NodeDisk> {
  const engine = await host.engine(signal)
  const use = await diskUse(engine, ['image', 'container', 'volume', 'build-cache'], signal)
  const containers = use.containers.map((each) => parseRecord(containerRecord, each, 'a container'))
  const names = new Map(
    // Strip the task ID from the name, leaving for example `shop_web.1`.
    containers.map(({ Id, Names }) => [
      Id,
      (Names[0] ?? Id.slice(0, 12)).replace(/^\//, '').replace(/\.[a-z0-9]{25}$/, ''),
    ]),
  )
  const volumes = use.volumes.map((each) => parseRecord(volumeRecord, each, 'a volume'))
  const cache = use.buildCache.map((each) => parseRecord(cacheRecord, each, 'the build cache'))
  const notes: string[] = []
  const logs = await logSizes(host, names, signal).catch((error: unknown): Sized[] => {
    if (signal.aborted) throw error
    notes.push(`Container logs: ${toAppError(error, 'Measuring the logs').message}`)
    return []
  })
  const parts: Part[] = [
    { kind: 'images', bytes: use.imageBytes, largest: null },
    partOf(
      'containers',
      containers.map(({ Id, SizeRw }) => ({ name: names.get(Id) ?? Id, bytes: SizeRw })),
    ),
    partOf(
      'volumes',
      // Docker reports -1 if the size is unknown.
      volumes.map(({ Name, UsageData }) => ({ name: Name, bytes: Math.max(0, UsageData?.Size ?? 0) })),
    ),
    {
      kind: 'buildCache',
      // Shared cache entries are already counted under images.
      bytes: cache.reduce((sum, { Size, Shared }) => sum + (Shared ? 0 : Size), 0),
      largest: null,
    },
    ...(notes.length === 0 ? [partOf('logs', logs)] : []),
  ]
  return { parts: parts.sort((one, other) => other.bytes - one.bytes), notes }
}

function partOf(kind: Part['kind'], all: readonly Sized[]): Part {
  const [largest] = all.toSorted((one, other) => other.bytes - one.bytes)
  return {
    kind,
    bytes: all.reduce((sum, { bytes }) => sum + bytes, 0),
    largest: largest === undefined || largest.bytes === 0 ? null : largest,
  }
}

/** Measures each container's directory, in which only the logs have a significant size. */
async function logSizes(
  host: Host,
  names: ReadonlyMap<string, string>,
  signal: AbortSignal,
): Promise<Sized[]> {
  const shell = await host.shell(signal)
  const answer = await askJson(
    await host.engine(signal),
    { path: '/info', about: 'system information' },
    signal,
  )
  const folder = `${parseRecord(infoRecord, answer, 'system information').DockerRootDir || '/var/lib/docker'}/containers`
  const said = await shell.must(`cd ${shellQuote(folder)} && du -sk ./* 2>/dev/null; :`, {
    signal,
    asRoot: true,
  })
  return said.split('\n').flatMap((line) => {
    const [, kib, id = ''] = /^(\d+)\s+\.\/(\w+)$/.exec(line) ?? []
    return kib === undefined ? [] : [{ name: names.get(id) ?? id.slice(0, 12), bytes: Number(kib) * 1024 }]
  })
}
