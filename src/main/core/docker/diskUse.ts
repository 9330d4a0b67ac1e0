// Reads GET /system/df, whose response format changed in API 1.52.
import { z } from 'zod'
import { abortable } from '../../../shared/rpc/flowControl.ts'
import { askJson, type Question } from './ask.ts'
import type { Engine } from './engine.ts'
import { list, parseRecord, whole } from './fields.ts'
import { compareApi } from './negotiate.ts'
import { retry } from '../jobs/waitUntil.ts'

export type DiskUseOf = 'image' | 'container' | 'volume' | 'build-cache'

const group = z.object({ Items: list(z.unknown()), TotalSize: whole }).nullish()
const record = z.object({
  ImageUsage: group,
  ContainerUsage: group,
  VolumeUsage: group,
  BuildCacheUsage: group,
  // Before API 1.52.
  LayersSize: whole,
  Images: list(z.unknown()),
  Containers: list(z.unknown()),
  Volumes: list(z.unknown()),
  BuildCache: list(z.unknown()),
})

/** Docker measures volumes file by file, which is slow. Callers can abort earlier. */
const patienceMs = 180_000

export interface DiskUse {
  /** The total size of all images, with shared layers counted once. */
  readonly imageBytes: number
  readonly images: readonly unknown[]
  readonly containers: readonly unknown[]
  readonly volumes: readonly unknown[]
  readonly buildCache: readonly unknown[]
}

interface Count {
  hasBegun: boolean
  readonly answer: Promise<DiskUse>
}
/** Keyed by the requested object types. Docker runs one scan at a time and rejects concurrent requests. */
const counts = new WeakMap<Engine, Map<string, Count>>()

/**
 * Callers that arrive during a scan share the result of the next scan, because the current one may miss recent
 * changes. Docker 20.10 scans everything, regardless of the requested types.
 * @throws AppError see requestJson
 */
export function diskUse(engine: Engine, of: readonly DiskUseOf[], signal: AbortSignal): Promise<DiskUse> {
  const own = counts.get(engine) ?? new Map<string, Count>()
  counts.set(engine, own)
  const key = of.toSorted().join()
  const last = own.get(key)
  if (last?.hasBegun === false) return abortable(last.answer, signal)
  const begin = async (): Promise<DiskUse> => {
    await last?.answer.catch(() => {})
    count.hasBegun = true
    return countedInTurn(engine, of)
  }
  const count: Count = { hasBegun: last === undefined, answer: Promise.resolve().then(begin) }
  own.set(key, count)
  const forget = (): void => void (own.get(key) === count && own.delete(key))
  count.answer.then(forget, forget)
  return abortable(count.answer, signal)
}

/** Retries while Docker is busy with another scan, including one started by another client. */
async function countedInTurn(engine: Engine, of: readonly DiskUseOf[]): Promise<DiskUse> {
  const limit = AbortSignal.timeout(patienceMs)
  return retry(() => countedUse(engine, of, limit), {
    isRetryable: (error) => /disk usage operation is already running/i.test(String(error)),
    intervalMs: 500,
    signal: limit,
    attemptAfterAbort: true,
  })
}

async function countedUse(engine: Engine, of: readonly DiskUseOf[], signal: AbortSignal): Promise<DiskUse> {
  const speaks = (api: string): boolean => compareApi(engine.apiVersion, api) >= 0
  const query = { ...(speaks('1.42') ? { type: of } : {}), ...(speaks('1.52') ? { verbose: true } : {}) }
  const about = 'disk usage'
  const question: Question = { path: '/system/df', query, about, patienceMs }
  const answer = parseRecord(record, await askJson(engine, question, signal), about)
  return {
    imageBytes: answer.ImageUsage?.TotalSize ?? answer.LayersSize,
    images: answer.ImageUsage?.Items ?? answer.Images,
    containers: answer.ContainerUsage?.Items ?? answer.Containers,
    volumes: answer.VolumeUsage?.Items ?? answer.Volumes,
    buildCache: answer.BuildCacheUsage?.Items ?? answer.BuildCache,
  }
}
