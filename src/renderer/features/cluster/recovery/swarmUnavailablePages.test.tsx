// Tests the pages for a node that is not in a swarm, is a worker, is locked or has lost quorum.
import { cleanup, screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { SshEndpoint } from '#shared/model/connection.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'
import { SwarmUnavailable } from '../../appShell/SwarmUnavailable.tsx'
import { manager, recovery } from '#testing/renderer/recoveryFixtures.ts'

const sshEndpoint = (host: string): SshEndpoint => ({
  kind: 'ssh',
  host,
  port: 22,
  user: 'deploy',
  auth: { kind: 'auto' },
  jump: [],
  socket: '/var/run/docker.sock',
})
const token = 'SWMTKN-1-3p9k5whole-x7q2secret'
const key = 'SWMKEY-1-abcdefghijklmnopqrstuvwxyz'
const answers: FakeHandlers = {
  'connections.jumpHosts': () => [],
  'actions.preview': ({ action }: { action: { kind: string } }) =>
    action.kind === 'swarm.init'
      ? preview({ title: 'Create a swarm?', confirm: 'Create swarm' })
      : preview({ title: 'Continue?', confirm: 'Continue' }),
  'actions.run': () => operation({ action: { kind: 'swarm.leave', force: false }, state: 'converged' }),
}

function show(code: ErrorCode, extra: FakeHandlers = {}, overrides: Parameters<typeof connection>[0] = {}) {
  const problem = new AppError(code, 'Docker reported an error.').toData()
  const saved = connection({ endpoint: sshEndpoint('10.20.0.11'), ...overrides })
  let refreshCount = 0
  const view = renderCluster(
    <SwarmUnavailable problem={problem} connection={saved} onRetry={() => (refreshCount += 1)} />,
    { answers: { ...answers, ...extra }, snapshot: { connection: saved, problem, synced: false, nodes: [] } },
  )
  return { ...view, looked: () => refreshCount }
}
const runInputs = (view: ReturnType<typeof show>) => view.inputsOf('actions.run')
const press = (name: string | RegExp) => userEvent.click(screen.getByRole('button', { name }))
const confirm = async (name: string) => {
  const button = await screen.findByRole('button', { name })
  await waitFor(() => expect(button).toBeEnabled())
  await userEvent.click(button)
}

describe('a server that is not in a swarm', () => {
  it('offers to create, join, set up or restore a swarm', async () => {
    show('swarm.none')
    expect(screen.getByRole('heading', { level: 1, name: 'This server is not in a swarm' })).toBeVisible()
    expect(screen.getAllByRole('heading', { level: 3 })).toHaveLength(4)
    expect(await accessibilityFindings()).toEqual([])
  })

  it('creates a swarm that advertises the address of the connection', async () => {
    const view = show('swarm.none')
    await press('Create a swarm…')
    expect(await screen.findByRole('combobox', { name: /Advertise address/ })).toHaveValue('10.20.0.11')
    await screen.findByText('Something follows.')
    expect(await accessibilityFindings()).toEqual([])
    await confirm('Create swarm')
    await waitFor(() =>
      expect(runInputs(view)).toMatchObject([
        { action: { kind: 'swarm.init', advertiseAddr: '10.20.0.11' } },
      ]),
    )
    await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
  })

  it('lets Docker choose the address if none is known', async () => {
    const view = show('swarm.none', {}, { endpoint: sshEndpoint('node1') })
    await press('Create a swarm…')
    await confirm('Create swarm')
    await waitFor(() => expect(runInputs(view)).toHaveLength(1))
    expect(runInputs(view)[0]).not.toHaveProperty('action.advertiseAddr')
  })

  it('suggests the addresses of the host without overwriting user input', async () => {
    show(
      'swarm.none',
      { 'swarm.addresses': () => ['10.0.0.5', '192.168.7.5'] },
      { endpoint: sshEndpoint('node1') },
    )
    await press('Create a swarm…')
    const field = await screen.findByRole('combobox', { name: /Advertise address/ })
    await waitFor(() => expect(field).toHaveValue('10.0.0.5'))
    await userEvent.clear(field)
    expect(field).toHaveValue('')
    expect((await screen.findAllByRole('option')).map((each) => each.textContent)).toEqual([
      '10.0.0.5',
      '192.168.7.5',
    ])
  })

  it('shows a field error for an invalid address and requests no preview', async () => {
    const view = show('swarm.none', {}, { endpoint: sshEndpoint('node1.example.com') })
    await press('Create a swarm…')
    const field = await screen.findByRole('combobox', { name: /Advertise address/ })
    expect(field).toHaveValue('')
    // Paste the address instead of typing it. The prefix `http` passes validation, so slow typing would
    // trigger a preview.
    await userEvent.click(field)
    await userEvent.paste('http://x')
    expect(await screen.findByText(/Enter an address without spaces or slashes/)).toBeVisible()
    expect(screen.getByRole('button', { name: 'Create swarm' })).toBeDisabled()
    expect(JSON.stringify(view.inputsOf('actions.preview'))).not.toContain('advertiseAddr')
  })

  it('shows the unlock key before closing if autolock is on', async () => {
    const view = show('swarm.none', { 'swarm.unlockKey': () => ({ key }) })
    await press('Create a swarm…')
    await userEvent.click(await screen.findByRole('switch', { name: /Autolock/ }))
    await confirm('Create swarm')
    expect(await screen.findByText(key)).toBeVisible()
    expect(view.dumpCache()).not.toContain(key)
    expect(screen.getByRole('button', { name: 'Close' })).toBeDisabled()
  })

  it('joins with a pasted command without showing or caching the token', async () => {
    const user = userEvent.setup()
    const view = show('swarm.none')
    await press('Join a swarm…')
    await user.click(await screen.findByRole('textbox', { name: /Address of a manager/ }))
    await user.paste(`docker swarm join --token ${token} 10.20.0.12:2377`)
    expect(screen.getByRole('textbox', { name: /Address of a manager/ })).toHaveValue('10.20.0.12:2377')
    expect(screen.getByLabelText(/Join token/)).toHaveAttribute('type', 'password')
    await screen.findByText('Something follows.')
    expect(view.dumpCache()).toContain('SWMTKN-1-…')
    expect(view.dumpCache()).not.toContain('x7q2secret')
    await confirm('Continue')
    await waitFor(() =>
      expect(runInputs(view)).toMatchObject([
        { action: { kind: 'swarm.join', joinToken: token, remoteAddrs: ['10.20.0.12:2377'] } },
      ]),
    )
  })

  it('rejects a malformed token', async () => {
    show('swarm.none')
    await press('Join a swarm…')
    await userEvent.type(await screen.findByLabelText(/Join token/), 'abc')
    expect(await screen.findByText(/Enter the full join token/)).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })

  it('disables create, join and restore during a recovery', async () => {
    const view = show('swarm.none')
    view.emitOperation(operation({ action: { kind: 'swarm.forceNew' } }))
    for (const name of ['Create a swarm…', 'Join a swarm…', 'Restore Raft state…']) {
      await waitFor(() =>
        expect(screen.getByRole('button', { name })).toHaveAccessibleDescription(
          'A recovery with --force-new-cluster is in progress',
        ),
      )
    }
  })

  it('disables changes with a reason on a read-only connection', async () => {
    show('swarm.none', {}, { readOnly: true })
    for (const name of ['Create a swarm…', 'Join a swarm…', 'Restore Raft state…']) {
      const button = screen.getByRole('button', { name })
      expect(button).toHaveAccessibleDescription('This connection is read-only')
      await userEvent.click(button)
    }
    expect(screen.queryByRole('dialog')).toBeNull()
  })
})

describe('a worker', () => {
  const managers = [
    manager({ state: 'unknown', detail: 'Known from the worker.' }),
    manager({
      nodeId: 'n2',
      name: '',
      address: '10.20.0.12:2377',
      state: 'unreachable',
      detail: 'No response.',
    }),
  ]

  it('lists its managers and offers to connect to one with the current credentials', async () => {
    show(
      'swarm.notManager',
      { 'swarm.recovery': () => recovery({ managers, steps: [], quorum: true }) },
      { name: 'w1' },
    )
    expect(screen.getByRole('heading', { level: 1, name: 'w1 is a worker, not a manager' })).toBeVisible()
    expect(await screen.findByText('No response.')).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
    await press('Connect to 10.20.0.12:2377…')
    const form = within(await screen.findByRole('dialog'))
    expect(form.getByRole('textbox', { name: 'Host' })).toHaveValue('10.20.0.12')
    expect(form.getByRole('textbox', { name: 'Login' })).toHaveValue('deploy')
  })

  it('leaves without force', async () => {
    const view = show('swarm.notManager', { 'swarm.recovery': () => recovery({ managers }) })
    await press('Leave swarm…')
    await confirm('Continue')
    await waitFor(() =>
      expect(runInputs(view)).toMatchObject([{ action: { kind: 'swarm.leave', force: false } }]),
    )
  })

  it('shows an error if its managers cannot be loaded', async () => {
    show('swarm.notManager', {
      'swarm.recovery': () => Promise.reject(new AppError('engine.invalid', 'No list.')),
    })
    expect(await screen.findByText('The managers could not be loaded.')).toBeVisible()
  })
})

describe('a locked manager', () => {
  it('is unlocked with the entered key, which is then cleared', async () => {
    const view = show('swarm.locked', { 'swarm.hasKeptUnlockKey': () => false })
    const field = await screen.findByLabelText('Unlock key')
    expect(field).toHaveAttribute('type', 'password')
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.click(field)
    await userEvent.paste(` ${key} `)
    await press('Unlock swarm')
    await waitFor(() =>
      expect(runInputs(view)).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.unlock', allManagers: true, key } },
      ]),
    )
    await waitFor(() => expect(field).toHaveValue(''))
    expect(view.dumpCache()).not.toContain(key)
    expect(view.looked()).toBe(1)
  })

  it('is unlocked with the saved key without showing it', async () => {
    const view = show('swarm.locked', { 'swarm.hasKeptUnlockKey': () => true })
    await userEvent.click(await screen.findByRole('button', { name: 'Unlock with the saved key' }))
    await waitFor(() =>
      expect(runInputs(view)).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.unlock', allManagers: true } },
      ]),
    )
  })

  it('is not unlocked twice at the same time', async () => {
    const view = show('swarm.locked', { 'swarm.hasKeptUnlockKey': () => true })
    const button = () => screen.findByRole('button', { name: 'Unlock with the saved key' })
    await button()
    view.emitOperation(operation({ action: { kind: 'swarm.unlock' } }))
    await waitFor(async () => expect(await button()).toHaveAccessibleDescription(/being unlocked/))
  })

  it('reports an incorrect key and keeps the input', async () => {
    show('swarm.locked', {
      'swarm.hasKeptUnlockKey': () => false,
      'actions.run': () => Promise.reject(new AppError('swarm.unlockKeyWrong', 'The key is incorrect.')),
    })
    await userEvent.click(await screen.findByLabelText('Unlock key'))
    await userEvent.paste(key)
    await press('Unlock swarm')
    expect(await screen.findByText('The key is incorrect.')).toBeVisible()
    expect(screen.getByLabelText('Unlock key')).toHaveValue(key)
  })

  it('requires typing the name to confirm leaving, because it may be the last manager', async () => {
    const view = show('swarm.locked', {
      'swarm.hasKeptUnlockKey': () => false,
      'actions.preview': () => preview({ title: 'Continue?', confirm: 'Continue', typedName: 'prod' }),
    })
    await press('Leave swarm…')
    await userEvent.type(await screen.findByRole('textbox', { name: 'Type prod to confirm' }), 'prod')
    await confirm('Continue')
    await waitFor(() =>
      expect(runInputs(view)).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.leave', force: true, typedName: 'prod' } },
      ]),
    )
  })

  it('cannot be unlocked on a read-only connection', async () => {
    const view = show('swarm.locked', { 'swarm.hasKeptUnlockKey': () => true }, { readOnly: true })
    const button = await screen.findByRole('button', { name: 'Unlock with the saved key' })
    expect(button).toHaveAccessibleDescription('This connection is read-only')
    await userEvent.click(button)
    expect(runInputs(view)).toEqual([])
  })
})

describe('a lost quorum', () => {
  it('shows manager status and the recovery steps in order', async () => {
    show('swarm.noQuorum', { 'swarm.recovery': () => recovery() }, { name: 'prod' })
    expect(await screen.findByRole('heading', { level: 1, name: 'prod has lost quorum' })).toBeVisible()
    expect(await screen.findByText('1 of 3 managers is up; 2 are needed for quorum.')).toBeVisible()
    const steps = within(screen.getByRole('region', { name: 'Recovery steps' })).getAllByRole('listitem')
    expect(steps.map((step) => within(step).getByRole('heading').textContent)).toEqual([
      'Start the engine on node2',
      'Restore a backup',
      'Force a new cluster on node1',
    ])
    expect(screen.getByText('sudo systemctl start docker')).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })

  it('is checked again on request', async () => {
    const view = show('swarm.noQuorum', { 'swarm.recovery': () => recovery() })
    await screen.findByText(/managers is up/)
    const before = view.inputsOf('swarm.recovery').length
    await press('Check again')
    await waitFor(() => expect(view.inputsOf('swarm.recovery').length).toBeGreaterThan(before))
    expect(view.looked()).toBe(1)
  })

  it('requires typing the name to force a new cluster, then opens the recovery page', async () => {
    const view = show('swarm.noQuorum', {
      'swarm.recovery': () => recovery(),
      'actions.preview': () =>
        preview({
          title: 'Force a new cluster?',
          confirm: 'Force new cluster',
          destructive: true,
          typedName: 'prod',
        }),
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Force a new cluster…' }))
    const button = await screen.findByRole('button', { name: 'Force new cluster' })
    expect(button).toBeDisabled()
    await userEvent.type(screen.getByRole('textbox', { name: 'Type prod to confirm' }), 'prod')
    expect(await accessibilityFindings()).toEqual([])
    await confirm('Force new cluster')
    await waitFor(() =>
      expect(runInputs(view)).toEqual([{ connectionId: 'c1', action: { kind: 'swarm.forceNew' } }]),
    )
    await waitFor(() => expect(view.path()).toBe('/c/c1/cluster/recovery'))
  })

  it('starts Docker on a manager after confirmation and shows the result', async () => {
    const view = show('swarm.noQuorum', {
      'swarm.recovery': () => recovery(),
      'actions.preview': () => preview({ title: 'Start the engine of node2?', confirm: 'Start engine' }),
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Start Docker…' }))
    await confirm('Start engine')
    const action = { kind: 'swarm.startEngine', node: 'n2', name: 'node2' } as const
    await waitFor(() => expect(runInputs(view)).toEqual([{ connectionId: 'c1', action }]))
    const message = 'The engine of node2 does not start: no space left on device.'
    const error = { code: 'docker.notRunning', message, hint: 'Free some.', retryable: true } as const
    view.emitOperation(operation({ action, state: 'failed', detail: message, error }))
    expect(await screen.findByRole('status')).toHaveTextContent(message)
    expect(await accessibilityFindings()).toEqual([])
  })

  it('disables starting Docker when read-only, and offers a restart for a node that dropped out', async () => {
    show('swarm.noQuorum', { 'swarm.recovery': () => recovery() }, { readOnly: true })
    expect(await screen.findByRole('button', { name: 'Start Docker…' })).toHaveAccessibleDescription(
      'This connection is read-only',
    )
    const [, second] = recovery().managers
    const broken = { ...second, state: 'partDown', error: null } as const
    cleanup()
    const view = show('swarm.noQuorum', {
      'swarm.recovery': () => recovery({ managers: [manager(), manager(broken)] }),
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Restart Docker…' }))
    await confirm('Continue')
    const action = { kind: 'swarm.startEngine', node: 'n2', name: 'node2', restart: true }
    await waitFor(() => expect(runInputs(view)).toEqual([{ connectionId: 'c1', action }]))
  })

  it('disables other recovery actions while a new cluster is being forced', async () => {
    const view = show('swarm.noQuorum', { 'swarm.recovery': () => recovery() })
    await screen.findByText(/managers is up/)
    view.emitOperation(operation({ action: { kind: 'swarm.forceNew' } }))
    await waitFor(() =>
      expect(screen.getByRole('button', { name: 'Force a new cluster…' })).toHaveAccessibleDescription(
        'A recovery with --force-new-cluster is in progress',
      ),
    )
    expect(screen.getByRole('button', { name: 'Restore Raft state…' })).toHaveAttribute(
      'aria-disabled',
      'true',
    )
  })

  it('shows an error if the managers cannot be checked', async () => {
    show('swarm.noQuorum', {
      'swarm.recovery': () => Promise.reject(new AppError('engine.invalid', 'No response.')),
    })
    expect(await screen.findByText('The managers could not be checked.')).toBeVisible()
    expect(screen.getByRole('button', { name: 'Retry' })).toBeVisible()
  })
})

it('shows the error and offers a restore for a manager that dropped out of its swarm', async () => {
  const view = show('engine.failed', { 'swarm.recovery': () => recovery() }, { name: 'prod' })
  expect(screen.getByRole('heading', { level: 1, name: 'prod could not be loaded' })).toBeVisible()
  expect(screen.getByRole('alert')).toHaveTextContent('Docker reported an error.')
  expect(await screen.findByRole('button', { name: 'Restore Raft state…' })).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
  await press('Check again')
  expect(view.looked()).toBe(1)
})

it('shows any other error with a retry button', async () => {
  const view = show('timeout', {}, { name: 'prod' })
  expect(screen.getByText('prod cannot be shown.')).toBeVisible()
  await press('Retry')
  expect(view.looked()).toBe(1)
})
