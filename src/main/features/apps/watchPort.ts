// Watches a new version during startup. Reads the node's /proc to see whether it listens on the expected port,
// and tracks failing health checks.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { readTasks } from '../../core/actions/readTasks.ts'
import type { Host } from '../../core/hosts/host.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { listeningIn, type Listening } from './healthCheck.ts'
import { pause } from '../../../shared/util/pause.ts'

const everyMs = 3000
/** An app that listens only on other ports for this long is assumed to use the wrong port. */
const settledMs = 30_000
/** Without a health check, a task counts as running before it starts listening. */
const startingMs = 20_000
/** Stop watching after this many failed inspections. */
const mostFailures = 3

/** The first health check may simply run too early. */
const leastFailedChecks = 2

const inspected = z.looseObject({
  State: z.looseObject({
    Pid: z.number(),
    /** Recent health checks, oldest first. */
    Health: z.looseObject({ Log: z.array(z.looseObject({ ExitCode: z.number() })).nullish() }).nullish(),
  }),
})
type ContainerState = z.infer<typeof inspected>['State']

export interface PortWatch {
  /** The ports that the newest task listens on. Null until known. */
  found: readonly Listening[] | null
  /** Whether the newest task's recent health checks failed. */
  failsCheck: boolean
  /** Aborts once the app is known to listen on a different port. */
  readonly isElsewhere: AbortSignal
  /** Resolves once the app listens on the expected port or the grace period ends. */
  settled(signal: AbortSignal): Promise<void>
  stop(): void
}

interface Watched {
  readonly id: string
  /** The new version's image. */
  readonly image: string
  /** Null disables the watch. */
  readonly port: number | null
}

/** Polls the service's newest task. Stops reading ports once the expected one is open. */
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
          // A missing shell is permanent, so give up immediately.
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
  /** Null if the ports were not read, the container is not running, or /proc is unreadable. */
  readonly ports: Listening[] | null
  readonly failsCheck: boolean
}

/** Returns null if no task has a container yet. */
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

/** Returns null if the container is not running or /proc is unreadable. */
export const listeningOn = async (
  host: Host,
  container: string,
  signal: AbortSignal,
): Promise<Listening[] | null> => portsOf(host, await stateOf(host, container, signal), signal)

export interface PortFinding {
  readonly text: string
  /** The port that the app listens on instead. Null unless there is exactly one. */
  readonly instead: number | null
}

/** Returns null if the app listens on the expected port or its ports are unknown. */
export function portFinding(found: readonly Listening[] | null, port: number): PortFinding | null {
  if (found === null || isOpen(found, port)) return null
  if (found.some((each) => each.port === port))
    return {
      text: `The app listens on port ${port} of 127.0.0.1 only, so requests cannot reach it. Have it listen on 0.0.0.0`,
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
