import { onlineManager } from '@tanstack/react-query'
import { fireEvent, screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useState } from 'react'
import { describe, expect, it, vi } from 'vitest'
import type { DesktopEvent } from '#shared/contract/desktop.ts'
import { AppError } from '#shared/errors.ts'
import { useDesktop } from '#api/desktop.ts'
import { renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { PathInput } from '#ui/form/PathInput.tsx'
import { DesktopEvents } from './DesktopEvents.tsx'
import { DesktopPanel, DesktopSupportButtons } from '../settings/DesktopSettings.tsx'

describe('events from the Electron shell', () => {
  const receive = (...events: DesktopEvent[]) =>
    renderCluster(<DesktopEvents />, { isDesktop: true, answers: { 'desktop.events': () => events } })

  it.each<[string, DesktopEvent[]]>([
    ['/settings', [{ kind: 'menu', command: 'settings' }]],
    ['/c/c2/overview', [{ kind: 'showCluster', connectionId: 'c2' }]],
  ])('navigates to %s', async (path, events) => {
    const page = receive(...events)
    await waitFor(() => expect(page.path()).toBe(path))
  })

  it('subscribes again after the connection is lost', async () => {
    const events = vi
      .fn<() => DesktopEvent[]>(() => [{ kind: 'menu', command: 'addCluster' }])
      .mockImplementationOnce(() => {
        throw new AppError('rpc.disconnected', 'Disconnected.')
      })
    renderCluster(<DesktopEvents />, { isDesktop: true, answers: { 'desktop.events': events } })
    expect(await screen.findByRole('dialog')).toHaveTextContent('Local socket')
  })

  it('lets Alt focus the menu bar only if no other key was pressed with it', () => {
    receive()
    const reachesMenuBar = (...keys: string[]) => {
      for (const key of keys) fireEvent.keyDown(document.body, { key, altKey: true })
      return fireEvent.keyUp(document.body, { key: 'Alt' })
    }
    expect([reachesMenuBar('Alt', 'ArrowLeft'), reachesMenuBar('Alt')]).toEqual([false, true])
  })

  it('offers "Show in folder" for a completed download, but not for a failed download', async () => {
    const page = receive(
      { kind: 'download', id: 'd1', fileName: 'db.log', outcome: 'failed' },
      { kind: 'download', id: 'd2', fileName: 'web.log', outcome: 'saved' },
    )
    await screen.findByText('Saved web.log')
    expect(screen.getByText('Could not save db.log')).toBeInTheDocument()
    await userEvent.click(screen.getByRole('button', { name: 'Show in folder' }))
    expect(page.inputsOf('desktop.showDownload')).toEqual([{ id: 'd2' }])
  })

  it('shows an in-app notification if the system rejects one, including the reason if known', async () => {
    const refused = { kind: 'notificationRefused', body: '0 of 2 replicas', hint: 'Allow them.' } as const
    receive(
      { ...refused, title: 'web is down', reason: '' },
      { ...refused, title: 'db is down', reason: 'Denied' },
    )
    await screen.findByText('db is down')
    expect(screen.getByText('web is down')).toBeInTheDocument()
    expect(screen.getAllByText(/Reason/).map((line) => line.textContent)).toEqual(['Reason: Denied'])
  })
})

describe('PathInput', () => {
  function KeyField() {
    const [path, setPath] = useState('')
    return (
      <PathInput kind="file" label="Key" placeholder="~/.ssh/id_ed25519" value={path} onChange={setPath} />
    )
  }
  const browse = () => userEvent.click(screen.getByRole('button', { name: 'Browse…' }))

  it('uses the path from the file picker, and keeps the current path if the picker is canceled', async () => {
    const choosePath = vi.fn<() => string | null>(() => null).mockReturnValueOnce('C:\\keys\\prod')
    const page = renderCluster(<KeyField />, {
      isDesktop: true,
      answers: { 'desktop.choosePath': choosePath },
    })
    await browse()
    await screen.findByDisplayValue('C:\\keys\\prod')
    await browse()
    expect(page.inputsOf('desktop.choosePath')).toEqual([
      { kind: 'file', title: 'Key', defaultPath: '~/.ssh/id_ed25519' },
      { kind: 'file', title: 'Key', defaultPath: 'C:\\keys\\prod' },
    ])
    expect(screen.getByLabelText('Key')).toHaveValue('C:\\keys\\prod')
  })

  it('opens the file picker while the computer is offline', async ({ onTestFinished }) => {
    renderCluster(<KeyField />, { isDesktop: true, answers: { 'desktop.choosePath': () => '/keys/prod' } })
    window.dispatchEvent(new Event('offline'))
    onTestFinished(() => onlineManager.setOnline(true))
    await browse()
    expect(await screen.findByDisplayValue('/keys/prod')).toBeInTheDocument()
  })

  it('has no button in a browser', () => {
    renderCluster(<KeyField />)
    expect(screen.getByLabelText('Key')).toBeInTheDocument()
    expect(screen.queryByRole('button')).toBeNull()
  })
})

describe('desktop settings', () => {
  const settings = { startAtLogin: false, hasTray: false, canCheckForUpdates: false }
  function Settings() {
    const { client } = useDesktop()!
    return (
      <>
        <DesktopPanel client={client} />
        <DesktopSupportButtons client={client} />
      </>
    )
  }
  const renderSettings = (answers: FakeHandlers) =>
    renderCluster(<Settings />, {
      isDesktop: true,
      answers: { 'desktop.settings': () => settings, ...answers },
    })

  it('turns "Start at login" on only after the system confirms it', async () => {
    renderSettings({
      'desktop.setStartAtLogin': vi
        .fn(() => ({ ...settings, startAtLogin: true }))
        .mockImplementationOnce(() => {
          throw new AppError('internal', 'The autostart folder is read-only.')
        }),
    })
    const toggle = await screen.findByLabelText('Start at login')
    await userEvent.click(toggle)
    await screen.findByText(/The autostart folder is read-only/)
    expect(toggle).not.toBeChecked()
    await userEvent.click(toggle)
    await waitFor(() => expect(toggle).toBeChecked())
    expect(screen.queryByText(/read-only/)).toBeNull()
  })

  it.each([true, false])(
    'offers the update check only with a release page (%s)',
    async (canCheckForUpdates) => {
      renderSettings({ 'desktop.settings': () => ({ ...settings, canCheckForUpdates }) })
      await screen.findByLabelText('Start at login')
      expect(screen.queryByText('Check for updates') !== null).toBe(canCheckForUpdates)
    },
  )
})
