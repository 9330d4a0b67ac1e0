// Builds the entries of a log's legend. The log of one service has an entry per task. A log that combines
// several services has an entry per service.
import { byName } from '#shared/text/naturalSort.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { formatPlural, shortId } from '#ui/format.ts'
import type { LogBuffer } from './logBuffer.ts'

export interface LegendItem {
  /** A task or service ID. */
  readonly id: string
  /** A short name, such as `api.1`. */
  readonly name: string
  /** Secondary text: the hostname for a task, or the number of running tasks for a service. */
  readonly note: string
  readonly lines: number
  readonly ended: boolean
  /** A CSS color. */
  readonly color: string
}

const colorOf = (index: number): string => `var(--sd-chart-${(index % 6) + 1})`

const endedPhases: ReadonlySet<Task['phase']> = new Set(['failed', 'complete', 'ended'])

/** Returns a legend entry for each task that has lines in the log buffer, sorted by task name. */
export function taskItems(
  buffer: LogBuffer,
  tasks: ReadonlyMap<string, Task>,
  describe: (task: Task) => Pick<LegendItem, 'name' | 'note'>,
): readonly LegendItem[] {
  const ids = [...buffer.byTask.keys()].sort((a, b) =>
    byName(tasks.get(a)?.name ?? a, tasks.get(b)?.name ?? b),
  )
  return ids.map((id, index) => {
    const task = tasks.get(id)
    return {
      id,
      ...(task === undefined ? { name: shortId(id), note: '' } : describe(task)),
      lines: buffer.byTask.get(id) ?? 0,
      ended: task === undefined || endedPhases.has(task.phase),
      color: colorOf(index),
    }
  })
}

/** Returns a legend entry for each service. A removed service stays listed while the log has lines from it. */
export function serviceItems(buffer: LogBuffer, services: readonly Service[]): readonly LegendItem[] {
  const isOneStack = new Set(services.map((service) => service.stack)).size === 1
  const removed = [...buffer.byService.keys()].filter((id) => !services.some((service) => service.id === id))
  return [
    ...services.map((service) => ({
      id: service.id,
      name: isOneStack ? withoutStack(service.name) : service.name,
      note: formatPlural(service.running, 'task'),
      ended: false,
    })),
    ...removed.map((id) => ({ id, name: shortId(id), note: 'removed', ended: true })),
  ].map((item, index) => ({ ...item, lines: buffer.byService.get(item.id) ?? 0, color: colorOf(index) }))
}

/** Shortens `shop_api.3` to `api.3`, for pages whose title already names the stack. */
export const withoutStack = (name: string): string => name.replace(/^[^_]*_(?=.)/, '')
