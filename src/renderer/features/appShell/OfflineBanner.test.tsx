import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ConnectionBanner } from './ConnectionBanner.tsx'
import { OfflineBanner } from './OfflineBanner.tsx'

const Banners = () => (
  <>
    <OfflineBanner />
    <ConnectionBanner state={useCluster()} />
  </>
)

it('replaces the connection error of a cluster while the computer is offline', async () => {
  const at = '2026-01-01T10:00:00.000Z'
  const error = new AppError('ssh.unreachable', 'No route.', { details: { offline: true } }).toData()
  const link = { state: 'reconnecting', since: at, lastLiveAt: at, nextTryAt: at, attempt: 1, error } as const
  renderCluster(<Banners />, { snapshot: { link, live: false } })
  expect(await screen.findByText('This computer is offline.')).toBeVisible()
  expect(screen.queryByText('No route.')).toBeNull()
})
