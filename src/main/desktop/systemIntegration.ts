// Integrates with the operating system: updates the tray and badge, shows notifications, and handles sleep.
import { app, powerMonitor, powerSaveBlocker } from 'electron'
import type { Log } from '#core/deps.ts'
import type { DesktopApplication } from './application.ts'
import { countProblems, summarizeHealth } from './trayHealth.ts'
import { countBadge } from './icons.ts'
import { createNotifier } from './notifications.ts'
import type { StatusTray } from './tray.ts'
import type { Windows } from './windows.ts'
import { formatProblemCount } from '#shared/state/problem.ts'

interface BackgroundDeps {
  readonly application: DesktopApplication
  readonly windows: Windows
  readonly tray: StatusTray
  readonly showCluster: (connectionId: string) => void
  readonly log: Log
  /** Aborts when Swarmdeck begins to exit. */
  readonly signal: AbortSignal
}

export function startBackground({
  application,
  windows,
  tray,
  showCluster,
  log,
  signal,
}: BackgroundDeps): void {
  const consume = async <T>(
    stream: AsyncIterable<T>,
    name: string,
    handle: (item: T) => void,
  ): Promise<void> => {
    try {
      for await (const item of stream) handle(item)
    } catch (error) {
      if (!signal.aborted) log('error', `${name} stopped`, { error })
    }
  }
  const { connections, alerts } = application.client
  let problemCount = 0
  void consume(connections.watch(undefined, { signal }), 'Tray updates', (saved) => {
    tray.update(summarizeHealth(saved))
    const count = countProblems(saved)
    if (count !== problemCount) showBadge(windows, count)
    problemCount = count
  })
  const notify = createNotifier(windows, log)
  void consume(alerts.news(undefined, { signal }), 'Alert notifications', ({ connectionId, ...notice }) =>
    notify(notice, () => (connectionId ? showCluster(connectionId) : windows.show())),
  )

  let sleepBlocker: number | null = null
  const applyStatus = (): void => {
    const { runningWork } = application.status()
    if (runningWork.length > 0) sleepBlocker ??= powerSaveBlocker.start('prevent-app-suspension')
    else if (sleepBlocker !== null) {
      powerSaveBlocker.stop(sleepBlocker)
      sleepBlocker = null
    }
  }
  application.onStatusChange(applyStatus)
  // On Windows, the taskbar badge is set per window, so apply it again whenever a window gets focus.
  app.on('browser-window-focus', () => showBadge(windows, problemCount))
  applyStatus()
  powerMonitor.on('resume', () => application.resume())
}

function showBadge(windows: Windows, count: number): void {
  if (process.platform !== 'win32') return void app.setBadgeCount(count)
  const badge = count === 0 ? null : countBadge(count)
  for (const { native } of windows.all)
    native.setOverlayIcon(badge, count === 0 ? '' : formatProblemCount(count))
}
