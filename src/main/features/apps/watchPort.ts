// Finds out whether a new version of an app listens on the port that requests are sent to, which the kernel of its node tells, and
// whether its health check fails meanwhile.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { readTasks } from '../../core/actions/readTasks.ts'
import type { Host } from '../../core/hosts/host.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { listeningIn, type Listening } from './healthCheck.ts'
import { pause } from '../../../shared/util/pause.ts'

/** Milliseconds. */
const everyMs = 3000
/** Who listens elsewhere for so long listens there. */
const settledMs = 30_000
/** A task without a health check may run before it listens. */
const startingMs = 20_000
/** A node that did not tell so often is not waited for. */
const mostFailures = 3

/** A check may come too early once. */
const leastFailedChecks = 2

const inspected = z.looseObject({
  State: z.looseObject({
    Pid: z.number(),
    /** The last checks, the newest at the end. */
    Health: z.looseObject({ Log: z.array(z.looseObject({ ExitCode: z.number() })).nullish() }).nullish(),
  }),
})
type ContainerState = z.infer<typeof inspected>['State']

export interface PortWatch {
  /** What its newest task listens on; null while nobody knows. */
  found: readonly Listening[] | null
  /** Whether the last health checks of its newest task failed. */
  failsCheck: boolean
  /** Aborts once it is plain that it listens elsewhere. */
  readonly isElsewhere: AbortSignal
  /** Once it listens there, or has had the time to. */
  settled(signal: AbortSignal): Promise<void>
  stop(): void
}

interface Watched {
  readonly id: string
  /** Of the new version. */
  readonly image: string
  /** Null: nobody wants to know. */
  readonly port: number | null
}

/** Looks at the tasks of a service that start or run. Their port is settled once one listens on it. */
export function watchPort(
  service: Watched,
  around: StepTools,
  tools: Pick<ActionTools, 'nodeHost'>,
): PortWatch {
  const ending = new AbortController()
  const known = new AbortController()
  const elsewhere = new AbortController()
  const watch: PortWatch = {
    found: null,
    failsCheck: false,
    isElsewhere: elsewhere.signal,
    settled: async (signal) => {
      await pause(startingMs, AbortSignal.any([signal, ending.signal, known.signal]))
    },
    stop: () => ending.abort(),
  }
  const look = async (port: number): Promise<void> => {
    let since: number | null = null
    let failures = 0
    while (!ending.signal.aborted) {
      await pause(everyMs, ending.signal)
      const seen = await lookAt(service, around, tools, ending.signal, known.signal.aborted).catch(
        (error: unknown) => {
          // Where there is no shell, there never will be one.
          failures += error instanceof AppError && error.code === 'host.noShell' ? mostFailures : 1
          return null
        },
      )
      if (ending.signal.aborted) return
      if (failures >= mostFailures) ending.abort()
      watch.failsCheck = seen?.failsCheck ?? false
      if (known.signal.aborted) continue
      const ports = seen?.ports ?? null
      if (ports !== null) watch.found = ports
      if (ports !== null && isOpen(ports, port)) known.abort()
      since = ports?.some(({ isLocal }) => !isLocal) ? (since ?? Date.now()) : null
      if (since !== null && Date.now() - since > settledMs) elsewhere.abort()
    }
  }
  if (service.port === null) ending.abort()
  else void look(service.port)
  return watch
}

const isOpen = (all: readonly Listening[], port: number): boolean =>
  all.some((each) => each.port === port && !each.isLocal)

interface Look {
  /** Null where nobody asked, the container does not run, or its node tells nothing. */
  readonly ports: Listening[] | null
  readonly failsCheck: boolean
}

/** Null where no task has a container yet. */
async function lookAt(
  { id, image }: Watched,
  around: StepTools,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
  isPortKnown: boolean,
): Promise<Look | null> {
  const names = { service: () => undefined, nodeName: () => undefined }
  const filters = { service: [id], 'desired-state': ['running'] }
  const tasks = await readTasks(await around.engine(signal), filters, names, signal)
  const task = tasks
    .filter((each) => each.image === image && each.containerId !== null)
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt))[0]
  if (task === undefined || task.nodeId === null || task.containerId === null) return null
  const host = await tools.nodeHost(task.nodeId, signal)
  const state = await stateOf(host, task.containerId, signal)
  const last = (state.Health?.Log ?? []).slice(-leastFailedChecks)
  return {
    ports: isPortKnown ? null : await portsOf(host, state, signal),
    failsCheck: last.length === leastFailedChecks && last.every(({ ExitCode: code }) => code !== 0),
  }
}

async function stateOf(host: Host, container: string, signal: AbortSignal): Promise<ContainerState> {
  const request = { method: 'GET', path: `/containers/${container}/json`, about: 'container' } as const
  return inspected.parse(await engineRequest(await host.engine(signal), request, signal)).State
}

async function portsOf(
  host: Host,
  { Pid: pid }: ContainerState,
  signal: AbortSignal,
): Promise<Listening[] | null> {
  if (pid === 0) return null
  const shell = await host.shell(signal)
  const { code, stdout } = await shell.run(`cat /proc/${pid}/net/tcp /proc/${pid}/net/tcp6`, { signal })
  return code === 0 || stdout !== '' ? listeningIn(stdout) : null
}

/** Null where the container does not run, or its node tells nothing. */
export const listeningOn = async (
  host: Host,
  container: string,
  signal: AbortSignal,
): Promise<Listening[] | null> => portsOf(host, await stateOf(host, container, signal), signal)

export interface PortFinding {
  readonly text: string
  /** The only other port that it may mean; null where that is not plain. */
  readonly instead: number | null
}

/** Null where it listens as it should, or nobody knows. */
export function portFinding(found: readonly Listening[] | null, port: number): PortFinding | null {
  if (found === null || isOpen(found, port)) return null
  if (found.some((each) => each.port === port))
    return {
      text: `The app listens on port ${port} of 127.0.0.1 only, where no request reaches it: have it listen on 0.0.0.0`,
      instead: null,
    }
  const others = found.filter(({ isLocal }) => !isLocal).map((each) => each.port)
  const [only] = others
  return only === undefined
    ? { text: `Nothing listens on port ${port}`, instead: null }
    : {
        text: `Nothing listens on port ${port}; the container listens on ${others.join(', ')}`,
        instead: others.length === 1 ? only : null,
      }
}
