import { expect, it } from 'vitest'
import { channelChange } from '#shared/state/alert.ts'
import { telegramEndpoint } from '#testing/alerts/fakeTelegram.ts'
import { emailEndpoint } from '#testing/alerts/smtpServer.ts'
import { openInstance } from '#testing/alwaysOnHost/hostFixture.ts'
import { alertStoreOf } from '#testing/alwaysOnHost/storedAlerts.ts'
import { readEndpoint, toPublicFields } from './savedEndpoint.ts'

const email = { ...emailEndpoint, name: 'Mail' }
const ntfy = {
  kind: 'ntfy',
  name: 'Phone',
  server: 'https://ntfy.invalid',
  hasLogin: true,
  topic: 'topic-secret',
  token: 'tk_-secret',
} as const
const telegram = { ...telegramEndpoint, name: 'Bot' }

it.each([
  ['hasLogin', { ...email, security: 'none' }],
  ['server', { ...email, server: 'mail.invalid:587' }],
  ['from', { ...email, from: 'a@lab.test\r\nBcc: b@lab.test' }],
  ['server', { ...ntfy, server: 'https://ntfy.invalid/topic' }],
  ['server', { ...ntfy, server: 'https://ana:password@ntfy.invalid' }],
  ['topic', { ...ntfy, topic: '../v1' }],
  ['token', { ...telegram, token: `${telegram.token}/logOut?` }],
])('refuses an invalid %s (%#)', (field, draft) => {
  expect(channelChange.safeParse(draft).error?.issues).toMatchObject([{ path: [field] }])
})

it('keeps credentials in an edit, unless the server changes or the login is turned off', async () => {
  const {
    client: { alerts },
    requests,
    network,
  } = await openInstance()
  network.respond = async () => Response.json({ event: 'message' })
  const mail = await alerts.addChannel(email)
  for (const change of [{ server: 'other.invalid' }, { port: 25 }])
    await expect(
      alerts.changeChannel({ id: mail.id, to: { ...email, password: '', ...change } }),
    ).rejects.toMatchObject({ field: 'password' })
  const { id } = await alerts.addChannel(ntfy)
  await expect(
    alerts.changeChannel({ id, to: { ...ntfy, token: '', server: 'http://ntfy.invalid' } }),
  ).rejects.toMatchObject({ field: 'token' })
  for (const hasLogin of [true, false]) {
    await alerts.changeChannel({ id, to: { ...ntfy, topic: '', token: '', hasLogin } })
    await alerts.testChannel({ id })
  }
  expect(requests.map(({ url, init }) => [url, new Headers(init?.headers).get('Authorization')])).toEqual([
    ['https://ntfy.invalid/topic-secret', 'Bearer tk_-secret'],
    ['https://ntfy.invalid/topic-secret', null],
  ])
})

it('does not use a password for a server that another process has saved since', () => {
  const channel = { id: 'a', ...toPublicFields({ ...emailEndpoint, server: 'other.invalid' }) }
  expect(readEndpoint(channel, { get: () => JSON.stringify(emailEndpoint) })).toBeNull()
})

it('needs no secret for a relay without a login', () => {
  const channel = { id: 'a', ...toPublicFields({ ...emailEndpoint, hasLogin: false }) }
  expect(readEndpoint(channel, { get: () => null })).toMatchObject({ to: emailEndpoint.to })
})

it('keeps credentials out of responses, settings, errors and logs', async () => {
  const instance = await openInstance()
  const { alerts, actions } = instance.client
  instance.network.respond = async () => Response.json({ error: `${ntfy.topic} ${ntfy.token}` })
  const added = await Promise.all([email, ntfy, telegram].map((draft) => alerts.addChannel(draft)))
  const errors = await Promise.all(added.slice(1).map(({ id }) => alerts.testChannel({ id }).catch(String)))
  expect(errors).toEqual([expect.stringContaining('did not accept'), expect.stringContaining('rejected')])
  const visible = [
    added,
    errors,
    await alerts.rules(),
    alertStoreOf(instance).settings(),
    await actions.audit({ limit: 50 }),
    instance.app.logged,
  ]
  expect(JSON.stringify(visible)).not.toMatch(/-secret|ana-login/)
})
