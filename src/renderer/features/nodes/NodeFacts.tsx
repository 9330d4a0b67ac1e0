import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { Honeycomb } from '#ui/chart/Honeycomb.tsx'
import { SummaryBar } from '#ui/page/SummaryBar.tsx'
import { formatBytes, formatCores } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { currentTasks } from '#ui/status/taskPhases.ts'
import typography from '#ui/typography.module.css'
import { slotKeyOf } from '../services/resolveTask.ts'
import { formatAvailability } from '../nodeConnections/nodeHelpers.ts'

export interface NodeFactsProps {
  readonly node: SwarmNode
  readonly tasks: readonly Task[]
}

export function NodeFacts({ node, tasks }: NodeFactsProps) {
  const { connection, servicesById } = useCluster()
  const current = currentTasks(tasks)
  const taskHref = (task: Task) => {
    const service = servicesById.get(task.serviceId)
    return service && address.task(connection.id, service.name, slotKeyOf(task))
  }
  return (
    <SummaryBar
      facts={[
        ...(current.length === 0
          ? []
          : [
              {
                label: 'Tasks',
                value: (
                  <Honeycomb
                    tasks={current}
                    radius={7.1}
                    width={300}
                    label={`Tasks of ${node.hostname}`}
                    href={taskHref}
                  />
                ),
              },
            ]),
        { label: 'Availability', value: formatAvailability(node.availability) },
        { label: 'Address', value: <span className={typography.mono}>{node.address || '–'}</span> },
        ...(node.manager === null
          ? []
          : [
              {
                label: 'Manager address',
                value: <span className={typography.mono}>{node.manager.address}</span>,
              },
            ]),
        { label: 'Engine', value: node.engineVersion },
        { label: 'Platform', value: `${node.os}, ${node.architecture}` },
        { label: 'Hardware', value: `${formatCores(node.nanoCpus)}, ${formatBytes(node.memoryBytes)}` },
        { label: 'Joined', value: <RelativeTime at={node.createdAt} suffix="ago" /> },
      ]}
    />
  )
}
