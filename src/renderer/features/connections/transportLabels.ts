import type { LinkVia } from '../../../shared/model/connection.ts'

export const transportLabels: Readonly<Record<LinkVia, string>> = {
  socket: 'through the socket',
  tls: 'over TLS',
  'ssh-stream': 'through a forwarded socket',
  'ssh-dial-stdio': 'through docker system dial-stdio',
  'ssh-sudo-dial-stdio': 'through sudo docker system dial-stdio',
  demo: 'in the demo',
}

/** The UI shows these transports next to the address, because they are unusual. */
const fallbackTransports: ReadonlySet<LinkVia> = new Set<LinkVia>(['ssh-dial-stdio', 'ssh-sudo-dial-stdio'])

/** Returns null for a regular transport. */
export const describeFallbackTransport = (via: LinkVia): string | null =>
  fallbackTransports.has(via) ? transportLabels[via] : null
