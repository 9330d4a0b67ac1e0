import { z } from 'zod'
import { classifyMount, hostPathOf } from '../../../shared/storage/classifyMount.ts'
import { inspectRawVolume } from '../docker/api/volumes.ts'
import { parseRecord, text } from '../docker/fieldSchemas.ts'
import { orNull } from '../docker/notFound.ts'
import type { Host } from './host.ts'
import { inspectHostPaths } from './inspectHostPaths.ts'

const volumeRecord = z.object({ Driver: text, Options: z.record(z.string(), z.string()).nullish() })

/** Whether the volume's data exists only on this host. Docker creates a missing volume as a local one. */
export async function isLocalVolume(host: Host, name: string, signal: AbortSignal): Promise<boolean> {
  const raw = await orNull(inspectRawVolume(await host.engine(signal), name, signal))
  if (raw === null) return true
  const { Driver, Options } = parseRecord(volumeRecord, raw, 'a volume')
  const mount = { type: 'volume', source: name, target: '', driver: Driver, options: Options ?? {} }
  const path = hostPathOf(mount)
  const onNode = path === null ? undefined : (await inspectHostPaths(host, [path], signal)).get(path)
  return classifyMount(mount, {}, onNode) === 'local'
}
