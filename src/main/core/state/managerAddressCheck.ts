// Checks whether the connected manager's IP address has changed. A ready node proves that the address works, so
// the check runs only without one, and once for each connection.
import type { LostAddress } from '#shared/model/swarm/swarm.ts'
import { isSameNetwork } from '../hosts/lostAddress.ts'
import type { ClusterState } from './clusterState.ts'

interface ManagerAddressDeps {
  readonly find: () => Promise<LostAddress | null>
  readonly report: (goneAddress: LostAddress | null) => void
  /** False for Docker on this computer, because a laptop with a single node changes networks routinely. */
  readonly checksSingleNode: () => boolean
}

export function createManagerAddressCheck({ find, report, checksSingleNode }: ManagerAddressDeps) {
  let checkedKey = ''
  return ({ nodes, info, link }: ClusterState, isForced = false): void => {
    if (info === null || link.state !== 'connected') return
    const others = [...nodes.values()].filter(({ id }) => id !== info.nodeId)
    const isAlone = others.length === 0
    const isDue = isAlone ? checksSingleNode() : others.every(({ state }) => state !== 'ready')
    const key = isDue ? `${link.since} ${info.nodeAddress} ${isAlone}` : ''
    if (key === checkedKey && !isForced) return
    checkedKey = key
    if (!isDue) return report(null)
    const reportIfCurrent = (lost: LostAddress | null): void => {
      // Unless a node is down, an address in another network is probably a NAT address.
      const isCertain = lost !== null && (!isAlone || isSameNetwork(lost.old, lost.now))
      if (key === checkedKey) report(isCertain ? lost : null)
    }
    find().then(reportIfCurrent, () => {})
  }
}
