// Starts a simulated Docker Engine on a private socket. Swarmdeck connects to it as it would to a real engine.
import { randomBytes } from 'node:crypto'
import { chmod, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { toSocketPath } from '#shared/text/localPath.ts'
import { createEngineServer } from './http/server.ts'
import { startSimulation, type Simulation, type SimulationOptions } from './simulation.ts'

export interface DemoEngineOptions extends Omit<SimulationOptions, 'now'> {
  /** Default: a socket in a new private folder, or a named pipe with a random name on Windows. */
  readonly socketPath?: string
}

export interface DemoEngine {
  readonly socketPath: string
  readonly cluster: Simulation['cluster']
  close(): Promise<void>
}

/** How often the simulation advances between requests. */
const TICK_MS = 50

/**
 * Serves the swarm manager endpoints of Engine API 1.24 to 1.51. The simulation's timer does not keep the
 * process alive.
 * @throws if an option is out of range or the socket cannot be created
 */
export async function startDemoEngine(options: DemoEngineOptions): Promise<DemoEngine> {
  assertInRange('nodes', options.nodes, 1, 3000)
  assertInRange('services', options.services, 0, 10_000)
  const speed = options.speed ?? 1
  if (!(speed > 0 && speed <= 1000)) throw new RangeError('speed must be greater than 0 and at most 1000')
  const simulation = startSimulation({ ...options, now: Date.now() })
  const socket = await prepareSocketPath(options.socketPath)
  const server = createEngineServer(simulation, () => Date.now())
  await new Promise<void>((listening, failed) => {
    server.once('error', failed)
    server.listen(socket.path, () => {
      server.off('error', failed)
      listening()
    })
  }).catch(async (error: unknown) => {
    await socket.remove()
    throw error
  })
  if (process.platform !== 'win32') await chmod(socket.path, 0o600)
  const timer = setInterval(() => simulation.advance(Date.now()), TICK_MS)
  timer.unref()
  let closing: Promise<void> | null = null
  const close = async (): Promise<void> => {
    clearInterval(timer)
    await new Promise<void>((closed) => {
      server.close(() => closed())
      server.closeAllConnections()
    })
    await socket.remove()
  }
  return { socketPath: socket.path, cluster: simulation.cluster, close: () => (closing ??= close()) }
}

async function prepareSocketPath(
  requestedPath: string | undefined,
): Promise<{ path: string; remove(): Promise<void> }> {
  if (requestedPath !== undefined) return { path: requestedPath, remove: async () => {} }
  if (process.platform === 'win32')
    return {
      path: toSocketPath(`swarmdeck-demo-${randomBytes(16).toString('hex')}`, 'win32'),
      remove: async () => {},
    }
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-demo-'))
  await chmod(folder, 0o700)
  return { path: join(folder, 'docker.sock'), remove: () => rm(folder, { recursive: true, force: true }) }
}

function assertInRange(name: string, value: number, low: number, high: number): void {
  if (!Number.isInteger(value) || value < low || value > high)
    throw new RangeError(`${name} must be a whole number from ${low} to ${high}`)
}
