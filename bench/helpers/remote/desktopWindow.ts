// Drives the Electron window without Playwright, whose focus emulation keeps a minimized page visible.
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import { electronFlags, startDesktopSession } from '../../../e2e/electron/session.ts'
import { type Folders, stop } from '../../../e2e/fixtures/browserHost.ts'

const TIMEOUT_MS = 60_000
const response = z.object({ value: z.unknown().optional(), error: z.string().optional() })

export interface DesktopWindow {
  /** Evaluates an expression in the page until it is true. */
  waitFor(expression: string): Promise<void>
  evaluate(expression: string): Promise<unknown>
  open(route: string): Promise<void>
  setMinimized(isMinimized: boolean): Promise<void>
}

export async function withWindow(
  folders: Folders,
  work: (window: DesktopWindow) => Promise<void>,
): Promise<void> {
  const session = await startDesktopSession()
  session.giveToUser(join(folders.home, '..'))
  const driver = session.makeReadable(join(import.meta.dirname, 'windowDriver.cjs'))
  // Endless animations use a lot of CPU without a GPU.
  const flags = [...electronFlags, '--force-prefers-reduced-motion', '--data', folders.data]
  const electron = session.spawn(
    session.runtime.executable,
    ['-r', driver, session.appDir, ...flags],
    folders,
  )
  try {
    const window = driveWindow(electron)
    await window.waitFor(`document.querySelector('main') !== null`)
    await work(window)
  } finally {
    await stop(electron)
    await session.close()
  }
}

/** @param electron must have loaded windowDriver.cjs */
export function driveWindow(electron: ChildProcessWithoutNullStreams): DesktopWindow {
  electron.stderr.resume()
  // An exit is reported when stdout ends.
  electron.stdin.on('error', () => {})
  const lines = createInterface({ input: electron.stdout })[Symbol.asyncIterator]()

  const send = async (request: { readonly script: string; readonly call?: string }) => {
    electron.stdin.write(`${JSON.stringify(request)}\n`)
    const timer = setTimeout(() => electron.kill('SIGKILL'), TIMEOUT_MS)
    try {
      for (;;) {
        const { done, value: line } = await lines.next()
        if (done === true) throw new Error('Electron exited or stopped responding.')
        if (line.startsWith('response ')) return response.parse(JSON.parse(line.slice('response '.length)))
      }
    } finally {
      clearTimeout(timer)
    }
  }
  const waitFor = async (script: string): Promise<void> => {
    const deadline = Date.now() + TIMEOUT_MS
    for (;;) {
      const { value, error = '' } = await send({ script })
      if (value === true) return
      if (Date.now() > deadline) throw new Error(`Timed out while waiting for ${script}. ${error}`)
      await pause(50)
    }
  }
  return {
    waitFor,
    async evaluate(script) {
      const { value, error } = await send({ script })
      if (error !== undefined) throw new Error(error)
      return value
    },
    open: async (route) => void (await send({ script: `location.hash = ${JSON.stringify(route)}` })),
    async setMinimized(isMinimized) {
      await send({ call: isMinimized ? 'minimize' : 'restore', script: 'null' })
      await waitFor(`document.hidden === ${isMinimized}`)
    },
  }
}
