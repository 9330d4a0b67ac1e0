// Detects sustained resource pressure in successive metrics readings. Short peaks are ignored.
import type { TaskFigures } from '../../../shared/model/metrics.ts'
import type { Strain } from '../../core/state/health/strain.ts'
import type { Measured } from './clusterMeter.ts'

interface Rule {
  /** In percent. */
  readonly from: number
  /** Lower than `raiseAt`, to prevent flapping. */
  readonly until: number
  readonly lasting: number
}
const minute = 60_000
const rules: Record<
  Extract<Strain['kind'], 'diskFull' | 'memoryFull' | 'memoryNearLimit' | 'throttled'>,
  Rule
> = {
  diskFull: { from: 90, until: 88, lasting: 0 },
  memoryFull: { from: 95, until: 92, lasting: 2 * minute },
  memoryNearLimit: { from: 95, until: 90, lasting: 2 * minute },
  throttled: { from: 25, until: 15, lasting: 5 * minute },
}
/** An OOM kill is instantaneous, so it stays reported for this long. */
export const killsToldFor = 15 * minute

export class StrainWatch {
  /** When each condition started, by kind and id. */
  readonly #since = new Map<string, number>()
  /** OOM kill counts by task id. Tasks without kills are omitted. */
  #kills: ReadonlyMap<string, number> = new Map()
  /** Nodes whose tasks were read before. */
  #known: ReadonlySet<string> = new Set()
  #killed: { readonly serviceId: string; readonly at: number; readonly count: number }[] = []

  /** Returns the conditions that have lasted long enough. */
  take({ at, nodes, tasks }: Pick<Measured, 'at' | 'nodes' | 'tasks'>): Strain[] {
    const now = Date.parse(at)
    const found: Strain[] = []
    const seen = new Set<string>()
    const look = (kind: keyof typeof rules, id: string, amount: number, left = 0): void => {
      const key = `${kind} ${id}`
      const { from, until, lasting } = rules[kind]
      if (amount < (this.#since.has(key) ? until : from)) return
      seen.add(key)
      const since = this.#since.get(key) ?? now
      this.#since.set(key, since)
      if (now - since >= lasting) found.push({ kind, id, amount: Math.floor(amount), left })
    }
    for (const { nodeId, diskUsed, diskTotal, memoryUsed, memoryTotal } of nodes) {
      look('diskFull', nodeId, share(diskUsed, diskTotal), left(diskUsed, diskTotal))
      look('memoryFull', nodeId, share(memoryUsed, memoryTotal), left(memoryUsed, memoryTotal))
    }
    const worst = { memoryNearLimit: new Map<string, number>(), throttled: new Map<string, number>() }
    const note = (kind: keyof typeof worst, id: string, amount: number): void => {
      // Most tasks are far below the threshold.
      if (amount < rules[kind].until) return
      worst[kind].set(id, Math.max(amount, worst[kind].get(id) ?? 0))
    }
    const killed: TaskFigures[] = []
    const read = new Set<string>()
    for (const task of tasks) {
      const { serviceId, memoryUsed, memoryLimit, throttledPercent } = task
      read.add(task.nodeId)
      if ((task.oomKills ?? 0) > 0) killed.push(task)
      note('memoryNearLimit', serviceId, share(memoryUsed, memoryLimit))
      note('throttled', serviceId, throttledPercent ?? 0)
    }
    for (const kind of ['memoryNearLimit', 'throttled'] as const)
      for (const [serviceId, amount] of worst[kind]) look(kind, serviceId, amount)
    for (const key of this.#since.keys()) if (!seen.has(key)) this.#since.delete(key)
    return [...found, ...this.#killsOf(killed, read, now)]
  }

  /** For a kill of a task's main process, whose counter disappears with the container. @param at milliseconds */
  noteKill(serviceId: string, at: number): void {
    this.#killed.push({ serviceId, at, count: 1 })
  }

  /** @param tasks the tasks with OOM kills @param read nodes whose tasks were read */
  #killsOf(tasks: readonly TaskFigures[], read: ReadonlySet<string>, now: number): Strain[] {
    const kills = new Map<string, number>()
    for (const { taskId, serviceId, nodeId, oomKills } of tasks) {
      if (oomKills === null) continue
      kills.set(taskId, oomKills)
      const count = oomKills - (this.#kills.get(taskId) ?? 0)
      // Kills in a node's first reading may have happened long ago.
      if (count > 0 && this.#known.has(nodeId)) this.#killed.push({ serviceId, at: now, count })
    }
    this.#kills = kills
    this.#known = read
    this.#killed = this.#killed.filter((kill) => now - kill.at < killsToldFor)
    return [...Map.groupBy(this.#killed, (kill) => kill.serviceId)].map(([id, kills]) => ({
      kind: 'outOfMemory' as const,
      id,
      amount: kills.reduce((sum, { count }) => sum + count, 0),
      left: 0,
    }))
  }
}

const share = (used: number | null, total: number | null): number =>
  used === null || !total ? 0 : (100 * used) / total
const left = (used: number | null, total: number | null): number => Math.max(0, (total ?? 0) - (used ?? 0))
