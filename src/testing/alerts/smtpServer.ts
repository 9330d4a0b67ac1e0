// A real SMTP server on loopback, with a self-signed certificate.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { SMTPServer, type SMTPServerOptions } from 'smtp-server'
import { z } from 'zod'
import type { EndpointOf } from '#shared/state/channelEndpoint.ts'

export const emailEndpoint: EndpointOf<'email'> = {
  kind: 'email',
  server: '127.0.0.1',
  port: 9,
  security: 'starttls',
  hasLogin: true,
  user: 'ana-login',
  password: 'pässword-secret',
  from: 'swarm@lab.test',
  to: ['ana@lab.test'],
}

export function createCertificate(folder: string, name = 'IP:127.0.0.1') {
  const [keyPath, certPath] = [join(folder, 'smtp.key'), join(folder, 'smtp.crt')]
  // By default, LibreSSL on macOS writes explicit curve parameters, which Node.js rejects.
  const request = `req -x509 -nodes -days 2 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve -subj /CN=mail -addext subjectAltName=${name}`
  execFileSync('openssl', [...request.split(' '), '-keyout', keyPath, '-out', certPath], { stdio: 'ignore' })
  return { keyPath, certPath, key: readFileSync(keyPath, 'utf8'), cert: readFileSync(certPath, 'utf8') }
}

/** Rejects a recipient such as `550@lab.test` with that code. */
export async function startSmtpServer(options: SMTPServerOptions) {
  const logins: { isEncrypted: boolean }[] = []
  const recipients: string[] = []
  const messages: string[] = []
  const server = new SMTPServer({
    disableReverseLookup: true,
    // The client must be the side that refuses.
    allowInsecureAuth: true,
    closeTimeout: 10,
    onAuth: ({ username, password }, { secure }, done) => {
      logins.push({ isEncrypted: secure })
      if (username === emailEndpoint.user && password === emailEndpoint.password)
        done(null, { user: username })
      else done(new Error('Username and password not accepted'))
    },
    onRcptTo: ({ address }, _, done) => {
      recipients.push(address)
      const responseCode = Number.parseInt(address)
      done(responseCode ? Object.assign(new Error('Mailbox unavailable'), { responseCode }) : null)
    },
    onData: (stream, _, done) =>
      void text(stream)
        .then((message) => messages.push(message))
        .finally(() => done(null)),
    ...options,
  })
  // Clients that refuse the certificate reset the connection.
  server.on('error', () => {})
  const listener = server.listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const { port } = z.object({ port: z.number() }).parse(listener.address())
  return { endpoint: { ...emailEndpoint, port }, logins, recipients, messages, close: () => server.close() }
}
