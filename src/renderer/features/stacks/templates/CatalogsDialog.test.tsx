import { act, screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { openCatalogs } from './CatalogsDialog.tsx'

const url = 'https://git.example/acme/templates.git'
const catalog = {
  url,
  ref: '',
  path: '',
  readAt: '2026-01-01T10:00:00.000Z',
  templates: 2,
  leftOut: [],
  error: null,
}
const press = async (name: string) => userEvent.click(await screen.findByRole('button', { name }))

it('removes a catalog only after a confirmation', async () => {
  const view = renderCluster(null, {
    answers: { 'templates.list': () => ({ templates: [], catalogues: [catalog] }) },
  })
  act(() => openCatalogs('c1'))
  await press('Remove acme/templates')
  await press('Cancel')
  expect(view.inputsOf('templates.removeCatalogue')).toEqual([])

  await press('Remove acme/templates')
  await press('Remove catalog')
  await waitFor(() => expect(view.inputsOf('templates.removeCatalogue')).toEqual([{ url }]))
})
