import { cleanup, screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { afterEach, expect, it } from 'vitest'
import { service } from '../../../api/fixtures.ts'
import { drawCluster } from '../../../testCluster.tsx'
import { FirstVisitNotice } from './FirstVisitNotice.tsx'

afterEach(() => localStorage.clear())

const url = 'https://blog.example.com'
const draw = (serviceId: string) =>
  drawCluster(<FirstVisitNotice connectionId="c1" stack="blog" collapsible />, {
    answers: { 'templates.firstVisit': () => ({ access: 'firstVisitor', note: 'Set it up.', urls: [url] }) },
    picture: { services: [service({ id: serviceId, stack: 'blog' })] },
  })

it('keeps the address when the note is hidden, and shows the note again for a new stack of that name', async () => {
  draw('first')
  expect(await screen.findByRole('note')).toHaveTextContent('Set it up.')
  await userEvent.click(screen.getByRole('button'))
  expect(screen.queryByRole('note')).toBeNull()
  expect(screen.getByRole('link')).toHaveAttribute('href', url)
  cleanup()
  draw('second')
  expect(await screen.findByRole('note')).toHaveAttribute('data-open')
})
