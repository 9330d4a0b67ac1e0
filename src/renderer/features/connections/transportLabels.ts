import type { LinkVia } from '#shared/model/connection.ts'

export const transportLabels: Readonly<Record<LinkVia, string>> = {
  socket: 'through the socket',
  tls: 'over TLS',
  'ssh-stream': 'through a forwarded socket',
  'ssh-dial-stdio': 'through docker system dial-stdio',
  'ssh-sudo-dial-stdio': 'through sudo docker system dial-stdio',
  demo: 'in the demo',
}
