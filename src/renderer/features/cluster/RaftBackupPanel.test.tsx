import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { connection, node } from '#testing/renderer/apiFixtures.ts'
import {
  accessibilityFindings,
  renderCluster,
  type FakeHandlers,
  type RenderClusterOptions,
} from '#testing/renderer/renderCluster.tsx'
import { RaftBackupPanel } from './RaftBackupPanel.tsx'
import { backup, operation } from '#testing/renderer/clusterFixtures.ts'
import { preview } from '#testing/renderer/previewFixture.ts'

const nineDaysAgo = new Date(Date.now() - 9 * 86_400_000).toISOString()
const list = [
  backup({ id: 'b1', at: nineDaysAgo, bytes: 6 }),
  backup({ id: 'b0', node: 'node2', at: '2026-01-01T10:00:00.000Z', autolock: true }),
]
const key = 'SWMKEY-1-abcdefghijklmnopqrstuvwxyz'
const answers: FakeHandlers = {
  'swarm.backups': () => list,
  'actions.preview': () => preview({ title: 'Back up node2?', confirm: 'Back up node2' }),
  'actions.run': () => operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false } }),
}
const renderPanel = (options: RenderClusterOptions = {}) =>
  renderCluster(<RaftBackupPanel connectionId="c1" />, {
    ...options,
    answers: { ...answers, ...options.answers },
  })
const oneManager = [
  node({
    id: 'n1',
    hostname: 'node1',
    role: 'manager',
    manager: { leader: true, reachability: 'reachable', address: '' },
  }),
]
const openMenu = async (name: string) => {
  await userEvent.click(await screen.findByRole('button', { name: `Actions for the backup of ${name}` }))
}

describe('the list', () => {
  it('shows each backup', async () => {
    renderPanel()
    expect(await screen.findByText('9 d ago')).toBeVisible()
    expect(screen.getByText(/requires its original unlock key/)).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
  })

  it('reloads when a backup finishes', async () => {
    const view = renderPanel()
    await screen.findByText('9 d ago')
    view.emitOperation(
      operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false }, state: 'converged' }),
    )
    await waitFor(() => expect(view.inputsOf('swarm.backups')).toHaveLength(2))
  })

  it('shows why it cannot be loaded', async () => {
    renderPanel({
      answers: { 'swarm.backups': () => Promise.reject(new AppError('internal', 'The folder is gone.')) },
    })
    expect(await screen.findByText('The folder is gone.')).toBeVisible()
  })
})

describe('creating a backup', () => {
  it('recommends a non-leader and backs up the selected manager', async () => {
    const view = renderPanel()
    await userEvent.click(await screen.findByRole('button', { name: 'Back up Raft state…' }))
    expect(await screen.findByRole('radio', { name: 'node2' })).toBeChecked()
    expect(screen.getByRole('radio', { name: 'node2' })).toHaveAccessibleDescription('recommended')
    expect(screen.getByRole('radio', { name: 'node1' })).toHaveAccessibleDescription(/leader/)
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.click(screen.getByRole('radio', { name: 'node3' }))
    const confirm = screen.getByRole('button', { name: /^Back up node/ })
    await waitFor(() => expect(confirm).toBeEnabled())
    await userEvent.click(confirm)
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.backup', node: 'node3', consent: false } },
      ]),
    )
  })

  it('requires explicit confirmation if the swarm has only one manager', async () => {
    const view = renderPanel({ snapshot: { nodes: oneManager } })
    await userEvent.click(await screen.findByRole('button', { name: 'Back up Raft state…' }))
    const confirm = await screen.findByRole('button', { name: /^Back up node/ })
    expect(await screen.findByText('Something follows.')).toBeVisible()
    expect(confirm).toBeDisabled()
    await userEvent.click(screen.getByRole('checkbox', { name: /I accept/ }))
    await waitFor(() => expect(confirm).toBeEnabled())
    await userEvent.click(confirm)
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toMatchObject([
        { action: { kind: 'swarm.backup', consent: true } },
      ]),
    )
  })

  it('is disabled while another backup is running', async () => {
    const view = renderPanel()
    await screen.findByText('9 d ago')
    view.emitOperation(operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false } }))
    await waitFor(() =>
      expect(screen.getByRole('button', { name: 'Back up Raft state…' })).toHaveAccessibleDescription(
        'A backup is in progress',
      ),
    )
  })
})

describe('a stored backup', () => {
  const archive = 'abcdef'

  it('is saved as a file named after its cluster and node', async () => {
    const saved: { name: string; bytes: string }[] = []
    let blob = new Blob([])
    vi.spyOn(URL, 'createObjectURL').mockImplementation((given) => {
      if (given instanceof Blob) blob = given
      return 'blob:saved'
    })
    vi.spyOn(HTMLAnchorElement.prototype, 'click').mockImplementation(function (this: HTMLAnchorElement) {
      void blob.text().then((bytes) => saved.push({ name: this.download, bytes }))
    })
    renderPanel({
      answers: {
        'swarm.readBackup': async function* () {
          yield btoa(archive.slice(0, 4))
          yield btoa(archive.slice(4))
        },
      },
    })
    await openMenu('node3')
    await userEvent.click(await screen.findByRole('menuitem', { name: 'Save file…' }))
    await waitFor(() => expect(saved).toHaveLength(1))
    expect(saved[0]?.bytes).toBe(archive)
    expect(await screen.findByText(/contains every secret and the CA key/)).toBeVisible()
    expect(saved[0]?.name).toMatch(/^prod-node3-.*\.tar\.gz$/)
    vi.restoreAllMocks()
  })

  it('shows download progress and saves nothing if canceled', async () => {
    const click = vi.spyOn(HTMLAnchorElement.prototype, 'click').mockImplementation(() => {})
    renderPanel({
      answers: {
        'swarm.readBackup': async function* (_: never, signal: AbortSignal) {
          yield btoa('abc')
          await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()))
        },
      },
    })
    await openMenu('node3')
    await userEvent.click(await screen.findByRole('menuitem', { name: 'Save file…' }))
    expect(await screen.findByText('3 B of 6 B')).toBeVisible()
    expect(screen.getByRole('progressbar', { name: 'Saving the backup of node3' })).toHaveAttribute(
      'value',
      '3',
    )
    await userEvent.click(screen.getByRole('button', { name: 'Cancel' }))
    await waitFor(() => expect(screen.queryByRole('progressbar')).toBeNull())
    expect(click).not.toHaveBeenCalled()
    vi.restoreAllMocks()
  })

  it('is not saved if the download is truncated', async () => {
    const click = vi.spyOn(HTMLAnchorElement.prototype, 'click').mockImplementation(() => {})
    renderPanel({
      answers: {
        'swarm.readBackup': async function* () {
          yield btoa('abc')
        },
      },
    })
    await openMenu('node3')
    await userEvent.click(await screen.findByRole('menuitem', { name: 'Save file…' }))
    expect(await screen.findByText('The archive has the wrong size: 3 bytes instead of 6.')).toBeVisible()
    expect(click).not.toHaveBeenCalled()
    vi.restoreAllMocks()
  })

  it('is deleted after confirmation', async () => {
    const view = renderPanel()
    await openMenu('node3')
    await userEvent.click(await screen.findByRole('menuitem', { name: 'Delete…' }))
    expect(await screen.findByText(/backups\/b1\.tar\.gz/)).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.type(screen.getByRole('textbox', { name: 'Type node3 to confirm' }), 'node3')
    await userEvent.click(screen.getByRole('button', { name: 'Delete backup' }))
    await waitFor(() => expect(view.inputsOf('swarm.removeBackup')).toEqual([{ id: 'b1' }]))
    await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
  })
})

describe('restoring', () => {
  it('asks for a backup, its unlock key and the typed name, and does not cache the key', async () => {
    const view = renderPanel({
      answers: {
        'actions.preview': () =>
          preview({
            title: 'Restore this backup?',
            confirm: 'Restore backup',
            destructive: true,
            typedName: 'prod',
          }),
      },
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Restore Raft state…' }))
    const dialog = within(await screen.findByRole('dialog'))
    await userEvent.click(await dialog.findByRole('radio', { name: /node2/ }))
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.click(dialog.getByRole('button', { name: 'Preview restore' }))
    const confirm = await dialog.findByRole('button', { name: 'Restore backup' })
    expect(confirm).toBeDisabled()
    const address = dialog.getByRole('textbox', { name: /Advertise address/ })
    await userEvent.type(address, 'a b')
    expect(dialog.getByText(/Enter an address without spaces/)).toBeVisible()
    await userEvent.clear(address)
    await userEvent.click(dialog.getByLabelText(/Unlock key/))
    await userEvent.paste(key)
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.type(await dialog.findByRole('textbox', { name: 'Type prod to confirm' }), 'prod')
    await waitFor(() => expect(confirm).toBeEnabled())
    expect(view.dumpCache()).toContain('SWMKEY-1-…')
    expect(view.dumpCache()).not.toContain(key)
    await userEvent.click(confirm)
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.restore', backup: 'b0', key } },
      ]),
    )
  })

  it('does not ask for a key if autolock was off', async () => {
    renderPanel()
    await userEvent.click(await screen.findByRole('button', { name: 'Restore Raft state…' }))
    await userEvent.click(await screen.findByRole('radio', { name: /node3/ }))
    await userEvent.click(screen.getByRole('button', { name: 'Preview restore' }))
    expect(await screen.findByRole('textbox', { name: /Advertise address/ })).toBeVisible()
    expect(screen.queryByLabelText(/Unlock key/)).toBeNull()
  })

  it('explains where to copy a backup file and finds it on refresh', async () => {
    let stored: readonly unknown[] = []
    renderPanel({ answers: { 'swarm.backups': () => stored } })
    await userEvent.click(await screen.findByRole('button', { name: 'Restore Raft state…' }))
    expect(await screen.findByText(/No backups found/)).toBeVisible()
    expect(await screen.findByText('/data/backups')).toBeVisible()
    const go = screen.getByRole('button', { name: 'Preview restore' })
    expect(go).toBeDisabled()
    stored = [backup({ node: 'i8f3', engineVersion: '' })]
    await userEvent.click(screen.getByRole('button', { name: 'Refresh' }))
    expect(await screen.findByRole('radio', { name: /i8f3/ })).toBeChecked()
    expect(screen.queryByText(/Engine/)).toBeNull()
    expect(go).toBeEnabled()
    expect(await accessibilityFindings()).toEqual([])
  })
})

it('allows only saving backups on a read-only connection', async () => {
  renderPanel({ snapshot: { connection: connection({ readOnly: true }) } })
  for (const name of ['Back up Raft state…', 'Restore Raft state…']) {
    const button = await screen.findByRole('button', { name })
    expect(button).toHaveAccessibleDescription('This connection is read-only')
    await userEvent.click(button)
  }
  expect(screen.queryByRole('dialog')).toBeNull()
  await openMenu('node3')
  expect(await screen.findByRole('menuitem', { name: 'Save file…' })).toBeEnabled()
  expect(screen.getByRole('menuitem', { name: 'Delete (This connection is read-only)' })).toBeDisabled()
})
