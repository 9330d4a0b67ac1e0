// GET /services/{id}/logs, /tasks/{id}/logs and /containers/{id}/logs. Each frame is an 8-byte header and one line.
import { NODE_ID_LABEL } from '#shared/util/dockerLabels.ts'
import type { DemoTask } from '../swarmObjectSchemas.ts'
import { DockerApiError } from '../dockerApiError.ts'
import { findService, findTask } from '../swarm/findObject.ts'
import { type OutputLine, outputOf } from '../swarm/taskLogs.ts'
import { parseUnixTime } from './events.ts'
import { isTrue } from './readRoutes.ts'
import type { RouteContext, Route } from './router.ts'
import { listLocalTasks } from './volumeRoutes.ts'

const FOLLOW_INTERVAL_MS = 200

export const logRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/services/*/logs',
    handle: (call) => {
      const { cluster } = call.simulation
      const service = findService(cluster, call.params[0] ?? '')
      return logs(call, () => cluster.tasksOf(service.ID))
    },
  },
  {
    method: 'GET',
    path: '/tasks/*/logs',
    handle: (call) => {
      const task = findTask(call.simulation.cluster, call.params[0] ?? '')
      return logs(call, () => [task])
    },
  },
  {
    method: 'GET',
    path: '/containers/*/logs',
    handle: (call) => {
      const [id = ''] = call.params
      const task = listLocalTasks(call.simulation.cluster, call.localNode).find(
        ({ containerId }) => containerId === id,
      )
      if (task === undefined) throw new DockerApiError(404, `No such container: ${id}`)
      return logs({ ...call, query: withoutDetails(call.query) }, () => [task])
    },
  },
]

/**
 * Ignores the `details` parameter for container logs. Docker returns only the details configured for the log
 * driver, and the demo configures none.
 */
function withoutDetails(query: URLSearchParams): URLSearchParams {
  const without = new URLSearchParams(query)
  without.delete('details')
  return without
}

interface Entry {
  readonly task: DemoTask
  readonly line: OutputLine
}

function logs(
  { simulation, query, request, response }: RouteContext,
  tasks: () => Iterable<DemoTask>,
): 'streamed' {
  const { cluster } = simulation
  const streams = (['stdout', 'stderr'] as const).filter((stream) => isTrue(query.get(stream)))
  if (streams.length === 0)
    throw new DockerApiError(400, 'Bad parameters: you must choose at least one stream')
  const tail = tailOf(query.get('tail'))
  const since = parseUnixTime(query.get('since')) ?? 0
  const format = { timestamps: isTrue(query.get('timestamps')), details: isTrue(query.get('details')) }
  let upTo = cluster.clock.now()
  const read = (from: number, until: number, maxLines: number): Buffer[] => {
    const entries: Entry[] = []
    for (const task of tasks()) {
      const lines = outputOf(task, from, until).filter(({ stream }) => streams.includes(stream))
      const tailLines =
        maxLines === Infinity ? lines : lines.slice(lines.length - Math.min(maxLines, lines.length))
      for (const line of tailLines) entries.push({ task, line })
    }
    entries.sort((left, right) => left.line.atMs - right.line.atMs || left.line.nanos - right.line.nanos)
    return entries.map((entry) => frame(entry, format))
  }
  const [first] = tasks()
  const isRaw = first?.spec.ContainerSpec?.TTY === true
  response.writeHead(200, {
    'Content-Type': isRaw ? 'application/vnd.docker.raw-stream' : 'application/vnd.docker.multiplexed-stream',
  })
  response.flushHeaders()
  const send = (frames: Buffer[]): void => {
    if (frames.length > 0)
      response.write(Buffer.concat(isRaw ? frames.map((one) => one.subarray(8)) : frames))
  }
  send(read(since, upTo, tail))
  if (!isTrue(query.get('follow'))) {
    response.end()
    return 'streamed'
  }
  const timer = setInterval(() => {
    // Skip this tick if the client has not read the earlier output yet. The next tick sends the skipped lines.
    if (response.writableNeedDrain) return
    const now = cluster.clock.now()
    send(read(Math.max(upTo, since), now, Infinity))
    upTo = now
  }, FOLLOW_INTERVAL_MS)
  timer.unref()
  const stop = (): void => clearInterval(timer)
  response.on('close', stop)
  request.socket.on('close', stop)
  return 'streamed'
}

function tailOf(text: string | null): number {
  const count = Number(text)
  return text === null || text === '' || text === 'all' || !Number.isInteger(count) || count < 0
    ? Infinity
    : count
}

function frame({ task, line }: Entry, format: { timestamps: boolean; details: boolean }): Buffer {
  const stamp = new Date(line.atMs).toISOString().replace('Z', `${String(line.nanos).padStart(6, '0')}Z`)
  const details = `${NODE_ID_LABEL}=${task.nodeId ?? ''},com.docker.swarm.service.id=${task.serviceId},com.docker.swarm.task.id=${task.id}`
  const text = `${format.timestamps ? `${stamp} ` : ''}${format.details ? `${details} ` : ''}${line.text}\n`
  const payload = Buffer.from(text)
  const header = Buffer.alloc(8)
  header[0] = line.stream === 'stdout' ? 1 : 2
  header.writeUInt32BE(payload.length, 4)
  return Buffer.concat([header, payload])
}
