// Stores custom connection settings for nodes. The endpoint is saved in the node_links table, and its
// passwords and passphrases are saved in the secret store.
import { fillMissingSecrets, type EndpointWithSecrets } from '../store/endpointSecrets.ts'
import { owners, type Secrets } from '../store/secrets.ts'
import type { KnownNodes } from './knownNodes.ts'
import type { NodeConnectionRow } from './nodeConnectionTable.ts'

export class CustomRoutes {
  readonly #connectionId: string
  readonly #knownNodes: KnownNodes
  readonly #secrets: Secrets
  readonly #getClusterRoute: () => EndpointWithSecrets

  constructor(
    connectionId: string,
    known: KnownNodes,
    secrets: Secrets,
    getClusterRoute: () => EndpointWithSecrets,
  ) {
    this.#getClusterRoute = getClusterRoute
    this.#connectionId = connectionId
    this.#knownNodes = known
    this.#secrets = secrets
  }

  /** For a login that the cluster connection also uses, its secret comes first, so that it is entered only once. */
  get({ nodeId, own: endpoint }: NodeConnectionRow): EndpointWithSecrets | null {
    if (endpoint === null) return null
    const secrets = this.#secrets.forEndpoint(this.#owner(nodeId), endpoint)
    const routes = [this.#getClusterRoute(), { endpoint, secrets }]
    return { endpoint, secrets: fillMissingSecrets(endpoint, { ...secrets, hops: [] }, routes) }
  }

  /** `endpoint` is stored unencrypted, so it must not contain secrets. */
  async save(row: NodeConnectionRow, { endpoint, secrets }: EndpointWithSecrets): Promise<void> {
    const owner = this.#owner(row.nodeId)
    this.#knownNodes.put({ ...row, own: endpoint, way: 'own', seenAt: new Date().toISOString() })
    this.#secrets.forgetAll(owner)
    await this.#secrets.saveAll(owner, secrets)
  }

  /** A server that rejoins gets a new node ID, but needs the same login. Connecting verifies the ID. */
  copyToNewEntries(before: readonly NodeConnectionRow[]): Array<Promise<void>> {
    // Docker lists a new node before it knows its hostname.
    const known = new Set(before.flatMap(({ nodeId, hostname }) => (hostname === '' ? [] : nodeId)))
    return this.#knownNodes.all().flatMap((row) => {
      if (row.own !== null || known.has(row.nodeId)) return []
      const old = before.find(
        ({ own, hostname, address }) => own !== null && hostname === row.hostname && address === row.address,
      )
      const route = old && this.get(old)
      return route ? [this.save(row, route)] : []
    })
  }

  forget(row: NodeConnectionRow): void {
    this.#knownNodes.put({ ...row, own: null, way: row.way === 'own' ? null : row.way })
    this.forgetSecrets(row.nodeId)
  }

  forgetSecrets(nodeId: string): void {
    this.#secrets.forgetAll(this.#owner(nodeId))
  }

  #owner(nodeId: string): string {
    return owners.node(this.#connectionId, nodeId)
  }
}
