import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import type { Person } from '#shared/model/person.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { CreateTokenForm } from './CreateTokenForm.tsx'
import { PeoplePanel } from './PeoplePanel.tsx'

const person = (overrides: Partial<Person>): Person => ({
  id: 'p1',
  name: 'mia',
  role: 'operator',
  clusters: null,
  stacks: null,
  createdAt: new Date().toISOString(),
  expiresAt: null,
  lastUsedAt: null,
  lastUsedFrom: '',
  isYou: false,
  isStart: false,
  rules: [],
  ...overrides,
})

it('offers to revoke other people’s tokens and flags unused ones', async () => {
  const start = person({ id: 'start', name: 'ada', role: 'admin', isYou: true, isStart: true })
  const old = person({ id: 'p2', name: 'old-jenkins', createdAt: '2020-01-01T00:00:00.000Z' })
  renderCluster(<PeoplePanel onNew={vi.fn()} />, {
    answers: { 'people.list': () => [start, person({}), old] },
  })
  const [, own, mia, jenkins] = await screen.findAllByRole('row')
  expect(own).toHaveTextContent('adaAdminall clusters and settings')
  expect(own === undefined ? [] : within(own).queryAllByRole('button')).toEqual([])
  expect(mia).not.toHaveTextContent('has not been used')
  expect(jenkins).toHaveTextContent('This token never expires and has not been used for over 90 days.')
  expect(screen.getByRole('button', { name: 'Revoke mia’s token…' })).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
})

it('shows a new token in place of the form', async () => {
  const add = vi.fn(() => ({ person: person({}), token: 'secret-once' }))
  renderCluster(<CreateTokenForm onClose={vi.fn()} />, { answers: { 'people.add': add } })
  const user = userEvent.setup()
  expect(await accessibilityFindings()).toEqual([])
  await user.type(screen.getByLabelText('Name'), 'mia{Enter}')
  expect(await screen.findByLabelText('Token')).toHaveTextContent('secret-once')
  expect(screen.queryByLabelText('Name')).toBeNull()
  expect(add).toHaveBeenCalledOnce()
})

it('clears the request error when the name is edited', async () => {
  const add = () => {
    throw new Error('The disk is full.')
  }
  renderCluster(<CreateTokenForm onClose={vi.fn()} />, { answers: { 'people.add': add } })
  await userEvent.type(screen.getByLabelText('Name'), 'mia{Enter}')
  expect(await screen.findByRole('alert')).toHaveTextContent('The disk is full.')
  await userEvent.type(screen.getByLabelText('Name'), '2')
  expect(screen.queryByRole('alert')).toBeNull()
})

it('lists the automation rules that will be disabled when a token is revoked', async () => {
  const rules = [
    { id: 'r1', name: 'Nightly backup', connectionId: 'c1' },
    { id: 'r2', name: 'Update images', connectionId: 'c1' },
  ]
  renderCluster(<PeoplePanel onNew={vi.fn()} />, {
    answers: { 'people.list': () => [person({ rules })], 'actions.audit': () => [] },
  })
  await userEvent.click(await screen.findByRole('button', { name: 'Revoke mia’s token…' }))
  expect(await screen.findByRole('dialog')).toHaveTextContent(/Nightly backup.*Update images/)
})
