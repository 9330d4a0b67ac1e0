// Docker lists a container's processes with the host's `ps`. The BusyBox version supports only a few columns.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { ContainerProcess } from '#shared/model/containers/process.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'
import { listContainerProcesses } from '#core/docker/api/containers.ts'
import type { TaskContainer } from './taskContainer.ts'

const columns = '-eo pid,uid,rss,etimes,cputime,args'
const topResponse = z.object({
  Titles: z.array(z.string()),
  Processes: z.array(z.array(z.string())).nullish(),
})

/** Throws AppError `engine.notFound` if the container does not exist, and `engine.conflict` if it is not running. */
export async function listProcesses(
  { engine, id, name }: TaskContainer,
  signal: AbortSignal,
): Promise<ContainerProcess[]> {
  const about = `container of ${name}`
  try {
    return parseTop(await listContainerProcesses(engine, id, signal, { ps_args: columns, about }))
  } catch (error) {
    const isRefused = error instanceof AppError && /^engine\.(?:failed|invalid)$/.test(error.code)
    if (!isRefused) throw error
    // The host's `ps` may not support the requested columns, so retry with the default columns.
    return parseTop(await listContainerProcesses(engine, id, signal, { about }))
  }
}

/** Parses a `docker top` response with any set of columns. */
export function parseTop(raw: unknown): ContainerProcess[] {
  const { Titles: titles, Processes: rows } = parseRecord(topResponse, raw, 'the processes')
  const column = (...names: string[]): number => titles.findIndex((title) => names.includes(title))
  const indexes = {
    pid: column('PID'),
    user: column('UID', 'USER'),
    memory: column('RSS'),
    elapsed: column('ELAPSED'),
    cpu: column('TIME'),
    command: column('COMMAND', 'CMD'),
  }
  return (rows ?? []).map((row) => {
    const user = row[indexes.user] ?? ''
    const kib = Number(row[indexes.memory] ?? Number.NaN)
    return {
      pid: Number(row[indexes.pid] ?? 0) || 0,
      user: user === '0' ? 'root' : user,
      cpuSeconds: parseSeconds(row[indexes.cpu]),
      elapsedSeconds: parseSeconds(row[indexes.elapsed]),
      memoryBytes: Number.isNaN(kib) ? null : kib * 1024,
      command: row[indexes.command] ?? '',
    }
  })
}

/** Accepts `90`, `01:30` and `2-03:04:05`. Returns null for any other format. */
function parseSeconds(text: string | undefined): number | null {
  const found = /^(?:(\d+)-)?(?:(?:(\d+):)?(\d+):)?(\d+)$/.exec(text?.trim() ?? '')
  if (found === null) return null
  const [days, hours, minutes, seconds] = found.slice(1).map((part) => Number(part ?? 0))
  return (((days ?? 0) * 24 + (hours ?? 0)) * 60 + (minutes ?? 0)) * 60 + (seconds ?? 0)
}
