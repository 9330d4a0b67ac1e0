import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { AutolockPanel } from './AutolockPanel.tsx'
import { details, operation } from '#testing/renderer/clusterFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'

const key = 'SWMKEY-1-abcdefghijklmnopqrstuvwxyz'
const running = operation({
  action: { kind: 'swarm.autolock', on: true, keepKey: false },
  detail: 'Asking the engine',
})
const answers: FakeHandlers = {
  'swarm.details': () => details({ autolock: true }),
  'swarm.unlockKey': () => ({ key }),
  'swarm.keepUnlockKey': () => ({ persistent: false }),
  'actions.preview': () => preview({ title: 'Switch autolock on?', confirm: 'Switch autolock on' }),
  'actions.run': () => running,
}
const panel = (overrides = {}) => <AutolockPanel connectionId="c1" details={details(overrides)} />

async function switchOn(extra: FakeHandlers = {}) {
  const view = renderCluster(panel(), { answers: { ...answers, ...extra } })
  await userEvent.click(screen.getByRole('switch', { name: 'Autolock' }))
  const confirm = await screen.findByRole('button', { name: 'Switch autolock on' })
  await waitFor(() => expect(confirm).toBeEnabled())
  expect(await accessibilityFindings()).toEqual([])
  await userEvent.click(confirm)
  await waitFor(() => expect(view.inputsOf('actions.run')).toHaveLength(1))
  return view
}

describe('switching autolock on', () => {
  it('shows the key when finished and stays open until the user has stored it', async () => {
    const view = await switchOn()
    expect(view.inputsOf('swarm.unlockKey')).toEqual([])
    view.emitOperation({ ...running, state: 'converged' })
    expect(await screen.findByText(key)).toBeVisible()
    expect(view.dumpCache()).not.toContain(key)
    expect(screen.getByText('Store the new unlock key')).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
    const close = screen.getByRole('button', { name: 'Close' })
    expect(close).toBeDisabled()
    await userEvent.keyboard('{Escape}')
    expect(screen.getByText(key)).toBeVisible()
    await userEvent.click(screen.getByRole('checkbox', { name: 'I have stored the key' }))
    await userEvent.click(close)
    await waitFor(() => expect(screen.queryByText(key)).toBeNull())
  })

  it('saves the key on request and explains how long it is stored', async () => {
    const view = await switchOn()
    view.emitOperation({ ...running, state: 'converged' })
    const keep = await screen.findByRole('checkbox', { name: 'Save the key in Swarmdeck' })
    expect(
      await screen.findByText('Kept only until Swarmdeck closes. There is no keychain here.'),
    ).toBeVisible()
    await waitFor(() => expect(keep).toBeEnabled())
    await userEvent.click(keep)
    expect(keep).toBeChecked()
    expect(view.inputsOf('swarm.keepUnlockKey')).toEqual([{ connectionId: 'c1', keep: true }])
  })

  it('clears the checkbox if saving the key fails', async () => {
    const view = await switchOn({
      'swarm.keepUnlockKey': () => Promise.reject(new AppError('store.failed', 'The disk is full.')),
    })
    view.emitOperation({ ...running, state: 'converged' })
    const keep = await screen.findByRole('checkbox', { name: 'Save the key in Swarmdeck' })
    await waitFor(() => expect(keep).toBeEnabled())
    await userEvent.click(keep)
    expect(await screen.findByText('The disk is full.')).toBeVisible()
    expect(keep).not.toBeChecked()
  })

  it('shows no key and can be closed if the operation fails', async () => {
    const view = await switchOn()
    view.emitOperation({
      ...running,
      state: 'failed',
      error: new AppError('engine.failed', 'Docker rejected the request.').toData(),
    })
    expect(await screen.findByText('Docker rejected the request.')).toBeVisible()
    expect(view.inputsOf('swarm.unlockKey')).toEqual([])
    await userEvent.click(screen.getByRole('button', { name: 'Close' }))
    await waitFor(() => expect(screen.queryByText('Docker rejected the request.')).toBeNull())
  })

  it('can retry loading the key', async () => {
    let tries = 0
    const view = await switchOn({
      'swarm.unlockKey': () => {
        tries += 1
        return tries === 1 ? Promise.reject(new AppError('timeout', 'No response.')) : { key }
      },
    })
    view.emitOperation({ ...running, state: 'converged' })
    expect(await screen.findByText('No response.')).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Retry' }))
    expect(await screen.findByText(key)).toBeVisible()
  })
})

describe('with autolock on', () => {
  it('loads the key only on request and does not cache it', async () => {
    const view = renderCluster(panel({ autolock: true, unlockKeyKept: true }), { answers })
    expect(screen.getByText(/The key is saved in Swarmdeck/)).toBeVisible()
    expect(view.inputsOf('swarm.unlockKey')).toEqual([])
    await userEvent.click(screen.getByRole('button', { name: 'Show the key…' }))
    expect(await screen.findByText(key)).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Close' }))
    await waitFor(() => expect(screen.queryByText(key)).toBeNull())
    await userEvent.click(screen.getByRole('button', { name: 'Show the key…' }))
    expect(await screen.findByText(key)).toBeVisible()
    expect(view.inputsOf('swarm.unlockKey')).toHaveLength(2)
  })

  it('asks for confirmation before turning off', async () => {
    const view = renderCluster(panel({ autolock: true }), {
      answers: { ...answers, 'actions.preview': () => preview({ confirm: 'Switch autolock off' }) },
    })
    await userEvent.click(screen.getByRole('switch', { name: 'Autolock' }))
    await userEvent.click(await screen.findByRole('button', { name: 'Switch autolock off' }))
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toMatchObject([{ action: { kind: 'swarm.autolock', on: false } }]),
    )
  })
})

it('disables all controls with a reason on a read-only connection', async () => {
  const view = renderCluster(panel({ autolock: true }), {
    answers,
    snapshot: { connection: connection({ readOnly: true }) },
  })
  const toggle = screen.getByRole('switch', { name: 'Autolock' })
  expect(toggle).toHaveAccessibleDescription(/This connection is read-only/)
  await userEvent.click(toggle)
  await userEvent.click(screen.getByRole('button', { name: 'Show the key…' }))
  expect(screen.queryByRole('dialog')).toBeNull()
  expect(view.calls.filter((each) => each.name.startsWith('swarm.'))).toEqual([])
})
