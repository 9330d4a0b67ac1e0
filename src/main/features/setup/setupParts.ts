// What every set-up works with: the rest of the program as seen from this room.
import type { Action } from '../../../shared/actions/index.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import type { Log } from '../../core/deps.ts'
import type { OpenHost } from '../../core/hosts/host.ts'
import type { NodeLinks } from '../../core/nodeLinks/nodeLinks.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { Secrets } from '../../core/store/secrets.ts'
import type { Probes } from './probe/probes.ts'
import type { SetupTable } from './setupTable.ts'

export interface SetupParts {
  readonly table: SetupTable
  readonly secrets: Secrets
  readonly log: Log
  readonly openHost: OpenHost
  readonly probes: Probes
  readonly clusters: Pick<
    Clusters,
    | 'all'
    | 'connection'
    | 'engine'
    | 'get'
    | 'picture'
    | 'add'
    | 'update'
    | 'remove'
    | 'connect'
    | 'disconnect'
    | 'savedAs'
    | 'elsewhere'
  >
  readonly nodeLinks: Pick<NodeLinks, 'host' | 'remember' | 'clear' | 'forget' | 'test'>
  /** Sends an action, as everybody does. */
  readonly run: (connectionId: string, action: Action, caller: Caller) => Promise<Operation>
  /** How long managers that lost their leader are given to find one; milliseconds, 45 s where nothing is said. */
  readonly electionMs?: number
  /** How long nodes are given to find each other on the overlay; milliseconds, 75 s where nothing is said. */
  readonly gossipMs?: number
  /** This run of the program among others on the same database. */
  readonly program: string
  /** Machines that runs of other set-ups work on, with the names of those. */
  readonly busyPlaces: (except: string) => ReadonlyMap<string, string>
}

/** Somebody may have taken the name meanwhile. */
export function freeName(connections: readonly Pick<Connection, 'name'>[], wanted: string): string {
  const taken = new Set(connections.map(({ name }) => name.toLowerCase()))
  let name = wanted
  for (let n = 2; taken.has(name.toLowerCase()); n += 1) name = `${wanted} ${n}`
  return name
}
