// Checks whether a host can connect back to Swarmdeck. SSH reports a busy port and disabled forwarding alike.
import { AppError } from '#shared/errors.ts'
import { raceAbort } from '../ssh/raceAbort.ts'
import type { Host } from './host.ts'

export async function isPortInUse(host: Host, port: number, signal: AbortSignal): Promise<boolean> {
  try {
    const socket = await host.connect?.('127.0.0.1', port, signal)
    socket?.destroy()
    return socket !== undefined
  } catch {
    return false
  }
}

export async function refusesForwarding(host: Host, port: number, signal: AbortSignal): Promise<boolean> {
  if (host.overSsh !== true || host.listen === undefined) return false
  const listening = host.listen(port, (socket) => socket.destroy(), signal).then((stop) => stop())
  const error: unknown = await raceAbort(listening, signal).catch((thrown: unknown) => thrown)
  const isRefused = error instanceof AppError && error.code === 'ssh.forwardRefused'
  return isRefused && !(await isPortInUse(host, port, signal))
}
