import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import type { AlertChannel } from '#shared/state/alert.ts'
import { telegramEndpoint } from '#testing/alerts/fakeTelegram.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { useChannelOffer } from '#api/channelOffer.ts'
import { AlertsPage } from './AlertsPage.tsx'
import { ChannelOffer } from './ChannelOffer.tsx'

const mail: AlertChannel = {
  id: 'mail',
  name: 'Mail',
  kind: 'email',
  target: 'ana@lab.test',
  settings: {
    kind: 'email',
    server: 'mail.invalid',
    port: 465,
    security: 'tls',
    hasLogin: true,
    from: 'ana@lab.test',
    to: ['ana@lab.test'],
  },
  quiet: null,
  page: '',
  usable: true,
}

const Page = () => (
  <>
    <button onClick={useChannelOffer().make}>Finish setup</button>
    <ChannelOffer />
    <AlertsPage />
  </>
)

const open = (...channels: AlertChannel[]) =>
  renderCluster(<Page />, {
    answers: {
      'alerts.rules': () => ({ rules: [], channels }),
      'alerts.addChannel': () => mail,
      'alerts.findTelegramChats': () => [{ id: '42', name: 'Ana' }],
    },
  })
const press = async (text: string) => userEvent.click(await screen.findByText(text))
async function enter(label: string, text: string): Promise<void> {
  await userEvent.click(await screen.findByLabelText(label))
  await userEvent.paste(text)
}

it('proposes a random ntfy topic, and carries no token over from another kind', async () => {
  const { inputsOf } = open()
  await press('Add…')
  await press('Telegram')
  await enter('Bot token', telegramEndpoint.token)
  await press('ntfy')
  await press('Log in to the server')
  await enter('Access token', 'tk_a')
  await press('Add')
  await waitFor(() =>
    expect(inputsOf('alerts.addChannel')).toMatchObject([
      { name: 'ntfy', topic: expect.stringMatching(/^swarmdeck-\w{16}$/), token: 'tk_a', rules: null },
    ]),
  )
})

it('finds the Telegram chat', async () => {
  const { inputsOf } = open()
  await press('Add…')
  await press('Telegram')
  await enter('Bot token', telegramEndpoint.token)
  await press('Find chats')
  await press('Use “Ana”')
  await press('Add')
  await waitFor(() => expect(inputsOf('alerts.addChannel')).toMatchObject([telegramEndpoint]))
})

it('asks for the password again only if the mail server changes', async () => {
  const { inputsOf } = open(mail)
  await press('Edit…')
  await enter('SMTP server', 'x')
  await press('Save')
  expect(await screen.findByText('Enter the password for this server.')).toBeVisible()
  await userEvent.type(screen.getByLabelText('SMTP server'), '{Backspace}')
  await enter('To', '; bo@lab.test')
  await press('Save')
  await waitFor(() =>
    expect(inputsOf('alerts.changeChannel')).toMatchObject([
      { to: { ...mail.settings, password: '', to: ['ana@lab.test', 'bo@lab.test'] } },
    ]),
  )
})

it.each<[Partial<AlertChannel>, boolean]>([
  [{}, false],
  [{ usable: false }, true],
  [{ kind: 'command' }, true],
  [{ kind: 'webhook', target: 'localhost:8080' }, true],
])('with the channel %o, offers another: %s', async (changes, isOffered) => {
  open({ ...mail, ...changes })
  await screen.findByText('Mail')
  await press('Finish setup')
  expect(screen.queryByText('Add a channel…') !== null).toBe(isOffered)
})
