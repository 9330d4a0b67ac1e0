// A task's key details, with its current resource usage and a 15-minute trend.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import type { Task } from '#shared/model/swarm/task.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { keys, metricsQuery } from '#api/queries.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { SummaryBar } from '#ui/page/SummaryBar.tsx'
import { shortId } from '#ui/format.ts'
import { ImageName } from '#ui/ImageName.tsx'
import { Sparkline } from '#ui/chart/Sparkline.tsx'
import { TaskLoad } from '../metrics/MetricCells.tsx'
import classes from './Tasks.module.css'

export interface TaskFactsProps {
  readonly connectionId: string
  readonly task: Task
}

export function TaskFacts({ connectionId, task }: TaskFactsProps) {
  const { nodeId, containerId } = task
  const nodes = useClusterSelect(({ nodesById }) => nodesById)
  const addresses = useAddresses(connectionId, task)
  return (
    <SummaryBar
      facts={[
        {
          label: 'Node',
          value:
            nodeId === null ? (
              'none'
            ) : (
              <Link to={address.node(connectionId, nodeId)}>
                {nodes.get(nodeId)?.hostname ?? shortId(nodeId)}
              </Link>
            ),
        },
        ...(containerId === null
          ? []
          : [
              {
                label: 'Container',
                value: (
                  <span className={classes.copied}>
                    <span className={classes.mono}>{shortId(containerId)}</span>
                    <CopyButton text={containerId} label="Copy container ID" />
                  </span>
                ),
              },
            ]),
        { label: 'Image', value: <ImageName image={task.image} /> },
        ...(addresses.length === 0
          ? []
          : [
              {
                label: addresses.length === 1 ? 'Address' : 'Addresses',
                value: (
                  <span
                    className={`${classes.mono} ${classes.addresses}`}
                    title={addresses.map((each) => `${each.network}: ${each.address}`).join('\n')}
                  >
                    {addresses.map((each) => each.address).join(', ')}
                  </span>
                ),
              },
            ]),
        ...(task.phase === 'running'
          ? (['cpu', 'memory'] as const).map((metric) => ({
              label: metric === 'cpu' ? 'CPU (cores)' : 'Memory',
              value: (
                <span className={classes.load}>
                  <Trend connectionId={connectionId} task={task} of={metric} />
                  <TaskLoad task={task} tasksOf={{ kind: 'service', id: task.serviceId }} of={metric} />
                </span>
              ),
            }))
          : []),
      ]}
    />
  )
}

interface NetworkAddress {
  readonly network: string
  readonly address: string
}
const noAddresses: readonly NetworkAddress[] = []

/** A task's addresses never change, so they are fetched once. */
function useAddresses(connectionId: string, { id, containerId }: Task): readonly NetworkAddress[] {
  const client = useClient()
  const { data = noAddresses } = useQuery({
    queryKey: [...keys.connection(connectionId), 'taskAddresses', id],
    queryFn: ({ signal }) => client.tasks.addresses({ connectionId, task: id }, { signal }),
    enabled: containerId !== null,
    staleTime: Infinity,
  })
  return data
}

/**
 * Draws the usage of the last 15 minutes. Metrics are stored by task name, and a replacement task reuses the
 * name, so the chart also covers earlier tasks in the same slot.
 */
function Trend({ connectionId, task, of: metric }: TaskFactsProps & { readonly of: 'cpu' | 'memory' }) {
  const { data } = useQuery(
    metricsQuery(useClient(), connectionId, { kind: 'service', id: task.serviceId }, '15m'),
  )
  const values = data?.[metric].find(({ name }) => name === task.name)?.values ?? []
  const measuredValues = values.filter((value) => value !== null)
  const highest = Math.max(...measuredValues)
  // A line needs at least two points.
  if (measuredValues.length < 2 || highest === 0) return null
  const last = Math.max(1, values.length - 1)
  return (
    <Sparkline
      color={metric === 'cpu' ? 1 : 2}
      maxStep={2.5 / last}
      points={values.map((value, index) => ({
        x: index / last,
        y: value === null ? null : value / (highest * 1.15),
      }))}
    />
  )
}
