import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { beforeEach, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { renderSetup } from '#testing/renderer/renderSetup.tsx'
import { checkedSetup, withChoices, draft } from '#testing/renderer/setupFixtures.ts'

beforeEach(() => localStorage.clear())

const heading = (name: string | RegExp) => screen.findByRole('heading', { level: 1, name })

it.each([
  ['', draft(), 'machines'],
  ['', checkedSetup(3), 'check'],
  ['review', draft(), 'machines'],
  // An earlier release had a `roles` step, so old URLs may still contain it.
  ['roles', checkedSetup(3), 'check'],
  ['machines', checkedSetup(3), 'machines'],
  ['machines', { ...checkedSetup(3), state: 'running' as const }, 'check'],
])('/setup/s1/%s opens the right page', async (step, setup, page) => {
  const view = renderSetup(setup, step, { 'setup.check': () => undefined })
  await heading(/./)
  expect(view.path()).toBe(`/setup/s1/${page}`)
})

it('reports a failed save, keeps the edit and allows a retry', async () => {
  let shouldFail = true
  renderSetup(checkedSetup(3), 'check', {
    'setup.change': ({ choices }: { readonly choices: object }) => {
      if (shouldFail) throw new AppError('store.failed', 'The disk is full.')
      const setup = withChoices(checkedSetup(3), choices)
      return { ...setup, updatedAt: '2026-01-02T10:00:00.000Z' }
    },
  })
  await userEvent.type(await screen.findByRole('textbox', { name: 'Name' }), '2')
  expect(await screen.findByText(/Not saved: The disk is full/)).toBeVisible()
  shouldFail = false
  await userEvent.click(screen.getByRole('button', { name: 'Save again' }))
  expect(await screen.findByText(/Draft saved/)).toBeVisible()
  expect(screen.getByRole('textbox', { name: 'Name' })).toHaveValue('prod-eu2')
})

it('returns to the cluster list on Close', async () => {
  const page = renderSetup(checkedSetup(3), 'check')
  await userEvent.click(await screen.findByRole('button', { name: 'Close' }))
  await waitFor(() => expect(page.path()).toBe('/'))
})

it('opens the new cluster when the setup finishes', async () => {
  const page = renderSetup({ ...checkedSetup(3), state: 'running' }, 'check')
  await heading(/^Setting up/)
  page.updateSetup({ state: 'done', connectionId: 'c1' })
  await waitFor(() => expect(page.path()).toBe('/c/c1/overview'))
})

it('first shows the changes that a restart may undo', async () => {
  const restartWarnings = ['fra-1: The clock may be wrong']
  const page = renderSetup({ ...checkedSetup(3), state: 'done', connectionId: 'c1', restartWarnings }, '')
  expect(await screen.findByText('fra-1: The clock may be wrong.')).toBeVisible()
  await userEvent.click(screen.getByRole('button', { name: 'Open the cluster' }))
  await waitFor(() => expect(page.path()).toBe('/c/c1/overview'))
})

it('requires saving the unlock key before continuing if autolock is on', async () => {
  const base = checkedSetup(3)
  const locked = withChoices(base, { options: { ...base.choices.options, autolock: true } })
  const page = renderSetup({ ...locked, state: 'done', connectionId: 'c1' }, '', {
    'swarm.unlockKey': () => {
      throw new AppError('swarm.locked', 'It is locked.')
    },
    'setup.unlockKey': () => ({ key: 'SWMKEY-1-abc' }),
  })
  expect(await screen.findByText('SWMKEY-1-abc')).toBeVisible()
  expect(screen.getByRole('button', { name: 'Close' })).toBeDisabled()
  await userEvent.click(screen.getByRole('checkbox', { name: 'I have stored the key' }))
  await userEvent.click(screen.getByRole('button', { name: 'Close' }))
  await waitFor(() => expect(page.path()).toBe('/c/c1/overview'))
})

it('marks the page as out of date if the setup is deleted', async () => {
  const page = renderSetup(checkedSetup(3), 'check')
  await heading(/./)
  page.failStream(new AppError('setup.notFound', 'There is no such setup.'))
  expect(await screen.findByText(/This page is out of date: There is no such setup/)).toBeVisible()
})
