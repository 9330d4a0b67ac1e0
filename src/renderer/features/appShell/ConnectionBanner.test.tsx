import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { ConnectionBanner } from './ConnectionBanner.tsx'

const Banner = () => <ConnectionBanner state={useCluster()} />

it('leads to the command that removes the old key, if a host key changes while data is shown', async () => {
  const at = '2026-01-01T10:00:00.000Z'
  const command = 'ssh-keygen -R 10.0.0.1 -f /data/known_hosts'
  const error = new AppError('ssh.hostKeyChanged', 'The key differs.', {
    details: { host: '10.0.0.1', port: 22, fingerprint: 'SHA256:new', key: 'key', keyType: 'ssh-ed25519' },
    fixes: [{ kind: 'shell', command, node: null }],
  }).toData()
  const link = { state: 'failed', since: at, lastLiveAt: at, nextTryAt: null, error } as const
  renderCluster(<Banner />, { snapshot: { link, live: false } })

  await userEvent.click(await screen.findByRole('button', { name: 'Show fix…' }))

  expect(await screen.findByRole('dialog')).toHaveTextContent(command)
})
