// The metrics history of all clusters. Recent blocks are held in memory and flushed to the file, if there is one.
import {
  blockMs,
  DAY_GRAIN,
  PEAK_GRAIN,
  resolutions,
  ranges,
  type Resolution,
  type HistoryRange,
} from './resolutions.ts'
import {
  belongsTo,
  idOf,
  measures,
  measureCounts,
  type Batch,
  type SeriesKey,
  type Measure,
  type Subject,
} from './series.ts'

/**
 * A time range of one series. `values` is grouped by metric: all CPU values, then all memory values, and so
 * on. NaN marks missing data.
 */
export interface Block {
  readonly grain: number
  readonly start: number
  readonly values: Float32Array
}
export interface StoredBlock extends Block {
  readonly key: SeriesKey
}

/** Every method may throw SQLite errors. */
export interface BlockFile {
  /** Returns the blocks of a node, service or stack that end after `from`. `grain` is an index into `resolutions`. */
  read(connectionId: string, subject: Subject, grain: number, from: number): StoredBlock[]
  /** Gaps in a block do not erase stored values, which may come from another process or an earlier run. */
  write(connectionId: string, blocks: readonly StoredBlock[]): void
}

/** Fills the gaps in `newer` from `older`. */
export const mergeValues = (newer: Float32Array, older: Float32Array | undefined): Float32Array =>
  older?.length === newer.length
    ? newer.map((value, index) => (Number.isNaN(value) ? (older[index] ?? NaN) : value))
    : newer

/** Reduces a node's block of 15-minute samples to the highest value of each metric. */
export function toPeaks(values: Float32Array): Float32Array {
  const { slots } = resolutions[DAY_GRAIN]
  return Float32Array.from({ length: values.length / slots }, (_, measure) => {
    const known = values
      .subarray(measure * slots, (measure + 1) * slots)
      .filter((each) => !Number.isNaN(each))
    return known.length === 0 ? NaN : Math.max(...known)
  })
}

/** The data from which charts are built. Each series has one value per metric for each entry in `times`. */
export interface HistoryData {
  readonly times: readonly number[]
  readonly lines: ReadonlyArray<{
    readonly key: SeriesKey
    readonly values: Readonly<Record<Measure, number[]>>
  }>
}

interface OpenBlock extends Block {
  /** The index of the time slot that is being filled. `filledMs` is how much of that slot has been measured. */
  slot: number
  filledMs: number
  isDirty: boolean
}

interface Series {
  readonly key: SeriesKey
  /** Newest last. */
  readonly blocks: OpenBlock[]
}

export class HistoryStore {
  readonly #file: BlockFile | null
  readonly #clusters = new Map<string, Map<string, Series>>()

  /** @param file if null, only in-memory data is available */
  constructor(file: BlockFile | null) {
    this.#file = file
  }

  add({ connectionId, from, to, samples, paceMs = 0 }: Batch): void {
    const lines = this.#clusters.get(connectionId) ?? new Map<string, Series>()
    this.#clusters.set(connectionId, lines)
    for (const { values, ...key } of samples) {
      const id = idOf(key)
      const series = lines.get(id) ?? { key, blocks: [] }
      lines.set(id, series)
      for (const [grain, { slotMs, keptMs, isPersistent }] of resolutions.entries()) {
        // Skip this resolution if the sample has already expired there. Also skip the 10-second resolution if
        // polls are at least 20 s apart. Storing the repeated values would waste 100 MB of memory per hour
        // for 10,000 services.
        if (to + keptMs < Date.now() || (!isPersistent && paceMs >= 2 * slotMs)) continue
        // The file derives the peaks from expiring blocks. Only the demo adds samples that are older.
        const hasExpired = to + resolutions[DAY_GRAIN].keptMs < Date.now()
        if (grain === PEAK_GRAIN && (key.kind !== 'node' || !hasExpired)) continue
        for (let slot = Math.floor(from / slotMs); slot * slotMs < to; slot++) {
          const ms = Math.min(to, (slot + 1) * slotMs) - Math.max(from, slot * slotMs)
          addToSlot(series, grain, slot, ms, values)
        }
      }
    }
  }

  read(connectionId: string, subject: Subject, range: HistoryRange, now: number): HistoryData {
    const { ms, stepMs, resolutions: from } = ranges[range]
    const count = Math.round(ms / stepMs)
    const first = (Math.floor(now / stepMs) - count + 1) * stepMs
    const times = Array.from({ length: count }, (_, index) => first + index * stepMs)
    const totals = new Map<string, { key: SeriesKey; sums: Float64Array; counts: Uint16Array }>()
    for (const grain of from) {
      const isCovered = times.map((_, index) =>
        [...totals.values()].some(({ counts }) =>
          measures.some((__, row) => (counts[row * count + index] ?? 0) > 0),
        ),
      )
      for (const { key, start, values } of this.#blocks(connectionId, subject, grain, first)) {
        if (range === '1y' && key.kind !== 'node') continue
        const id = idOf(key)
        const series = totals.get(id) ?? {
          key,
          sums: new Float64Array(measures.length * count),
          counts: new Uint16Array(measures.length * count),
        }
        totals.set(id, series)
        const block =
          range === '1y' && grain === DAY_GRAIN
            ? { start, values: toPeaks(values), grain: PEAK_GRAIN }
            : { start, values, grain }
        accumulate(block, first, stepMs, series, isCovered)
      }
    }
    // Drop the last point if it has no data, because its interval may have only just started.
    const last = count - 1
    const isEmpty = [...totals.values()].every(({ counts }) =>
      measures.every((_, measure) => counts[measure * count + last] === 0),
    )
    if (isEmpty) times.pop()
    return {
      times,
      lines: [...totals.values()].map(({ key, sums, counts }) => {
        const row = (measure: Measure): number[] => {
          const offset = measures.indexOf(measure) * count
          return times.map((_, index) => (sums[offset + index] ?? 0) / (counts[offset + index] ?? 0))
        }
        return {
          key,
          values: {
            cpu: row('cpu'),
            memory: row('memory'),
            networkIn: row('networkIn'),
            networkOut: row('networkOut'),
            disk: row('disk'),
          },
        }
      }),
    }
  }

  /**
   * Writes changed blocks to the file if `writes` is true, then evicts old blocks from memory. Throws if the
   * write fails. Unwritten blocks stay in memory until they expire.
   */
  flush(now: number, writes: boolean): void {
    const file = writes ? this.#file : null
    try {
      for (const [connectionId, lines] of this.#clusters) {
        const dirty = [...lines.values()].flatMap(({ key, blocks }) =>
          blocks.flatMap((block) =>
            block.isDirty && resolutions[block.grain]?.isPersistent ? [{ key, block }] : [],
          ),
        )
        if (file === null || dirty.length === 0) continue
        file.write(
          connectionId,
          dirty.map(({ key, block: { grain, start, values } }) => ({ key, grain, start, values })),
        )
        for (const { block } of dirty) block.isDirty = false
      }
    } finally {
      this.#evictOld(now)
    }
  }

  forget(connectionId: string): void {
    this.#clusters.delete(connectionId)
  }

  /** Merges the in-memory blocks with those in the file. */
  #blocks(connectionId: string, subject: Subject, grain: number, from: number): StoredBlock[] {
    const resolution = resolutions[grain]
    if (resolution === undefined) return []
    const inMemory = [...(this.#clusters.get(connectionId)?.values() ?? [])]
      .filter(({ key }) => belongsTo(key, subject))
      .flatMap(({ key, blocks }) =>
        blocks
          .filter((block) => block.grain === grain && block.start + blockMs(resolution) > from)
          .map(({ start, values }) => ({ key, grain, start, values })),
      )
    if (!resolution.isPersistent || this.#file === null) return inMemory
    const blockKey = ({ key, start }: StoredBlock): string => `${idOf(key)}\n${start}`
    const blocks = new Map(
      this.#file.read(connectionId, subject, grain, from).map((block) => [blockKey(block), block]),
    )
    for (const block of inMemory) {
      const values = mergeValues(block.values, blocks.get(blockKey(block))?.values)
      blocks.set(blockKey(block), { ...block, values })
    }
    return [...blocks.values()]
  }

  #evictOld(now: number): void {
    // A block that is saved on disk is evicted when its time range ends. An unsaved block stays in memory for
    // one more hour.
    const isOld = ({ grain, start, isDirty }: OpenBlock): boolean => {
      const resolution: Resolution | undefined = resolutions[grain]
      if (resolution === undefined) return true
      const end = start + blockMs(resolution)
      return resolution.isPersistent && this.#file !== null && !isDirty
        ? end <= now
        : end + resolutions[0].keptMs <= now
    }
    for (const [connectionId, lines] of this.#clusters) {
      for (const [id, { blocks }] of lines) {
        const remainingBlocks = blocks.filter((block) => !isOld(block))
        blocks.splice(0, blocks.length, ...remainingBlocks)
        if (remainingBlocks.length === 0) lines.delete(id)
      }
      if (lines.size === 0) this.#clusters.delete(connectionId)
    }
  }
}

/** Adds a reading to the time-weighted mean of one slot. */
function addToSlot(series: Series, grain: number, slot: number, ms: number, values: readonly number[]): void {
  const resolution = resolutions[grain]
  if (resolution === undefined) return
  const { slotMs, slots } = resolution
  const start = Math.floor((slot * slotMs) / blockMs(resolution)) * blockMs(resolution)
  const slotIndex = slot - start / slotMs
  const measureCount = measureCounts[series.key.kind]
  let block = series.blocks.find((each) => each.grain === grain && each.start === start)
  if (block === undefined) {
    const empty = new Float32Array(measureCount * slots).fill(NaN)
    block = { grain, start, values: empty, slot: -1, filledMs: 0, isDirty: false }
    series.blocks.push(block)
  }
  if (block.slot !== slotIndex) {
    block.slot = slotIndex
    block.filledMs = 0
  }
  for (const [measure, value] of values.slice(0, measureCount).entries()) {
    if (Number.isNaN(value)) continue
    const index = measure * slots + slotIndex
    const mean = block.values[index] ?? NaN
    const isFirst = Number.isNaN(mean) || block.filledMs === 0
    block.values[index] = isFirst ? value : mean + ((value - mean) * ms) / (block.filledMs + ms)
  }
  block.filledMs += ms
  block.isDirty = true
}

/**
 * Adds a block's values to the chart points that cover the same time. Skips points that already have data at
 * a higher resolution.
 */
function accumulate(
  { start, values, grain }: Block,
  first: number,
  stepMs: number,
  { sums, counts }: { readonly sums: Float64Array; readonly counts: Uint16Array },
  isCovered: readonly boolean[],
): void {
  const resolution = resolutions[grain]
  if (resolution === undefined) return
  const { slotMs, slots } = resolution
  const count = isCovered.length
  for (let slot = 0; slot < slots; slot++) {
    const from = (start + slot * slotMs - first) / stepMs
    const low = Math.max(0, Math.floor(from))
    const high = Math.min(count, Math.max(Math.floor(from) + 1, from + slotMs / stepMs))
    if (low >= high || isCovered.slice(low, high).includes(true)) continue
    for (let measure = 0; measure < values.length / slots; measure++) {
      const value = values[measure * slots + slot] ?? NaN
      if (Number.isNaN(value)) continue
      for (let index = measure * count + low; index < measure * count + high; index++) {
        sums[index] = (sums[index] ?? 0) + value
        counts[index] = (counts[index] ?? 0) + 1
      }
    }
  }
}
