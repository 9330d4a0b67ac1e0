import { act, fireEvent, screen, waitFor } from '@testing-library/react'
import { expect, it, onTestFinished, vi } from 'vitest'
import { preview } from '#testing/renderer/previewFixture.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { RecoveryActionForm } from './RecoveryActionForm.tsx'

it('keeps the title of its action while a field is invalid', async () => {
  const control = { close: vi.fn(), setLocked: vi.fn(), setTitle: vi.fn() }
  renderCluster(
    <RecoveryActionForm
      connectionId="c1"
      base={{ kind: 'swarm.forceNew' }}
      control={control}
      confirm="Force new cluster"
      defaultAddress=""
      keyNote={null}
    />,
    { answers: { 'actions.preview': () => preview({ title: 'Previewed' }) } },
  )
  await waitFor(() => expect(control.setTitle).toHaveBeenLastCalledWith('Previewed'))
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  fireEvent.change(screen.getByLabelText(/Advertise address/), { target: { value: 'not an address' } })
  await act(() => vi.advanceTimersByTimeAsync(1000))
  expect(control.setTitle.mock.lastCall).toEqual(control.setTitle.mock.calls[0])
})
