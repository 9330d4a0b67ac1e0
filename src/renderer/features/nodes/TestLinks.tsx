// Tests the connections to all nodes and reports how many responded.
import { notifications } from '@mantine/notifications'
import { IconPlugConnected } from '@tabler/icons-react'
import { useState } from 'react'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useWireState } from '../../api/cluster.ts'
import { formatCount, formatList, formatPlural } from '../../ui/format.ts'
import { ToolButton } from '../../ui/ToolButton.tsx'
import { tellFailure } from '../connections/tellFailure.ts'
import { useRoleBlock } from '../actions/useBlocked.ts'

export function TestLinks({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  const mayNot = useRoleBlock()
  const wire = useWireState()
  const [busy, setBusy] = useState(false)
  const test = () => {
    setBusy(true)
    client.nodes
      .testLink({ connectionId })
      .then(tellOutcome)
      .catch(tellFailure)
      .finally(() => setBusy(false))
  }
  return (
    <ToolButton
      label="Test connections"
      reason={wire.state === 'open' ? mayNot : 'The page has lost its connection to Swarmdeck'}
      busy={busy}
      onClick={test}
    >
      <IconPlugConnected size={16} stroke={1.6} aria-hidden />
    </ToolButton>
  )
}

const mostNames = 5

function tellOutcome(links: readonly NodeLink[]): void {
  const silent = links.filter(({ state }) => state.state !== 'ready').map(({ hostname }) => hostname)
  const named = silent.length > mostNames ? [...silent.slice(0, mostNames), 'others'] : silent
  const nodes = formatPlural(links.length, 'node')
  notifications.show({
    id: 'nodes.testLinks',
    color: silent.length === 0 ? 'teal' : 'orange',
    title:
      silent.length === 0
        ? `${nodes} responded`
        : `${formatCount(links.length - silent.length)} of ${nodes} responded`,
    message:
      silent.length === 0
        ? 'All connections work.'
        : `Could not connect to ${formatList(named)}. Open a node to see why or to set a custom route.`,
  })
}
