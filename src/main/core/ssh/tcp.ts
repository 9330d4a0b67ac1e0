// Opens the TCP connection to an SSH server and converts socket errors to readable messages.
import { lookup } from 'node:dns/promises'
import net from 'node:net'
import { AppError } from '#shared/errors.ts'
import { localNetworkHint } from '../platform/localNetworkPermission.ts'
import { hostAndPort } from '../dockerEndpoints/endpoint.ts'
import type { Attempt } from '../dockerEndpoints/transportDeps.ts'

/**
 * Disables Nagle's algorithm, which would add 40 ms or more to each request.
 * @throws AppError ssh.unreachable (`details.reason`: refused, name, route or timeout), or the signal's reason
 */
export function openTcp(
  host: string,
  port: number,
  attempt: Pick<Attempt, 'signal' | 'tcpTimeoutMs'>,
  platform: NodeJS.Platform,
): Promise<net.Socket> {
  return new Promise((resolve, reject) => {
    const socket = net.connect({ host, port, noDelay: true, keepAlive: true })
    const address = hostAndPort(host, port)
    const fail = (error: unknown): void => {
      clearTimeout(timer)
      attempt.signal.removeEventListener('abort', onAbort)
      socket.removeAllListeners()
      socket.on('error', () => {})
      socket.destroy()
      reject(error instanceof Error ? error : new Error(String(error)))
    }
    const onAbort = (): void => fail(attempt.signal.reason)
    const timer = setTimeout(() => {
      const seconds = Math.round(attempt.tcpTimeoutMs / 1000)
      fail(unreachable(`${address} is not responding (waited ${seconds} s).`, 'timeout'))
    }, attempt.tcpTimeoutMs)
    attempt.signal.addEventListener('abort', onAbort, { once: true })
    if (attempt.signal.aborted) return onAbort()
    socket.once('error', (error) => fail(toTcpError(error, host, address, platform)))
    socket.once('connect', () => {
      clearTimeout(timer)
      attempt.signal.removeEventListener('abort', onAbort)
      socket.removeAllListeners('error')
      socket.on('error', () => {}) // Prevents uncaught errors until the caller adds its listener.
      resolve(socket)
    })
  })
}

/** Returns the same IP address for all names of a server, or `host` if it cannot be resolved. */
export async function resolveAddress(host: string): Promise<string> {
  const found = await lookup(host, { all: true }).catch(() => [])
  found.sort((a, b) => a.family - b.family || a.address.localeCompare(b.address))
  return found[0]?.address ?? host
}

function toTcpError(error: Error, host: string, address: string, platform: NodeJS.Platform): AppError {
  const code = 'code' in error ? error.code : undefined
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN')
    return unreachable(`The hostname ${host} cannot be resolved.`, 'name', error)
  if (code === 'ECONNREFUSED')
    return unreachable(
      `${address} refused the connection: nothing is listening on that port, or a firewall rejected it.`,
      'refused',
      error,
    )
  if (code === 'EHOSTUNREACH' || code === 'ENETUNREACH' || code === 'EHOSTDOWN')
    return unreachable(`There is no route to ${address}.`, 'route', error, localNetworkHint(error, platform))
  if (code === 'ETIMEDOUT') return unreachable(`${address} is not responding.`, 'timeout', error)
  return unreachable(`${address} cannot be reached: ${error.message}.`, 'other', error)
}

const unreachable = (message: string, reason: string, cause?: unknown, hint?: string): AppError =>
  new AppError('ssh.unreachable', message, { cause, hint, details: { reason } })
