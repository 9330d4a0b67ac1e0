import type { HealthReason } from '#shared/state/cluster.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import type { ThrottledMetrics } from '#api/useMetrics.ts'
import { Dash, UnknownValue } from '#ui/Dash.tsx'
import { formatBytes, formatCount } from '#ui/format.ts'
import { Honeycomb } from '#ui/chart/Honeycomb.tsx'
import { ObjectName } from '#ui/ObjectName.tsx'
import { PhaseBar } from '#ui/status/PhaseBar.tsx'
import { nodeStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column, RowReason } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import { countPhases } from '#ui/status/taskPhases.ts'
import typography from '#ui/typography.module.css'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { nodeMetricColumns } from '../metrics/metricColumns.tsx'
import { UpdatesCell } from '../nodeUpdates/UpdatesCell.tsx'
import { RestartCount } from '../services/RestartCount.tsx'
import { linkOrder, linkStatus } from '../nodeConnections/formatNodeConnection.ts'
import { formatAvailability, formatLabels, formatRole } from '../nodeConnections/nodeHelpers.ts'
import classes from './NodesPage.module.css'
import type { AlertRule } from '#shared/state/alert.ts'

/** A node with its unfinished tasks. */
export interface NodeRow {
  readonly node: SwarmNode
  readonly tasks: readonly Task[]
  readonly running: number
  /** Swarmdeck's direct connection to the node. Null while loading. */
  readonly link: NodeConnectionInfo | null
  /** A disk, memory or network problem on this node. */
  readonly problem: HealthReason | null
}

export const nodeStatusOrder = [
  'Down',
  'Disconnected',
  'Unreachable',
  'Draining',
  'Drained',
  'Paused',
  'Unknown',
  'Ready',
] as const

export const statusOfRow = ({ node, running }: NodeRow) => nodeStatus(node, running)

interface NodeTasksProps {
  readonly node: Pick<SwarmNode, 'hostname' | 'state'>
  readonly tasks: readonly Task[]
}

const MAX_TASK_CELLS = 8

/** Shows a node's tasks in a table row, with one cell per task. Shows a bar if there are too many tasks. */
function NodeTasks({ node, tasks }: NodeTasksProps) {
  const label = `Tasks of ${node.hostname}`
  const counts = countPhases(tasks)
  return (
    <span className={classes.tasks}>
      <span className={classes.cells}>
        {tasks.length === 0 ? null : tasks.length > MAX_TASK_CELLS ? (
          <PhaseBar counts={counts} label={label} />
        ) : (
          <Honeycomb tasks={tasks} radius={5.4} width={160} label={label} />
        )}
      </span>
      <span className={classes.taskCount}>
        {node.state === 'down' ? (
          <UnknownValue reason={`${node.hostname} is down. Its containers may still be running.`} />
        ) : (
          (counts.running ?? 0)
        )}
      </span>
    </span>
  )
}

/** @param sortMetrics the metrics used for sorting. They update slowly, so that rows do not keep moving. */
export function nodeColumns(
  connectionId: string,
  sortMetrics: ThrottledMetrics,
  rules: readonly AlertRule[] = [],
): readonly Column<NodeRow>[] {
  return [
    {
      id: 'status',
      label: 'Status',
      width: 108,
      hideable: false,
      sortBy: (row) => nodeStatusOrder.findIndex((each) => each === statusOfRow(row).word),
      text: (row) => statusOfRow(row).word,
      cell: (row) => {
        const { status, word } = statusOfRow(row)
        return <StatusLabel status={status}>{word}</StatusLabel>
      },
    },
    {
      id: 'name',
      label: 'Name',
      width: 104,
      // Leave room for two extra characters, so that the hostname is not truncated. Hostnames often differ
      // only in their last digits.
      characters: ({ node }) => node.hostname.length + 2,
      hideable: false,
      sortBy: ({ node }) => node.hostname,
      cell: ({ node }) => (
        <RowLink to={address.node(connectionId, node.id)} title={node.id}>
          <ObjectName name={node.hostname} />
        </RowLink>
      ),
    },
    {
      id: 'role',
      label: 'Role',
      width: 72,
      sortBy: ({ node }) => formatRole(node),
      text: ({ node }) => formatRole(node),
      cell: ({ node }) =>
        formatRole(node) === 'Leader' ? <span className={classes.leader}>Leader</span> : formatRole(node),
    },
    {
      id: 'availability',
      label: 'Availability',
      width: 92,
      priority: 3,
      hidden: true,
      sortBy: ({ node }) => node.availability,
      text: ({ node }) => formatAvailability(node.availability),
      cell: ({ node }) => formatAvailability(node.availability),
    },
    {
      id: 'tasks',
      label: 'Tasks',
      width: 132,
      sortBy: (row) => row.running,
      cell: ({ node, tasks }) => <NodeTasks node={node} tasks={tasks} />,
    },
    ...nodeMetricColumns<NodeRow>((row) => row.node, sortMetrics, rules),
    {
      id: 'restarts',
      label: 'Restarts',
      width: 72,
      align: 'right',
      priority: 3,
      hidden: true,
      sortBy: countRestarts,
      cell: (row) => <RestartCount count={countRestarts(row)} />,
    },
    {
      id: 'engine',
      label: 'Engine',
      width: 72,
      priority: 2,
      sortBy: ({ node }) => node.engineVersion,
      text: ({ node }) => node.engineVersion,
      cell: ({ node }) => node.engineVersion,
    },
    {
      id: 'address',
      label: 'Address',
      width: 130,
      priority: 3,
      hidden: true,
      sortBy: ({ node }) => node.address,
      text: ({ node }) => node.address,
      cell: ({ node }) =>
        node.address === '' ? (
          <Dash label="no address" />
        ) : (
          <span className={typography.mono}>{node.address}</span>
        ),
    },
    {
      id: 'link',
      label: 'Connection',
      width: 96,
      priority: 1,
      sortBy: ({ link }) =>
        link === null ? null : linkOrder.findIndex((each) => each === linkStatus(link.state).word),
      text: ({ link }) => (link === null ? '' : linkStatus(link.state).word),
      cell: ({ node, link }) => {
        if (link === null) return <Dash label="unknown" />
        const { status, word } = linkStatus(link.state)
        return (
          <RowLink
            className={classes.link}
            to={address.node(connectionId, node.id, 'details')}
            title={link.address}
          >
            <StatusLabel status={status}>{word}</StatusLabel>
          </RowLink>
        )
      },
    },
    {
      id: 'updates',
      label: 'Updates',
      width: 128,
      priority: 1,
      cell: ({ node }) => <UpdatesCell nodeId={node.id} />,
    },
    {
      id: 'cores',
      label: 'Cores',
      width: 66,
      align: 'right',
      priority: 4,
      hidden: true,
      sortBy: ({ node }) => node.nanoCpus,
      cell: ({ node }) => formatCount(Math.round(node.nanoCpus / 1e9)),
    },
    {
      id: 'memory',
      label: 'Total memory',
      width: 96,
      align: 'right',
      priority: 4,
      hidden: true,
      sortBy: ({ node }) => node.memoryBytes,
      cell: ({ node }) => formatBytes(node.memoryBytes),
    },
    {
      id: 'labels',
      label: 'Labels',
      width: 160,
      characters: ({ node }) => formatLabels(node.labels).join(', ').length,
      priority: 5,
      hidden: true,
      sortBy: ({ node }) => formatLabels(node.labels).join(' ') || null,
      text: ({ node }) => formatLabels(node.labels).join(' '),
      cell: ({ node }) => {
        const labels = formatLabels(node.labels)
        return labels.length === 0 ? (
          <Dash label="no labels" />
        ) : (
          <span className={typography.mono} title={labels.join('\n')}>
            {labels.join(', ')}
          </span>
        )
      },
    },
  ]
}

/** Sums the restart counts of the tasks that are currently on the node. */
const countRestarts = ({ tasks }: NodeRow): number => tasks.reduce((sum, task) => sum + task.restarts, 0)

/**
 * Returns the problem to show in a node's table row. Docker's message about an unresponsive node takes
 * priority over disk, memory and network problems.
 */
export function nodeReason(row: NodeRow): RowReason | null {
  const { status } = statusOfRow(row)
  if (status === 'bad') return row.node.message === '' ? null : { status, text: row.node.message }
  if (row.problem === null) return null
  const { kind, text, because, action, link } = row.problem
  const summary =
    link === null ? text : text.replace(`${link.name} has `, '').replace(`${link.name} gets`, 'Gets')
  if (kind === 'networkBroken')
    return { status: 'bad', text: <LostPackets text={summary} because={because} /> }
  return {
    status: 'warn',
    text: (
      <span title={because ?? undefined}>
        {summary}. {action !== null && <ReasonAction {...action} />} {because}
      </span>
    ),
  }
}

/** The suggested fix, shown as an inline link. */
function ReasonAction({ label, action }: NonNullable<HealthReason['action']>) {
  const act = useActionDialog()
  if (useDisabledReason() !== null) return null
  return (
    <button type="button" className={classes.help} onClick={() => act(action)}>
      {label}…
    </button>
  )
}

function LostPackets({ text, because }: Pick<HealthReason, 'text' | 'because'>) {
  const connectionId = useConnectionId()
  return (
    <span title={because ?? undefined}>
      {text}. <RowLink to={address.networkTest(connectionId)}>Network test</RowLink>
    </span>
  )
}
