import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { connection } from '../../../testing/renderer/apiFixtures.ts'
import {
  accessibilityFindings,
  renderCluster,
  type FakeHandlers,
} from '../../../testing/renderer/renderCluster.tsx'
import { details } from '../../../testing/renderer/clusterFixtures.ts'
import { JoinPanel } from './JoinPanel.tsx'

const line = 'docker swarm join --token SWMTKN-1-3p9kwhole-x7q2 10.20.0.11:2377'
const answers: FakeHandlers = {
  'swarm.joinToken': ({ role }: { role: 'worker' | 'manager' }) => ({
    role,
    token: 'SWMTKN-1-3p9kwhole-x7q2',
    address: '10.20.0.11:2377',
    command: line,
  }),
}
const panel = (overrides = {}) => <JoinPanel connectionId="c1" details={details(overrides)} />
const worker = () => within(screen.getByRole('group', { name: 'Worker join command' }))

describe('a join command', () => {
  it('is masked and does not fetch the full token', async () => {
    const view = renderCluster(panel(), { answers })
    expect(worker().getByText(/SWMTKN-1-3p9k/)).toHaveTextContent('x7q2 10.20.0.11:2377')
    expect(view.inputsOf('swarm.joinToken')).toEqual([])
    expect(await accessibilityFindings()).toEqual([])
  })

  it('shows the token on request and hides it again', async () => {
    const view = renderCluster(panel(), { answers })
    await userEvent.click(screen.getByRole('button', { name: 'Show the worker token' }))
    expect(await screen.findByText(line)).toBeVisible()
    expect(view.dumpCache()).not.toContain('3p9kwhole')
    expect(view.inputsOf('swarm.joinToken')).toEqual([{ connectionId: 'c1', role: 'worker' }])
    await userEvent.click(screen.getByRole('button', { name: 'Hide the worker token' }))
    expect(screen.queryByText(line)).toBeNull()
  })

  it('hides a revealed token after a rotation', async () => {
    const view = renderCluster(panel(), { answers })
    await userEvent.click(screen.getByRole('button', { name: 'Show the worker token' }))
    expect(await screen.findByText(line)).toBeVisible()
    view.rerender(panel({ maskedTokens: { worker: 'SWMTKN-1-3p9k…new1', manager: 'SWMTKN-1-3p9k…m04c' } }))
    expect(screen.queryByText(line)).toBeNull()
    expect(worker().getByText(/SWMTKN-1-3p9k/)).toHaveTextContent('new1')
  })

  it('is copied in full without being shown', async () => {
    const user = userEvent.setup()
    renderCluster(panel(), { answers })
    await user.click(screen.getByRole('button', { name: 'Copy for workers' }))
    await waitFor(async () => expect(await navigator.clipboard.readText()).toBe(line))
    expect(screen.getByRole('button', { name: 'Copied for workers' })).toBeVisible()
    expect(screen.queryByText(line)).toBeNull()
  })

  it('shows an error if the token cannot be read', async () => {
    renderCluster(panel(), {
      answers: {
        'swarm.joinToken': () => Promise.reject(new AppError('swarm.noQuorum', 'The swarm has no leader.')),
      },
    })
    await userEvent.click(screen.getByRole('button', { name: 'Show the manager token' }))
    expect(await screen.findByText('The swarm has no leader.')).toBeVisible()
  })

  it('rotates the token after a preview', async () => {
    const view = renderCluster(panel(), {
      answers: {
        ...answers,
        'actions.preview': () => ({
          title: 'Rotate the worker token?',
          intro: '',
          consequences: [{ tone: 'warn', text: 'The old token stops working.', detail: '' }],
          commands: ['docker swarm join-token --rotate worker'],
          confirm: 'Rotate token',
          destructive: false,
          typedName: null,
          note: null,
          asOf: '2026-01-01T10:00:00.000Z',
        }),
      },
    })
    await userEvent.click(screen.getByRole('button', { name: 'Rotate the worker token…' }))
    expect(await screen.findByText('The old token stops working.')).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Rotate token' }))
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.rotateToken', role: 'worker' } },
      ]),
    )
  })
})

it('disables every control with a reason on a read-only connection', async () => {
  const view = renderCluster(panel(), { answers, snapshot: { connection: connection({ readOnly: true }) } })
  for (const name of [
    'Show the worker token',
    'Copy for managers',
    'Rotate the manager token…',
    'Add servers…',
  ]) {
    const button = screen.getByRole('button', { name })
    expect(button).toHaveAttribute('aria-disabled', 'true')
    expect(button).toHaveAccessibleDescription('This connection is read-only')
    await userEvent.click(button)
  }
  expect(view.inputsOf('swarm.joinToken')).toEqual([])
  expect(view.inputsOf('setup.create')).toEqual([])
})

it('starts a setup that adds servers to this swarm', async () => {
  const view = renderCluster(panel(), {
    answers: { 'setup.create': () => Promise.reject(new AppError('store.failed', 'The disk is full.')) },
  })
  await userEvent.click(screen.getByRole('button', { name: 'Add servers…' }))
  expect(await screen.findByText('The disk is full.')).toBeVisible()
  expect(view.inputsOf('setup.create')).toEqual([{ connectionId: 'c1' }])
})
