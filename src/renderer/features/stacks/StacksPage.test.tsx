// Tests the stack list, the list of removed stacks and drafts, and the notice about new commits.
import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { stackDraftKey } from '../stackDrafts/stackDraft.ts'
import { NewCommitsNotice } from './NewCommitsNotice.tsx'
import { source } from '#testing/stacks/stackFixtures.ts'
import { StacksPage } from './StacksPage.tsx'

it('lists drafts and removed stacks, with links to view the history and deploy again', async () => {
  const drafts = fakeDrafts()
  drafts.set(stackDraftKey('c1', null), { name: 'blog', source: source('services: {}\n') })
  const at = '2026-01-01T00:00:00.000Z'
  renderCluster(<StacksPage />, {
    answers: { ...drafts.answers, 'stacks.removed': () => [{ stack: 'old', number: 3, at, who: 'ada' }] },
  })
  expect(await screen.findByRole('link', { name: 'Review and deploy old' })).toHaveAttribute(
    'href',
    expect.stringContaining('/stacks/old/edit?step=plan'),
  )
  expect(screen.getByRole('link', { name: 'History' })).toHaveAttribute(
    'href',
    expect.stringContaining('/stacks/old/history'),
  )
  expect(await screen.findByText('blog')).toBeVisible()
})

it('links to the plan for new commits once the draft is deployed', async () => {
  const files = source('services: {}\n')
  const drafts = fakeDrafts()
  drafts.set(stackDraftKey('c1', 'shop'), { name: 'shop', source: files }, 'o1')
  const commit = { commit: 'a'.repeat(40), by: 'ada', at: '2026-01-01T00:00:00.000Z', subject: 'three' }
  const view = renderCluster(<NewCommitsNotice connectionId="c1" stack="shop" />, {
    answers: {
      ...drafts.answers,
      'stacks.newCommits': () => ({ place: { url: '/srv/shop', ref: '', path: '' }, commits: [commit] }),
    },
  })
  expect(await screen.findByRole('link', { name: 'undeployed changes' })).toBeVisible()
  view.emitOperation(operation({ id: 'o1', state: 'converged' }))
  expect(await screen.findByRole('link', { name: 'See the plan' })).toHaveAttribute(
    'href',
    expect.stringContaining('files=newest'),
  )
})

it('shows addresses instead of disk rates, and finds a stack by its domain', async () => {
  const labels = { 'traefik.http.routers.web.rule': 'Host(`store.example.test`)' }
  const services = [
    service({ id: 'a', stack: 'shop', labels }),
    service({ id: 'b', stack: 'jobs', ports: [] }),
  ]
  renderCluster(<StacksPage />, { snapshot: { services } })
  expect(screen.queryByText('Disk, MiB/s')).toBeNull()
  expect(screen.getByRole('grid')).toHaveAttribute('aria-rowcount', '3')
  await userEvent.type(screen.getByLabelText('Filter'), 'store')
  expect(screen.getByRole('grid')).toHaveAttribute('aria-rowcount', '2')
  expect(screen.getByText('store.example.test')).toHaveAttribute('href', 'http://store.example.test')
})
