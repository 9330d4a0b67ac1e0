import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { GitCredentialsForm } from './GitCredentialsForm.tsx'

it('saves the credentials on Enter inside another form, without submitting that form', async () => {
  const [outer, onSaved] = [vi.fn(), vi.fn()]
  const url = 'https://git.example.com/shop.git'
  const page = renderCluster(
    <form onSubmit={outer}>
      <GitCredentialsForm url={url} onSaved={onSaved} />
      <button type="submit">Add</button>
    </form>,
    { answers: { 'apps.saveLogin': () => ({ server: 'https://git.example.com', persistent: true }) } },
  )
  expect(document.querySelector('form form')).toBeNull()
  await userEvent.type(screen.getByLabelText(/Username/), 'ada')
  await userEvent.type(screen.getByLabelText('Access token'), 'secret{Enter}')
  await waitFor(() => expect(onSaved).toHaveBeenCalledOnce())
  expect(page.inputsOf('apps.saveLogin')).toEqual([{ url, username: 'ada', token: 'secret' }])
  expect(outer).not.toHaveBeenCalled()
})
