import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { DeletedPasswordsBanner } from './DeletedPasswordsBanner.tsx'

it('lists the connections whose passwords were deleted, until the user dismisses the banner', async () => {
  const info = {
    version: '1',
    host: 'desktop',
    platform: 'linux',
    user: 'ana',
    role: 'admin',
    since: '2026-01-01T10:00:00.000Z',
    dataDir: '/data',
    secrets: { persistent: false, reason: 'No keyring.', deleted: ['prod', 'stage'] },
  }
  const context = { answers: { 'app.info': () => info } }
  const { unmount } = renderCluster(<DeletedPasswordsBanner />, context)
  expect(await screen.findByRole('status')).toHaveTextContent(
    'Saved passwords deleted from disk: prod, stage',
  )
  await userEvent.click(screen.getByRole('button', { name: 'Dismiss' }))
  expect(screen.queryByRole('status')).toBeNull()
  unmount()
  const again = renderCluster(<DeletedPasswordsBanner />, context)
  await waitFor(() => expect(again.inputsOf('app.info')).toHaveLength(1))
  expect(screen.queryByRole('status')).toBeNull()
})
