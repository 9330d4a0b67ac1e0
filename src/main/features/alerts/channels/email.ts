import os from 'node:os'
import tls from 'node:tls'
import { domainToASCII } from 'node:url'
import type { NodemailerError } from 'nodemailer'
import type { AppError } from '#shared/errors.ts'
import type { EndpointOf } from '#shared/state/channelEndpoint.ts'
import { splitTitle, type Message } from '../alertMessage.ts'
import { deliveryError, quoteResponse } from './deliveryError.ts'

type EmailEndpoint = EndpointOf<'email'>

const TIMEOUT_MS = 20_000

export async function sendEmail(
  endpoint: EmailEndpoint,
  message: Message,
  timeoutMs = TIMEOUT_MS,
): Promise<string> {
  const { server, port, security, hasLogin, user, password, from, to } = endpoint
  const { title, body } = splitTitle(message)
  const { createTransport } = await import('nodemailer')
  const transport = createTransport({
    // Without a qualified host name, nodemailer greets with [127.0.0.1], which Google's relay often refuses.
    ...(!os.hostname().includes('.') && { name: domainToASCII(from.slice(from.lastIndexOf('@') + 1)) }),
    host: server,
    port,
    secure: security === 'tls',
    requireTLS: security === 'starttls',
    ignoreTLS: security === 'none',
    tls: {
      rejectUnauthorized: true,
      // Node.js ignores the system's certificates, which may include a company's own authority.
      ca: [...new Set([...tls.getCACertificates('default'), ...tls.getCACertificates('system')])],
    },
    ...(hasLogin && { auth: { user, pass: password } }),
    connectionTimeout: timeoutMs,
    socketTimeout: 2 * timeoutMs,
  })
  const { rejected, rejectedErrors } = await transport
    .sendMail({
      from: { name: 'Swarmdeck', address: from },
      to: to.map((address) => ({ name: '', address })),
      // Mail programs would decode `=?…?=`.
      subject: title.replaceAll('=?', '=\u200b?'),
      text: body,
      // Prevents out-of-office replies.
      headers: { 'Auto-Submitted': 'auto-generated' },
    })
    .catch((error: NodemailerError) => {
      throw explainFailure(error, endpoint)
    })
  if (rejected.length === 0) return 'Sent. Check your inbox and spam folder.'
  throw deliveryError(
    `${server} rejected ${rejected.join(', ')}: ${quote(rejectedErrors?.[0]?.response ?? '', endpoint)}`,
    'The message was sent to the other recipients. Check the rejected addresses, then send a test.',
    'partial',
  )
}

/** A server may repeat the AUTH command, which contains the password in base64. */
const quote = (response: string, { user, password }: EmailEndpoint): string =>
  quoteResponse(response, [
    ...[`\0${user}\0${password}`, password].map((each) => Buffer.from(each).toString('base64')),
    password,
  ])

function explainFailure(error: NodemailerError, endpoint: EmailEndpoint): AppError {
  const { code, command, response, responseCode } = error
  const reason = quote(response ?? error.message, endpoint)
  if (responseCode === undefined) return explainConnectionFailure(error, reason, endpoint)
  const reject = (subject: string, hint: string) =>
    deliveryError(`${endpoint.server} rejected ${subject}: ${reason}`, hint, 'permanent')
  if (responseCode < 500)
    return deliveryError(
      `${endpoint.server} cannot accept the message now: ${reason}`,
      'The server reports a temporary problem. Swarmdeck sends waiting alerts later.',
      'temporary',
    )
  if (command === 'STARTTLS')
    return reject(
      'encryption with STARTTLS',
      'Neither the password nor the message was sent. Try TLS on port 465.',
    )
  if (code === 'EAUTH')
    return reject(
      'the login',
      'Check the user name and password. Gmail, iCloud and many others require an app password, which you create in the account’s security settings. Outlook.com and most Microsoft 365 accounts require OAuth, which Swarmdeck does not support.',
    )
  if (responseCode === 530)
    return reject('the message', 'Edit the channel, and turn on encryption and the login.')
  if (command === 'RCPT TO')
    return reject(
      'all recipients',
      'Check the addresses. Most servers also require a login, and a From address that belongs to it.',
    )
  return reject('the message', 'Check that this account may send mail with the From address.')
}

function explainConnectionFailure(
  { code, message, timeoutType }: NodemailerError,
  reason: string,
  { server, port, security }: EmailEndpoint,
): AppError {
  const address = `${server}:${port}`
  if (code === 'EDNS')
    return deliveryError(
      `The server ${server} was not found: ${reason}`,
      'Check the server’s name and the network connection.',
    )
  if (/certificate/i.test(message))
    return deliveryError(
      `The certificate of ${address} could not be verified: ${reason.replace(/; if the root CA.*/, '')}`,
      'Use the server name that is in the certificate. If a private authority issued it, add that authority to the system’s certificates, and restart Swarmdeck.',
    )
  const portHint = 'Check that the encryption matches the port: usually STARTTLS on 587, and TLS on 465.'
  // OpenSSL uses spaces, and Electron's BoringSSL uses underscores.
  if (/wrong.version.number|packet.length.too.long/i.test(message))
    return deliveryError(`${address} did not respond with TLS.`, portHint)
  if (timeoutType === 'GREETING_TIMEOUT' && security !== 'tls')
    return deliveryError(`${address} accepted the connection, but did not respond.`, portHint)
  return deliveryError(
    `The message could not be delivered to ${address}: ${reason}`,
    'Check the server, port and encryption. Many hosting providers block outgoing ports 25, 465 or 587. If yours does, use another port that your mail provider offers, such as 2525.',
  )
}
