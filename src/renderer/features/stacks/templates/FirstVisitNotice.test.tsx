import { cleanup, screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { Route, Routes } from 'react-router'
import { afterEach, expect, it } from 'vitest'
import { service } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { FirstVisitNotice } from './FirstVisitNotice.tsx'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { DeployProgress } from '../plan/DeployProgress.tsx'
import { StackPage } from '../StackPage.tsx'

afterEach(() => localStorage.clear())

const url = 'https://blog.example.com'
const renderNotice = (
  serviceId: string,
  page = <FirstVisitNotice connectionId="c1" stack="blog" collapsible />,
) =>
  renderCluster(page, {
    answers: { 'templates.firstVisit': () => ({ access: 'firstVisitor', note: 'Set it up.', urls: [url] }) },
    snapshot: { services: [service({ id: serviceId, stack: 'blog' })] },
  })

it('keeps the address when the note is hidden, and shows the note again for a new stack of that name', async () => {
  renderNotice('first')
  expect(await screen.findByRole('note')).toHaveTextContent('Set it up.')
  await userEvent.click(screen.getByRole('button'))
  expect(screen.queryByRole('note')).toBeNull()
  expect(screen.getByRole('link')).toHaveAttribute('href', url)
  cleanup()
  renderNotice('second')
  expect(await screen.findByRole('note')).toHaveAttribute('data-open')
})

it('shows only the address of a public website', async () => {
  renderCluster(<FirstVisitNotice connectionId="c1" stack="blog" collapsible />, {
    answers: { 'templates.firstVisit': () => ({ access: 'website', note: 'It is public.', urls: [url] }) },
    snapshot: { services: [service({ stack: 'blog' })] },
  })
  expect(await screen.findByRole('link')).toHaveAttribute('href', url)
  expect(screen.queryByRole('note')).toBeNull()
})

it('is shown on the stack’s page', async () => {
  renderNotice(
    'first',
    <Routes location="/blog">
      <Route path=":stack" element={<StackPage />} />
    </Routes>,
  )
  expect(await screen.findByText('Set it up.')).toBeVisible()
})

it('is shown after a deploy', async () => {
  const source = stackSource.parse({
    files: [{ path: 'compose.yaml', text: '' }],
    compose: ['compose.yaml'],
  })
  renderNotice(
    'first',
    <DeployProgress
      connectionId="c1"
      stack="blog"
      operation={operation({ state: 'converged' })}
      files={{ source, onChange() {} }}
      onEdit={() => {}}
      onPlanAgain={() => {}}
    />,
  )
  expect(await screen.findByText('Set it up.')).toBeVisible()
})
