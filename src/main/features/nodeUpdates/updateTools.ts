import type { NetworkState } from '#shared/model/setup/networkTest.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Server } from './sshPackageManager.ts'
import type { UpdateCache } from './updateCache.ts'

export interface UpdateTools extends ActionTools {
  readonly updates: {
    readonly cache: UpdateCache
    readonly server: (node: SwarmNode) => Server
    readonly testNetwork: () => Promise<NetworkState>
    /** IDs of the swarms that this process is updating. */
    readonly running: Set<string>
    /** Aborts when Swarmdeck quits, but not when the user stops the operation. */
    readonly quitSignal: AbortSignal
  }
}
