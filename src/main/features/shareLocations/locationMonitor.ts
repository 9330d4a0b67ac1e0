// Finds share volumes that point to different locations on different nodes, or elsewhere than their service says.
// It reads the volumes' options, because the mount table has resolved addresses and lacks unused volumes.
import { runsToCompletion, volumeNames, type Service } from '#shared/model/swarm/service.ts'
import { locationOf, RELOCATING_LABEL } from '#shared/storage/shareLocation.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { ClusterState, SplitShare } from '#core/state/clusterState.ts'
import type { VolumeSpec } from '../storage/index.ts'
import { mayRunWhenStarted } from '#shared/swarm/constraintMatch.ts'

interface LocationMonitorDeps {
  readonly clusters: () => ReadonlyArray<readonly [connectionId: string, ClusterState]>
  readonly listVolumes: (
    connectionId: string,
    nodeId: string,
    signal: AbortSignal,
  ) => Promise<readonly Omit<VolumeSpec, 'labels'>[]>
  readonly publish: (connectionId: string, splits: readonly SplitShare[]) => void
  readonly log: Log
}

interface NodeRecord {
  readonly round: number
  /** The versions of the services at the time of the attempt. */
  readonly versions: string
  /** By volume name. Null if the node did not respond. */
  readonly locations: ReadonlyMap<string, string | null> | null
}

interface ClusterRecord {
  readonly nodes: Map<string, NodeRecord>
  readonly splits: readonly SplitShare[]
}

const CHECK_INTERVAL_MS = 30_000
const READ_TIMEOUT_MS = 10_000
const MAX_NODES_PER_ROUND = 20
const CONCURRENT_READS = 5
/** A node is read again after this many rounds, or earlier if a service changed or the node has a problem. */
const REFRESH_ROUNDS = 20
const RETRY_ROUNDS = 4

export class LocationMonitor {
  readonly #deps: LocationMonitorDeps
  #records = new Map<string, ClusterRecord>()
  #round = 0

  constructor(deps: LocationMonitorDeps) {
    this.#deps = deps
  }

  async run(signal: AbortSignal, intervalMs = CHECK_INTERVAL_MS): Promise<void> {
    for (;;) {
      await pause(intervalMs, signal)
      if (signal.aborted) return
      await this.checkRound(signal).catch((error: unknown) => {
        if (!signal.aborted)
          this.#deps.log('error', 'Share locations could not be checked', { error: String(error) })
      })
    }
  }

  async checkRound(signal: AbortSignal): Promise<void> {
    this.#round += 1
    const checks = this.#deps
      .clusters()
      .map(async ([id, state]) => [id, await this.#check(id, state, signal)] as const)
    this.#records = new Map(await Promise.all(checks))
    if (!signal.aborted) for (const [id, { splits }] of this.#records) this.#deps.publish(id, splits)
  }

  async #check(id: string, state: ClusterState, signal: AbortSignal): Promise<ClusterRecord> {
    const round = this.#round
    const last = this.#records.get(id)
    const known = last?.splits ?? []
    const { shares = [] } = state
    const mounted = new Set([
      ...shares.flatMap(({ volumes }) => volumes),
      ...known.map(({ volume }) => volume),
    ])
    const services = [...state.services.values()].filter(
      ({ data, labels, desired }) =>
        !(desired === 0 && RELOCATING_LABEL in labels) &&
        (data.shares !== undefined || volumeNames(data).some((name) => mounted.has(name))),
    )
    const versions = services.map(({ version }) => version).join()
    const isReady = (nodeId: string): boolean => state.nodes.get(nodeId)?.state === 'ready'
    const nodes = new Map([...(last?.nodes ?? [])].filter(([nodeId]) => isReady(nodeId)))
    const suspects = new Set(known.flatMap(({ copies }) => copies.map(({ nodeId }) => nodeId)))
    // Docker's volume list blocks while a share hangs.
    const hung = new Set(shares.flatMap(({ nodeId, problem }) => (problem === null ? [] : nodeId)))
    const lastRound = (nodeId: string): number => nodes.get(nodeId)?.round ?? -REFRESH_ROUNDS
    const isDue = (nodeId: string): boolean =>
      suspects.has(nodeId) ||
      nodes.get(nodeId)?.versions !== versions ||
      round - lastRound(nodeId) >= (nodes.get(nodeId)?.locations ? REFRESH_ROUNDS : RETRY_ROUNDS)
    const due = [...state.nodes.values()]
      .filter((node) => isReady(node.id) && !hung.has(node.id) && isDue(node.id))
      .sort((a, b) => lastRound(a.id) - lastRound(b.id))
      .filter((node) => services.some((service) => mayRunWhenStarted(service, node)))
      .slice(0, MAX_NODES_PER_ROUND)
    await forEachConcurrent(due, CONCURRENT_READS, async (node) => {
      const volumes = await this.#deps
        .listVolumes(id, node.id, withTimeout(signal, READ_TIMEOUT_MS))
        .catch(() => null)
      // A problem stays until its node shows that it is fixed.
      const kept = suspects.has(node.id) ? (nodes.get(node.id)?.locations ?? null) : null
      const locations =
        volumes && new Map(volumes.map(({ name, driver, options }) => [name, locationOf(options, driver)]))
      nodes.set(node.id, { round, versions, locations: locations ?? kept })
    })
    const current = [...nodes].filter(([nodeId, each]) => each.versions === versions || suspects.has(nodeId))
    return { nodes, splits: services.flatMap((service) => findSplits(service, current, state)) }
  }
}

function findSplits(
  service: Service,
  records: ReadonlyArray<readonly [string, NodeRecord]>,
  { nodes }: ClusterState,
): SplitShare[] {
  return [...new Set(volumeNames(service.data))].flatMap((volume) => {
    // A job keeps its old spec after a move, because an update would run it again.
    const keepsSpec = runsToCompletion(service) || service.health === 'complete'
    const expected = keepsSpec ? undefined : service.data.shareLocations?.[volume]
    const copies = records.flatMap(([nodeId, { locations }]) => {
      const [location, node] = [locations?.get(volume), nodes.get(nodeId)]
      return location && location !== expected && node && mayRunWhenStarted(service, node)
        ? { nodeId, location }
        : []
    })
    const count = new Set(copies.map(({ location }) => location)).size + Number(expected !== undefined)
    return count > 1 ? { volume, serviceId: service.id, expected, copies } : []
  })
}
