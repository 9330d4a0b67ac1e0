// Backups: how old the last one is, making one without losing quorum unasked, and what becomes of those that are kept.
import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { describe, expect, it, vi } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { connection, node } from '../../../testing/renderer/apiFixtures.ts'
import {
  accessibilityFindings,
  drawCluster,
  type Answers,
  type ClusterScene,
} from '../../../testing/renderer/testCluster.tsx'
import { BackupPanel } from './BackupPanel.tsx'
import { backup, operation } from '../../../testing/renderer/clusterFixtures.ts'
import { preview } from '../../../testing/renderer/previewFixture.ts'

const nineDaysAgo = new Date(Date.now() - 9 * 86_400_000).toISOString()
const list = [
  backup({ id: 'b1', at: nineDaysAgo, bytes: 6 }),
  backup({ id: 'b0', node: 'node2', at: '2026-01-01T10:00:00.000Z', autolock: true }),
]
const key = 'SWMKEY-1-abcdefghijklmnopqrstuvwxyz'
const answers: Answers = {
  'swarm.backups': () => list,
  'actions.preview': () => preview({ title: 'Back up node2?', confirm: 'Back up node2' }),
  'actions.run': () => operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false } }),
}
const draw = (scene: ClusterScene = {}) =>
  drawCluster(<BackupPanel connectionId="c1" />, { ...scene, answers: { ...answers, ...scene.answers } })
const oneManager = [
  node({
    id: 'n1',
    hostname: 'node1',
    role: 'manager',
    manager: { leader: true, reachability: 'reachable', address: '' },
  }),
]
const menuOf = async (name: string) => {
  await userEvent.click(await screen.findByRole('button', { name: `More about the backup of ${name}` }))
}

describe('the age of the last one', () => {
  it('is a warning after a week, with what is kept below it', async () => {
    draw()
    expect(await screen.findByText('9 d old')).toBeVisible()
    expect(screen.getByText(/The last copy of the Raft state left this swarm/)).toHaveTextContent('9 d ago')
    expect(screen.getByText(/needs the unlock key of that time/)).toBeVisible()
    expect(screen.getByText(/Stops the engine on node2 for some seconds/)).toHaveTextContent(
      'Quorum stays, 2 of 3.',
    )
    expect(await accessibilityFindings()).toEqual([])
  })

  it('is none where there is none, and says what is at stake', async () => {
    draw({ answers: { 'swarm.backups': () => [] } })
    expect(await screen.findByText('None yet')).toBeVisible()
    expect(screen.getByText(/No copy of the Raft state has left this swarm yet/)).toBeVisible()
  })

  it('is not guessed at where the list cannot be read', async () => {
    draw({
      answers: { 'swarm.backups': () => Promise.reject(new AppError('internal', 'The folder is gone.')) },
    })
    expect(await screen.findByText('The folder is gone.')).toBeVisible()
    expect(screen.queryByText(/old$/)).toBeNull()
  })
})

describe('making one', () => {
  it('recommends a manager that does not lead, and runs for the one that is chosen', async () => {
    const drawn = draw()
    await userEvent.click(await screen.findByRole('button', { name: 'Back up now…' }))
    expect(await screen.findByRole('radio', { name: 'node2' })).toBeChecked()
    expect(screen.getByRole('radio', { name: 'node2' })).toHaveAccessibleDescription('recommended')
    expect(screen.getByRole('radio', { name: 'node1' })).toHaveAccessibleDescription(/leads/)
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.click(screen.getByRole('radio', { name: 'node3' }))
    const confirm = screen.getByRole('button', { name: /^Back up node/ })
    await waitFor(() => expect(confirm).toBeEnabled())
    await userEvent.click(confirm)
    await waitFor(() =>
      expect(drawn.inputsOf('actions.run')).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.backup', node: 'node3', consent: false } },
      ]),
    )
  })

  it('of the only manager waits for consent', async () => {
    const drawn = draw({ picture: { nodes: oneManager } })
    expect(await screen.findByText(/It is the only manager/)).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Back up now…' }))
    const confirm = await screen.findByRole('button', { name: /^Back up node/ })
    expect(await screen.findByText('Something follows.')).toBeVisible()
    expect(confirm).toBeDisabled()
    await userEvent.click(screen.getByRole('checkbox', { name: /I accept/ }))
    await waitFor(() => expect(confirm).toBeEnabled())
    await userEvent.click(confirm)
    await waitFor(() =>
      expect(drawn.inputsOf('actions.run')).toMatchObject([
        { action: { kind: 'swarm.backup', consent: true } },
      ]),
    )
  })

  it('is not begun twice', async () => {
    const drawn = draw()
    await screen.findByText('9 d old')
    drawn.operate(operation({ action: { kind: 'swarm.backup', node: 'n2', consent: false } }))
    await waitFor(() =>
      expect(screen.getByRole('button', { name: 'Back up now…' })).toHaveAccessibleDescription(
        'A backup is being made',
      ),
    )
  })
})

describe('a kept one', () => {
  const archive = 'abcdef'

  it('is saved as a file that names where it came from', async () => {
    const saved: { name: string; bytes: string }[] = []
    let blob = new Blob([])
    vi.spyOn(URL, 'createObjectURL').mockImplementation((given) => {
      if (given instanceof Blob) blob = given
      return 'blob:saved'
    })
    vi.spyOn(HTMLAnchorElement.prototype, 'click').mockImplementation(function (this: HTMLAnchorElement) {
      void blob.text().then((bytes) => saved.push({ name: this.download, bytes }))
    })
    draw({
      answers: {
        'swarm.readBackup': async function* () {
          yield btoa(archive.slice(0, 4))
          yield btoa(archive.slice(4))
        },
      },
    })
    await menuOf('node3')
    await userEvent.click(await screen.findByRole('menuitem', { name: 'Save file…' }))
    await waitFor(() => expect(saved).toHaveLength(1))
    expect(saved[0]?.bytes).toBe(archive)
    expect(saved[0]?.name).toMatch(/^prod-node3-.*\.tar\.gz$/)
    vi.restoreAllMocks()
  })

  it('shows how far saving is, and stops on request without saving anything', async () => {
    const click = vi.spyOn(HTMLAnchorElement.prototype, 'click').mockImplementation(() => {})
    draw({
      answers: {
        'swarm.readBackup': async function* (_: never, signal: AbortSignal) {
          yield btoa('abc')
          await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()))
        },
      },
    })
    await menuOf('node3')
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

  it('that ends early is not handed over as if it were whole', async () => {
    const click = vi.spyOn(HTMLAnchorElement.prototype, 'click').mockImplementation(() => {})
    draw({
      answers: {
        'swarm.readBackup': async function* () {
          yield btoa('abc')
        },
      },
    })
    await menuOf('node3')
    await userEvent.click(await screen.findByRole('menuitem', { name: 'Save file…' }))
    expect(await screen.findByText('The archive ended after 3 of 6 bytes.')).toBeVisible()
    expect(click).not.toHaveBeenCalled()
    vi.restoreAllMocks()
  })

  it('is deleted after a look at what it is', async () => {
    const drawn = draw()
    await menuOf('node3')
    await userEvent.click(await screen.findByRole('menuitem', { name: 'Delete…' }))
    expect(await screen.findByText(/backups\/b1\.tar\.gz/)).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.type(screen.getByRole('textbox', { name: 'Type node3 to confirm' }), 'node3')
    await userEvent.click(screen.getByRole('button', { name: 'Delete backup' }))
    await waitFor(() => expect(drawn.inputsOf('swarm.removeBackup')).toEqual([{ id: 'b1' }]))
    await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
  })
})

describe('restoring', () => {
  it('names the backup first, then asks with the key of that time and the name typed; the key is not kept', async () => {
    const drawn = draw({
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
    await userEvent.click(await screen.findByRole('button', { name: 'Restore…' }))
    const dialog = within(await screen.findByRole('dialog'))
    await userEvent.click(await dialog.findByRole('radio', { name: /node2/ }))
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.click(dialog.getByRole('button', { name: 'Preview restore' }))
    const confirm = await dialog.findByRole('button', { name: 'Restore backup' })
    expect(confirm).toBeDisabled()
    const address = dialog.getByRole('textbox', { name: /Address that the other nodes/ })
    await userEvent.type(address, 'a b')
    expect(dialog.getByText(/An address holds no spaces/)).toBeVisible()
    await userEvent.clear(address)
    await userEvent.click(dialog.getByLabelText(/Unlock key/))
    await userEvent.paste(key)
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.type(await dialog.findByRole('textbox', { name: 'Type prod to confirm' }), 'prod')
    await waitFor(() => expect(confirm).toBeEnabled())
    expect(drawn.kept()).toContain('SWMKEY-1-…')
    expect(drawn.kept()).not.toContain(key)
    await userEvent.click(confirm)
    await waitFor(() =>
      expect(drawn.inputsOf('actions.run')).toEqual([
        { connectionId: 'c1', action: { kind: 'swarm.restore', backup: 'b0', key } },
      ]),
    )
  })

  it('asks for no key where the swarm had no autolock', async () => {
    draw()
    await userEvent.click(await screen.findByRole('button', { name: 'Restore…' }))
    await userEvent.click(await screen.findByRole('radio', { name: /node3/ }))
    await userEvent.click(screen.getByRole('button', { name: 'Preview restore' }))
    expect(await screen.findByRole('textbox', { name: /Address that the other nodes/ })).toBeVisible()
    expect(screen.queryByLabelText(/Unlock key/)).toBeNull()
  })

  it('says where to put a file that was saved elsewhere, and finds it there', async () => {
    let kept: readonly unknown[] = []
    draw({ answers: { 'swarm.backups': () => kept } })
    await userEvent.click(await screen.findByRole('button', { name: 'Restore…' }))
    expect(await screen.findByText(/No backup is kept here/)).toBeVisible()
    expect(await screen.findByText('/data/backups')).toBeVisible()
    const go = screen.getByRole('button', { name: 'Preview restore' })
    expect(go).toBeDisabled()
    kept = [backup({ node: 'i8f3', engineVersion: '' })]
    await userEvent.click(screen.getByRole('button', { name: 'Look again' }))
    expect(await screen.findByRole('radio', { name: /i8f3/ })).toBeChecked()
    expect(screen.queryByText(/Engine/)).toBeNull()
    expect(go).toBeEnabled()
    expect(await accessibilityFindings()).toEqual([])
  })
})

it('on a read-only connection backups may be saved, but none is made, restored or deleted', async () => {
  draw({ picture: { connection: connection({ readOnly: true }) } })
  for (const name of ['Back up now…', 'Restore…']) {
    const button = await screen.findByRole('button', { name })
    expect(button).toHaveAccessibleDescription('This connection is read-only')
    await userEvent.click(button)
  }
  expect(screen.queryByRole('dialog')).toBeNull()
  await menuOf('node3')
  expect(await screen.findByRole('menuitem', { name: 'Save file…' })).toBeEnabled()
  expect(screen.getByRole('menuitem', { name: 'Delete (This connection is read-only)' })).toBeDisabled()
})
