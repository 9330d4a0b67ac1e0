import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useLocation } from 'react-router'
import { expect, it } from 'vitest'
import { renderPage } from '#testing/renderer/renderPage.tsx'
import { DetailPage, DetailTabs, type DetailTab, type DetailTabsProps } from './DetailPage.tsx'

const tabs: DetailTab[] = [
  { id: 'tasks', label: 'Tasks', count: 0, tools: 'Show stopped', command: 'docker ps', content: 'No tasks' },
  { id: 'logs', label: 'Logs', content: 'No output' },
  { id: 'database', label: 'Database', hidden: true, content: 'No database' },
]
function ServiceTabs(props: Partial<DetailTabsProps>) {
  return (
    <DetailTabs tabs={tabs} current={useLocation().pathname.slice(1)} href={(id) => `/${id}`} {...props} />
  )
}

it('keeps the heading when an error replaces the loading state', () => {
  const page = renderPage(<DetailPage head={<h1>web</h1>} loading="Loading" />)
  expect(screen.queryByRole('status', { name: 'Loading' })).not.toBeNull()
  page.rerender(<DetailPage head={<h1>web</h1>} loading="Loading" error={new Error('Timed out')} />)
  expect(screen.queryByRole('status', { name: 'Loading' })).toBeNull()
  expect(screen.getByRole('alert').textContent).toContain('Timed out')
  expect(screen.getByRole('heading').textContent).toBe('web')
})

it('links each tab and shows the tools, content and command of the open tab only', async () => {
  renderPage(<ServiceTabs />, '/tasks')
  expect(screen.getAllByRole('tab').map((tab) => tab.dataset['href'])).toEqual(['/tasks', '/logs'])
  expect(document.body.textContent).toMatch(/Tasks 0.*Show stopped.*No tasks.*docker ps/)
  await userEvent.click(screen.getByRole('tab', { name: 'Logs' }))
  expect(screen.getByRole('tabpanel').textContent).toBe('No output')
  expect(document.body.textContent).not.toMatch(/Show stopped|No tasks|docker ps/)
})

it.each([
  [true, 'No output'],
  [false, 'No tasks'],
])('handles arrow keys with activateOnFocus=%s', async (activateOnFocus, content) => {
  renderPage(<ServiceTabs activateOnFocus={activateOnFocus} />, '/tasks')
  await userEvent.keyboard('{Tab}{ArrowRight}')
  expect(screen.getByRole('tabpanel').textContent).toBe(content)
})
