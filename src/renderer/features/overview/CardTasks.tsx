import type { Task } from '#shared/model/swarm/task.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { Honeycomb } from '#ui/chart/Honeycomb.tsx'
import { formatPlural } from '#ui/format.ts'
import { PhaseBar } from '#ui/status/PhaseBar.tsx'
import { taskStatus } from '#ui/status/status.ts'
import { countPhases } from '#ui/status/taskPhases.ts'
import { slotKeyOf } from '../services/resolveTask.ts'
import classes from './Overview.module.css'

const WIDTH_PX = 150
/** Two rows of hexagons. */
const MAX_HEXAGONS = 20

const tipOf = (task: Task): string => `${task.name}, ${taskStatus(task).word.toLowerCase()}`

/** One hexagon per task, or a bar if they do not fit on a card. */
export function CardTasks({ tasks, owner }: { readonly tasks: readonly Task[]; readonly owner: string }) {
  const connectionId = useConnectionId()
  const servicesById = useClusterSelect((state) => state.servicesById)
  const label = `Tasks of ${owner}`
  if (tasks.length > MAX_HEXAGONS)
    return (
      <div className={classes.taskBar}>
        <PhaseBar counts={countPhases(tasks)} label={label} />
        {formatPlural(tasks.length, 'task')}
      </div>
    )
  const href = (task: Task) => {
    const service = servicesById.get(task.serviceId)
    return service && address.task(connectionId, service.name, slotKeyOf(task))
  }
  return <Honeycomb tasks={tasks} radius={7.4} width={WIDTH_PX} tip={tipOf} label={label} href={href} />
}
