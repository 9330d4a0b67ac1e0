// Adds "This computer is offline" to connection errors. The OS can wrongly report that the computer is
// offline, so that status is used only to explain a connection that has already failed.
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import { bareHost } from '../../dockerEndpoints/endpoint.ts'

const NETWORK_ERRORS: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.unreachable',
  'ssh.jumpFailed',
  'docker.unreachable',
  'link.lost',
  'timeout',
])

const LOOPBACK = /^(?:(?:.+\.)?localhost|127(?:\.\d+){3}|::1)$/i

function needsNetwork(endpoint: Endpoint): boolean {
  if (endpoint.kind === 'local' || endpoint.kind === 'demo') return false
  const firstHop = endpoint.kind === 'ssh' ? (endpoint.jump[0] ?? endpoint) : endpoint
  return !LOOPBACK.test(bareHost(firstHop.host))
}

/**
 * Rewrites a network error to say that this computer is offline, and sets `details.offline` for `isOffline`.
 * Other errors are returned unchanged. The caller must first check that this computer is offline.
 */
export function attributeToOffline(error: AppError, endpoint: Endpoint): AppError {
  // If the host refused the connection, the network works, so being offline is not the cause.
  const isNetworkError = NETWORK_ERRORS.has(error.code) && error.details?.['reason'] !== 'refused'
  if (!isNetworkError || !needsNetwork(endpoint)) return error
  return new AppError(error.code, `This computer is offline. ${error.message}`, {
    hint: 'Check the network connection.',
    details: { ...error.details, offline: true },
    cause: error,
  })
}
