// The side pane of the node list: metrics, disk usage, largest tasks and alerts of the selected node.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { useMetrics } from '#api/useMetrics.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { nodeDiskQuery } from '#api/queries.ts'
import { formatBytes, formatCores } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { nodeStatus } from '#ui/status/status.ts'
import type { PaneProps } from '#ui/table/DataTable.tsx'
import { DetailsPaneLayout } from '#ui/table/DetailsPaneLayout.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useAlerts } from '../alerts/useAlerts.ts'
import { formatLoad } from '../metrics/formatMetrics.ts'
import { MetricsControls } from '../metrics/MetricsControls.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { DiskUsage } from './NodeDiskPanel.tsx'
import { formatRole } from '../nodeConnections/nodeHelpers.ts'
import classes from './NodePane.module.css'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'
import { isHostMissing } from '#shared/state/clusterHost.ts'

export function NodePane({ row: { node }, isBeside, onClose }: PaneProps<{ readonly node: SwarmNode }>) {
  const { connection } = useCluster()
  const { id, hostname, nanoCpus, memoryBytes } = node
  return (
    <DetailsPaneLayout
      label={`Metrics for ${hostname}`}
      status={nodeStatus(node)}
      name={hostname}
      facts={`${formatRole(node)}, ${formatCores(nanoCpus)}, ${formatBytes(memoryBytes)}`}
      actions={
        <>
          <MetricsControls kind="node" />
          <ActionButton action={{ kind: 'image.prune', nodes: [id], allBuildCache: true }}>
            Free space…
          </ActionButton>
        </>
      }
      to={address.node(connection.id, id)}
      isBeside={isBeside}
      onClose={onClose}
    >
      <div className={classes.body} data-beside={isBeside || undefined}>
        <MetricsPane key={id} subject={{ kind: 'node', id }} name={hostname} memoryTotal={memoryBytes} />
        <aside className={classes.aside}>
          <Disk node={node} />
          <LargestTasks node={node} />
          <NodeAlerts node={node} />
        </aside>
      </div>
    </DetailsPaneLayout>
  )
}

interface SectionProps {
  readonly node: SwarmNode
}

/** Disk usage is measured only when the user asks, because measuring scans every volume. */
function Disk({ node: { id } }: SectionProps) {
  const disk = useQuery({ ...nodeDiskQuery(useClient(), useCluster().connection.id, id), enabled: false })
  const { diskUsed = null, diskTotal = null } = useMetrics().nodes.get(id) ?? {}
  return (
    <section>
      <h3>
        Disk usage
        <span>
          {disk.data !== undefined && (
            <>
              measured <RelativeTime at={new Date(disk.dataUpdatedAt).toISOString()} suffix="ago" />{' '}
            </>
          )}
          <Button size="xs" variant="default" loading={disk.isFetching} onClick={() => void disk.refetch()}>
            {disk.data === undefined ? 'Measure' : 'Measure again'}
          </Button>
        </span>
      </h3>
      {disk.error !== null && <p>{errorData(disk.error).message}</p>}
      {disk.data !== undefined && <DiskUsage disk={disk.data} used={diskUsed} total={diskTotal} />}
    </section>
  )
}

const MAX_TASKS = 5

function LargestTasks({ node: { id } }: SectionProps) {
  const { connection, tasksByNode, servicesById } = useCluster()
  const metrics = useMetrics({ kind: 'node', id })
  const running = (tasksByNode.get(id) ?? []).filter(({ phase }) => phase === 'running')
  const largest = running
    .flatMap((task) => {
      const taskMetrics = metrics.tasks.get(task.id)
      return taskMetrics?.memoryUsed === undefined || taskMetrics.memoryUsed === null
        ? []
        : { task, memory: taskMetrics.memoryUsed, cpu: taskMetrics.cpuPercent }
    })
    .toSorted((a, b) => b.memory - a.memory)
    .slice(0, MAX_TASKS)
  if (largest.length === 0) return null
  return (
    <section>
      <SimpleTable
        rows={largest}
        rowId={({ task }) => task.id}
        overflow="ellipsis"
        className={classes.tasks}
        columns={[
          {
            label: `Top tasks by memory (${running.length} running)`,
            cellProps: ({ task }) => ({ title: task.name }),
            width: '60%',
            render: ({ task }) => (
              <Link
                to={address.service(connection.id, servicesById.get(task.serviceId)?.name ?? task.serviceId)}
              >
                {task.name}
              </Link>
            ),
          },
          { label: 'Cores', align: 'right', render: ({ cpu }) => (cpu === null ? '–' : formatLoad(cpu)) },
          { label: 'Memory', align: 'right', render: ({ memory }) => formatBytes(memory) },
        ]}
      />
    </section>
  )
}

const MAX_ALERTS = 4

function NodeAlerts({ node: { id } }: SectionProps) {
  const { connection } = useCluster()
  const host = useClusterHost()
  const { value, error } = useAlerts()
  const alerts = (value ?? []).filter(({ link }) => link?.id === id).slice(0, MAX_ALERTS)
  return (
    <section>
      <h3>
        Alerts
        <Link to={address.alerts(connection.id)}>Alert rules</Link>
      </h3>
      <HostNotice subject="alerts" />
      {value === null && error !== null && <p>The alerts could not be loaded. {error.message}</p>}
      {value !== null && alerts.length === 0 && !isHostMissing(host) && <p>No alerts in the last 30 days.</p>}
      {alerts.map(({ id: alertId, text, since, endedAt, severity }) => (
        <p key={alertId} className={classes.alert}>
          <StatusGlyph
            status={endedAt !== null ? 'done' : severity === 'critical' ? 'bad' : 'warn'}
            size={13}
            label={endedAt === null ? 'firing' : 'resolved'}
          />
          <span>{text}</span>
          <RelativeTime at={since} />
        </p>
      ))}
    </section>
  )
}
