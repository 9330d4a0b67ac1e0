// Formats and parses endpoint addresses.
import { assertNever } from '#shared/errors.ts'
import type { Endpoint, SshHop } from '#shared/model/connection.ts'
import { findDesktopTool } from '#shared/swarm/capabilities.ts'

export const DEFAULT_DOCKER_SOCKET = '/var/run/docker.sock'

/**
 * Formats an endpoint for display, for example `ssh deploy@10.20.0.11 through bastion.ams`. A custom socket
 * path follows the host, as in Docker's URLs.
 */
export function addressOf(endpoint: Endpoint): string {
  switch (endpoint.kind) {
    case 'local':
      return findDesktopTool(endpoint) ?? `local ${endpoint.socket}`
    case 'tls':
      return `tls ${hostAndPort(endpoint.host, endpoint.port)}`
    case 'demo':
      return 'demo swarm on this computer'
    case 'ssh': {
      const through = endpoint.jump.map((hop) => hostAndPort(hop.host, hop.port, 22)).join(', ')
      const socket = endpoint.socket === DEFAULT_DOCKER_SOCKET ? '' : endpoint.socket
      return `ssh ${hopName(endpoint)}${socket}${through && ` through ${through}`}`
    }
    default:
      return assertNever(endpoint)
  }
}

/** The path of the Docker socket on its host, or null for TLS and demo endpoints. */
export const socketOf = (endpoint: Endpoint): string | null =>
  endpoint.kind === 'local' || endpoint.kind === 'ssh' ? endpoint.socket : null

/** Formats `host:port` with IPv6 addresses in brackets. Omits the default port. */
export function hostAndPort(host: string, port: number, defaultPort?: number): string {
  const bare = bareHost(host)
  if (port === defaultPort) return bare
  return `${bare.includes(':') ? `[${bare}]` : bare}:${port}`
}

/** The host without the brackets of an IPv6 literal. */
export const bareHost = (host: string): string => host.replace(/^\[(.*)\]$/, '$1')

/** Parses `[ssh://][user@]host[:port][/path]`, the destination format of ssh and docker. */
export function parseSshTarget(text: string): {
  readonly host: string
  readonly port: number | null
  readonly user: string | null
  readonly path: string | null
} {
  const [, user, host = text, port, path] =
    /^(?:ssh:\/\/)?(?:([^@/\s]+)@)?(\[[^\]]+\]|[^:/\s]+)(?::(\d+))?(\/.*)?$/.exec(text) ?? []
  return {
    host: bareHost(host),
    port: port === undefined ? null : Number(port),
    user: user ?? null,
    path: path === undefined || path === '/' ? null : path,
  }
}

/** `user@host:port` of one hop, for messages. */
export const hopName = (hop: Pick<SshHop, 'host' | 'port' | 'user'>): string =>
  `${hop.user}@${hostAndPort(hop.host, hop.port, 22)}`
