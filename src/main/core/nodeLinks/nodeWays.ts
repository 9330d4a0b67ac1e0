// Derives the routes to a cluster's nodes from its current connection and describes them for the UI.
import { AppError } from '../../../shared/errors.ts'
import type { Endpoint, SshHop } from '../../../shared/model/connection.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { hostAddress } from '../hosts/address.ts'
import { connectionWay } from './connectionWay.ts'
import type { OtherManager } from './nodeLinks.ts'
import type { LinkRow } from './nodeLinkTable.ts'
import type { OneNode } from './oneNode.ts'
import type { OwnWays } from './ownWays.ts'
import { waysTo, waysWith, type Candidate, type ConnectionWay } from './ways.ts'

/** The current route of a cluster connection. `parked` means that the user disconnected it. */
export interface PresentWay {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
  readonly parked: boolean
  /** The node at this endpoint, or null if it has not been reached since Swarmdeck started. */
  readonly nodeId: string | null
  /** The fallback manager in use while the saved endpoint is not responding. */
  readonly other: OtherManager | null
}

export interface WaysParts {
  readonly linkDeps: LinkDeps
  /** Returns the cluster connection's current route. Errors: `connection.notFound`. */
  way(): PresentWay
  /** Returns the ID of the node at the cluster connection's endpoint, if known. */
  readonly connected: () => string | null
  readonly own: OwnWays
}

export class NodeWays {
  readonly #parts: WaysParts
  #found: { readonly key: string; readonly way: Promise<ConnectionWay> } | null = null
  #seen: string | null = null

  constructor(parts: WaysParts) {
    this.#parts = parts
  }

  /** Whether the endpoint or secrets have changed since the last call. */
  moved(): boolean {
    const before = this.#seen
    this.#seen = keyOf(this.#parts.way())
    return before !== null && before !== this.#seen
  }

  /** @throws AppError `nodeLink.none` if no route can be derived */
  async to(row: LinkRow): Promise<readonly Candidate[]> {
    const ways = this.#guess(row, await this.#connection())
    if (ways.length === 0) throw noWay(row, this.#parts.way().endpoint)
    return ways
  }

  /** Returns the routes for a node's custom SSH login. */
  async withLogin(login: SshHop, secret: string | null): Promise<readonly Candidate[]> {
    return waysWith(login, secret, { ...(await this.#connection()), standIn: this.#parts.way().other })
  }

  /** @param nodeOf returns the node's live connection, if any */
  async describe(
    rows: readonly LinkRow[],
    nodeOf: (nodeId: string) => OneNode | undefined,
  ): Promise<NodeLink[]> {
    const connection = await this.#connection()
    return rows.map((row) => {
      const node = nodeOf(row.nodeId)
      const candidate = node?.candidate ?? this.#guess(row, connection)[0]
      const state = node?.state ?? { state: 'untested' }
      const { nodeId, hostname, own } = row
      const base = { nodeId, hostname, own }
      if (candidate) return { ...base, way: candidate.way, address: hostAddress(candidate.endpoint), state }
      const none = {
        state: 'failed',
        testedAt: row.seenAt,
        error: noWay(row, connection.endpoint).toData(),
      } as const
      return { ...base, way: null, address: '', state: state.state === 'failed' ? state : none }
    })
  }

  #guess(row: LinkRow, connection: ConnectionWay): readonly Candidate[] {
    const { address, way: remembered, nodeId } = row
    const { own, connected } = this.#parts
    return waysTo(
      { address, own: own.of(row), remembered, connected: connected() === nodeId },
      { ...connection, standIn: this.#parts.way().other },
    )
  }

  #connection(): Promise<ConnectionWay> {
    const present = this.#parts.way()
    const key = keyOf(present)
    if (this.#found?.key !== key)
      this.#found = { key, way: connectionWay(present.endpoint, present.secrets, this.#parts.linkDeps) }
    return this.#found.way
  }
}

const keyOf = ({ endpoint, secrets }: PresentWay): string => JSON.stringify([endpoint, secrets])

function noWay({ hostname }: LinkRow, { kind }: Endpoint): AppError {
  const name = hostname === '' ? 'this node' : hostname
  if (kind === 'tls')
    return new AppError(
      'nodeLink.none',
      `A TLS connection only reaches a single node, so it cannot reach ${name}.`,
    )
  return new AppError('nodeLink.none', `The swarm does not report a usable address for ${name}.`)
}
