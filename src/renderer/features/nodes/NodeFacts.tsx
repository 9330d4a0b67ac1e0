import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Task } from '../../../shared/model/task.ts'
import { address } from '../../api/addresses.ts'
import { useCluster } from '../../api/cluster.ts'
import { Comb } from '../../ui/Comb.tsx'
import { FactStrip } from '../../ui/FactStrip.tsx'
import { formatBytes, formatCores } from '../../ui/format.ts'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { presentTasks } from '../../ui/phases.ts'
import typography from '../../ui/typography.module.css'
import { placeOf } from '../tasks/taskAt.ts'
import { availabilityWord } from './nodeWords.ts'

export interface NodeFactsProps {
  readonly node: SwarmNode
  readonly tasks: readonly Task[]
}

export function NodeFacts({ node, tasks }: NodeFactsProps) {
  const { connection, servicesById } = useCluster()
  const present = presentTasks(tasks)
  const taskHref = (task: Task) => {
    const service = servicesById.get(task.serviceId)
    return service && address.task(connection.id, service.name, placeOf(task))
  }
  return (
    <FactStrip
      facts={[
        ...(present.length === 0
          ? []
          : [
              {
                label: 'Tasks',
                value: (
                  <Comb
                    tasks={present}
                    radius={7.1}
                    width={300}
                    label={`Tasks of ${node.hostname}`}
                    href={taskHref}
                  />
                ),
              },
            ]),
        { label: 'Availability', value: availabilityWord(node.availability) },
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
