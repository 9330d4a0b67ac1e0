import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { beforeEach, expect, it } from 'vitest'
import { accessibilityFindings } from '#testing/renderer/renderCluster.tsx'
import { renderSetup, type RenderedSetup } from '#testing/renderer/renderSetup.tsx'
import { checkedSetup, draft } from '#testing/renderer/setupFixtures.ts'

beforeEach(() => localStorage.clear())

const answers = { 'setup.check': () => undefined }
const hosts = (page: RenderedSetup) =>
  page
    .getSetup()
    .choices.machines.map(({ way }) =>
      way.kind === 'own' ? way.endpoint.host : way.kind === 'shared' ? way.host : way.socket,
    )

it('adds the typed servers with the user that ssh would use, then opens the check page', async () => {
  const page = renderSetup(draft(), '', {
    ...answers,
    'connections.configuredUsers': () => ({ nas: 'admin' }),
  })
  const field = await screen.findByRole('textbox', { name: 'Addresses' })
  expect(field).toHaveFocus()
  expect(screen.getByRole('button', { name: 'Check servers' })).toHaveAttribute('aria-disabled', 'true')
  await userEvent.type(field, '10.40.0.11{Enter}ssh -p 2222 root@fra-2{Enter}nas')
  await userEvent.click(screen.getByRole('button', { name: 'Check 3 servers' }))
  await waitFor(() => expect(page.path()).toBe('/setup/s1/check'))
  expect(hosts(page)).toEqual(['10.40.0.11', 'fra-2', 'nas'])
  expect(page.getSetup().choices.machines[2]?.way).toMatchObject({ endpoint: { user: 'admin' } })
})

it('reports invalid lines, adds no servers and keeps the input', async () => {
  const page = renderSetup(draft(), 'machines', answers)
  const field = await screen.findByRole('textbox', { name: 'Addresses' })
  await userEvent.type(field, 'fra-1{Enter}fra 2{Control>}{Enter}{/Control}')
  expect(await screen.findByRole('alert')).toHaveTextContent('Line 2 fra 2: Enter one server per line')
  expect(hosts(page)).toEqual([])
  expect(localStorage.getItem('swarmdeck.setup.s1.typed')).toBe('fra-1\nfra 2')
})

it('adds an inventory with its jump host, and neither uses nor stores its password', async () => {
  const page = renderSetup(draft(), 'machines', { ...answers, 'connections.configuredUsers': () => ({}) })
  await userEvent.click(await screen.findByRole('textbox', { name: 'Addresses' }))
  await userEvent.paste(
    `m1 ansible_password=hunter2 ansible_ssh_common_args='-o ProxyCommand="ssh -i /gate -W %h:%p gate"'`,
  )
  expect(screen.getByText(/ansible_password is ignored/)).toBeVisible()
  expect(localStorage.getItem('swarmdeck.setup.s1.typed')).toBeNull()
  await userEvent.click(screen.getByRole('button', { name: 'Check 1 server' }))
  await waitFor(() =>
    expect(page.getSetup().choices.machines[0]?.way).toMatchObject({
      endpoint: { jump: [{ host: 'gate', auth: { path: '/gate' } }] },
    }),
  )
})

it('adds and removes a discovered host with its checkbox', async () => {
  const endpoint = {
    kind: 'ssh',
    host: 'ams-1',
    port: 22,
    user: 'ops',
    auth: { kind: 'auto' },
    jump: [],
    socket: '/s',
  }
  const page = renderSetup(draft(), 'machines', {
    ...answers,
    'connections.found': () => [
      { source: 'sshConfig', name: 'ams-1', address: 'ssh ops@ams-1', endpoint, savedAs: null },
    ],
  })
  const box = await screen.findByRole('checkbox', { name: 'ams-1' })
  await userEvent.click(box)
  await waitFor(() => expect(hosts(page)).toEqual(['ams-1']))
  expect(screen.getByRole('button', { name: 'Check 1 server' })).toBeEnabled()
  await userEvent.click(box)
  await waitFor(() => expect(hosts(page)).toEqual([]))
})

it('sets a custom login for one server and removes another', async () => {
  const page = renderSetup(checkedSetup(2), 'machines', answers)
  await userEvent.click(await screen.findByRole('button', { name: 'Login for fra-1' }))
  const dialog = within(await screen.findByRole('dialog', { name: 'Login for fra-1' }))
  await userEvent.clear(dialog.getByLabelText('Login'))
  await userEvent.type(dialog.getByLabelText('Login'), 'root')
  await userEvent.click(dialog.getByRole('button', { name: 'Save login' }))
  await waitFor(() =>
    expect(page.getSetup().choices.machines[0]?.way).toMatchObject({ endpoint: { user: 'root' } }),
  )
  await userEvent.click(screen.getByRole('button', { name: 'Remove fra-2' }))
  await waitFor(() => expect(hosts(page)).toEqual(['10.40.0.11']))
  expect(await accessibilityFindings()).toEqual([])
})

it('sends the typed password with the user of the addresses, and to no other login', async () => {
  const page = renderSetup(draft(), 'machines', { ...answers, 'connections.configuredUsers': () => ({}) })
  await userEvent.type(
    await screen.findByRole('textbox', { name: 'Addresses' }),
    'ops@a{Enter}ssh -J gate ops@b',
  )
  await userEvent.click(screen.getByRole('button', { name: /^Login deploy/ }))
  await userEvent.click(screen.getByRole('combobox', { name: 'Log in with' }))
  await userEvent.click(await screen.findByRole('option', { name: 'Password' }))
  await userEvent.type(screen.getByLabelText('Password'), 'pass word')
  await userEvent.click(screen.getByRole('button', { name: 'Check 2 servers' }))
  await waitFor(() => expect(page.path()).toBe('/setup/s1/check'))
  const auth = { kind: 'password', password: 'pass word' }
  expect(page.inputsOf('setup.change').at(-1)).toMatchObject({
    choices: {
      shared: { user: 'ops', auth },
      machines: [
        { way: { kind: 'shared' } },
        { way: { endpoint: { auth, jump: [{ auth: { password: null } }] } } },
      ],
    },
  })
})
