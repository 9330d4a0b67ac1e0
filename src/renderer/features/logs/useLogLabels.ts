// Provides the names, colors and legend items for the services and tasks that appear in a log.
import { useMemo } from 'react'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { shortId } from '#ui/format.ts'
import { serviceItems, taskItems, withoutStack } from './legendItems.ts'
import type { DisplayLine } from './logBuffer.ts'
import type { LogTarget } from './logSource.ts'
import type { LogStream } from './useLogStream.ts'

export function useLogLabels(target: LogTarget, stream: LogStream) {
  const { tasksByNode, tasksByService, nodesById, services } = useCluster()
  const isMultiService = target.kind === 'stack' || target.kind === 'services'
  const targetServices = useMemo(
    () => services.filter(belongsToTarget(target, tasksByNode)),
    [services, tasksByNode, target],
  )
  const tasksById = useMemo(() => {
    const currentTasks = targetServices.flatMap(({ id }) => tasksByService.get(id) ?? [])
    return new Map([...stream.tasks, ...currentTasks.map((task) => [task.id, task] as const)])
  }, [stream.tasks, targetServices, tasksByService])
  const hostnameOf = (id: string | null) => (id === null ? '' : (nodesById.get(id)?.hostname ?? shortId(id)))
  // The name of a global task ends with its node, which a node's page already shows.
  const nameOf = ({ name, nodeId, slot }: Task) =>
    target.kind === 'node' && slot === null ? name.replace(`.${hostnameOf(nodeId)}`, '') : name
  const describeTask = (task: Task) => {
    if (target.kind === 'node') return { name: nameOf(task), note: '' }
    const node = hostnameOf(task.nodeId)
    return task.slot === null ? { name: node, note: '' } : { name: withoutStack(task.name), note: node }
  }
  // Do not memoize the legend. Its line counts come from the buffer, which is mutated in place, so a memoized
  // legend would show stale counts.
  const legend = isMultiService
    ? serviceItems(stream.buffer, targetServices)
    : taskItems(stream.buffer, tasksById, describeTask)
  const colors = new Map(legend.map((item) => [item.id, item.color]))
  const isOneStack = new Set(targetServices.map((service) => service.stack)).size <= 1
  const taskName = (id: string) => {
    const task = tasksById.get(id)
    if (task === undefined) return shortId(id)
    return isOneStack ? withoutStack(nameOf(task)) : nameOf(task)
  }
  const taskNameLength = [...stream.buffer.byTask.keys()].reduce(
    (max, id) => Math.max(max, taskName(id).length),
    0,
  )
  const targetName =
    target.kind === 'task'
      ? tasksById.get(target.id)?.name
      : target.kind === 'stack'
        ? target.id
        : target.kind === 'node'
          ? hostnameOf(target.id)
          : targetServices.map((service) => service.name).join('+')
  const colorOf = (line: DisplayLine) =>
    colors.get(isMultiService ? line.serviceId : line.taskId) ?? 'var(--sd-line-strong)'
  return { isMultiService, targetServices, targetName, legend, taskName, taskNameLength, colorOf }
}

const belongsToTarget =
  (target: LogTarget, tasksByNode: ReadonlyMap<string, readonly Task[]>) =>
  (service: Service): boolean => {
    if (target.kind === 'stack') return service.stack === target.id
    if (target.kind === 'node')
      return tasksByNode.get(target.id)?.some((task) => task.serviceId === service.id) === true
    return target.kind === 'services' ? target.ids.includes(service.id) : service.id === target.id
  }
