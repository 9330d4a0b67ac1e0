// Connects to Docker on this computer through a Unix socket or a Windows named pipe.
import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import net from 'node:net'
import { AppError } from '#shared/errors.ts'
import type { LinkVia } from '#shared/model/connection.ts'
import { findProgram } from '../../platform/processes.ts'
import { createEngineLink, type EngineLink } from './engineTransport.ts'
import type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import { createSocketTracker } from './socketTracker.ts'

/**
 * Throws AppError `docker.notFound`, `docker.notRunning`, `docker.permission`,
 * `docker.notAnEngine`, `docker.tooOld` or `docker.tooNew`.
 * @param path The socket or named pipe, such as /var/run/docker.sock or //./pipe/docker_engine.
 */
export async function openLocalConnection(
  path: string,
  deps: Pick<TransportDeps, 'env' | 'platform'>,
  signal: AbortSignal,
  via: LinkVia = 'socket',
): Promise<EngineLink> {
  const sockets = createSocketTracker()
  try {
    return await createEngineLink(
      {
        via,
        dial: () => sockets.add(net.connect({ path })),
        bytesRead: sockets.bytesRead,
        // Unlike SSH channels, local sockets do not share a connection that could be lost. The heartbeat
        // detects failures instead.
        onLost: () => {},
        close: sockets.destroyAll,
      },
      signal,
    )
  } catch (error) {
    sockets.destroyAll()
    if (error instanceof AppError || signal.aborted) throw error
    throw await toSocketError(error, path, deps)
  }
}

async function toSocketError(
  cause: unknown,
  path: string,
  deps: Pick<TransportDeps, 'env' | 'platform'>,
): Promise<AppError> {
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined
  if (code === 'EACCES' || code === 'EPERM')
    return new AppError(
      'docker.permission',
      `Your account does not have permission to use the socket ${path}.`,
      { cause },
    )
  if (code === 'ENOENT')
    return isDockerInstalled(deps)
      ? new AppError('docker.notRunning', `Docker is not running: there is no socket at ${path}.`, {
          cause,
        })
      : new AppError(
          'docker.notFound',
          `Docker was not found on this computer: there is no socket at ${path}.`,
          {
            cause,
          },
        )
  if (code === 'ECONNREFUSED' || code === 'ENOTSOCK') {
    const isSocket = await stat(path).then(
      (stats) => stats.isSocket(),
      () => false,
    )
    return isSocket
      ? new AppError('docker.notRunning', `Docker is not running: nothing is listening on ${path}.`, {
          cause,
        })
      : new AppError('docker.notAnEngine', `${path} is not a socket.`, { cause })
  }
  return new AppError(
    'docker.notAnEngine',
    `The process listening on ${path} did not return a Docker API response.`,
    {
      cause,
    },
  )
}

const isDockerInstalled = (deps: Pick<TransportDeps, 'env' | 'platform'>): boolean =>
  ['dockerd', 'docker'].some((name) => findProgram(name, deps) !== null || existsSync(`/usr/sbin/${name}`))
