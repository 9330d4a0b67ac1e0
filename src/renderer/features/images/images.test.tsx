import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Image, ImageInventory, NewerTag, NodeImage, NodeSpace } from '#shared/model/containers/image.ts'
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { ImagesPage } from './ImagesPage.tsx'

const at = '2026-01-01T10:00:00.000Z'
const digest = (letter: string): string => `sha256:${letter.repeat(64)}`

const on = (node: string, overrides: Partial<NodeImage> = {}): NodeImage => ({
  nodeId: node,
  hostname: node,
  id: digest('a'),
  references: ['shop/web:1.0', `shop/web@${digest('a')}`],
  sizeBytes: 300 * 1024 ** 2,
  ownBytes: 200 * 1024 ** 2,
  createdAt: at,
  needs: [],
  endedContainers: [],
  lastUsedAt: '2025-12-20T10:00:00.000Z',
  pulled: true,
  ...overrides,
})
const image = (name: string, copies: NodeImage[]): Image => ({
  id: name,
  name,
  tagged: true,
  otherNames: [],
  sizeBytes: 300 * 1024 ** 2,
  createdAt: at,
  on: copies,
})
const space = (node: string): NodeSpace => ({
  nodeId: node,
  hostname: node,
  imageBytes: 500 * 1024 ** 2,
  containers: [],
  buildCache: [],
  networks: [],
  volumes: [{ name: 'spare', sizeBytes: null }],
})
const reading = (): ImageInventory => ({
  nodes: [
    { nodeId: 'n1', hostname: 'n1', state: 'read', error: null },
    { nodeId: 'n2', hostname: 'n2', state: 'read', error: null },
    {
      nodeId: 'n3',
      hostname: 'n3',
      state: 'failed',
      error: new AppError('ssh.hostKeyUnknown', 'The key of 10.0.0.13 is not known.').toData(),
    },
  ],
  images: [
    image('shop/web:1.0', [on('n1'), on('n2')]),
    image('shop/web:1.1', [on('n1', { id: digest('b'), needs: [{ kind: 'present', name: 'shop_web' }] })]),
    image('shop/web:1.2', [on('n1', { id: digest('c'), needs: [{ kind: 'previous', name: 'shop_web' }] })]),
  ],
  spaces: [space('n1'), space('n2')],
  sized: false,
  asOf: at,
  ended: true,
})
const newer = (overrides: Partial<NewerTag>): NewerTag => ({
  image: 'shop/web:1.1',
  tag: null,
  step: null,
  digest: null,
  lookedUpAt: at,
  error: null,
  ...overrides,
})

describe('the Images page', () => {
  it('calls no image unused until all nodes have responded', async () => {
    renderCluster(<ImagesPage />, { answers: { 'images.read': () => [{ ...reading(), ended: false }] } })
    expect(await screen.findByRole('row', { name: /web:1.0/ })).toHaveTextContent('Checking')
  })

  it('shows which services use each image, which nodes have it, and whether a newer version exists', async () => {
    renderCluster(<ImagesPage />, {
      answers: {
        'images.read': () => [reading()],
        'images.newer': () => [
          [
            newer({ tag: '1.3', step: 'minor' }),
            newer({
              image: 'shop/web:1.0',
              error: new AppError('registry.refused', 'The registry requires credentials.').toData(),
            }),
          ],
        ],
      },
    })
    const row = (name: string) => screen.findByRole('row', { name: new RegExp(name) })
    expect(await row('web:1.0')).toHaveTextContent(/Unused.*2 of 3/)
    expect(await row('web:1.1')).toHaveTextContent(/In use.*shop_web/)
    expect(await row('web:1.2')).toHaveTextContent(/Kept.*shop_web \(for rollback\)/)
    expect(await screen.findByText('1.3')).toBeVisible()
    expect(screen.getByText(/login required/)).toBeVisible()
    expect(screen.getByText(/1 of 3 nodes could not be queried, so their images are not shown/)).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })
})

describe('freeing space', () => {
  const open = async () => {
    const user = userEvent.setup()
    const cluster = renderCluster(<ImagesPage />, {
      answers: {
        'images.read': () => [reading()],
        'images.newer': () => [[]],
        'metrics.watch': () => [],
        'automation.readSchedule': () => ({
          cron: '0 3 * * *',
          words: 'daily at 03:00',
          timeZone: 'UTC',
          next: [],
        }),
        'actions.run': ({ action }: { readonly action: Operation['action'] }) =>
          sampleOperation({ action, title: 'Freeing space' }),
      },
    })
    await user.click(await screen.findByRole('button', { name: 'Free space…' }))
    const dialog = within(await screen.findByRole('dialog'))
    return { user, cluster, dialog }
  }

  it('shows removed and kept items per node, and cleans the selected nodes', async () => {
    const { user, cluster, dialog } = await open()
    expect(await dialog.findByText('Free 400 MiB on 2 nodes?')).toBeVisible()
    const plan = dialog.getByRole('region', { name: 'Plan for n1' })
    expect(plan).toHaveTextContent(/Will be removed from n1.*web:1\.0unused for 12 d/)
    expect(plan).toHaveTextContent(/Will stay on n1.*version of shop_web.*previous version of shop_web/)
    expect(dialog.getByRole('checkbox', { name: 'Free space on n3' })).toBeDisabled()
    expect(dialog.getByText(/The key of 10.0.0.13 is not known/)).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])

    await user.click(dialog.getByRole('checkbox', { name: 'Free space on n2' }))
    await user.click(dialog.getByRole('button', { name: 'Free 200 MiB' }))
    expect(cluster.inputsOf('actions.run')).toMatchObject([
      { action: { kind: 'image.prune', nodes: ['n1'], images: 'unused', volumes: false, keepHours: 1 } },
    ])
  })

  it('names a cleanup rule after its nodes, and lists every resource type that the rule will remove', async () => {
    const { user, cluster, dialog } = await open()
    await user.click(await dialog.findByRole('button', { name: 'More options' }))
    await user.click(await screen.findByRole('menuitem', { name: 'On a schedule…' }))
    await dialog.findByText('Free space on all nodes')
    await user.click(dialog.getByLabelText(/^Unused networks/))
    await waitFor(() => expect(dialog.getByText('Create rule').closest('button')).toBeEnabled())
    await user.click(dialog.getByText('Create rule'))
    expect(cluster.inputsOf('automation.add')).toMatchObject([
      { name: 'Free space on all nodes', actions: [{ nodes: ['*'], networks: false }] },
    ])
  })

  it('removes volumes only if they are selected and confirmed by typing', async () => {
    const { user, cluster, dialog } = await open()
    const volumes = await dialog.findByRole('checkbox', { name: /Unused volumes/ })
    expect(volumes).not.toBeChecked()
    await user.click(volumes)
    const button = dialog.getByRole('button', { name: 'Free 400 MiB' })
    expect(button).toBeDisabled()
    await user.type(dialog.getByRole('textbox', { name: /Type volumes/ }), 'volumes')
    await user.click(button)
    expect(cluster.inputsOf('actions.run')).toMatchObject([
      { action: { volumes: true, typedName: 'volumes' } },
    ])
  })
})
