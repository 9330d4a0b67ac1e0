import type { Action } from '#shared/actions/index.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { Connection, SshEndpoint } from '#shared/model/connection.ts'
import type { OverlayTest } from '#shared/model/setup/networkTest.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { HostAccess } from '#core/actions/hostAccess.ts'
import type { Log } from '#core/deps.ts'
import type { Host, OpenHost } from '#core/hosts/host.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { Secrets } from '#core/store/secrets.ts'
import type { Probes } from './probe/probes.ts'
import type { SetupTable } from './setupTable.ts'

export interface SetupDeps {
  readonly table: SetupTable
  readonly secrets: Secrets
  readonly log: Log
  readonly openHost: OpenHost
  /** Returns a server's jump hosts, including those from the SSH config. */
  readonly resolveJumpHosts?: (endpoint: SshEndpoint) => Promise<SshEndpoint['jump']>
  readonly probes: Probes
  readonly clusters: Pick<
    Clusters,
    | 'all'
    | 'connection'
    | 'engine'
    | 'get'
    | 'snapshot'
    | 'add'
    | 'update'
    | 'remove'
    | 'connect'
    | 'disconnect'
    | 'savedAs'
    | 'findOtherConnections'
  >
  readonly nodeConnections: Pick<NodeConnections, 'host' | 'remember' | 'clear' | 'forget' | 'test'>
  readonly run: (connectionId: string, action: Action, caller: Caller) => Promise<Operation>
  /** Returns null unless this computer's always-on host watches the cluster. */
  readonly hostAccess?: (connectionId: string) => HostAccess | null
  readonly saveOverlayTest?: (connectionId: string, test: OverlayTest) => void
  /** Records which server a down node is, so that it is recognized after it rejoins at another address. */
  readonly identifyNode?: (
    connectionId: string,
    nodeId: string,
    host: Host,
    signal: AbortSignal,
  ) => Promise<void>
  /** How long to wait for managers to elect a leader. Defaults to 45 s. */
  readonly electionMs?: number
  /** How long to wait for nodes to discover each other on the overlay network. Defaults to 75 s. */
  readonly gossipMs?: number
  /** Distinguishes this process from others that use the same database. */
  readonly processId: string
  /** Returns the servers that other running setups are using, as a map from endpoint key to setup name. */
  readonly busyEndpoints: (except: string) => ReadonlyMap<string, string>
}

/** Returns `preferred`, with a number appended if a connection already has that name. */
export function findUnusedName(connections: readonly Pick<Connection, 'name'>[], preferred: string): string {
  const taken = new Set(connections.map(({ name }) => name.toLowerCase()))
  let name = preferred
  for (let n = 2; taken.has(name.toLowerCase()); n += 1) name = `${preferred} ${n}`
  return name
}
