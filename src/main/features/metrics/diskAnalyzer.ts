// Finds what is using a nearly full disk and estimates when it will be full. Refreshed once an hour,
// and after space was freed.
import { HOUR_MS } from '#shared/util/unitSizes.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { minUsefulBytes, type DiskContents } from '#core/state/health/fullDisk.ts'
import type { ResourcePressure } from '#core/state/health/resourcePressure.ts'

export interface DiskAnalyzerDeps {
  readonly read: (nodeId: string, signal: AbortSignal) => Promise<DiskContents>
  /** Used bytes over the last hour, evenly spaced; null for gaps. */
  readonly lastHour: (
    nodeId: string,
  ) => Promise<{ readonly times: readonly number[]; readonly used: readonly (number | null)[] }>
}

interface DiskAnalysis {
  readonly checkedAt: number
  /** The free bytes at that time. */
  readonly left: number
  readonly contents: DiskContents
  /** Bytes per millisecond. */
  readonly growth: number
}

/** Docker measures volumes file by file, which is slow. */
const SCAN_TIMEOUT_MS = 5 * 60_000
const FORECAST_HORIZON_MS = 24 * HOUR_MS
/** A shorter history is too unreliable for a forecast. */
const MIN_HISTORY_MS = 20 * 60_000

export class DiskAnalyzer {
  readonly #deps: DiskAnalyzerDeps
  readonly #analyses = new Map<string, DiskAnalysis>()

  constructor(deps: DiskAnalyzerDeps) {
    this.#deps = deps
  }

  /**
   * Adds the cached usage breakdown and forecast to each full-disk warning. If they are missing or stale, they
   * are fetched in the background for a later call.
   */
  explain(pressures: readonly ResourcePressure[], now: number): ResourcePressure[] {
    const full = new Set(pressures.flatMap(({ kind, id }) => (kind === 'diskFull' ? [id] : [])))
    for (const id of this.#analyses.keys()) if (!full.has(id)) this.#analyses.delete(id)
    return pressures.map((pressure) => {
      if (pressure.kind !== 'diskFull' || pressure.lacksInodes || pressure.isDataDisk) return pressure
      const analysis = this.#analyses.get(pressure.id)
      if (analysis === undefined || isStale(analysis, pressure, now))
        void this.#analyze(pressure, now, analysis)
      if (analysis === undefined) return pressure
      const fullInMs = analysis.growth > 0 ? pressure.left / analysis.growth : Infinity
      return {
        ...pressure,
        disk: { ...analysis.contents, fullInMs: fullInMs <= FORECAST_HORIZON_MS ? fullInMs : null },
      }
    })
  }

  async #analyze(
    { id: nodeId, left }: ResourcePressure,
    checkedAt: number,
    before: DiskAnalysis = { checkedAt, left, contents: { parts: [] }, growth: 0 },
  ): Promise<void> {
    this.#analyses.set(nodeId, { ...before, checkedAt })
    const signal = abortAfter(SCAN_TIMEOUT_MS)
    // Ignore errors, because the full-disk warning is still useful without these details.
    const [growth, contents] = await Promise.all([
      this.#deps.lastHour(nodeId).then(growthOf, () => 0),
      this.#deps.read(nodeId, signal).catch(() => before.contents),
    ])
    if (this.#analyses.has(nodeId)) this.#analyses.set(nodeId, { checkedAt, left, growth, contents })
  }
}

function isStale({ checkedAt, left }: DiskAnalysis, pressure: ResourcePressure, now: number): boolean {
  const wasSpaceFreed = pressure.left - left > minUsefulBytes(pressure)
  return now - checkedAt >= (wasSpaceFreed ? SCAN_TIMEOUT_MS : HOUR_MS)
}

/** Bytes per millisecond from the first to the last reading, or 0 if the history is too short. */
export function growthOf({
  times,
  used,
}: {
  readonly times: readonly number[]
  readonly used: readonly (number | null)[]
}): number {
  const readings = times.flatMap((at, index) => {
    const bytes = used[index] ?? null
    return bytes === null ? [] : [{ at, bytes }]
  })
  const [first, last] = [readings[0], readings.at(-1)]
  if (first === undefined || last === undefined || last.at - first.at < MIN_HISTORY_MS) return 0
  return (last.bytes - first.bytes) / (last.at - first.at)
}
