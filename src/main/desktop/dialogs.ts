// Shows native message boxes, always with a parent window. Without a parent, a message box can end up behind
// the app. On macOS, it also blocks the main process, which stalls automation rules, backups and SSH
// connections.
import { dialog, shell, type BrowserWindow, type MessageBoxOptions } from 'electron'

export interface Message<Choice extends string> {
  readonly type: NonNullable<MessageBoxOptions['type']>
  readonly message: string
  readonly detail?: string
  /** Button labels. The first button must be harmless: it is the default, and dismissing the dialog selects it. */
  readonly buttons: Readonly<Record<Choice, string>>
}

export async function showMessage<Choice extends string>(
  window: BrowserWindow,
  { buttons, ...message }: Message<Choice>,
): Promise<Choice | undefined> {
  const choices = Object.keys(buttons).filter((key): key is Choice => key in buttons)
  const closed = new AbortController()
  const abort = (): void => closed.abort()
  window.once('closed', abort)
  if (window.isMinimized()) window.restore()
  const { response } = await dialog.showMessageBox(window, {
    ...message,
    title: 'Swarmdeck',
    buttons: choices.map((choice) => buttons[choice]),
    defaultId: 0,
    cancelId: 0,
    noLink: true,
    signal: closed.signal,
  })
  window.off('closed', abort)
  return choices[response]
}

/** Opens a web address in the user's browser. Other schemes are ignored, because they can start arbitrary programs. */
export async function openInBrowser(url: string, parent: () => BrowserWindow): Promise<void> {
  if (!/^https?:$/.test(URL.parse(url)?.protocol ?? '')) return
  await shell.openExternal(url).catch(() =>
    showMessage(parent(), {
      type: 'error',
      message: 'Could not open the link',
      detail: `Check that a default browser is set, or open this address yourself:\n${url}`,
      buttons: { ok: 'OK' },
    }),
  )
}
