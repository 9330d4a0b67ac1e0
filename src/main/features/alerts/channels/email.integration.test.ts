import { mkdtempSync, rmSync } from 'node:fs'
import os, { tmpdir } from 'node:os'
import { join } from 'node:path'
import tls from 'node:tls'
import type { SMTPServerOptions } from 'smtp-server'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { isOnPath } from '../../../../../scripts/lab/debianPackages.ts'
import { sampleMessage } from '#testing/alerts/sampleMessage.ts'
import { createCertificate, startSmtpServer } from '#testing/alerts/smtpServer.ts'
import { needs } from '#testing/platform/needs.ts'
import { sendEmail } from './email.ts'

async function start(options: SMTPServerOptions = {}, { isTrusted = true, name = 'IP:127.0.0.1' } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'smtp-'))
  const { key, cert } = createCertificate(folder, name)
  rmSync(folder, { recursive: true })
  vi.spyOn(tls, 'getCACertificates').mockImplementation((type) =>
    isTrusted && type === 'system' ? [cert] : [],
  )
  const server = await startSmtpServer({ key, cert, ...options })
  onTestFinished(server.close)
  const send = (changes: Partial<typeof server.endpoint> = {}, timeoutMs?: number) =>
    sendEmail({ ...server.endpoint, ...changes }, sampleMessage(), timeoutMs)
  return { ...server, send }
}
const withHint = (text: string) => ({ hint: expect.stringContaining(text) })

describe('email', needs('openssl', isOnPath('openssl')), () => {
  describe.each(['starttls', 'tls'] as const)('with %s', (security) => {
    const secure = security === 'tls'

    it('logs in after the encryption, with a certificate that the system trusts', async () => {
      const { send, logins, messages } = await start({ secure })
      await send({ security })
      expect(logins).toEqual([{ isEncrypted: true }])
      expect(messages).toEqual([expect.stringContaining('Subject: prod: w1 is down\r\n')])
    })

    it.each([{ isTrusted: false }, { name: 'DNS:other.test' }])(
      'refuses the certificate %o',
      async (certificate) => {
        const { send, logins } = await start({ secure }, certificate)
        await expect(send({ security })).rejects.toThrow('could not be verified')
        expect(logins).toEqual([])
      },
    )

    it('explains a port that uses the other mode', async () => {
      const { send } = await start({ secure: !secure })
      await expect(send({ security }, secure ? undefined : 1000)).rejects.toMatchObject(
        withHint('matches the port'),
      )
    })
  })

  it('greets with the domain of the From address if the host name has no domain', async () => {
    vi.spyOn(os, 'hostname').mockReturnValue('laptop')
    let greeting = ''
    const { send } = await start({
      onMailFrom: (_, session, done) => {
        greeting = session.hostNameAppearsAs
        done(null)
      },
    })
    await send()
    expect(greeting).toBe('lab.test')
  })

  it('sends no password to a server without STARTTLS', async () => {
    const { send, logins } = await start({ disabledCommands: ['STARTTLS'] })
    await expect(send()).rejects.toThrow('rejected encryption')
    expect(logins).toEqual([])
  })

  it('explains a missing login and a closed port', async () => {
    const { send, close } = await start()
    await expect(send({ hasLogin: false })).rejects.toMatchObject(
      withHint('turn on encryption and the login'),
    )
    close()
    await expect(send()).rejects.toMatchObject(withHint('block outgoing ports'))
  })

  it('suggests an app password, and masks a password that the server repeats', async () => {
    const { send } = await start({
      onAuth: (_, __, done) => done(new Error(`No: sesame ${btoa('\0ana\0sesame')}`)),
    })
    await expect(send({ user: 'ana', password: 'sesame' })).rejects.toMatchObject({
      message: '127.0.0.1 rejected the login: 535 No: … …',
      ...withHint('app password'),
    })
  })

  it('keeps line breaks and MIME words in a name from changing the headers', async () => {
    const { endpoint, messages } = await start()
    await sendEmail(endpoint, sampleMessage(['a\r\nBcc: bo@lab.test =?utf-8?Q?b?=']))
    expect(messages[0]?.split('\r\n\r\n')[0]).not.toMatch(/^Bcc|\?Q\?b\?=/m)
  })
})
