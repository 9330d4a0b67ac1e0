// Reads GET /system/df, whose response format changed in API 1.52.
import { z } from 'zod'
import { abortable } from '#shared/rpc/flowControl.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { requestJson, type ReadRequest } from './readRequests.ts'
import type { Engine } from './engine.ts'
import { list, parseRecord, numberOrZero } from './fieldSchemas.ts'
import { retry } from '../jobs/waitUntil.ts'
import { compareVersions } from '#shared/util/compareVersions.ts'

export type DiskUsageType = 'image' | 'container' | 'volume' | 'build-cache'

const usageGroupSchema = z.object({ Items: list(z.unknown()), TotalSize: numberOrZero }).nullish()
const diskUsageSchema = z.object({
  ImageUsage: usageGroupSchema,
  ContainerUsage: usageGroupSchema,
  VolumeUsage: usageGroupSchema,
  BuildCacheUsage: usageGroupSchema,
  // Docker API versions before 1.52 use the following fields instead.
  LayersSize: numberOrZero,
  Images: list(z.unknown()),
  Containers: list(z.unknown()),
  Volumes: list(z.unknown()),
  BuildCache: list(z.unknown()),
})

/**
 * The timeout is long, because Docker measures volumes file by file. A caller can stop waiting sooner by
 * aborting its signal.
 */
const SCAN_TIMEOUT_MS = 180_000

export interface DockerDiskUsage {
  /** The total size of all images, with shared layers counted once. */
  readonly imageBytes: number
  readonly images: readonly unknown[]
  readonly containers: readonly unknown[]
  readonly volumes: readonly unknown[]
  readonly buildCache: readonly unknown[]
}

interface Scan {
  hasStarted: boolean
  readonly result: Promise<DockerDiskUsage>
}
/**
 * The latest scan for each engine and set of object types. Scans are queued, because Docker rejects
 * concurrent ones.
 */
const scans = new WeakMap<Engine['docker'], Map<string, Scan>>()

/**
 * Reads the disk usage. A scan that is already running may miss recent changes, so callers wait for the next
 * scan and share its result.
 * Docker 20.10 ignores `types` and scans everything. Throws the same errors as `requestJson`.
 */
export function readDiskUsage(
  engine: Engine,
  types: readonly DiskUsageType[],
  signal: AbortSignal,
): Promise<DockerDiskUsage> {
  const engineScans = scans.get(engine.docker) ?? new Map<string, Scan>()
  scans.set(engine.docker, engineScans)
  const key = types.toSorted().join()
  const last = engineScans.get(key)
  if (last?.hasStarted === false) return abortable(last.result, signal)
  const start = async (): Promise<DockerDiskUsage> => {
    await last?.result.catch(() => {})
    scan.hasStarted = true
    return scanWithRetry(engine, types)
  }
  const scan: Scan = { hasStarted: last === undefined, result: Promise.resolve().then(start) }
  engineScans.set(key, scan)
  const forget = (): void => void (engineScans.get(key) === scan && engineScans.delete(key))
  scan.result.then(forget, forget)
  return abortable(scan.result, signal)
}

/** Retries while Docker is busy with another scan, including one started by another client. */
async function scanWithRetry(engine: Engine, types: readonly DiskUsageType[]): Promise<DockerDiskUsage> {
  const timeoutSignal = abortAfter(SCAN_TIMEOUT_MS)
  return retry(() => requestDiskUsage(engine, types, timeoutSignal), {
    isRetryable: (error) => /disk usage operation is already running/i.test(String(error)),
    intervalMs: 500,
    signal: timeoutSignal,
    attemptAfterAbort: true,
  })
}

async function requestDiskUsage(
  engine: Engine,
  types: readonly DiskUsageType[],
  signal: AbortSignal,
): Promise<DockerDiskUsage> {
  const supports = (api: string): boolean => compareVersions(engine.apiVersion, api) >= 0
  const query = {
    ...(supports('1.42') ? { type: types } : {}),
    ...(supports('1.52') ? { verbose: true } : {}),
  }
  const about = 'disk usage'
  const request: ReadRequest = { path: '/system/df', query, about, timeoutMs: SCAN_TIMEOUT_MS }
  const response = parseRecord(diskUsageSchema, await requestJson(engine, request, signal), about)
  return {
    imageBytes: response.ImageUsage?.TotalSize ?? response.LayersSize,
    images: response.ImageUsage?.Items ?? response.Images,
    containers: response.ContainerUsage?.Items ?? response.Containers,
    volumes: response.VolumeUsage?.Items ?? response.Volumes,
    buildCache: response.BuildCacheUsage?.Items ?? response.BuildCache,
  }
}
