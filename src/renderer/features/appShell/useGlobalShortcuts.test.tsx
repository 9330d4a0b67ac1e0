import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useLocation } from 'react-router'
import { expect, it } from 'vitest'
import { renderPage } from '#testing/renderer/renderPage.tsx'
import { useGlobalShortcuts } from './useGlobalShortcuts.tsx'

function TestPage() {
  useGlobalShortcuts()
  return (
    <>
      <p>at {useLocation().pathname}</p>
      <input aria-label="Filter" />
    </>
  )
}

it('opens Settings, and goes back and forward except in text fields', async () => {
  renderPage(<TestPage />, '/c/prod/nodes')
  await userEvent.keyboard('{Control>},{/Control}')
  expect(screen.getByText('at /settings')).toBeInTheDocument()
  await userEvent.keyboard('{Alt>}{ArrowLeft}{/Alt}')
  expect(screen.getByText('at /c/prod/nodes')).toBeInTheDocument()
  await userEvent.click(screen.getByLabelText('Filter'))
  await userEvent.keyboard('{Alt>}{ArrowRight}{/Alt}')
  expect(screen.getByText('at /c/prod/nodes')).toBeInTheDocument()
  await userEvent.click(document.body)
  await userEvent.keyboard('{Alt>}{ArrowRight}{/Alt}')
  expect(screen.getByText('at /settings')).toBeInTheDocument()
})
