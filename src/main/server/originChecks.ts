// Checks the Host and Origin headers. This stops a malicious website from reaching Swarmdeck's HTTP server
// through cross-origin requests or DNS rebinding.
import { isIP } from 'node:net'

const loopback = new Set(['127.0.0.1', 'localhost', '::1'])

export const isLoopback = (listen: string): boolean => loopback.has(listen) || listen.startsWith('127.')

/**
 * Allows loopback hostnames and those in `names`. A server that listens on a network address also allows any
 * IP address. The port is ignored, because a tunnel may change it.
 */
export function isHostAllowed(
  header: string | undefined,
  names: ReadonlySet<string>,
  listen: string,
): boolean {
  const name = parseHostName(header)
  if (name === null) return false
  if (loopback.has(name) || names.has(name)) return true
  return !isLoopback(listen) && isIP(name) !== 0
}

/**
 * The Origin header must match the Host header. A request without an Origin, such as one from a script, is
 * allowed.
 */
export function isOriginAllowed(origin: string | undefined, host: string | undefined): boolean {
  if (origin === undefined) return true
  return URL.canParse(origin) && host !== undefined && new URL(origin).host === host.toLowerCase()
}

function parseHostName(header: string | undefined): string | null {
  const match = /^(?:\[([0-9a-f:.]+)\]|([a-z0-9._-]+))(?::\d{1,5})?$/i.exec(header ?? '')
  return (match?.[1] ?? match?.[2])?.toLowerCase() ?? null
}
