// The first page: what is typed counts without being added, and what cannot be read is told by its line.
import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { beforeEach, expect, it } from 'vitest'
import { accessibilityFindings } from '../../../../testing/renderer/testCluster.tsx'
import { drawSetup, type DrawnSetup } from '../../../../testing/renderer/drawSetup.tsx'
import { checked, draft } from '../../../../testing/renderer/setupFixtures.ts'

beforeEach(() => localStorage.clear())

const answers = { 'setup.check': () => undefined }
const hosts = (page: DrawnSetup) =>
  page
    .kept()
    .choices.machines.map(({ way }) =>
      way.kind === 'own' ? way.endpoint.host : way.kind === 'shared' ? way.host : way.socket,
    )

it('takes in what is typed, each with the login that ssh would use, and checks it', async () => {
  const page = drawSetup(draft(), '', {
    ...answers,
    'connections.configuredUsers': () => ({ nas: 'admin' }),
  })
  const field = await screen.findByRole('textbox', { name: 'Addresses' })
  expect(field).toHaveFocus()
  expect(screen.getByRole('button', { name: 'Check machines' })).toHaveAttribute('aria-disabled', 'true')
  await userEvent.type(field, '10.40.0.11{Enter}ssh -p 2222 root@fra-2{Enter}nas')
  await userEvent.click(screen.getByRole('button', { name: 'Check 3 machines' }))
  await waitFor(() => expect(page.path()).toBe('/setup/s1/check'))
  expect(hosts(page)).toEqual(['10.40.0.11', 'fra-2', 'nas'])
  expect(page.kept().choices.machines[2]?.way).toMatchObject({ endpoint: { user: 'admin' } })
})

it('names each line that it cannot read, takes none of them, and keeps what was typed', async () => {
  const page = drawSetup(draft(), 'machines', answers)
  const field = await screen.findByRole('textbox', { name: 'Addresses' })
  await userEvent.type(field, 'fra-1{Enter}fra 2{Control>}{Enter}{/Control}')
  expect(await screen.findByRole('alert')).toHaveTextContent('Line 2 fra 2: Write one machine a line')
  expect(hosts(page)).toEqual([])
  expect(localStorage.getItem('swarmdeck.setup.s1.typed')).toBe('fra-1\nfra 2')
})

it('takes in what this computer knows with a tick, and out again', async () => {
  const endpoint = {
    kind: 'ssh',
    host: 'ams-1',
    port: 22,
    user: 'ops',
    auth: { kind: 'auto' },
    jump: [],
    socket: '/s',
  }
  const page = drawSetup(draft(), 'machines', {
    ...answers,
    'connections.found': () => [
      { source: 'sshConfig', name: 'ams-1', address: 'ssh ops@ams-1', endpoint, savedAs: null },
    ],
  })
  const box = await screen.findByRole('checkbox', { name: 'ams-1' })
  await userEvent.click(box)
  await waitFor(() => expect(hosts(page)).toEqual(['ams-1']))
  expect(screen.getByRole('button', { name: 'Check 1 machine' })).toBeEnabled()
  await userEvent.click(box)
  await waitFor(() => expect(hosts(page)).toEqual([]))
})

it('gives one machine a login of its own, and takes one out', async () => {
  const page = drawSetup(checked(2), 'machines', answers)
  await userEvent.click(await screen.findByRole('button', { name: 'Login of fra-1' }))
  const dialog = within(await screen.findByRole('dialog', { name: 'Login of fra-1' }))
  await userEvent.clear(dialog.getByLabelText('Login'))
  await userEvent.type(dialog.getByLabelText('Login'), 'root')
  await userEvent.click(dialog.getByRole('button', { name: 'Save login' }))
  await waitFor(() =>
    expect(page.kept().choices.machines[0]?.way).toMatchObject({ endpoint: { user: 'root' } }),
  )
  await userEvent.click(screen.getByRole('button', { name: 'Take out fra-2' }))
  await waitFor(() => expect(hosts(page)).toEqual(['10.40.0.11']))
  expect(await accessibilityFindings()).toEqual([])
})

it('the login of all is folded until it is needed; a password goes its own way', async () => {
  const page = drawSetup(draft(), 'machines', { ...answers, 'setup.provideSecret': () => undefined })
  await userEvent.click(await screen.findByRole('button', { name: /^Login deploy/ }))
  await userEvent.click(screen.getByRole('combobox', { name: 'Log in with' }))
  await userEvent.click(await screen.findByRole('option', { name: 'Password' }))
  await userEvent.type(screen.getByLabelText('Password'), 'pass word{Enter}')
  await waitFor(() =>
    expect(page.inputsOf('setup.provideSecret')).toEqual([
      { id: 's1', machineId: null, hop: 0, secret: 'pass word' },
    ]),
  )
  expect(JSON.stringify(page.inputsOf('setup.change'))).not.toContain('pass word')
})
