// What has lines in a log, each with its colour: the tasks of one service, or the services of a log of several.
import { byName } from '../../../shared/text/byName.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Task } from '../../../shared/model/task.ts'
import { formatPlural, shortId } from '../../ui/format.ts'
import type { LogBuffer } from './logBuffer.ts'

export interface LegendItem {
  /** Of a task or a service. */
  readonly id: string
  /** Short, as in `api.1`. */
  readonly name: string
  /** The node of a task, or how many tasks a service has. */
  readonly note: string
  readonly lines: number
  readonly ended: boolean
  /** CSS colour of its mark. */
  readonly colour: string
}

const colourOf = (index: number): string => `var(--sd-chart-${(index % 6) + 1})`

const endedPhases: ReadonlySet<Task['phase']> = new Set(['failed', 'complete', 'ended'])

/** The tasks that have lines here, in order of slot. */
export function taskItems(
  buffer: LogBuffer,
  tasks: ReadonlyMap<string, Task>,
  hostname: (nodeId: string) => string | undefined,
  shortName: (name: string) => string = withoutStack,
): readonly LegendItem[] {
  const ids = [...buffer.byTask.keys()].sort((a, b) =>
    byName(tasks.get(a)?.name ?? a, tasks.get(b)?.name ?? b),
  )
  return ids.map((id, index) => {
    const task = tasks.get(id)
    const nodeId = task?.nodeId ?? null
    return {
      id,
      name: task === undefined ? shortId(id) : shortName(task.name),
      note: nodeId === null ? '' : (hostname(nodeId) ?? shortId(nodeId)),
      lines: buffer.byTask.get(id) ?? 0,
      ended: task === undefined || endedPhases.has(task.phase),
      colour: colourOf(index),
    }
  })
}

/** These services, and those that were removed but have lines here. */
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
  ].map((item, index) => ({ ...item, lines: buffer.byService.get(item.id) ?? 0, colour: colourOf(index) }))
}

/** `shop_api.3` → `api.3`, where the page's title names the stack already. */
export const withoutStack = (name: string): string => name.replace(/^[^_]*_(?=.)/, '')
