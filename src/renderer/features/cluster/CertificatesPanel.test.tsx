import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { NodeCertificate } from '#shared/model/swarm/swarm.ts'
import { applyClusterChanges, emptySnapshot } from '#api/applyClusterChanges.ts'
import { change, connection, node } from '#testing/renderer/apiFixtures.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { CertificatesPanel } from './CertificatesPanel.tsx'
import { certificate, details, operation } from '#testing/renderer/clusterFixtures.ts'

const DAY_MS = 86_400_000
const expiringIn = (hostname: string, days: number, overrides: Partial<NodeCertificate> = {}) =>
  certificate({
    nodeId: hostname,
    hostname,
    from: new Date(Date.now() - (90 - days) * DAY_MS).toISOString(),
    // Add two minutes, so that rounding down does not drop a day.
    until: new Date(Date.now() + days * DAY_MS + 120_000).toISOString(),
    ...overrides,
  })
const noConnectionError = new AppError('nodeLink.none', 'There is no way to reach node3.').toData()
const renderPanel = (list: readonly NodeCertificate[], overrides = {}, options = {}) =>
  renderCluster(<CertificatesPanel connectionId="c1" details={details(overrides)} />, {
    answers: { 'swarm.certificates': () => [list] },
    ...options,
  })
const stateWith = (nodes: SwarmNode[]) =>
  applyClusterChanges(emptySnapshot, [change({ reset: true, nodes })]).shown
const bar = async (name: string) =>
  within((await screen.findAllByRole('listitem')).find((each) => each.textContent?.includes(name))!)

it('shows the time left for each certificate and marks overdue renewals', async () => {
  renderPanel([expiringIn('node1', 71), expiringIn('node2', 12)])
  expect((await bar('node1')).getByText('71 d')).toBeVisible()
  expect((await bar('node1')).queryByRole('img')).toBeNull()
  expect((await bar('node2')).getByRole('img', { name: /should have been renewed/ })).toBeVisible()
  expect(screen.getByText('node2, in 12 d')).toBeVisible()
  expect(screen.getByText(/valid until 2044/)).toBeVisible()
  expect(screen.getByText('renews when less than 45 d remains')).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
})

it('explains why a certificate cannot be read and links to the fix', async () => {
  renderPanel([
    expiringIn('node1', 71),
    expiringIn('node3', 1, { from: null, until: null, error: noConnectionError }),
  ])
  const row = await bar('node3')
  expect(row.getByText('There is no way to reach node3.')).toBeVisible()
  expect(row.getByRole('link', { name: 'Fix connection to node3' })).toHaveAttribute(
    'href',
    '/c/c1/nodes/node3?tab=details',
  )
})

it('shows one message if all certificates fail for the same reason', async () => {
  const error = new AppError('host.noShell', 'A demo has no machines to look into.').toData()
  renderPanel(['node1', 'node2'].map((name) => expiringIn(name, 1, { from: null, until: null, error })))
  expect(await screen.findByText('A demo has no machines to look into.')).toBeVisible()
  expect(screen.queryByRole('listitem')).toBeNull()
})

it('shows a node that has not responded yet as being checked', async () => {
  renderPanel([expiringIn('node1', 71), expiringIn('node3', 1, { from: null, until: null })])
  expect((await bar('node3')).getByText('Checking')).toBeVisible()
  expect(screen.queryByRole('link', { name: /Fix connection/ })).toBeNull()
})

it('collapses a long list to the certificates that expire first', async () => {
  renderPanel(Array.from({ length: 20 }, (_, index) => expiringIn(`node${index + 1}`, 80 - index)))
  expect(await screen.findAllByRole('listitem')).toHaveLength(12)
  expect(screen.getByText('node20')).toBeVisible()
  expect(screen.queryByText('node1')).toBeNull()
  await userEvent.click(screen.getByRole('button', { name: 'Show all 20' }))
  expect(screen.getAllByRole('listitem')).toHaveLength(20)
})

it('shows a rotation started elsewhere, with the pending nodes', async () => {
  renderPanel([expiringIn('node1', 89), expiringIn('node2', 12, { currentRoot: false })], {
    ca: { validUntil: null, fingerprint: '', rotating: true },
  })
  expect(await screen.findByText('1 of 2 nodes have the new root certificate')).toBeVisible()
  expect(screen.getByText('waiting for node2')).toBeVisible()
  expect(screen.getByRole('button', { name: 'Rotate the CA…' })).toHaveAccessibleDescription(
    'The CA is being rotated',
  )
  expect(screen.getByText(/expiry date unknown/)).toBeVisible()
})

it('explains how to finish a rotation that is blocked by down nodes', async () => {
  const downNode = expiringIn('node9', 12, { nodeId: 'n9', currentRoot: false })
  const overrides = { ca: { validUntil: null, fingerprint: '', rotating: true } }
  const view = renderPanel([expiringIn('node1', 89), downNode], overrides, {
    snapshot: { ...stateWith([node({ id: 'n9', hostname: 'node9', state: 'down' })]) },
  })
  expect(
    await screen.findByText(
      'This node is down. The rotation will finish once it is back online or removed from the swarm',
    ),
  ).toBeVisible()
  view.setSnapshot(stateWith([node({ id: 'n9', hostname: 'node9' })]))
  expect(screen.queryByText(/This node is down/)).toBeNull()
})

it('uses the progress of the operation for a rotation started in Swarmdeck', async () => {
  const view = renderPanel([expiringIn('node1', 89), expiringIn('node2', 12)])
  view.emitOperation(operation({ action: { kind: 'swarm.rotateCa' }, progress: { done: 1, total: 5 } }))
  expect(await screen.findByText('1 of 5 nodes have the new root certificate')).toBeVisible()
  view.emitOperation(operation({ action: { kind: 'swarm.rotateCa' }, state: 'converged' }))
  await waitFor(() => expect(screen.queryByText(/have the new root/)).toBeNull())
})

it('disables rotation with a reason on a read-only connection', () => {
  renderPanel([], {}, { snapshot: { connection: connection({ readOnly: true }) } })
  expect(screen.getByRole('button', { name: 'Rotate the CA…' })).toHaveAccessibleDescription(
    'This connection is read-only',
  )
})
