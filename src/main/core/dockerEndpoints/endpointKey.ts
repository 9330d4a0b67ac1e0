import { assertNever } from '#shared/errors.ts'
import type { Endpoint, SshHop } from '#shared/model/connection.ts'

/** Returns a key for detecting duplicate endpoints. The engine, user and jump hosts must all match. */
export function getEndpointKey(endpoint: Endpoint): string {
  switch (endpoint.kind) {
    case 'local':
      return `local ${endpoint.socket}`
    case 'ssh':
      return `ssh ${[...endpoint.jump, endpoint].map(formatHop).join(' ')} ${endpoint.socket}`
    case 'tls':
      return `tls ${endpoint.host}:${endpoint.port}`
    case 'demo':
      return 'demo'
    default:
      return assertNever(endpoint)
  }
}

const formatHop = ({ user, host, port }: SshHop): string => `${user}@${host}:${port}`
