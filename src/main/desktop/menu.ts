// The application menu and the context menu, as plain templates.
import type { ContextMenuParams, MenuItemConstructorOptions as MenuItem } from 'electron'
import type { DesktopEvent } from '#shared/contract/desktop.ts'

type PageCommand = Extract<DesktopEvent, { kind: 'menu' }>['command']

export interface MenuActions {
  readonly runInPage: (command: PageCommand) => void
  readonly newWindow: () => void
  readonly showManual: () => void
  readonly openLog: () => void
  readonly copyDiagnostics: () => void
  /** Null if the build has no release page. */
  readonly checkForUpdates: (() => void) | null
}

const separator: MenuItem = { type: 'separator' }

export function applicationMenuTemplate(platform: NodeJS.Platform, actions: MenuActions): MenuItem[] {
  const isMac = platform === 'darwin'
  const inPage = (label: string, command: PageCommand, accelerator?: string): MenuItem => ({
    label,
    ...(accelerator !== undefined && { accelerator }),
    click: () => actions.runInPage(command),
  })
  const settings = inPage('Settings…', 'settings', 'CmdOrCtrl+,')
  const about: MenuItem = { role: 'about', label: 'About Swarmdeck' }
  const updates: MenuItem[] =
    actions.checkForUpdates === null ? [] : [{ label: 'Check for Updates…', click: actions.checkForUpdates }]
  const quit: MenuItem = { role: 'quit', label: 'Quit Swarmdeck', accelerator: 'CmdOrCtrl+Q' }

  const appMenu: MenuItem = {
    label: 'Swarmdeck',
    submenu: [
      about,
      ...updates,
      separator,
      settings,
      separator,
      { role: 'services' },
      separator,
      { role: 'hide', label: 'Hide Swarmdeck' },
      { role: 'hideOthers' },
      { role: 'unhide' },
      separator,
      quit,
    ],
  }
  return [
    ...(isMac ? [appMenu] : []),
    {
      label: 'File',
      submenu: [
        { label: 'New Window', accelerator: 'CmdOrCtrl+N', click: actions.newWindow },
        separator,
        inPage('Add Cluster…', 'addCluster', 'CmdOrCtrl+Shift+A'),
        inPage('Set Up a Swarm…', 'setUpSwarm'),
        separator,
        ...(isMac ? [] : [settings, separator]),
        { role: 'close', label: 'Close Window' },
        ...(isMac ? [] : [quit]),
      ],
    },
    { role: 'editMenu' },
    { role: 'viewMenu' },
    {
      label: 'Go',
      submenu: [
        inPage('Back', 'back', isMac ? 'Cmd+[' : 'Alt+Left'),
        inPage('Forward', 'forward', isMac ? 'Cmd+]' : 'Alt+Right'),
        separator,
        inPage('Command Palette…', 'palette', 'CmdOrCtrl+K'),
      ],
    },
    ...(isMac ? [{ role: 'windowMenu' } as const] : []),
    {
      role: 'help',
      submenu: [
        { label: 'Manual', ...(!isMac && { accelerator: 'F1' }), click: actions.showManual },
        separator,
        { label: 'Open Log', click: actions.openLog },
        { label: 'Copy Diagnostics', click: actions.copyDiagnostics },
        ...(isMac ? [] : [separator, ...updates, about]),
      ],
    },
  ]
}

/** @param openLink opens the clicked link in a new window. Null unless the user clicked an in-app link. */
export function contextMenuTemplate(
  { isEditable, selectionText }: Pick<ContextMenuParams, 'isEditable' | 'selectionText'>,
  openLink: (() => void) | null,
): MenuItem[] {
  if (isEditable) return [{ role: 'cut' }, { role: 'copy' }, { role: 'paste' }, { role: 'selectAll' }]
  return [
    ...(openLink === null ? [] : [{ label: 'Open in New Window', click: openLink }]),
    ...(selectionText === '' ? [] : [{ role: 'copy' } as const]),
  ]
}
