// Watches a new app version during startup. Reads /proc on the node to see whether the app listens on the
// expected port. Also tracks failing health checks.
import { AppError } from '#shared/errors.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { readContainerState, readPorts, type Listener } from '#core/hosts/containerListeners.ts'
import { pause } from '#shared/util/pause.ts'

const POLL_INTERVAL_MS = 3000
/** If the app listens on other ports but not the configured one, report a wrong port after this long. */
const WRONG_PORT_AFTER_MS = 30_000
/** How long to wait for the port to open. A task without a health check is "running" before it listens. */
const STARTUP_GRACE_MS = 20_000
/** Stop watching after this many failed inspections. */
const MAX_FAILURES = 3

/** A single failed health check is ignored, because it may have run before the app was ready. */
const MIN_FAILED_CHECKS = 2

export interface PortWatch {
  /** The ports that the newest task listens on. Null until known. */
  listeners: readonly Listener[] | null
  /** Whether the newest task's recent health checks failed. */
  failsCheck: boolean
  /** Aborts once the app is known to listen on a different port. */
  readonly wrongPortSignal: AbortSignal
  /** Resolves once the app listens on the expected port or the grace period ends. */
  settled(signal: AbortSignal): Promise<void>
  stop(): void
}

interface WatchedService {
  readonly id: string
  /** The new version's image. */
  readonly image: string
  /** The port that the app should listen on. If null, nothing is watched. */
  readonly port: number | null
}

/** Polls the service's newest task. Stops reading ports once the expected one is open. */
export function watchPort(
  service: WatchedService,
  stepTools: StepTools,
  tools: Pick<ActionTools, 'nodeHost'>,
): PortWatch {
  const stopped = new AbortController()
  const portConfirmed = new AbortController()
  const wrongPort = new AbortController()
  const watch: PortWatch = {
    listeners: null,
    failsCheck: false,
    wrongPortSignal: wrongPort.signal,
    settled: async (signal) => {
      await pause(STARTUP_GRACE_MS, AbortSignal.any([signal, stopped.signal, portConfirmed.signal]))
    },
    stop: () => stopped.abort(),
  }
  const poll = async (port: number): Promise<void> => {
    let listeningSince: number | null = null
    let failures = 0
    while (!stopped.signal.aborted) {
      await pause(POLL_INTERVAL_MS, stopped.signal)
      const inspection = await inspectNewestTask(
        service,
        stepTools,
        tools,
        stopped.signal,
        portConfirmed.signal.aborted,
      ).catch((error: unknown) => {
        // Give up immediately if the node has no shell access, because retrying cannot help.
        failures += error instanceof AppError && error.code === 'host.noShell' ? MAX_FAILURES : 1
        return null
      })
      if (stopped.signal.aborted) return
      if (failures >= MAX_FAILURES) stopped.abort()
      watch.failsCheck = inspection?.failsCheck ?? false
      if (portConfirmed.signal.aborted) continue
      const ports = inspection?.ports ?? null
      if (ports !== null) watch.listeners = ports
      if (ports !== null && isOpen(ports, port)) portConfirmed.abort()
      listeningSince = ports?.some(({ isLocal }) => !isLocal) ? (listeningSince ?? Date.now()) : null
      if (listeningSince !== null && Date.now() - listeningSince > WRONG_PORT_AFTER_MS) wrongPort.abort()
    }
  }
  if (service.port === null) stopped.abort()
  else void poll(service.port)
  return watch
}

const isOpen = (all: readonly Listener[], port: number): boolean =>
  all.some((each) => each.port === port && !each.isLocal)

interface TaskInspection {
  /** Null if the ports were not read, the container is not running, or /proc is unreadable. */
  readonly ports: Listener[] | null
  readonly failsCheck: boolean
}

/** Returns null if no task has a container yet. */
async function inspectNewestTask(
  { id, image }: WatchedService,
  stepTools: StepTools,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
  isPortKnown: boolean,
): Promise<TaskInspection | null> {
  const filters = { service: [id], 'desired-state': ['running'] }
  const tasks = await readTasks(await stepTools.engine(signal), filters, signal)
  const task = tasks
    .filter((each) => each.image === image && each.containerId !== null)
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt))[0]
  if (task === undefined || task.nodeId === null || task.containerId === null) return null
  const host = await tools.nodeHost(task.nodeId, signal)
  const state = await readContainerState(host, task.containerId, signal)
  const recentChecks = (state.Health?.Log ?? []).slice(-MIN_FAILED_CHECKS)
  return {
    ports: isPortKnown ? null : await readPorts(host, state, signal),
    failsCheck:
      recentChecks.length === MIN_FAILED_CHECKS && recentChecks.every(({ ExitCode: code }) => code !== 0),
  }
}

export interface PortProblem {
  readonly text: string
  /**
   * The port that the app listens on instead of the expected port. Null if there is no such port or there are
   * several.
   */
  readonly actualPort: number | null
}

/** Returns null if the app listens on the expected port or its ports are unknown. */
export function diagnosePort(found: readonly Listener[] | null, port: number): PortProblem | null {
  if (found === null || isOpen(found, port)) return null
  if (found.some((each) => each.port === port))
    return {
      text: `The app listens only on 127.0.0.1:${port}, so requests cannot reach it. Configure the app to listen on 0.0.0.0`,
      actualPort: null,
    }
  const others = found.filter(({ isLocal }) => !isLocal).map((each) => each.port)
  const [only] = others
  return only === undefined
    ? { text: `Nothing is listening on port ${port}`, actualPort: null }
    : {
        text: `Nothing is listening on port ${port}. The container is listening on ${others.join(', ')}`,
        actualPort: others.length === 1 ? only : null,
      }
}
