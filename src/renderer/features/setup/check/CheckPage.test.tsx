// The second page: it checks by itself, asks in place for what is missing, writes what is ticked, and shows the run.
import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '../../../../shared/errors.ts'
import { accessibilityFindings } from '../../../../testing/renderer/testCluster.tsx'
import { drawSetup, type DrawnSetup } from '../../../../testing/renderer/drawSetup.tsx'
import {
  asksPassword,
  checked,
  choosing,
  draft,
  finding,
  fresh,
  notMet,
  operation,
  refused,
  repair,
} from '../../../../testing/renderer/setupFixtures.ts'

const heading = (name: string | RegExp) => screen.findByRole('heading', { level: 1, name })
const block = (name: string) => within(screen.getByRole('listitem', { name }))
const accepting = {
  'setup.check': () => undefined,
  'setup.provideSecret': () => undefined,
  'connections.trustHostKey': () => undefined,
}
const checksOf = (page: DrawnSetup) => page.inputsOf('setup.check')

describe('the check', () => {
  it('begins by itself, once, for the machines that nobody has looked at', async () => {
    const unread = choosing(draft(), { machines: checked(3).choices.machines })
    const page = drawSetup({ ...unread, checks: checked(1).checks }, 'check', accepting)
    await waitFor(() => expect(checksOf(page)).toEqual([{ id: 's1', machineIds: ['m2', 'm3'] }]))
    page.becomes({ recommendation: { managers: ['m1'], text: '' } })
    await heading('1 of 3 machines are checked.')
    expect(checksOf(page)).toHaveLength(1)
  })

  it('says at the button why it waits, and at the name what is wrong with it', async () => {
    const notReady = new AppError('setup.notReady', 'Another connection is named fra.', {
      field: 'choices.name',
    })
    drawSetup({ ...fresh(), notReady: notReady.toData() }, 'check')
    const button = await screen.findByRole('button', { name: 'Set up 3 machines' })
    expect(button).toHaveAttribute('aria-disabled', 'true')
    expect(screen.getByRole('contentinfo')).toHaveTextContent('Another connection is named fra.')
    expect(screen.getByRole('textbox', { name: 'Name' })).toBeInvalid()
  })
})

describe('first contact', () => {
  it('is compared at the machine, and one tick trusts the key and goes on', async () => {
    const page = drawSetup(notMet(fresh(), 'm3'), 'check', accepting)
    await heading('2 of 3 machines are checked. Compare the key of 10.40.0.13 to go on.')
    await userEvent.click(block('10.40.0.13').getByRole('checkbox', { name: /^I compared it/ }))
    await waitFor(() => expect(checksOf(page)).toEqual([{ id: 's1', machineIds: ['m3'] }]))
    expect(page.inputsOf('connections.trustHostKey')).toMatchObject([{ host: '10.40.0.13', remember: 'app' }])
    expect(screen.queryByText('The host key is not known yet')).toBeNull()
  })

  it('has one box for several machines; of what is pasted, only the keys that agree are trusted', async () => {
    const other = 'B3Vw8mR1uTzY0c7JdLk5pXnB2sHfGa9eWoI6tKxC4vM'
    const page = drawSetup(notMet(notMet(fresh(), 'm3'), 'm2', other), 'check', accepting)
    await userEvent.click(await screen.findByRole('button', { name: 'How to compare' }))
    await userEvent.click(screen.getByLabelText('Or paste what they printed, all of it'))
    await userEvent.paste(`256 SHA256:${other} root@fra-2 (ED25519)`)
    await waitFor(() => expect(checksOf(page)).toEqual([{ id: 's1', machineIds: ['m2'] }]))
    expect(page.inputsOf('connections.trustHostKey')).toMatchObject([{ host: '10.40.0.12' }])
  })

  it('never trusts another key than the one that is shown', async () => {
    const page = drawSetup(notMet(fresh(), 'm3'), 'check', accepting)
    await userEvent.click(await screen.findByRole('button', { name: 'How to compare' }))
    await userEvent.click(screen.getByLabelText('Or paste what it printed'))
    await userEvent.paste('SHA256:C3Vw8mR1uTzY0c7JdLk5pXnB2sHfGa9eWoI6tKxC4vM')
    expect(await screen.findByText(/Another key\. Do not trust it/)).toBeVisible()
    expect(page.inputsOf('connections.trustHostKey')).toEqual([])
  })
})

describe('passwords', () => {
  it('are asked for in place; Enter hands one in for all that ask, and looks again', async () => {
    const page = drawSetup(asksPassword(asksPassword(fresh(), 'm3'), 'm2'), 'check', accepting)
    const field = await screen.findByLabelText('Password of deploy@10.40.0.12')
    expect(screen.queryByLabelText('Password of deploy@10.40.0.13')).toBeNull()
    await userEvent.type(field, 'pass word{Enter}')
    await waitFor(() => expect(checksOf(page)).toEqual([{ id: 's1', machineIds: ['m2', 'm3'] }]))
    const [first, ...others] = page.kept().choices.machines
    expect(first?.way.kind).toBe('shared')
    for (const each of others) expect(each.way).toMatchObject({ endpoint: { auth: { kind: 'password' } } })
  })

  it('that are wrong say so at their field', async () => {
    const auth = { kind: 'password' as const, password: null }
    const base = checked(1)
    const own = choosing(base, { shared: { ...base.choices.shared, auth } })
    const error = new AppError('ssh.authFailed', 'It did not accept the password.', { details: { hop: 0 } })
    const page = drawSetup(refused(own, 'm1', { error: error.toData() }), 'check', accepting)
    const field = await screen.findByLabelText('Password of deploy@10.40.0.11')
    expect(field).toHaveAccessibleDescription(/deploy@10\.40\.0\.11 did not accept the password\./)
    await userEvent.type(field, 'other{Enter}')
    await waitFor(() =>
      expect(page.inputsOf('setup.provideSecret')).toEqual([
        { id: 's1', machineId: 'm1', hop: 0, secret: 'other' },
      ]),
    )
  })
})

it('a one-time code is asked for in the words of the machine, and given to that one alone', async () => {
  const error = new AppError('ssh.secretNeeded', 'deploy@10.40.0.11 asks for more: “Verification code”.', {
    details: { hop: 0, isQuestion: true },
  })
  const page = drawSetup(refused(checked(2), 'm1', { error: error.toData() }), 'check', accepting)
  const field = await screen.findByLabelText('Answer for deploy@10.40.0.11')
  expect(field).toHaveAccessibleDescription(/Verification code/)
  await userEvent.type(field, '123456{Enter}')
  await waitFor(() =>
    expect(page.inputsOf('setup.provideSecret')).toEqual([
      { id: 's1', machineId: 'm1', hop: 0, secret: '123456' },
    ]),
  )
})

describe('what will be done', () => {
  it('is ticked as proposed; a change is written, and what is needed says so', async () => {
    const page = drawSetup(fresh(), 'check')
    await heading('All 3 machines can join.')
    const box = block('fra-1').getByRole('checkbox', { name: /^Install Docker 29\.1\.3/ })
    expect(box).toBeChecked()
    await userEvent.click(box)
    await waitFor(() => expect(page.kept().choices.repairs).toEqual({ [repair().id]: false }))
    expect(block('fra-1').getByText(/cannot join without it/)).toBeVisible()
    await userEvent.click(block('fra-1').getByRole('button', { name: /^Show commands: Install Docker/ }))
    expect(block('fra-1').getByText('apt-get install -y docker.io')).toBeVisible()
  })

  it('follows from the roles, and the sentence on what may fail with them', async () => {
    const page = drawSetup(checked(3), 'check')
    await screen.findByText('One may fail')
    await userEvent.click(
      within(screen.getByRole('radiogroup', { name: 'Role of fra-3' })).getByText('Worker'),
    )
    expect(await screen.findByText('None may fail')).toBeVisible()
    await waitFor(() =>
      expect(Object.values(page.kept().choices.plans).map((each) => each.role)).toEqual([
        'manager',
        'manager',
        'worker',
      ]),
    )
  })

  it('goes on without a blocked way only where the user says so', async () => {
    const base = checked(2)
    const [first, second] = base.checks
    const blocked = finding({
      about: 'reachability',
      severity: 'blocking',
      text: 'Does not reach fra-2 on 4789/udp',
    })
    const checks =
      first === undefined || second === undefined ? [] : [{ ...first, findings: [blocked] }, second]
    const page = drawSetup({ ...base, checks }, 'check')
    await heading('fra-1 needs your attention.')
    await userEvent.click(screen.getByRole('button', { name: 'Go on all the same' }))
    await heading('All 2 machines can join.')
    await waitFor(() => expect(page.kept().choices.accepted).toEqual(['m1/reachability']))
  })

  it('advanced choices are refused at their field, and written once they are right', async () => {
    const page = drawSetup(checked(3), 'check')
    await userEvent.click(await screen.findByRole('button', { name: /^Advanced/ }))
    const port = screen.getByLabelText('Port between the machines')
    await userEvent.clear(port)
    await userEvent.type(port, '80')
    expect(screen.getByText('A data path port is between 1024 and 49151.')).toBeVisible()
    expect(page.kept().choices.options.dataPathPort).toBe(4789)
    await userEvent.type(port, '80')
    await waitFor(() => expect(page.kept().choices.options.dataPathPort).toBe(8080))
  })
})

describe('the run', () => {
  it('shows each step at its machine, and stops by the operation', async () => {
    const stopping = { 'actions.detach': () => operation(fresh()) }
    const page = drawSetup({ ...fresh(), state: 'running', operationId: 'o1' }, 'machines', stopping)
    page.runs(operation(fresh()))
    await heading('Setting up fra: 0 of 5 steps done.')
    expect(page.path()).toBe('/setup/s1/check')
    const steps = within(block('fra-1').getByRole('list', { name: 'Steps of fra-1' })).getAllByRole(
      'listitem',
    )
    expect(steps.map((each) => each.textContent)).toEqual([
      'Install Docker 29.1.3 on fra-1Unpacking docker.io',
      'Create the swarm on fra-1',
    ])
    await userEvent.click(screen.getByRole('button', { name: 'Stop' }))
    expect(page.inputsOf('actions.detach')).toEqual([{ operationId: 'o1' }])
  })

  it('that stopped says why at the button; it goes on, without a dead machine too, or is undone', async () => {
    const answers = {
      'setup.run': () => operation(fresh()),
      'setup.undo': () => operation(fresh()),
      'actions.clear': () => undefined,
    }
    const page = drawSetup(
      { ...fresh(), state: 'stopped', operationId: 'o1', inside: ['m1'] },
      'check',
      answers,
    )
    const [, , third] = operation(fresh()).steps
    page.runs(
      operation(fresh(), {
        state: 'failed',
        steps: third === undefined ? [] : [{ ...third, state: 'failed' }],
        error: new AppError('ssh.unreachable', 'fra-2 does not answer.').toData(),
      }),
    )
    await heading('Stopped: “Join fra-2 as a manager” failed.')
    expect(within(screen.getByRole('contentinfo')).getByText('fra-2 does not answer.')).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Run again' }))
    await userEvent.click(screen.getByRole('button', { name: 'Leave fra-2 out' }))
    await waitFor(() =>
      expect(page.inputsOf('setup.run')).toEqual([{ id: 's1' }, { id: 's1', without: ['m2'] }]),
    )
    await userEvent.click(screen.getByRole('button', { name: 'Undo…' }))
    const dialog = within(await screen.findByRole('dialog', { name: 'Undo this set-up?' }))
    expect(dialog.getByText('The swarm ends.')).toBeVisible()
    await userEvent.type(dialog.getByRole('textbox'), 'fra')
    await userEvent.click(dialog.getByRole('button', { name: 'Undo the set-up' }))
    await waitFor(() => expect(page.inputsOf('setup.undo')).toEqual([{ id: 's1' }]))
  })
})

describe('axe finds nothing', () => {
  it.each([
    ['ready', () => fresh()],
    [
      'keys and passwords',
      () =>
        notMet(
          notMet(asksPassword(checked(4), 'm4'), 'm3'),
          'm2',
          'B3Vw8mR1uTzY0c7JdLk5pXnB2sHfGa9eWoI6tKxC4vM',
        ),
    ],
    ['stopped', () => ({ ...fresh(), state: 'stopped' as const })],
  ])('%s', async (_, setup) => {
    drawSetup(setup(), 'check', accepting)
    await heading(/./)
    expect(await accessibilityFindings()).toEqual([])
  })
})
