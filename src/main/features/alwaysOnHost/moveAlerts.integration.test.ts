import { expect, it } from 'vitest'
import { telegramEndpoint } from '#testing/alerts/fakeTelegram.ts'
import { emailEndpoint } from '#testing/alerts/smtpServer.ts'
import { fakeHost, openInstance } from '#testing/alwaysOnHost/hostFixture.ts'
import { readEndpoint } from '../alerts/index.ts'
import { digestEndpoint, moveAlerts, planAlerts } from './moveAlerts.ts'

it('copies each kind of channel once, with its credentials and rules', async () => {
  const [laptop, host] = await Promise.all([openInstance(), openInstance()])
  const endpoints = [
    { ...emailEndpoint, server: 'mail.invalid' },
    { kind: 'ntfy', server: 'https://ntfy.invalid', hasLogin: true, topic: 'ops', token: 'tk_a' } as const,
    telegramEndpoint,
  ]
  for (const endpoint of endpoints) await laptop.client.alerts.addChannel({ ...endpoint, name: 'Ops' })
  const remote = fakeHost(host.client)
  const move = async () => moveAlerts(await planAlerts([], remote, laptop.app.transferSource()), remote)
  await move()
  await move()
  const { rules, channels } = await host.client.alerts.rules()
  expect(channels.map((each) => readEndpoint(each, host.app.transferSource().store.secrets))).toEqual(
    endpoints,
  )
  expect(rules.find(({ id }) => id === 'automation')?.channels).toHaveLength(3)
})

it('reveals no hash of an email password', () => {
  expect(digestEndpoint({ ...emailEndpoint, password: 'other' })).toBe(digestEndpoint(emailEndpoint))
})
