// Holds a cluster's latest snapshot and notifies subscribers when it is replaced.
import { isDeepStrictEqual } from 'node:util'
import type { LinkState } from '#shared/model/connection.ts'
import type { ClusterChange } from '#shared/state/cluster.ts'
import { emptyClusterState, type ClusterState } from '../clusterState.ts'
import { noDataFacts, type DataFacts } from '../health/dataFacts.ts'
import { withRoleChanges } from '../health/roleChanges.ts'
import { diffStates, toResetChange } from './clusterChanges.ts'
import { withDataFacts, withNodeAccess, type FeedSnapshot } from './feedSnapshot.ts'

/** The parts of the state that come from Swarmdeck's own checks instead of from Docker. */
export type CheckResults = Pick<
  ClusterState,
  | 'goneAddress'
  | 'pressures'
  | 'brokenRoutes'
  | 'overlayTest'
  | 'movedNodes'
  | 'clonedNodes'
  | 'hostAccessFailures'
  | 'shares'
  | 'hasAllShares'
  | 'splitShares'
  | 'sites'
  | 'backups'
  | 'outdatedBackups'
  | 'unfinishedDeploys'
  | 'containerFiles'
  | 'oldPasswords'
>

export class SnapshotStore {
  readonly #listeners = new Set<() => void>()
  readonly #watchers = new Set<(change: ClusterChange) => void>()
  #snapshot: FeedSnapshot
  /** Saved separately, because a full sync rebuilds the state from Docker's data. */
  #checkResults: CheckResults = {
    goneAddress: null,
    pressures: [],
    brokenRoutes: [],
    movedNodes: [],
    clonedNodes: [],
    hostAccessFailures: [],
    shares: [],
    sites: undefined,
    backups: null,
  }
  #dataFacts = noDataFacts
  #accessOf: FeedSnapshot['accessOf']

  constructor(link: LinkState) {
    this.#snapshot = { state: emptyClusterState(link), tasksOf: new Map(), exitsOf: new Map() }
  }

  get snapshot(): FeedSnapshot {
    return this.#snapshot
  }

  get state(): ClusterState {
    return this.#snapshot.state
  }

  get hasWatchers(): boolean {
    return this.#watchers.size > 0
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  onDifference(listener: (change: ClusterChange) => void): () => void {
    this.#watchers.add(listener)
    return () => this.#watchers.delete(listener)
  }

  setCheckResults(changes: CheckResults): void {
    const checkResults = { ...this.#checkResults, ...changes }
    if (isDeepStrictEqual(this.#checkResults, checkResults)) return
    this.#checkResults = checkResults
    this.update(changes)
  }

  setDataFacts(changes: Partial<DataFacts>): void {
    const dataFacts = { ...this.#dataFacts, ...changes }
    if (isDeepStrictEqual(this.#dataFacts, dataFacts)) return
    this.#dataFacts = dataFacts
    this.publish(this.#snapshot)
  }

  setNodeAccess(accessOf: FeedSnapshot['accessOf']): void {
    this.#accessOf = accessOf
    this.publish(this.#snapshot)
  }

  update(changes: Partial<ClusterState>): void {
    this.publish({ ...this.#snapshot, state: { ...this.state, ...changes } })
  }

  /** Publishes the result of a full sync. */
  publishSynced(snapshot: FeedSnapshot, link: LinkState): void {
    this.publish({ ...snapshot, state: { ...snapshot.state, ...this.#checkResults, link } }, true)
  }

  /** @param isReset if true, watchers receive the full state instead of the difference */
  publish(snapshot: FeedSnapshot, isReset = false): void {
    const before = this.#snapshot
    const state = withRoleChanges(before.state, snapshot.state)
    const next = withDataFacts(
      withNodeAccess({ ...snapshot, state }, this.#accessOf),
      this.#dataFacts,
      Date.now(),
    )
    this.#snapshot = next
    const change = isReset ? toResetChange(next.state) : diffStates(before.state, next.state)
    if (change === null && before.tasksOf === next.tasksOf && before.state.dataFacts === next.state.dataFacts)
      return
    if (change !== null) for (const watcher of this.#watchers) watcher(change)
    this.notify()
  }

  /** Calls the `onChange` listeners, even if the snapshot is unchanged. */
  notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
