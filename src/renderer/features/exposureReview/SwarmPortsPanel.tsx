// Shows who can reach the swarm ports, including the allowed addresses that do not belong to a node.
import { Button, Menu } from '@mantine/core'
import { IconChevronDown } from '@tabler/icons-react'
import type { ExposureReview } from '#shared/state/exposure.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { formatList, formatPlural } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import type { Status } from '#ui/status/status.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { FailureImpactItem } from '../nodes/FailureImpactItem.tsx'
import failure from '../nodes/NodeFailure.module.css'
import { FindingList } from './FindingList.tsx'
import { useExposure } from './useExposure.ts'

export function SwarmPortsPanel() {
  const exposure = useExposure()
  const act = useActionDialog()
  const blocked = useDisabledReason('admin')
  const { data } = exposure.review
  const finding = data?.findings.find(({ kind, dismissed }) => kind === 'swarmPorts' && !dismissed)
  const button = (
    <Button size="xs" variant="default" rightSection={<IconChevronDown size={13} aria-hidden />}>
      Change
    </Button>
  )
  return (
    <Panel
      title="Swarm ports"
      action={
        blocked === null ? (
          <Menu position="bottom-end" withinPortal>
            <Menu.Target>{button}</Menu.Target>
            <Menu.Dropdown>
              <Menu.Item onClick={() => act({ kind: 'cluster.restrictPorts' })}>Restrict ports…</Menu.Item>
              <Menu.Item onClick={() => act({ kind: 'cluster.unrestrictPorts' })}>
                Remove restriction…
              </Menu.Item>
            </Menu.Dropdown>
          </Menu>
        ) : (
          <DisabledReason reason={blocked}>{button}</DisabledReason>
        )
      }
      flush
    >
      {finding !== undefined && <FindingList label="Open ports" findings={[finding]} exposure={exposure} />}
      <ul className={failure.list}>
        {finding === undefined && <FailureImpactItem {...describePorts(data)} remedies={[]} />}
        {data?.swarmPorts.extraAddresses.map((address) => (
          <FailureImpactItem
            key={address}
            tone="idle"
            title={`${address} is also allowed`}
            detail={address.includes('/') ? '' : 'No node has this address.'}
            remedies={[]}
            action={{
              label: 'Remove…',
              // A node may depend on a subnet, so its removal needs the network test.
              action: address.includes('/')
                ? { kind: 'cluster.restrictPorts', allow: [], revoke: [address] }
                : { kind: 'cluster.revokeAddress', address },
            }}
          />
        ))}
      </ul>
    </Panel>
  )
}

function describePorts(review: ExposureReview | undefined): { tone: Status; title: string; detail: string } {
  if (review === undefined || (review.checking && review.swarmPorts.unknown.length > 0))
    return { tone: 'idle', title: 'Checking the firewalls', detail: '' }
  const { restricted, unknown } = review.swarmPorts
  const formatNames = (nodes: typeof unknown) =>
    formatList(
      nodes.map(({ name }) => name),
      4,
    )
  const detail = unknown.length === 0 ? '' : `Not checked: ${formatNames(unknown)}`
  const dismissed = review.findings.find(({ kind }) => kind === 'swarmPorts')
  if (dismissed !== undefined)
    return { tone: 'idle', title: `Open on ${formatNames(dismissed.nodes)}`, detail }
  if (restricted.length === 0)
    return { tone: 'idle', title: 'The firewalls have not been checked', detail: '' }
  return {
    tone: unknown.length === 0 ? 'ok' : 'idle',
    title: `Restricted on ${unknown.length === 0 ? 'all nodes' : formatPlural(restricted.length, 'node')}`,
    detail,
  }
}
