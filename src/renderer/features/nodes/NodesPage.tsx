import { useDisclosure } from '@mantine/hooks'
import { useCallback, useMemo, type ReactNode } from 'react'
import { useSearchParams, useLocation } from 'react-router'
import type { HealthReason } from '#shared/state/cluster.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { memoize } from '#shared/util/memoize.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { useThrottledMetrics } from '#api/useMetrics.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { Status } from '#ui/status/status.ts'
import type { Facet } from '#ui/table/column.ts'
import { currentTasks } from '#ui/status/taskPhases.ts'
import type { RowMenu } from '#ui/table/RowMenu.tsx'
import { ConnectNodesDialog } from '../nodeConnections/ConnectNodesDialog.tsx'
import { AddNodeButton } from './addNode/AddNodeButton.tsx'
import { AddNodeDialog } from './addNode/AddNodeDialog.tsx'
import { JoinTokensButton } from './JoinTokensButton.tsx'
import { ManageNodesMenu } from './ManageNodesMenu.tsx'
import { NodesTabs } from './network/NodesTabs.tsx'
import { NodeBulkActions } from './NodeBulkActions.tsx'
import { nodeColumns, nodeReason, nodeStatusOrder, statusOfRow, type NodeRow } from './nodeColumns.tsx'
import { linkStatus } from '../nodeConnections/formatNodeConnection.ts'
import { formatAvailability, formatLabels, formatRole } from '../nodeConnections/nodeHelpers.ts'
import { NodeMenuItems } from './NodeMenu.tsx'
import { NodePane } from './NodePane.tsx'
import { useNodeConnections } from '../nodeConnections/useNodeConnections.ts'
import { UnconnectedNodesNote } from './UnconnectedNodesNote.tsx'
import { useNodeShortcuts } from './useNodeShortcuts.ts'
import { useThresholdRules } from '../metrics/useWarningThresholds.ts'
import { ProjectsHint } from '../stackDrafts/ProjectsHint.tsx'

const idOf = (row: NodeRow): string => row.node.id
const nameOf = (row: NodeRow): string => row.node.hostname
const noTasks: readonly Task[] = []
const menu: RowMenu<NodeRow> = ({ node }) => <NodeMenuItems node={node} />
const bulkActions = (rows: readonly NodeRow[]) => <NodeBulkActions nodes={rows.map((row) => row.node)} />

const glyphs: Readonly<Record<string, Status>> = {
  Down: 'bad',
  Disconnected: 'bad',
  Unreachable: 'bad',
  Draining: 'hold',
  Drained: 'hold',
  Paused: 'hold',
  Unknown: 'idle',
  Ready: 'ok',
}
const renderStatus = (word: string): ReactNode => (
  <>
    <StatusGlyph status={glyphs[word] ?? 'idle'} size={13} />
    {word}
  </>
)

const facets: readonly Facet<NodeRow>[] = [
  {
    id: 'status',
    label: 'Status',
    kind: 'joined',
    of: (row) => statusOfRow(row).word,
    order: nodeStatusOrder,
    render: renderStatus,
  },
  { id: 'role', label: 'Role', kind: 'menu', of: ({ node }) => formatRole(node) },
  {
    id: 'availability',
    label: 'Availability',
    kind: 'menu',
    of: ({ node }) => formatAvailability(node.availability),
  },
  { id: 'label', label: 'Label', kind: 'menu', of: ({ node }) => formatLabels(node.labels) },
]

export function NodesPage() {
  const { connection, nodes, tasksByNode, health } = useCluster()
  const throttledMetrics = useThrottledMetrics()
  const rules = useThresholdRules()
  const { links } = useNodeConnections(connection.id)
  // Hide the Connection column if all node connections are healthy.
  const showConnectionColumn = [...(links?.values() ?? [])].some(
    (link) => linkStatus(link.state).status !== 'ok',
  )
  const columns = useMemo(
    () =>
      nodeColumns(connection.id, throttledMetrics, rules).filter(
        (column) => showConnectionColumn || column.id !== 'link',
      ),
    [connection.id, throttledMetrics, rules, showConnectionColumn],
  )
  const problems = useMemo(() => (health?.reasons ?? []).filter(({ kind }) => isNodeProblem(kind)), [health])
  const rows = useMemo<readonly NodeRow[]>(
    () =>
      nodes.map((node) => {
        const tasks = activeTasksOf(tasksByNode.get(node.id) ?? noTasks)
        const link = links?.get(node.id) ?? null
        const problem = problems.find((each) => each.link?.id === node.id) ?? null
        return {
          node,
          tasks,
          link,
          problem,
          running: tasks.filter((task) => task.phase === 'running').length,
        }
      }),
    [nodes, tasksByNode, links, problems],
  )
  const [isConnecting, connect] = useDisclosure(false)
  const [params, setParams] = useSearchParams()
  const addStep = params.get('add')
  const setAddStep = (step: 'choose' | 'command' | null) => {
    const next = new URLSearchParams(params)
    if (step === null) next.delete('add')
    else next.set('add', step)
    setParams(next, { replace: true })
  }
  const handleShortcut = useNodeShortcuts()
  const onLetter = useCallback(
    (key: string, { node }: NodeRow) => handleShortcut(key, node),
    [handleShortcut],
  )
  const isAfterSetup = useLocation().state === 'afterSetup'
  return (
    <ListPage
      title="Nodes"
      tabs={<NodesTabs />}
      rows={rows}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}

      reason={nodeReason}

      href={(row) => address.node(connection.id, row.node.id)}
      onLetter={onLetter}
      pane={NodePane}
      paneBelow
      menu={menu}
      bulk={bulkActions}
      note={
        <>
          <UnconnectedNodesNote onConnect={connect.open} />
          {isAfterSetup && <ProjectsHint connectionId={connection.id} />}
        </>
      }
      create={
        <>
          <ManageNodesMenu onConnect={connect.open} />
          <JoinTokensButton />
          <AddNodeButton onClick={() => setAddStep('choose')} />
        </>
      }
      empty={<EmptyState title="No nodes">Select “Add a node” to add a server to the swarm.</EmptyState>}
    >
      {addStep !== null && (
        <AddNodeDialog
          usesCommand={addStep === 'command'}
          onUseCommand={() => setAddStep('command')}
          onClose={() => setAddStep(null)}
        />
      )}
      {isConnecting && <ConnectNodesDialog connectionId={connection.id} onClose={connect.close} />}
    </ListPage>
  )
}

/** Matches the health problems that are shown in a node's table row. */
const isNodeProblem = (kind: HealthReason['kind']): boolean =>
  kind === 'diskFull' || kind === 'memoryFull' || kind === 'networkBroken'

/** Excludes finished tasks. Memoized, so that unchanged rows do not rerender. */
const activeTasksOf = memoize((tasks: readonly Task[]) =>
  currentTasks(tasks).filter(({ phase }) => phase !== 'failed'),
)
