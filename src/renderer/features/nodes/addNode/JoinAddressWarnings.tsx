// Warns that a join would fail or cause harm, because the swarm has an outdated address of a manager.
import type { SwarmDetails } from '#shared/model/swarm/swarm.ts'
import { explainLoopbackAddress } from '#shared/network/loopbackAddress.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'

interface WarningProps {
  readonly details: SwarmDetails | null
}

export function GoneAddressWarning({ details }: WarningProps) {
  const loopback = explainLoopbackAddress(details?.joinAddress.replaceAll(/^\[|\]?:\d+$/g, '') ?? '')
  if (loopback !== null)
    return (
      <StatusLabel status="bad" wrap>
        {loopback}
      </StatusLabel>
    )
  if (!details?.goneAddress) return null
  return (
    <StatusLabel status="bad" wrap>
      Nodes cannot join through the old address {details.goneAddress.old}. Update the address of{' '}
      {details.goneAddress.name} on the Cluster page first.
    </StatusLabel>
  )
}

export function OldAddressWarning({ details }: WarningProps) {
  if (!details?.oldAddress) return null
  return (
    <AttentionNotice tone="warn" title="Do not add a manager yet">
      It could not reach {details.oldAddress.name}, and the swarm would lose quorum. First update that node’s
      address on the Cluster page.
    </AttentionNotice>
  )
}
