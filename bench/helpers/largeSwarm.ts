// Starts a large demo swarm and the application, in separate processes.
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { cpus, loadavg, release, setPriority, tmpdir, totalmem } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { startMeasuredApp } from './appProcess.ts'

export const SERVICE_COUNTS = [1_000, 10_000] as const
/** At about ten replicas per service, this gives 200 tasks per node. */
export const SERVICES_PER_NODE = 20

export interface LargeSwarm {
  /** The demo engine's socket path. */
  readonly socket: string
  readonly app: ChildProcess
  /** The URL of the browser host. */
  readonly address: string
  readonly close: () => Promise<void>
}

export interface LargeSwarmOptions {
  readonly services: number
  /** The folder that contains the built user interface. If omitted, the application serves only its API. */
  readonly pages?: string
  /** Node.js options for the application process. */
  readonly execArgv?: readonly string[]
}

/**
 * Lowers the CPU priority of all threads of a process, and of its Linux scheduling group (autogroup). The
 * process must run in its own session.
 */
function lowerPriority(pid: number): void {
  const threads = existsSync(`/proc/${pid}/task`) ? readdirSync(`/proc/${pid}/task`).map(Number) : [pid]
  for (const thread of threads) setPriority(thread, 19)
  if (existsSync(`/proc/${pid}/autogroup`)) writeFileSync(`/proc/${pid}/autogroup`, '19')
}

/** Resolves once the demo engine and the application both respond. */
export async function startLargeSwarm(options: LargeSwarmOptions): Promise<LargeSwarm> {
  const { services, pages, execArgv = [] } = options
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-large-'))
  const socket = join(folder, 'docker.sock')
  const engine = spawn(
    process.execPath,
    [
      // Ctrl-C does not reach a detached process, so this import makes the process exit when its parent does.
      '--import=data:text/javascript,process.once("disconnect", () => process.exit())',
      join(import.meta.dirname, '..', '..', 'src', 'demo', 'main.ts'),
      `--nodes=${services / SERVICES_PER_NODE}`,
      `--services=${services}`,
      `--socket=${socket}`,
      '--seed=1',
      '--calm',
    ],
    { stdio: ['ignore', 'pipe', 'inherit', 'ipc'], detached: true },
  )
  let app: ChildProcess | null = null
  const close = async (): Promise<void> => {
    if (app?.connected) {
      app.disconnect()
      await once(app, 'exit')
    }
    engine.kill()
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    await once(createInterface(engine.stdout!), 'line')
    // Wait until the simulation has caught up with the time that passed during startup. The demo engine does
    // not respond to a ping until then.
    await once(get({ socketPath: socket, path: '/_ping' }), 'response')
    // A real manager runs on another machine, so the demo engine should not take CPU time from the browser.
    if (pages !== undefined && engine.pid !== undefined) lowerPriority(engine.pid)
    const args = pages === undefined ? [socket] : [socket, pages]
    const started = await startMeasuredApp(args, execArgv)
    app = started.app
    return { socket, ...started, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Describes the hardware and software for the footer of a report. */
export const describeMachine = (extra = ''): string =>
  `Machine: ${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release()}, Node ${process.versions.node}${extra}; load average ${loadavg()[1]?.toFixed(1)} over the last 5 minutes. ${new Date().toISOString().slice(0, 10)}.`
