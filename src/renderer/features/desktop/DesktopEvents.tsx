// Handles events from the Electron shell: menu commands, clicks on notifications, and finished downloads.
import { Button, useMantineColorScheme } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import { spotlight } from '@mantine/spotlight'
import { useEffect, useEffectEvent } from 'react'
import { useNavigate } from 'react-router'
import type { DesktopEvent } from '#shared/contract/desktop.ts'
import { address } from '#api/pageUrls.ts'
import { useDesktop, type DesktopClient } from '#api/desktop.ts'
import { keepStreamOpen } from '#api/keepStreamOpen.ts'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { openPalette } from '#ui/navigation/openPalette.ts'
import { useStartSetup } from '../setup/useStartSetup.ts'
import { openManual } from '#ui/navigation/openManual.ts'

type EventOf<Kind> = Extract<DesktopEvent, { kind: Kind }>

const SAVED_NOTICE_MS = 10_000

export function DesktopEvents() {
  const desktop = useDesktop()
  const navigate = useNavigate()
  const runCommand = useMenuCommands()

  const handle = useEffectEvent((event: DesktopEvent, client: DesktopClient): void => {
    switch (event.kind) {
      case 'menu':
        return runCommand(event.command)
      case 'showCluster':
        return void navigate(address.overview(event.connectionId))
      case 'download':
        return notifyDownload(event, client)
      case 'notificationRefused':
        return showFallbackNotification(event)
    }
  })

  useEffect(() => {
    if (desktop === null) return undefined
    const { client, transportStatus } = desktop
    return keepStreamOpen({
      transportStatus,
      open: (signal) => client.events(undefined, { signal }),
      onItem: (event) => handle(event, client),
    })
  }, [desktop])
  useEffect(() => (desktop === null ? undefined : keepFocusAfterAltShortcuts()), [desktop])
  const { colorScheme } = useMantineColorScheme()
  useEffect(() => {
    desktop?.client.setTheme({ theme: colorScheme === 'auto' ? 'system' : colorScheme }).catch(notifyError)
  }, [desktop, colorScheme])
  return null
}

/**
 * Prevents shortcuts such as Alt+Left from focusing the menu bar. When the page handles the Left key,
 * Electron sees only the Alt press. It then focuses the menu bar, which captures the next keystrokes.
 */
function keepFocusAfterAltShortcuts(): () => void {
  const stop = new AbortController()
  const options = { capture: true, signal: stop.signal }
  let isShortcut = false
  window.addEventListener('keydown', (event) => (isShortcut = event.altKey && event.key !== 'Alt'), options)
  window.addEventListener(
    'keyup',
    (event) => isShortcut && event.key === 'Alt' && event.preventDefault(),
    options,
  )
  return () => stop.abort()
}

/** Runs native menu commands. They use the router, so that a form with unsaved changes can block navigation. */
function useMenuCommands(): (command: EventOf<'menu'>['command']) => void {
  const navigate = useNavigate()
  const setup = useStartSetup()
  const dialogs = useConnectionDialogs()
  return (command) => {
    if (command === 'manual') return openManual()
    const commands: Record<typeof command, () => unknown> = {
      settings: () => navigate(address.settings),
      addCluster: () => dialogs.add(),
      setUpSwarm: () => setup.start(),
      palette: () => openPalette(''),
      back: () => navigate(-1),
      forward: () => navigate(1),
    }
    if (command !== 'palette') spotlight.close()
    commands[command]()
  }
}

function notifyDownload({ id, fileName, outcome }: EventOf<'download'>, client: DesktopClient): void {
  if (outcome === 'failed') {
    notifications.show({
      color: 'red',
      title: `Could not save ${fileName}`,
      message: 'Check that the folder is writable and the disk has free space, then try again.',
      autoClose: false,
    })
    return
  }
  notifications.show({
    title: `Saved ${fileName}`,
    message: (
      <Button size="xs" variant="default" onClick={() => void client.showDownload({ id }).catch(notifyError)}>
        Show in folder
      </Button>
    ),
    autoClose: SAVED_NOTICE_MS,
  })
}

function showFallbackNotification({ title, body, reason, hint }: EventOf<'notificationRefused'>): void {
  notifications.show({
    color: 'yellow',
    title: 'The system did not show a notification',
    message: (
      <>
        <p>
          <b>{title}</b>
        </p>
        <p>{body}</p>
        {reason.trim() !== '' && <p>Reason: {reason}</p>}
        <p>{hint}</p>
      </>
    ),
    autoClose: false,
  })
}
