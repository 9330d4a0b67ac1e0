// Nodes, and whether they reach each other.
import type { Remedy } from '../../../shared/model/machineCheck.ts'
import type { OverlayTest } from '../../../shared/model/networkTest.ts'
import type { ActionTools } from '../../core/actions/accepted.ts'
import type { Core } from '../../core/core.ts'
import { nodesHandlers } from './handlers.ts'
import { networkBook } from './network/networkBook.ts'
import { NetworkTests } from './network/networkTests.ts'

declare module '../../core/actions/accepted.ts' {
  interface ActionTools {
    /** The tests of the network between nodes. */
    readonly network: {
      /** What the latest one offers for a port that a node shuts; null where it offers nothing. */
      remedy(nodeId: string, port: string): Remedy | null
      test(): Promise<unknown>
      addOverlay(test: OverlayTest): void
    }
  }
}

/** @param watched whose network is tested while nobody looks */
export function openNodes({ deps, store, clusters, nodeLinks }: Core, watched: () => readonly string[]) {
  const network = new NetworkTests({
    book: networkBook(store.database),
    picture: (id) => clusters.picture(id),
    nodeLinks,
    judge: (id, broken) => clusters.setBrokenWays(id, broken),
    log: deps.log,
  })
  const nameOf = (id: string): string => clusters.connection(id).name
  return {
    tools: ({ id }: ActionTools['connection']): Pick<ActionTools, 'network'> => ({
      network: {
        remedy: (nodeId, port) => network.remedy(id, nodeId, port),
        test: () => network.test(id),
        addOverlay: (test) => network.addOverlay(id, test),
      },
    }),
    handlers: { nodes: nodesHandlers({ clusters, nodeLinks, network, nameOf, audit: store.audit }) },
    close: network.start(() => clusters.all().map(({ id }) => id), watched),
  }
}
