// Tests the connections to all nodes and reports how many responded.
import { notifications } from '@mantine/notifications'
import { IconPlugConnected } from '@tabler/icons-react'
import { useState } from 'react'
import type { NodeConnectionInfo } from '../../../shared/model/nodeConnection.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useTransportStatus } from '../../api/clusterHooks.ts'
import { formatCount, formatList, formatPlural } from '../../ui/format.ts'
import { ToolButton } from '../../ui/ToolButton.tsx'
import { notifyError } from '../../ui/notifyError.ts'
import { useRoleBlock } from '../actions/useDisabledReason.ts'

export function TestConnectionsButton({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  const roleBlock = useRoleBlock()
  const transport = useTransportStatus()
  const [busy, setBusy] = useState(false)
  const test = () => {
    setBusy(true)
    client.nodes
      .testLink({ connectionId })
      .then(notifyResult)
      .catch(notifyError)
      .finally(() => setBusy(false))
  }
  return (
    <ToolButton
      label="Test connections"
      reason={transport.state === 'open' ? roleBlock : 'The page has lost its connection to Swarmdeck'}
      busy={busy}
      onClick={test}
    >
      <IconPlugConnected size={16} stroke={1.6} aria-hidden />
    </ToolButton>
  )
}

const MAX_NAMES = 5

function notifyResult(links: readonly NodeConnectionInfo[]): void {
  const failed = links.filter(({ state }) => state.state !== 'ready').map(({ hostname }) => hostname)
  const listedNames = failed.length > MAX_NAMES ? [...failed.slice(0, MAX_NAMES), 'others'] : failed
  const nodes = formatPlural(links.length, 'node')
  notifications.show({
    id: 'nodes.testLinks',
    color: failed.length === 0 ? 'teal' : 'orange',
    title:
      failed.length === 0
        ? `${nodes} responded`
        : `${formatCount(links.length - failed.length)} of ${nodes} responded`,
    message:
      failed.length === 0
        ? 'All connections work.'
        : `Could not connect to ${formatList(listedNames)}. Open a node to see why or to set a custom route.`,
  })
}
