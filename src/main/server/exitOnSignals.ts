// Handles SIGTERM, SIGINT and SIGHUP in the browser host. It cancels running work and waits for the cleanup
// before exiting.
import { constants } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { SHUTDOWN_TIMEOUT_MS, type Log } from '#core/deps.ts'
import { stopWatchingParent } from '#core/platform/endWithParent.mjs'
import { formatWork, type RunningWork } from '#core/jobs/runningWork.ts'

interface ShutdownDeps {
  readonly app: {
    status(): { readonly runningWork: readonly RunningWork[] }
    close(): Promise<{ readonly unfinished: readonly string[] }>
  }
  readonly server: { close(): Promise<void> }
  readonly log: Log
  /** Writes a message to stderr. */
  readonly print: (message: string) => void
}

/**
 * A second signal within this time is ignored, because a single Ctrl+C can deliver two signals. The terminal
 * sends one, and a parent process such as npm forwards another.
 */
const DUPLICATE_SIGNAL_WINDOW_MS = 1_000
const SERVER_CLOSE_TIMEOUT_MS = 1_800

export function exitOnSignals({ app, server, log, print }: ShutdownDeps): void {
  let firstSignalAt: number | null = null

  const shutDown = async (): Promise<number> => {
    const { runningWork } = app.status()
    if (runningWork.length > 0)
      print(
        [
          `swarmdeck: canceling running work and waiting up to ${SHUTDOWN_TIMEOUT_MS / 1000} seconds for cleanup:`,
          ...runningWork.map((work) => `  ${formatWork(work)}`),
          'Press Ctrl+C or send the signal again to exit immediately.',
        ].join('\n'),
      )
    const [, { unfinished }] = await Promise.all([
      Promise.race([server.close(), delay(SERVER_CLOSE_TIMEOUT_MS)]),
      app.close(),
    ])
    if (unfinished.length === 0) return 0
    print(['swarmdeck: the cleanup did not finish:', ...unfinished].join('\n  '))
    return 1
  }

  const onSignal = (signal: NodeJS.Signals): void => {
    if (firstSignalAt !== null) {
      // A second signal forces an exit. SIGHUP is an exception, because a closed terminal can send it repeatedly.
      if (signal === 'SIGHUP' || performance.now() - firstSignalAt < DUPLICATE_SIGNAL_WINDOW_MS) return
      log('warn', 'The browser host is exiting without waiting for the cleanup', { signal })
      print('swarmdeck: exiting now. Services may stay stopped or paused until Swarmdeck starts again.')
      process.exit(128 + constants.signals[signal])
    }
    firstSignalAt = performance.now()
    stopWatchingParent()
    log('info', 'The browser host is shutting down', { signal })
    shutDown().then(
      (code) => process.exit(code),
      (error: unknown) => {
        log('error', 'Shutdown failed', { error })
        process.exit(1)
      },
    )
  }
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, onSignal)
}
