import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import tls from 'node:tls'
import { hashSync } from 'bcryptjs'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { isOnPath } from '../../../../../scripts/lab/debianPackages.ts'
import { startMailpit, startNtfy } from '#testing/alerts/realServers.ts'
import { sampleMessage } from '#testing/alerts/sampleMessage.ts'
import { createCertificate, emailEndpoint } from '#testing/alerts/smtpServer.ts'
import { isLinux, needs } from '#testing/platform/needs.ts'
import { splitTitle } from '../alertMessage.ts'
import { deliverMessage, getMaxTextLength } from '../deliverMessage.ts'

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'channels-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

async function openNtfy(...flags: string[]) {
  const { url, stop } = await startNtfy(...flags)
  onTestFinished(stop)
  return { kind: 'ntfy', server: url, hasLogin: false, topic: 'ops', token: '' } as const
}

const readJson = async (url: string): Promise<unknown> => (await fetch(url)).json()

describe('real servers', needs('micromamba on Linux', isLinux && isOnPath('micromamba')), () => {
  it.each(['starttls', 'tls'] as const)('Mailpit receives names as text over %s', async (security) => {
    const folder = createFolder()
    const { cert, certPath, keyPath } = createCertificate(folder)
    vi.spyOn(tls, 'getCACertificates').mockReturnValue([cert])
    writeFileSync(join(folder, 'users'), `${emailEndpoint.user}:${emailEndpoint.password}`)
    const { url, port, stop } = await startMailpit(
      `--database=${folder}/mail.db`,
      `--smtp-auth-file=${folder}/users`,
      `--smtp-tls-cert=${certPath}`,
      `--smtp-tls-key=${keyPath}`,
      `--smtp-require-${security}`,
    )
    onTestFinished(stop)
    const message = sampleMessage(['<b>größe</b> 数据库 🔥\n.\nBcc: bo@lab.test', 'w2 is down'])
    await deliverMessage({ ...emailEndpoint, port, security }, message)
    expect(await readJson(`${url}/api/v1/message/latest`)).toMatchObject({
      From: { Name: 'Swarmdeck' },
      To: [{ Address: 'ana@lab.test' }],
      Bcc: [],
      Subject: 'prod: <b>größe</b> 数据库 🔥 . Bcc: bo@lab.test, and 1 more',
      Text: expect.stringContaining(splitTitle(message).body.replaceAll('\n', '\r\n')),
      HTML: '',
    })
  })

  it('ntfy receives the longest message as text, and not as an attachment', async () => {
    const endpoint = await openNtfy()
    const message = sampleMessage(
      Array.from({ length: 9 }, () => `{{.a}} =?UTF-8?Q?x?= \\n 🔥${'数'.repeat(5000)}`),
      getMaxTextLength('ntfy', false),
      'https://lab.test/数',
    )
    await deliverMessage(endpoint, message)
    expect(await readJson(`${endpoint.server}/ops/json?poll=1`)).toMatchObject({
      title: splitTitle(message).title,
      message: splitTitle(message).body,
      priority: 4,
      click: 'https://lab.test/%E6%95%B0/#/c/a/alerts',
    })
  })

  it('ntfy with access control accepts only a token for the topic', async () => {
    const token = `tk_${'a'.repeat(29)}`
    const endpoint = await openNtfy(
      `--auth-file=${createFolder()}/users.db`,
      '--auth-default-access=deny-all',
      `--auth-users=ana:${hashSync('unused', 10)}:user`,
      '--auth-access=ana:ops:write-only',
      `--auth-tokens=ana:${token}`,
    )
    const send = (changes: object) => deliverMessage({ ...endpoint, ...changes }, sampleMessage())
    expect(await send({ token })).toContain('Sent')
    for (const changes of [{}, { token: `tk_${'b'.repeat(29)}` }, { token, topic: 'other' }])
      await expect(send(changes)).rejects.toMatchObject({ hint: expect.stringContaining('access token') })
  })

  it('ntfy’s rate limit is a temporary rejection', async () => {
    const endpoint = await openNtfy('--visitor-request-limit-burst=1', '--visitor-request-limit-replenish=1h')
    await deliverMessage(endpoint, sampleMessage())
    await expect(deliverMessage(endpoint, sampleMessage())).rejects.toMatchObject({
      details: { rejection: 'temporary' },
    })
  })
})
