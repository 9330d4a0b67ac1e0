import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ConnectionBanner } from '../../appShell/ConnectionBanner.tsx'
import { ClusterPlaceholder } from '../../appShell/ClusterPlaceholder.tsx'
import { useCluster } from '#api/clusterHooks.ts'

const at = '2026-01-01T10:00:00.000Z'
const error = new AppError('ssh.unreachable', 'No answer from 10.20.0.11.').toData()
const down: LinkState = { state: 'failed', since: at, lastLiveAt: at, nextTryAt: at, error }
const reconnecting = (attempt: number): LinkState => ({
  ...down,
  state: 'reconnecting',
  lastLiveAt: at,
  attempt,
})
const saved = connection({
  endpoint: {
    kind: 'ssh',
    host: '10.20.0.11',
    port: 22,
    user: 'deploy',
    auth: { kind: 'auto' },
    jump: [],
    socket: '/var/run/docker.sock',
  },
})
const answers = {
  'connections.jumpHosts': () => [{ host: 'edge', port: 22, user: 'gate', auth: { kind: 'auto' } }],
  'swarm.knownManagers': () =>
    [1, 2].map((number) => ({ nodeId: `n${number}`, name: `node${number}`, address: `10.20.0.1${number}` })),
}
const BeforeFirstLoad = () => <ClusterPlaceholder state={useCluster()} />
const AfterDisconnect = () => <ConnectionBanner state={useCluster()} />

it('lists the other managers if the first connection attempt fails', async () => {
  renderCluster(<BeforeFirstLoad />, {
    answers,
    snapshot: { connection: saved, link: down, synced: false, live: false },
  })
  await userEvent.click(await screen.findByRole('button', { name: 'Connect to node2…' }))
  const [host, jumpHost] = await screen.findAllByRole('textbox', { name: 'Host' })
  expect(host).toHaveValue('10.20.0.12')
  expect(jumpHost).toHaveValue('edge')
  expect(screen.queryByRole('button', { name: 'Connect to node1…', hidden: true })).toBeNull()
})

it('offers the other managers in the banner after repeated reconnect failures', async () => {
  const view = renderCluster(<AfterDisconnect />, {
    answers,
    snapshot: { connection: saved, link: reconnecting(1), live: false },
  })
  await screen.findByText('Reconnecting.')
  expect(view.inputsOf('swarm.knownManagers')).toEqual([])
  view.setSnapshot({ link: reconnecting(3) })
  await userEvent.click(await screen.findByRole('button', { name: 'Other managers' }))
  expect(await screen.findByRole('button', { name: 'Connect to node2…' })).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
})

it('unlocks the other managers while the connected manager is off', async () => {
  const others = [{ nodeId: 'n2', name: 'node2', error: new AppError('swarm.locked', 'Locked.').toData() }]
  const view = renderCluster(<BeforeFirstLoad />, {
    answers: { ...answers, 'swarm.hasKeptUnlockKey': () => true, 'actions.run': () => operation({}) },
    snapshot: { connection: saved, link: { ...down, others }, synced: false, live: false },
  })
  await userEvent.click(await screen.findByRole('button', { name: 'Unlock managers…' }))
  await userEvent.click(await screen.findByRole('button', { name: 'Unlock with the saved key' }))
  await waitFor(() =>
    expect(view.inputsOf('actions.run')).toMatchObject([
      { action: { kind: 'swarm.unlock', allManagers: true } },
    ]),
  )
})
