// Checks each node's clock and certificate once an hour. If a node is not ready, looks for the cause.
import type { NodeMachine } from '#shared/model/nodeConnection.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { DAY_MS, HOUR_MS } from '#shared/util/unitSizes.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { readSystemDetails } from '#core/nodeConnections/readSystemDetails.ts'
import type { MonitorResult } from '#core/state/health/resourcePressure.ts'
import { describeProbeError, probeLostNode, type LostNodeDiagnosis } from './probeLostNode.ts'

interface HostCheck {
  readonly checkedAt: number
  readonly ready: boolean
  readonly clockOffsetMs: number | null
  readonly certificate: NodeMachine['certificate']
  readonly ipvs: boolean | null
  readonly lost: LostNodeDiagnosis | null
}

/** Nodes that are down are checked more often, because they may recover at any time. */
const LOST_NODE_INTERVAL_MS = 60_000
/** A missing kernel module degrades the cluster, so its installation must be noticed soon. */
const NO_MESH_INTERVAL_MS = 5 * 60_000
const CHECK_TIMEOUT_MS = 30_000
/** Limits concurrency, because each check runs several commands on the host. */
const MAX_PARALLEL_CHECKS = 4
/** Smaller offsets cannot be distinguished from network latency. */
export const MAX_CLOCK_SKEW_MS = 5_000
/**
 * Nodes renew their certificate 50% to 80% of the way through its lifetime. Past 85%, the renewal is assumed
 * to have failed.
 */
export const RENEWAL_OVERDUE_RATIO = 0.85

export class HostMonitor {
  readonly #getHost: (nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly #onDiagnosis: () => void
  readonly #lastChecks = new Map<string, HostCheck>()
  readonly #slots = new Semaphore(MAX_PARALLEL_CHECKS)

  constructor(host: (nodeId: string, signal: AbortSignal) => Promise<Host>, onDiagnosis = (): void => {}) {
    this.#getHost = host
    this.#onDiagnosis = onDiagnosis
  }

  /** Returns the problems found by earlier checks. Checks that are due start in the background. */
  check(nodes: readonly Pick<SwarmNode, 'id' | 'hostname' | 'state'>[], now: number): MonitorResult[] {
    const currentIds = new Set(nodes.map(({ id }) => id))
    for (const id of this.#lastChecks.keys()) if (!currentIds.has(id)) this.#lastChecks.delete(id)
    for (const node of nodes) this.startIfDue(node, now)
    const medianOffsetMs = median(
      [...this.#lastChecks.values()].flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []),
    )
    const problems = [...this.#lastChecks].flatMap(([id, lastCheck]): MonitorResult[] => {
      const mesh = lastCheck.ipvs === false ? [{ kind: 'noMesh', id } as const] : []
      return [...checkClock(id, lastCheck, medianOffsetMs), ...checkCertificate(id, lastCheck, now), ...mesh]
    })
    return [...this.listLost(), ...problems]
  }

  startIfDue({ id, hostname, state }: Pick<SwarmNode, 'id' | 'hostname' | 'state'>, now: number): void {
    const ready = state === 'ready'
    const lastCheck = this.#lastChecks.get(id)
    const readyIntervalMs = lastCheck?.ipvs === false ? NO_MESH_INTERVAL_MS : HOUR_MS
    const isDue =
      lastCheck === undefined ||
      now - lastCheck.checkedAt >= (ready ? readyIntervalMs : LOST_NODE_INTERVAL_MS)
    if (isDue || lastCheck.ready !== ready) void this.#checkHost(id, hostname, ready, now)
  }

  listLost(): MonitorResult[] {
    return [...this.#lastChecks].flatMap(([id, { lost }]) =>
      lost === null ? [] : { kind: 'lost', id, ...lost },
    )
  }

  /** Without these, an alert could not tell a recovery from a check that has not run yet. */
  listInspected(): MonitorResult[] {
    return [...this.#lastChecks].flatMap(([id, { clockOffsetMs }]) =>
      clockOffsetMs === null ? [] : { kind: 'inspected', id },
    )
  }

  async #checkHost(id: string, hostname: string, ready: boolean, checkedAt: number): Promise<void> {
    const empty = {
      checkedAt,
      ready,
      clockOffsetMs: null,
      certificate: null,
      ipvs: null,
      lost: null,
    }
    const previousCheck = this.#lastChecks.get(id)
    this.#lastChecks.set(id, previousCheck?.ready === ready ? { ...previousCheck, checkedAt } : empty)
    const signal = abortAfter(CHECK_TIMEOUT_MS)
    const release = await this.#slots.acquire(signal).catch(() => null)
    if (release === null) return
    try {
      const host = await this.#getHost(id, signal)
      // Skip demo nodes, which have no real host to check.
      if (host.simulated !== undefined) return
      const found = ready
        ? await readSystemDetails(host, signal)
        : { lost: await probeLostNode({ id, hostname }, host, signal) }
      if (this.#lastChecks.has(id)) this.#lastChecks.set(id, { ...empty, ...found })
    } catch (error) {
      if (!ready && this.#lastChecks.has(id))
        this.#lastChecks.set(id, { ...empty, lost: describeProbeError({ id, hostname }, error) })
    } finally {
      release()
      if (!ready) this.#onDiagnosis()
    }
  }
}

function checkClock(id: string, { clockOffsetMs }: HostCheck, medianOffsetMs: number): MonitorResult[] {
  const skewMs = (clockOffsetMs ?? medianOffsetMs) - medianOffsetMs
  return Math.abs(skewMs) < MAX_CLOCK_SKEW_MS
    ? []
    : [{ kind: 'clockApart', id, amount: Math.round(skewMs / 1000), left: 0 }]
}

function checkCertificate(id: string, { certificate }: HostCheck, now: number): MonitorResult[] {
  if (certificate === null) return []
  const [from, until] = [Date.parse(certificate.from), Date.parse(certificate.until)]
  if (now < from + (until - from) * RENEWAL_OVERDUE_RATIO) return []
  return [{ kind: 'certificateEnds', id, amount: Math.floor((until - now) / DAY_MS), left: 0 }]
}

/** Each node's clock is compared with the median of all node clocks, because this computer's clock may be wrong. */
function median(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[Math.floor((values.length - 1) / 2)] ?? 0
}
