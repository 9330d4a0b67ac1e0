// A large swarm of the demo engine and the application on it, each in a process of its own.
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { cpus, loadavg, release, setPriority, tmpdir, totalmem } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { startMeasuredApp } from './measured.ts'

export const sizes = [1_000, 10_000] as const
/** With some ten replicas each, that makes 200 tasks a node. */
export const servicesPerNode = 20

export interface LargeSwarm {
  /** Of the engine. */
  readonly socket: string
  readonly app: ChildProcess
  /** Of the browser host. */
  readonly address: string
  readonly close: () => Promise<void>
}

export interface LargeSwarmOptions {
  readonly services: number
  /** The folder of the built pages; left out: the host answers without them. */
  readonly pages?: string
  /** Options of Node for the application. */
  readonly execArgv?: readonly string[]
}

/** Linux shares processors out among sessions first, and then among threads. @param pid of a session of its own */
function giveWay(pid: number): void {
  const threads = existsSync(`/proc/${pid}/task`) ? readdirSync(`/proc/${pid}/task`).map(Number) : [pid]
  for (const thread of threads) setPriority(thread, 19)
  if (existsSync(`/proc/${pid}/autogroup`)) writeFileSync(`/proc/${pid}/autogroup`, '19')
}

/** Resolves once both answer. */
export async function startLargeSwarm(options: LargeSwarmOptions): Promise<LargeSwarm> {
  const { services, pages, execArgv = [] } = options
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-large-'))
  const socket = join(folder, 'docker.sock')
  const engine = spawn(
    process.execPath,
    [
      // In a session of its own, Ctrl-C does not reach it.
      '--import=data:text/javascript,process.once("disconnect", () => process.exit())',
      join(import.meta.dirname, '..', '..', 'src', 'demo', 'main.ts'),
      `--nodes=${services / servicesPerNode}`,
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
    // It has caught up with the time that its start took once it answers.
    await once(get({ socketPath: socket, path: '/_ping' }), 'response')
    // Beside a browser it stands for a manager, which has processors of its own.
    if (pages !== undefined && engine.pid !== undefined) giveWay(engine.pid)
    const words = pages === undefined ? [socket] : [socket, pages]
    const started = await startMeasuredApp(words, execArgv)
    app = started.app
    return { socket, ...started, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** What was measured on, for the end of a report. */
export const machine = (more = ''): string =>
  `Machine: ${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release()}, Node ${process.versions.node}${more}; load average ${loadavg()[1]?.toFixed(1)} over the last 5 minutes. ${new Date().toISOString().slice(0, 10)}.`
