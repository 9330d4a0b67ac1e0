// Pairs a cluster's connection with the ClusterFeed that keeps its state up to date. The same feed is used
// across reconnects and failovers, so clients stay subscribed.
import type { Endpoint, LinkState } from '#shared/model/connection.ts'
import { isOffline } from '#shared/state/connectionStatus.ts'
import type { LostAddress } from '#shared/model/swarm/swarm.ts'
import { EngineConnection } from '../docker/connection/connection.ts'
import type { Engine } from '../docker/engine.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { AppError } from '#shared/errors.ts'
import { ClusterFeed, type FeedOptions } from './clusterFeed.ts'
import type { ClusterState } from './clusterState.ts'
import { summarizeCluster, stabilizeConnectionState, type LiveSummary } from './health/clusterSummary.ts'
import { readClusterInfo } from './read/clusterInfo.ts'
import type { Exits } from './health/restarts.ts'
import { recordDataHistory, type savedDataHistories } from './recordDataHistory.ts'
import type { Host } from '../hosts/host.ts'
import { filterLocalData } from '../hosts/filterLocalData.ts'
import { createManagerAddressCheck } from './managerAddressCheck.ts'
import { CloneDetector } from './cloneDetector.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { SwarmConnection, type OtherManagers } from './swarmConnection.ts'

/** Stores a cluster's history for longer than Docker does. */
export interface Recorder {
  /** The recorded task exits of a swarm, by service id. */
  exitsOf(swarmId: string): ReadonlyMap<string, Exits>
  /** Starts recording the cluster's changes. Returns a function that stops recording. */
  follow(feed: ClusterFeed, engine: () => Engine): () => void
}

interface HandleOptions
  extends Required<Pick<FeedOptions, 'isOneShot' | 'countKnownNodes'>>, Pick<FeedOptions, 'onlyStack'> {
  readonly nodeHost: (nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly histories: ReturnType<typeof savedDataHistories> | null
}

const VOLUME_TIMEOUT_MS = 20_000
const RECHECK_INTERVAL_MS = 30_000

export class ClusterHandle {
  readonly link: SwarmConnection
  readonly feed: ClusterFeed
  #savedNode: string | null = null
  readonly #closing = new AbortController()
  readonly #stopRecording: () => void
  readonly #stopDataHistory: () => void
  #isOverSsh: boolean
  readonly #cloneDetector = new CloneDetector()
  #scannedNodes: ClusterState['nodes'] | null = null
  /** An address can return and a clone can leave without any change to the cluster state. */
  readonly #recheckTimer: NodeJS.Timeout
  #summaryCache: { readonly state: ClusterState; readonly summary: LiveSummary } | null = null
  /** The connection state shown in summaries. It stays `failed` during automatic retries. */
  #displayedState: LinkState | null = null

  constructor(
    connection: {
      readonly endpoint: Endpoint
      readonly secrets: EndpointSecrets
      readonly started?: EngineConnection | undefined
    },
    others: OtherManagers & {
      /**
       * Returns the manager's advertised IP address if that address is no longer assigned to the host.
       * Otherwise returns null.
       */
      goneAddress(signal: AbortSignal): Promise<LostAddress | null>
    },
    deps: TransportDeps,
    /** Whether the connection reached a swarm in an earlier run of Swarmdeck. */
    wasInSwarm: boolean,
    recorder: Recorder | null,
    { isOneShot, onlyStack, countKnownNodes, nodeHost, histories }: HandleOptions,
  ) {
    this.link = new SwarmConnection(connection.endpoint, connection.secrets, {
      open: (endpoint, secrets) =>
        new EngineConnection({ endpoint, secrets, deps, connectedBefore: wasInSwarm }),
      started: connection.started,
      others,
      check: async (engine, signal) => {
        const { swarmId } = await readClusterInfo(engine, signal)
        const expectedSwarmId = this.feed.state.info?.swarmId
        if (expectedSwarmId !== undefined && expectedSwarmId !== swarmId)
          throw new AppError('swarm.none', 'This node now belongs to a different swarm.')
      },
    })
    this.link.onState((state) => {
      this.#displayedState = stabilizeConnectionState(state, this.#displayedState)
    })
    this.feed = new ClusterFeed(this.link, deps.log, {
      isOneShot,
      onlyStack,
      countKnownNodes,
      nodeEngine: async (nodeId, signal) => (await nodeHost(nodeId, signal)).engine(signal),
      wasManager: wasInSwarm,
      ...(recorder === null ? {} : { exitsOf: (swarmId) => recorder.exitsOf(swarmId) }),
    })
    this.#stopRecording = recorder?.follow(this.feed, () => this.link.engine()) ?? (() => {})
    this.#stopDataHistory = recordDataHistory(this.feed, {
      saved: histories,
      onlyStack,
      isLocalVolume: async (nodeId, name) => {
        const signal = withTimeout(this.#closing.signal, VOLUME_TIMEOUT_MS)
        return (await filterLocalData(await nodeHost(nodeId, signal), [name], signal)).length > 0
      },
      log: deps.log,
    })
    this.#isOverSsh = connection.endpoint.kind === 'ssh'
    const checkAddress = createManagerAddressCheck({
      find: () => others.goneAddress(this.#closing.signal),
      report: (goneAddress) => this.feed.setCheckResults({ goneAddress }),
      checksSingleNode: () => this.#isOverSsh && !isOneShot,
    })
    this.#recheckTimer = setInterval(() => {
      const { goneAddress, clonedNodes } = this.feed.state
      if (goneAddress && this.feed.fresh) checkAddress(this.feed.state, true)
      if (clonedNodes?.length) this.#detectClones()
    }, RECHECK_INTERVAL_MS).unref()
    let managers = ''
    this.feed.onChange(() => {
      const { info, nodes } = this.feed.state
      if (this.feed.fresh) checkAddress(this.feed.state)
      if (nodes !== this.#scannedNodes) this.#detectClones()
      if (!this.feed.fresh || this.link.other !== null || info === null) return
      this.#savedNode = info.nodeId
      const current = [...nodes.values()].flatMap(({ id, manager }) => (manager === null ? [] : [id])).join()
      if (current !== managers) others.prepare()
      managers = current
    })
  }

  /** The ID of the node that the saved connection points to. Null if not known yet. */
  get savedNode(): string | null {
    return this.#savedNode
  }

  /** The connection state, for whichever manager is currently in use. */
  get state(): LinkState {
    return this.link.state
  }

  get displayedState(): LinkState {
    return this.#displayedState ?? this.link.state
  }

  /** Whether the connection is down because this computer is offline. Stays true while reconnecting. */
  get isOffline(): boolean {
    return isOffline(this.displayedState)
  }

  /** Switches to a new endpoint without connecting. Resolves when the old connection is closed. */
  relink(endpoint: Endpoint, secrets: EndpointSecrets): Promise<void> {
    this.#savedNode = null
    this.#isOverSsh = endpoint.kind === 'ssh'
    this.#displayedState = null
    return this.link.relink(endpoint, secrets)
  }

  #detectClones(): void {
    const { nodes } = this.feed.state
    this.#scannedNodes = nodes
    this.feed.setCheckResults({ clonedNodes: this.#cloneDetector.update(nodes.values(), Date.now()) })
  }

  /** The summary is cached until the cluster state changes. */
  summary(connectionId: string): LiveSummary {
    const { state } = this.feed
    if (this.#summaryCache?.state !== state) {
      const link = this.#displayedState ?? state.link
      this.#summaryCache = { state, summary: { ...summarizeCluster(connectionId, state), link } }
    }
    return this.#summaryCache.summary
  }

  async close(): Promise<void> {
    this.#closing.abort()
    clearInterval(this.#recheckTimer)
    this.#stopRecording()
    this.#stopDataHistory()
    this.feed.close()
    await this.link.close()
  }
}
