import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { preview } from '../../../testing/renderer/previewFixture.ts'
import { renderCluster } from '../../../testing/renderer/renderCluster.tsx'
import { ActionForm } from './ActionForm.tsx'

const actions = [{ kind: 'service.restart', service: 'web' }] as const

async function showAdvice(mustConfirm: boolean) {
  const advice = [{ text: 'Add these lines.', yaml: 'replicas: 2', mustConfirm }]
  renderCluster(<ActionForm connectionId="c1" actions={actions} confirm="Loading" onClose={vi.fn()} />, {
    answers: { 'actions.preview': () => preview({ confirm: 'Go', advice }) },
  })
  return screen.findByRole('button', { name: 'Go' })
}

it('waits for the promise to add the lines to the stack’s file', async () => {
  const button = await showAdvice(true)
  expect(button).toBeDisabled()
  await userEvent.click(screen.getByLabelText('I will add these lines to the stack’s file'))
  expect(button).toBeEnabled()
})

it('does not wait for other advice', async () => {
  const button = await showAdvice(false)
  await waitFor(() => expect(button).toBeEnabled())
  expect(screen.queryByRole('checkbox')).toBeNull()
})
