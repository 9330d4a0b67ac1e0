import type { LinkVia } from '../../../shared/model/connection.ts'

export const transportLabels: Readonly<Record<LinkVia, string>> = {
  socket: 'through the socket',
  tls: 'over TLS',
  'ssh-stream': 'through a forwarded socket',
  'ssh-dial-stdio': 'through docker system dial-stdio',
  'ssh-sudo-dial-stdio': 'through sudo docker system dial-stdio',
  demo: 'in the demo',
}

/**
 * Transports that are used if the Docker socket cannot be forwarded over SSH. The cluster header shows the
 * transport only if it is in this set.
 */
const fallbackTransports: ReadonlySet<LinkVia> = new Set<LinkVia>(['ssh-dial-stdio', 'ssh-sudo-dial-stdio'])

/** Returns the label of a `docker system dial-stdio` transport, or null for any other transport. */
export const describeFallbackTransport = (via: LinkVia): string | null =>
  fallbackTransports.has(via) ? transportLabels[via] : null
