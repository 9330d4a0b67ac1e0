// Stores custom connection settings for nodes. The endpoint is saved in the node_links table, and its
// passwords and passphrases are saved in the secret store.
import { SUDO_HOP, type Endpoint } from '../../../shared/model/connection.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { hopsOf, canReuseSecret, findStaleSecretHops } from '../store/endpointSecrets.ts'
import { owners, type Secrets } from '../store/secrets.ts'
import type { KnownNodes } from './knownNodes.ts'
import type { NodeConnectionRow } from './nodeConnectionTable.ts'

export interface EndpointWithSecrets {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

export class CustomRoutes {
  readonly #connectionId: string
  readonly #knownNodes: KnownNodes
  readonly #secrets: Secrets

  constructor(connectionId: string, known: KnownNodes, secrets: Secrets) {
    this.#connectionId = connectionId
    this.#knownNodes = known
    this.#secrets = secrets
  }

  get({ nodeId, own }: NodeConnectionRow): EndpointWithSecrets | null {
    return own === null
      ? null
      : { endpoint: own, secrets: this.#secrets.forEndpoint(this.#owner(nodeId), own) }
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

/** Fills in each omitted secret with the saved secret for the same SSH account, if there is one. */
export function fillMissingSecrets(
  endpoint: Endpoint,
  enteredSecrets: EndpointSecrets,
  savedRoutes: readonly EndpointWithSecrets[],
): EndpointSecrets {
  const known = savedRoutes.flatMap((route) =>
    hopsOf(route.endpoint).map((hop, index) => ({ hop, secret: route.secrets.hops[index] ?? null })),
  )
  const sameAccountRoutes = savedRoutes.filter(
    (route) => !findStaleSecretHops(endpoint, route.endpoint).includes(SUDO_HOP),
  )
  return {
    hops: hopsOf(endpoint).map(
      (targetHop, index) =>
        enteredSecrets.hops[index] ??
        known.find(({ hop, secret }) => secret !== null && canReuseSecret(hop, targetHop))?.secret ??
        null,
    ),
    sudo: enteredSecrets.sudo ?? sameAccountRoutes.find(({ secrets }) => secrets.sudo)?.secrets.sudo ?? null,
  }
}
