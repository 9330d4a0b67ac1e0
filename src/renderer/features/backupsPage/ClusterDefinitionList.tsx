// A "definition" is a backup of the configuration of a cluster or stack. This table lists the newest
// definition of each cluster and stack, and shows whether it has everything that a restore needs.
import { useCallback } from 'react'
import type { Client } from '#shared/contract/index.ts'
import type { DefinitionSummary } from '#shared/storage/clusterDefinitionManifest.ts'
import { isHostMissing } from '#shared/state/clusterHost.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { useNodeScan, type NodeScan } from '#api/useNodeScan.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable, type SimpleColumn } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { RebuildButton } from '../backups/clusterRebuild/RebuildButton.tsx'
import { getDefinitionStatus } from '../backups/clusterRebuild/selectClusterDefinition.ts'
import classes from '../backups/Backups.module.css'

interface Row extends DefinitionSummary {
  readonly name: string
  /** The paths of this definition and its older versions at the same backup destination. */
  readonly paths: readonly string[]
}

/**
 * Adds "(other swarm)" to backups of another swarm. The name alone is ambiguous, because a restored cluster
 * usually has the same name as the original.
 */
function DefinitionName({ cluster, stack, swarmId }: Row) {
  const isCurrentSwarm = useClusterSelect(({ info }) => info?.swarmId ?? swarmId) === swarmId
  return `${stack === null ? '' : `${stack} in `}${cluster}${isCurrentSwarm ? '' : ' (other swarm)'}`
}

function DefinitionStatus(row: Row) {
  const isUncertain = isHostMissing(useClusterHost())
  const { status, word } = getDefinitionStatus(row)
  return <StatusLabel status={isUncertain && status === 'ok' ? 'idle' : status}>{word}</StatusLabel>
}

const columns: readonly SimpleColumn<Row>[] = [
  {
    label: 'Cluster or stack',
    isRowHeader: true,
    render: (row) => <DefinitionName {...row} />,
  },
  { label: 'Status', render: (row) => <DefinitionStatus {...row} /> },
  { label: 'Saved', render: ({ createdAt }) => <RelativeTime at={createdAt} suffix="ago" /> },
  { label: 'Destination', render: ({ destination }) => destination },
  {
    label: 'Tested',
    render: ({ tested }) => (tested === undefined ? 'never' : <RelativeTime at={tested.at} suffix="ago" />),
  },
  {
    label: 'Actions',
    hideLabel: true,
    align: 'right',
    render: ({ destination, path, paths, name, stack }) => (
      <span className={classes.rowActions}>
        <RebuildButton size="xs" preset={{ stack: stack ?? undefined, backup: { destination, path } }}>
          Restore…
        </RebuildButton>
        <ActionButton size="xs" action={{ kind: 'backup.testDefinition', destination, path, name }}>
          Test…
        </ActionButton>
        <ActionButton
          size="xs"
          action={{ kind: 'backup.remove', copies: paths.map((copy) => ({ destination, copy, name })) }}
        >
          Remove…
        </ActionButton>
      </span>
    ),
  },
]

const rowId = ({ destination, swarmId, stack }: DefinitionSummary): string =>
  `${destination}/${swarmId}/${stack ?? ''}`

type Definitions = NodeScan<{ readonly rows: readonly Row[]; readonly ended: boolean }>

export function useDefinitions(connectionId: string): Definitions {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => readRows(client, connectionId, signal),
    [connectionId],
  )
  const { state } = useClusterHost(connectionId)
  return useNodeScan({ connectionId, read, refreshKey: state, changedBy: 'backup.', intervalMs: 60_000 })
}

export function ClusterDefinitionList({ definitions }: { readonly definitions: Definitions }) {
  const { reading, error, refresh } = definitions
  if (error !== null)
    return <ErrorNotice error={error} title="The cluster definitions could not be read." onRetry={refresh} />
  if (reading === null || reading.rows.length === 0) return null
  return (
    <Panel title="Cluster definitions" flush>
      <SimpleTable label="Cluster definitions" rows={reading.rows} columns={columns} rowId={rowId} />
    </Panel>
  )
}

async function* readRows(client: Client, connectionId: string, signal: AbortSignal) {
  const groups = Map.groupBy(await client.backups.definitions({ connectionId }, { signal }), rowId)
  const rows = [...groups.values()].flatMap((group): Row[] =>
    group.slice(0, 1).map((newest) => ({
      ...newest,
      name: newest.stack ?? newest.cluster,
      paths: group.map(({ path }) => path),
    })),
  )
  yield { rows, ended: true }
}
