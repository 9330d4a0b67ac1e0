// Follows the container events of a cluster's nodes. Swarm emits no task events, so the service list must be
// polled often unless every node is followed.
import type { Engine } from '../../docker/engine.ts'
import type { ClusterState } from '../clusterState.ts'
import { streamTaskEvents } from '../read/events.ts'

/** A larger swarm is polled instead. It is rarely idle, and some node is usually unreachable. */
const MAX_FOLLOWED_NODES = 20

interface NodeEventDeps {
  state(): ClusterState
  onAllFollowed(): void
  onTaskEvent(serviceId: string): void
}

export class NodeEventStreams {
  readonly #deps: NodeEventDeps
  readonly #streams = new Set<{ readonly nodeId: string }>()

  constructor(deps: NodeEventDeps) {
    this.#deps = deps
  }

  /** Whether every node that is up has an open stream. */
  get coversAllNodes(): boolean {
    if (this.#streams.size === 0) return false
    const followed = new Set([...this.#streams].map(({ nodeId }) => nodeId))
    return [...this.#deps.state().nodes.values()].every(
      ({ id, state }) => state === 'down' || followed.has(id),
    )
  }

  /** Resolves when the stream ends. */
  async follow(nodeId: string, engine: Engine, signal: AbortSignal): Promise<void> {
    // If sockets are limited, the stream would permanently use one of the few SSH sessions.
    if (this.#deps.state().nodes.size > MAX_FOLLOWED_NODES || engine.maxSockets !== undefined) return
    const stream = { nodeId }
    const onOpen = (): void => {
      this.#streams.add(stream)
      if (this.coversAllNodes) this.#deps.onAllFollowed()
    }
    try {
      for await (const serviceId of streamTaskEvents(engine, signal, onOpen))
        if (this.#deps.state().services.has(serviceId)) this.#deps.onTaskEvent(serviceId)
    } finally {
      this.#streams.delete(stream)
    }
  }
}
