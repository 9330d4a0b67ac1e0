import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { accessibilityFindings } from '#testing/renderer/renderCluster.tsx'
import { renderSetup, type RenderedSetup } from '#testing/renderer/renderSetup.tsx'
import {
  withPasswordRequired,
  checkedSetup,
  withChoices,
  draft,
  finding,
  setupNeedingRepairs,
  withUnknownHostKey,
  operation,
  withFailedCheck,
  repair,
} from '#testing/renderer/setupFixtures.ts'

const heading = (name: string | RegExp) => screen.findByRole('heading', { level: 1, name })
const block = (name: string) => within(screen.getByRole('listitem', { name }))
const accepting = {
  'setup.check': () => undefined,
  'setup.provideSecret': () => undefined,
  'connections.trustHostKey': () => undefined,
}
const checksOf = (page: RenderedSetup) => page.inputsOf('setup.check')

describe('checking the servers', () => {
  it('starts automatically, once, for unchecked servers', async () => {
    const unread = withChoices(draft(), { machines: checkedSetup(3).choices.machines })
    const page = renderSetup({ ...unread, checks: checkedSetup(1).checks }, 'check', accepting)
    await waitFor(() => expect(checksOf(page)).toEqual([{ id: 's1', machineIds: ['m2', 'm3'] }]))
    page.updateSetup({ recommendation: { managers: ['m1'], text: '' } })
    await heading('1 of 3 servers checked.')
    expect(checksOf(page)).toHaveLength(1)
  })

  it.each([
    [['m1', 'm2'], '2 fixes on fra-1 and fra-2, in parallel'],
    [['m1', 'existing-1', 'existing-2'], '3 fixes on 3 servers, in parallel'],
    [['existing-1'], '1 fix on 1 server'],
  ])('summarizes the fixes on %s', async (machineIds, summary) => {
    const setup = setupNeedingRepairs()
    const repairs = machineIds.map((machineId) => ({ ...setup.repairs[0]!, id: machineId, machineId }))
    renderSetup({ ...setup, repairs }, 'check')
    expect(await screen.findByText(summary)).toBeVisible()
  })

  it('shows a name conflict next to the button and on the field', async () => {
    const notReady = new AppError('setup.notReady', 'Another connection is named fra.', {
      field: 'choices.name',
    })
    renderSetup({ ...setupNeedingRepairs(), notReady: notReady.toData() }, 'check')
    const button = await screen.findByRole('button', { name: 'Set up 3 servers' })
    expect(button).toHaveAttribute('aria-disabled', 'true')
    expect(screen.getByRole('contentinfo')).toHaveTextContent('Another connection is named fra.')
    expect(screen.getByRole('textbox', { name: 'Name' })).toBeInvalid()
  })
})

describe('unknown host keys', () => {
  it('trusts the key and rechecks the server once the user confirms it', async () => {
    const page = renderSetup(withUnknownHostKey(setupNeedingRepairs(), 'm3'), 'check', accepting)
    await heading('2 of 3 servers checked. Verify the host key of 10.40.0.13 to continue.')
    await userEvent.click(screen.getByRole('button', { name: 'Trust this key' }))
    await waitFor(() => expect(checksOf(page)).toEqual([{ id: 's1', machineIds: ['m3'] }]))
    expect(page.inputsOf('connections.trustHostKey')).toMatchObject([{ host: '10.40.0.13', remember: 'app' }])
    expect(screen.queryByText('The host key is not known yet')).toBeNull()
  })

  it('shows one prompt for several servers and trusts only keys that match the pasted output', async () => {
    const other = 'B3Vw8mR1uTzY0c7JdLk5pXnB2sHfGa9eWoI6tKxC4vM'
    const page = renderSetup(
      withUnknownHostKey(withUnknownHostKey(setupNeedingRepairs(), 'm3'), 'm2', other),
      'check',
      accepting,
    )
    await userEvent.click(await screen.findByRole('button', { name: 'How to verify' }))
    await userEvent.click(screen.getByLabelText('Paste the output'))
    await userEvent.paste(`256 SHA256:${other} root@fra-2 (ED25519)`)
    await waitFor(() => expect(checksOf(page)).toEqual([{ id: 's1', machineIds: ['m2'] }]))
    expect(page.inputsOf('connections.trustHostKey')).toMatchObject([{ host: '10.40.0.12' }])
    expect(screen.queryByText(/does not match/)).toBeNull()
  })

  it('does not trust the key if the pasted fingerprint differs', async () => {
    const page = renderSetup(withUnknownHostKey(setupNeedingRepairs(), 'm3'), 'check', accepting)
    await userEvent.click(await screen.findByRole('button', { name: 'How to verify' }))
    await userEvent.click(screen.getByLabelText('Paste the output'))
    await userEvent.paste('SHA256:C3Vw8mR1uTzY0c7JdLk5pXnB2sHfGa9eWoI6tKxC4vM')
    expect(await screen.findByText(/The fingerprint does not match/)).toBeVisible()
    expect(screen.getByRole('button', { name: 'Trust this key' })).toBeDisabled()
    expect(page.inputsOf('connections.trustHostKey')).toEqual([])
  })
})

describe('passwords', () => {
  it('submits one password for all servers that need it, then rechecks them', async () => {
    const page = renderSetup(
      withPasswordRequired(withPasswordRequired(setupNeedingRepairs(), 'm3'), 'm2'),
      'check',
      accepting,
    )
    const field = await screen.findByLabelText('Password for deploy@10.40.0.12')
    expect(screen.queryByLabelText('Password for deploy@10.40.0.13')).toBeNull()
    await userEvent.type(field, 'pass word{Enter}')
    await waitFor(() => expect(checksOf(page)).toEqual([{ id: 's1', machineIds: ['m2', 'm3'] }]))
    const [first, ...others] = page.getSetup().choices.machines
    expect(first?.way.kind).toBe('shared')
    for (const each of others) expect(each.way).toMatchObject({ endpoint: { auth: { kind: 'password' } } })
  })

  it('shows an error on the field if the password is wrong', async () => {
    const auth = { kind: 'password' as const, password: null }
    const base = checkedSetup(1)
    const own = withChoices(base, { shared: { ...base.choices.shared, auth } })
    const error = new AppError('ssh.authFailed', 'It did not accept the password.', { details: { hop: 0 } })
    const page = renderSetup(withFailedCheck(own, 'm1', { error: error.toData() }), 'check', accepting)
    const field = await screen.findByLabelText('Password for deploy@10.40.0.11')
    expect(field).toHaveAccessibleDescription(/deploy@10\.40\.0\.11 did not accept the password\./)
    await userEvent.type(field, 'other{Enter}')
    await waitFor(() =>
      expect(page.inputsOf('setup.provideSecret')).toEqual([
        { id: 's1', machineId: 'm1', hop: 0, secret: 'other' },
      ]),
    )
  })
})

it('shows the prompt for a one-time code and sends the code only to that server', async () => {
  const error = new AppError('ssh.secretNeeded', 'deploy@10.40.0.11 asks for more: “Verification code”.', {
    details: { hop: 0, isQuestion: true },
  })
  const page = renderSetup(
    withFailedCheck(checkedSetup(2), 'm1', { error: error.toData() }),
    'check',
    accepting,
  )
  const field = await screen.findByLabelText('Login response for deploy@10.40.0.11')
  expect(field).toHaveAccessibleDescription(/Verification code/)
  await userEvent.type(field, '123456{Enter}')
  await waitFor(() =>
    expect(page.inputsOf('setup.provideSecret')).toEqual([
      { id: 's1', machineId: 'm1', hop: 0, secret: '123456' },
    ]),
  )
})

describe('choosing fixes, roles and settings', () => {
  it('preselects fixes, saves changes and warns if a required fix is deselected', async () => {
    const page = renderSetup(setupNeedingRepairs(), 'check')
    await heading('All 3 servers can join.')
    const box = block('fra-1').getByRole('checkbox', { name: /^Install Docker 29\.1\.3/ })
    expect(box).toBeChecked()
    await userEvent.click(box)
    await waitFor(() => expect(page.getSetup().choices.repairs).toEqual({ [repair().id]: false }))
    expect(block('fra-1').getByText(/cannot join without this fix/)).toBeVisible()
    await userEvent.click(block('fra-1').getByRole('button', { name: /^Show commands: Install Docker/ }))
    expect(block('fra-1').getByText('apt-get install -y docker.io')).toBeVisible()
  })

  it('warns in the row of a selected fix that a restart may undo', async () => {
    const repairs = [repair({ restartWarning: 'Docker may not start' })]
    renderSetup({ ...setupNeedingRepairs(), repairs }, 'check')
    expect(await screen.findByText('Docker may not start.')).toBeVisible()
    await userEvent.click(block('fra-1').getByRole('checkbox', { name: /^Install Docker/ }))
    await waitFor(() => expect(screen.queryByText('Docker may not start.')).toBeNull())
  })

  it('shows a fix or a problem that several servers share once, and lets the user exclude a server', async () => {
    const base = checkedSetup(3)
    const warning = finding({ about: 'sshPasswords', severity: 'warning', text: 'SSH accepts passwords' })
    const page = renderSetup(
      {
        ...base,
        checks: base.checks.map((each) => ({ ...each, findings: [{ ...warning }] })),
        repairs: ['m1', 'm3'].map((id) => repair({ id: `${id}/docker.install`, machineId: id })),
      },
      'check',
    )
    expect(await screen.findAllByText('SSH accepts passwords')).toHaveLength(1)
    expect(block('All servers').getByText('SSH accepts passwords')).toBeVisible()
    const box = screen.getByRole('checkbox', { name: /^Install Docker/ })
    await userEvent.click(box)
    const getChoices = () => Object.values(page.getSetup().choices.repairs)
    await waitFor(() => expect(getChoices()).toEqual([false, false]))
    await userEvent.click(block('fra-1 and fra-3').getByRole('button', { name: /^Choose servers/ }))
    await userEvent.click(screen.getByRole('checkbox', { name: 'fra-1' }))
    await waitFor(() => expect(getChoices()).toEqual([true, false]))
    expect(screen.getByText(/^fra-3 cannot join without this fix/)).toBeVisible()
  })

  it('updates the fault tolerance when roles change', async () => {
    const page = renderSetup(checkedSetup(3), 'check')
    await screen.findByText('Tolerates 1 manager failure')
    await userEvent.click(
      within(screen.getByRole('radiogroup', { name: 'Role of fra-3' })).getByText('Worker'),
    )
    expect(await screen.findByText('No fault tolerance')).toBeVisible()
    await waitFor(() =>
      expect(Object.values(page.getSetup().choices.plans).map((each) => each.role)).toEqual([
        'manager',
        'manager',
        'worker',
      ]),
    )
  })

  it('ignores a blocked port only if the user accepts it', async () => {
    const base = checkedSetup(2)
    const [first, second] = base.checks
    const blocked = finding({
      about: 'reachability',
      severity: 'blocking',
      text: 'Does not reach fra-2 on 4789/udp',
    })
    const checks =
      first === undefined || second === undefined ? [] : [{ ...first, findings: [blocked] }, second]
    const page = renderSetup({ ...base, checks }, 'check')
    await heading('fra-1 needs your attention.')
    await userEvent.click(screen.getByRole('button', { name: 'Continue anyway' }))
    await heading('Both servers can join.')
    await waitFor(() => expect(page.getSetup().choices.accepted).toEqual(['m1/reachability']))
  })

  it('validates advanced settings and saves them once they are valid', async () => {
    const page = renderSetup(checkedSetup(3), 'check')
    await userEvent.click(await screen.findByRole('button', { name: /^Advanced/ }))
    const port = screen.getByLabelText('Data path port')
    await userEvent.clear(port)
    await userEvent.type(port, '80')
    expect(screen.getByText('The data path port must be between 1024 and 49151.')).toBeVisible()
    expect(page.getSetup().choices.options.dataPathPort).toBe(4789)
    await userEvent.type(port, '80')
    await waitFor(() => expect(page.getSetup().choices.options.dataPathPort).toBe(8080))
  })
})

describe('running the setup', () => {
  it('shows each step under its server and can be stopped', async () => {
    const stopping = { 'actions.detach': () => operation(setupNeedingRepairs()) }
    const page = renderSetup(
      { ...setupNeedingRepairs(), state: 'running', operationId: 'o1' },
      'machines',
      stopping,
    )
    page.emitOperation(operation(setupNeedingRepairs()))
    await heading('Setting up fra: 0 of 5 steps done.')
    expect(page.path()).toBe('/setup/s1/check')
    const steps = within(block('fra-1').getByRole('list', { name: 'Steps for fra-1' })).getAllByRole(
      'listitem',
    )
    expect(steps.map((each) => each.textContent)).toEqual([
      'Install Docker 29.1.3 on fra-1Unpacking docker.io',
      'Create the swarm on fra-1',
    ])
    await userEvent.click(screen.getByRole('button', { name: 'Stop' }))
    expect(page.inputsOf('actions.detach')).toEqual([{ operationId: 'o1' }])
  })

  it('shows the roles that will run, and offers no Skip for the only manager', async () => {
    const worker = { role: 'worker', isFixed: false } as const
    const roles = { m1: { role: 'manager', isFixed: true }, m2: worker, m3: worker } as const
    const setup = { ...setupNeedingRepairs(), roles, state: 'stopped', operationId: 'o1' } as const
    const page = renderSetup(setup, 'check')
    await screen.findByRole('button', { name: 'Undo…' })
    const failed = operation(setup)
    const steps = failed.steps.map((each) => ({ ...each, state: 'failed' as const }))
    page.emitOperation({ ...failed, state: 'failed', steps })
    await screen.findByRole('button', { name: 'Skip fra-2' })
    expect(screen.queryByRole('button', { name: 'Skip fra-1' })).toBeNull()
    const findRole = (name: string) =>
      within(screen.getByRole('listitem', { name })).getByRole('radio', { checked: true })
    expect(findRole('fra-2')).toHaveAccessibleName('Worker')
    expect(findRole('fra-1')).toBeDisabled()
  })

  it('shows why it stopped and offers to retry, skip the failed server or undo', async () => {
    const answers = {
      'setup.run': () => operation(setupNeedingRepairs()),
      'setup.undo': () => operation(setupNeedingRepairs()),
      'actions.clear': () => undefined,
    }
    const page = renderSetup(
      { ...setupNeedingRepairs(), state: 'stopped', operationId: 'o1', inside: ['m1'] },
      'check',
      answers,
    )
    const [, , third] = operation(setupNeedingRepairs()).steps
    page.emitOperation(
      operation(setupNeedingRepairs(), {
        state: 'failed',
        steps: third === undefined ? [] : [{ ...third, state: 'failed' }],
        error: new AppError('ssh.unreachable', 'fra-2 does not answer.').toData(),
      }),
    )
    await heading('Stopped: “Join fra-2 as a manager” failed.')
    expect(within(screen.getByRole('contentinfo')).getByText('fra-2 does not answer.')).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Run again' }))
    await userEvent.click(screen.getByRole('button', { name: 'Skip fra-2' }))
    await waitFor(() =>
      expect(page.inputsOf('setup.run')).toEqual([{ id: 's1' }, { id: 's1', without: ['m2'] }]),
    )
    await userEvent.click(screen.getByRole('button', { name: 'Undo…' }))
    const dialog = within(await screen.findByRole('dialog', { name: 'Undo this setup?' }))
    expect(dialog.getByText('The swarm will be deleted.')).toBeVisible()
    await userEvent.type(dialog.getByRole('textbox'), 'fra')
    await userEvent.click(dialog.getByRole('button', { name: 'Undo setup' }))
    await waitFor(() => expect(page.inputsOf('setup.undo')).toEqual([{ id: 's1' }]))
  })
})

describe('has no accessibility violations', () => {
  it.each([
    ['ready', () => setupNeedingRepairs()],
    [
      'keys and passwords',
      () =>
        withUnknownHostKey(
          withUnknownHostKey(withPasswordRequired(checkedSetup(4), 'm4'), 'm3'),
          'm2',
          'B3Vw8mR1uTzY0c7JdLk5pXnB2sHfGa9eWoI6tKxC4vM',
        ),
    ],
    ['stopped', () => ({ ...setupNeedingRepairs(), state: 'stopped' as const })],
  ])('%s', async (_, setup) => {
    renderSetup(setup(), 'check', accepting)
    await heading(/./)
    expect(await accessibilityFindings()).toEqual([])
  })
})
