// System notifications for alerts.
import { app, BrowserWindow, Notification } from 'electron'
import type { Log } from '#core/deps.ts'
import { getNotificationHint } from './notificationHint.ts'
import type { Windows } from './windows.ts'

interface Notice {
  readonly title: string
  readonly body: string
  /** The alert fired while the app was closed. It is shown even though the new window has focus. */
  readonly isMissed?: boolean
}

export function createNotifier(windows: Windows, log: Log): (notice: Notice, onClick: () => void) => void {
  // On macOS, the first use of `Notification` prompts for permission. Trigger the prompt while the user is present.
  if (process.platform === 'darwin') Notification.isSupported()
  /** Holds references to notifications, because a garbage-collected notification no longer reports clicks. */
  const activeNotifications = new Set<Notification>()
  let isFailureReported = false

  const reportFailure = ({ title, body }: Notice, reason: string): void => {
    log('warn', 'The system refused a notification', { reason })
    if (isFailureReported) return
    isFailureReported = true
    const hint = getNotificationHint(process.platform, app.isPackaged)
    windows.sendQuietly({ kind: 'notificationRefused', title, body, reason, hint })
  }

  return (notice, onClick) => {
    // Skip the notification if a Swarmdeck window is focused and visible. Focus alone is not enough, because
    // on Linux a minimized window can have focus.
    if (notice.isMissed !== true && BrowserWindow.getFocusedWindow()?.isMinimized() === false) return
    if (!Notification.isSupported()) return reportFailure(notice, '')
    const notification = new Notification({ title: notice.title, body: notice.body })
    activeNotifications.add(notification)
    notification.on('click', () => {
      activeNotifications.delete(notification)
      onClick()
    })
    notification.on('close', () => activeNotifications.delete(notification))
    notification.on('failed', (_event, reason) => {
      activeNotifications.delete(notification)
      reportFailure(notice, reason)
    })
    notification.show()
  }
}
