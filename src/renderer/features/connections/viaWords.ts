import type { LinkVia } from '../../../shared/model/connection.ts'

export const viaWords: Readonly<Record<LinkVia, string>> = {
  socket: 'through the socket',
  tls: 'over TLS',
  'ssh-stream': 'through a forwarded socket',
  'ssh-dial-stdio': 'through docker system dial-stdio',
  'ssh-sudo-dial-stdio': 'through sudo docker system dial-stdio',
  demo: 'in the demo',
}

/** Fallbacks are unusual enough to be shown next to the address. */
const detours: ReadonlySet<LinkVia> = new Set<LinkVia>(['ssh-dial-stdio', 'ssh-sudo-dial-stdio'])

/** Returns null for a regular transport. */
export const detourWords = (via: LinkVia): string | null => (detours.has(via) ? viaWords[via] : null)
