// Finds what is using a nearly full disk and estimates when it will be full. Refreshed once an hour.
import type { NodeDisk } from '../../../shared/model/nodeLink.ts'
import type { Strain } from '../../core/state/health/strain.ts'

export interface FullDiskParts {
  readonly read: (nodeId: string, signal: AbortSignal) => Promise<NodeDisk>
  /** Used bytes over the last hour, evenly spaced; null for gaps. */
  readonly lastHour: (
    nodeId: string,
  ) => Promise<{ readonly times: readonly number[]; readonly used: readonly (number | null)[] }>
}

interface Known {
  readonly askedAt: number
  readonly parts: NodeDisk['parts']
  /** Bytes per millisecond. */
  readonly growth: number
}

const hourMs = 3_600_000
/** Docker measures volumes file by file, which is slow. */
const patienceMs = 5 * 60_000
const soonMs = 24 * hourMs
/** A shorter history is too unreliable for a forecast. */
const shortestMs = 20 * 60_000

export class FullDisks {
  readonly #parts: FullDiskParts
  readonly #known = new Map<string, Known>()

  constructor(parts: FullDiskParts) {
    this.#parts = parts
  }

  /** Adds the cached disk details. Missing details are fetched in the background for the next call. */
  explain(strains: readonly Strain[], now: number): Strain[] {
    const full = new Set(strains.flatMap(({ kind, id }) => (kind === 'diskFull' ? [id] : [])))
    for (const id of this.#known.keys()) if (!full.has(id)) this.#known.delete(id)
    return strains.map((strain) => {
      if (strain.kind !== 'diskFull') return strain
      const known = this.#known.get(strain.id)
      if (known === undefined || now - known.askedAt >= hourMs) void this.#look(strain.id, now, known)
      if (known === undefined) return strain
      const fullInMs = known.growth > 0 ? strain.left / known.growth : Infinity
      return { ...strain, disk: { parts: known.parts, fullInMs: fullInMs <= soonMs ? fullInMs : null } }
    })
  }

  async #look(
    nodeId: string,
    askedAt: number,
    before: Known = { askedAt, parts: [], growth: 0 },
  ): Promise<void> {
    this.#known.set(nodeId, { ...before, askedAt })
    const signal = AbortSignal.timeout(patienceMs)
    // Ignore errors: the finding is still useful without the details.
    const [growth, parts] = await Promise.all([
      this.#parts.lastHour(nodeId).then(growthOf, () => 0),
      this.#parts.read(nodeId, signal).then(
        (disk) => disk.parts,
        () => before.parts,
      ),
    ])
    if (this.#known.has(nodeId)) this.#known.set(nodeId, { askedAt, growth, parts })
  }
}

/** Bytes per millisecond from the first to the last reading, or 0 if the history is too short. */
export function growthOf({
  times,
  used,
}: {
  readonly times: readonly number[]
  readonly used: readonly (number | null)[]
}): number {
  const known = times.flatMap((at, index) => {
    const bytes = used[index] ?? null
    return bytes === null ? [] : [{ at, bytes }]
  })
  const [first, last] = [known[0], known.at(-1)]
  if (first === undefined || last === undefined || last.at - first.at < shortestMs) return 0
  return (last.bytes - first.bytes) / (last.at - first.at)
}
