// Tests the list of removed stacks and drafts, and the notice about new commits.
import { screen } from '@testing-library/react'
import { beforeEach, expect, it } from 'vitest'
import { renderCluster } from '../../../testing/renderer/renderCluster.tsx'
import { operation } from '../../../testing/renderer/clusterFixtures.ts'
import { draftKey, deleteDraft, saveDraft } from '../stackDrafts/stackDraft.ts'
import { NewCommitsNotice } from './NewCommitsNotice.tsx'
import { source } from '../../../testing/renderer/stackFixtures.ts'
import { StacksPage } from './StacksPage.tsx'

beforeEach(() => {
  for (const stack of [null, 'shop']) deleteDraft(draftKey('c1', stack))
})

it('lists drafts and removed stacks, with links to view the history and deploy again', async () => {
  saveDraft(draftKey('c1', null), { name: 'blog', source: source('services: {}\n'), begun: '' })
  const at = '2026-01-01T00:00:00.000Z'
  renderCluster(<StacksPage />, {
    answers: { 'stacks.removed': () => [{ stack: 'old', number: 3, at, who: 'ada' }] },
  })
  expect(await screen.findByRole('link', { name: 'Deploy old again' })).toHaveAttribute(
    'href',
    expect.stringContaining('/stacks/old/edit?step=plan'),
  )
  expect(screen.getByRole('link', { name: 'History' })).toHaveAttribute(
    'href',
    expect.stringContaining('/stacks/old/history'),
  )
  expect(screen.getByText('blog')).toBeVisible()
})

it('links to the plan for new commits once the draft is deployed', async () => {
  const files = source('services: {}\n')
  const key = draftKey('c1', 'shop')
  saveDraft(key, { name: 'shop', source: files, begun: '', operation: 'o1' })
  const commit = { commit: 'a'.repeat(40), by: 'ada', at: '2026-01-01T00:00:00.000Z', subject: 'three' }
  const view = renderCluster(<NewCommitsNotice connectionId="c1" stack="shop" />, {
    answers: {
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
