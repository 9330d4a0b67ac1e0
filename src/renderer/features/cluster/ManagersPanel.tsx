// Shows the quorum diagram and each manager's state, address, latency and zone.
import { shallowEqual } from '@mantine/hooks'
import { useMemo } from 'react'
import { Link } from 'react-router'
import { byName } from '#shared/text/naturalSort.ts'
import type { ClusterHealth } from '#shared/state/cluster.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { Dash } from '#ui/Dash.tsx'
import { formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { QuorumDiagram } from '#ui/chart/QuorumDiagram.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import { formatLatency } from '../connections/latency.ts'
import { useNodeConnections } from '../nodeConnections/useNodeConnections.ts'
import { describeQuorum } from './describeQuorum.ts'
import { stripCommonPrefix } from '#ui/shortHostnames.ts'
import classes from './Cluster.module.css'

export function ManagersPanel() {
  const { connection, nodes, info, link, health } = useClusterSelect(
    ({ connection, nodes, info, link, health }) => ({ connection, nodes, info, link, health }),
    shallowEqual,
  )
  const { links } = useNodeConnections(connection.id)
  const nodeId = info?.nodeId ?? null
  const latencyMs = link.state === 'connected' ? link.latencyMs : null
  const rows = useMemo(
    () => managerRows(nodes, links, { nodeId, latencyMs }),
    [nodes, links, nodeId, latencyMs],
  )
  const quorum = health === null ? null : summarizeQuorum(health.quorum)
  return (
    <Panel
      title="Managers"
      count={rows.length}
      flush
      action={
        quorum !== null && (
          <StatusLabel status={quorum.status} strong>
            {quorum.word}
          </StatusLabel>
        )
      }
    >
      {rows.length === 0 ? <LoadingRows label="Loading managers" rows={3} /> : <Managers rows={rows} />}
    </Panel>
  )
}

function Managers({ rows }: { readonly rows: readonly ManagerRow[] }) {
  const connectionId = useConnectionId()
  const shortNames = useMemo(
    () => stripCommonPrefix(rows.map(({ id, name }) => ({ id, hostname: name }))),
    [rows],
  )
  const withZone = rows.some((row) => row.zone !== null)
  const withLatency = rows.some((row) => row.latencyMs !== null)
  return (
    <div className={classes.managers}>
      <div className={classes.quorum}>
        <QuorumDiagram
          managers={rows.map(({ id, name, leader, reachable, latencyMs }) => ({
            id,
            name: shortNames.get(id) ?? name,
            leader,
            reachable,
            ...(latencyMs === null ? {} : { note: formatLatency(latencyMs) }),
          }))}
          href={(manager) => address.node(connectionId, manager.id)}
        />
      </div>
      <div className={classes.scrollX}>
        <SimpleTable
          label="Managers"
          rows={rows}
          rowId={(row) => row.id}
          overflow="nowrap"
          muted
          className={classes.table}
          columns={[
            {
              label: 'Node',
              isRowHeader: true,
              render: (row) => (
                <Link to={address.node(connectionId, row.id)} className="quiet">
                  {row.name}
                </Link>
              ),
            },
            {
              label: 'State',
              render: (row) => (
                <>
                  <StatusLabel status={row.state.status}>{row.state.word}</StatusLabel>
                  {!row.reachable && (
                    <Link to={address.recovery(connectionId)} className={classes.remedy}>
                      What to do
                    </Link>
                  )}
                </>
              ),
            },
            {
              label: 'Address',
              mono: true,
              render: (row) => (row.address === '' ? <Dash label="no address" /> : row.address),
            },
            withLatency && {
              label: 'Latency',
              tooltip: 'Round-trip time from Swarmdeck to Docker on this node',
              align: 'right',
              className: classes.latency,
              render: (row) =>
                row.latencyMs === null ? <Dash label="not measured" /> : formatLatency(row.latencyMs),
            },
            withZone && { label: 'Zone', render: (row) => row.zone ?? <Dash label="no zone" /> },
          ]}
        />
      </div>
    </div>
  )
}

export interface ManagerRow {
  readonly id: string
  readonly name: string
  readonly leader: boolean
  readonly reachable: boolean
  readonly state: LabeledStatus
  readonly address: string
  /** Null if not measured. */
  readonly latencyMs: number | null
  /** Read from the node's labels. */
  readonly zone: string | null
}

/** Node labels that specify a zone, in order of precedence. */
const zoneLabels = ['zone', 'az', 'availability-zone', 'topology.kubernetes.io/zone', 'rack', 'region']

/** @param links Swarmdeck's connection to each node, keyed by node ID. Null while loading. */
export function managerRows(
  nodes: readonly SwarmNode[],
  links: ReadonlyMap<string, NodeConnectionInfo> | null,
  connected: { readonly nodeId: string | null; readonly latencyMs: number | null },
): readonly ManagerRow[] {
  return nodes
    .flatMap((node): readonly ManagerRow[] => {
      if (node.manager === null) return []
      const { leader, reachability, address } = node.manager
      const reachable = reachability === 'reachable'
      const link = links?.get(node.id)?.state
      return [
        {
          id: node.id,
          name: node.hostname,
          leader,
          reachable,
          state: reachable
            ? { status: 'ok', word: leader ? 'Leader' : 'Reachable' }
            : { status: 'bad', word: reachability === 'unknown' ? 'Unknown' : 'Unreachable' },
          address,
          latencyMs:
            node.id === connected.nodeId
              ? connected.latencyMs
              : link?.state === 'ready'
                ? link.latencyMs
                : null,
          zone:
            zoneLabels.map((label) => node.labels[label]).find((each) => each !== undefined && each !== '') ??
            null,
        },
      ]
    })
    .sort((a, b) => Number(b.leader) - Number(a.leader) || byName(a.name, b.name))
}

/** The quorum status, followed by how many managers can fail or must recover. */
export function summarizeQuorum(quorum: ClusterHealth['quorum']): LabeledStatus {
  const { status, word } = describeQuorum(quorum)
  const spare = quorum.reachable - quorum.needed
  if (spare < 0) return { status, word: `${word}, needs ${formatPlural(-spare, 'manager')} back online` }
  return {
    status,
    word: `${word}, ${spare === 0 ? 'no fault tolerance' : `tolerates ${formatPlural(spare, 'failure')}`}`,
  }
}
