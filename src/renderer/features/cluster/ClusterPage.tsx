// Swarm-wide settings: ports, managers, certificates, backups, autolock and Docker versions.
import { Button } from '@mantine/core'
import { shallowEqual } from '@mantine/hooks'
import { useMemo } from 'react'
import { Link, useNavigate } from 'react-router'
import { byName } from '#shared/text/naturalSort.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { OldAddress } from '#shared/model/swarm/swarm.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useHasServers } from '#api/clusterHooks.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { Page } from '#ui/page/Page.tsx'
import { PageHeader } from '#ui/page/PageHeader.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { formatPlural, shortId } from '#ui/format.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { ExposurePanel } from '../exposureReview/ExposurePanel.tsx'
import { SwarmPortsPanel } from '../exposureReview/SwarmPortsPanel.tsx'
import { AddNodeButton } from '../nodes/addNode/AddNodeButton.tsx'
import { JoinTokensButton } from '../nodes/JoinTokensButton.tsx'
import { SiteChecksPanel } from '../siteChecks/SiteChecksPanel.tsx'
import { AdvancedSection } from './AdvancedSection.tsx'
import { AutolockPanel } from './AutolockPanel.tsx'
import classes from './Cluster.module.css'
import { ManagersPanel } from './ManagersPanel.tsx'
import { SharedHistoryPanel } from './SharedHistoryPanel.tsx'
import { StaleAddressNotice } from './recovery/StaleAddressNotice.tsx'
import { useSwarmDetails } from '#api/useSwarmDetails.ts'

export function ClusterPage() {
  const { connection, info, live } = useClusterSelect(
    ({ connection, info, live }) => ({ connection, info, live }),
    shallowEqual,
  )
  const { id } = connection
  const hasServers = useHasServers()
  const navigate = useNavigate()
  const { details, error, retry } = useSwarmDetails(id)
  const swarmId = details?.swarmId ?? info?.swarmId ?? null
  const createdAt = details?.createdAt ?? info?.createdAt ?? null
  const panels = { connectionId: id, details }
  const failedToLoad = details === null && error !== null
  return (
    <Page scrolls>
      <PageHeader
        title="Cluster"
        note={
          <span className={classes.identity}>
            {swarmId !== null && (
              <>
                <code title={swarmId}>{shortId(swarmId)}</code>
                <CopyButton text={swarmId} label="Copy the swarm ID" />
              </>
            )}
            {createdAt !== null && (
              <span>
                created <RelativeTime at={createdAt} suffix="ago" />
              </span>
            )}
          </span>
        }
        actions={
          <>
            <JoinTokensButton />
            <AddNodeButton onClick={() => void navigate(address.addNode(id))} />
          </>
        }
      />
      {error !== null && (live || failedToLoad) && (
        <div className={classes.notice}>
          <ErrorNotice error={error} title="The swarm's settings could not be read." onRetry={retry} />
        </div>
      )}
      {details?.goneAddress && (
        <div className={classes.notice}>
          <StaleAddressNotice stale={details.goneAddress} />
        </div>
      )}
      {details !== null && details.oldAddress !== null && (
        <div className={classes.notice}>
          <OldAddressNotice old={details.oldAddress} />
        </div>
      )}
      <div className={classes.columns}>
        <div className={classes.column}>
          {hasServers && <SwarmPortsPanel />}
          <ExposurePanel />
          {hasServers && <ManagersPanel />}
          <SiteChecksPanel />
        </div>
        <div className={classes.column}>
          {!failedToLoad && <AutolockPanel {...panels} />}
          {!failedToLoad && <SharedHistoryPanel connectionId={id} />}
          <EnginesPanel />
        </div>
      </div>
      {!failedToLoad && <AdvancedSection {...panels} />}
      <div className={classes.leave}>
        <ActionButton color="red" action={{ kind: 'swarm.leave', force: true }}>
          Leave swarm…
        </ActionButton>
        <p className={classes.description}>
          Takes the connected manager out of the swarm and stops its tasks.
        </p>
      </div>
    </Page>
  )
}

// After a restore, Docker may still direct new managers to the restored node's old address. This notice
// explains the risk and offers to update the address.

function OldAddressNotice({
  old: { nodeId, name, told: recordedAddress, now: currentAddress },
}: {
  readonly old: OldAddress
}) {
  const act = useActionDialog()
  const blocked = useDisabledReason('admin')
  return (
    <AttentionNotice
      tone="warn"
      title={`Docker sends new managers to ${name}’s old address`}
      actions={
        <DisabledReason reason={blocked}>
          <Button
            variant="default"
            size="xs"
            onClick={() => act({ kind: 'swarm.renewAddress', node: nodeId })}
          >
            Update address…
          </Button>
        </DisabledReason>
      }
    >
      The swarm has {recordedAddress} on record, but the node is now at {currentAddress}. A new manager would
      be unable to reach the node, and the swarm would lose quorum. Add only workers until the address is
      updated. Updating the address requires at least one worker.
    </AttentionNotice>
  )
}

/** The maximum number of nodes to list by name next to a Docker version. */

const MAX_NAMED_NODES = 3

export function EnginesPanel() {
  const { connection, nodes, info } = useClusterSelect(
    ({ connection, nodes, info }) => ({ connection, nodes, info }),
    shallowEqual,
  )
  const counts = useMemo(() => engineCounts(nodes), [nodes])
  const maxCount = Math.max(...counts.map((each) => each.nodes.length))
  return (
    <Panel
      title="Engines"
      action={info !== null && <span className={classes.faint}>Using API {info.apiVersion}</span>}
    >
      <DescriptionList
        facts={counts.map((each) => ({
          label: each.version,
          value: (
            <>
              {formatPlural(each.nodes.length, 'node')}
              {each.nodes.length < maxCount && (
                <NodeConnections connectionId={connection.id} nodes={each.nodes} />
              )}
            </>
          ),
        }))}
      />
    </Panel>
  )
}

function NodeConnections({
  connectionId,
  nodes,
}: {
  readonly connectionId: string
  readonly nodes: EngineCount['nodes']
}) {
  if (nodes.length > MAX_NAMED_NODES) return null
  return nodes.map((node) => (
    <span key={node.id}>
      , <Link to={address.node(connectionId, node.id)}>{node.hostname}</Link>
    </span>
  ))
}

export interface EngineCount {
  readonly version: string
  readonly nodes: readonly Pick<SwarmNode, 'id' | 'hostname'>[]
}

export function engineCounts(nodes: readonly SwarmNode[]): readonly EngineCount[] {
  const counts = new Map<string, Pick<SwarmNode, 'id' | 'hostname'>[]>()
  for (const { id, hostname, engineVersion } of nodes) {
    const version = engineVersion === '' ? 'Unknown' : engineVersion
    const versionNodes = counts.get(version) ?? []
    versionNodes.push({ id, hostname })
    counts.set(version, versionNodes)
  }
  return [...counts]
    .map(([version, versionNodes]) => ({ version, nodes: versionNodes }))
    .sort((a, b) => byName(b.version, a.version))
}
