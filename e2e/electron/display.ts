// Provides a display for Electron. This is either the user's display or a virtual display (Xvfb) with a
// window manager.
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { RequiredPackages } from '../../scripts/lab/debianPackages.ts'
import { stop } from '../fixtures/browserHost.ts'

export interface Display {
  /** The variables that a program needs to reach the display. */
  readonly env: Readonly<Record<string, string>>
  close(): Promise<void>
}

export const displayPackages: RequiredPackages = {
  xvfb: ['Xvfb'],
  openbox: ['openbox'],
  'x11-utils': ['xprop'],
  xclip: ['xclip'],
}

/**
 * Tests that run as root always need a virtual display. They start Electron as a non-root user, who cannot
 * access root's display.
 */
export const needsVirtualDisplay = (): boolean =>
  process.platform === 'linux' &&
  (process.getuid?.() === 0 || !(process.env.DISPLAY || process.env.WAYLAND_DISPLAY))

export async function openDisplay(): Promise<Display> {
  if (!needsVirtualDisplay()) {
    // The app runs with a different HOME, so it needs the explicit path of .Xauthority.
    const env = { XAUTHORITY: process.env.XAUTHORITY ?? join(homedir(), '.Xauthority') }
    return { env, close: () => Promise.resolve() }
  }
  // -displayfd picks a free display number and prints it when the server is ready.
  const server = startHelper('Xvfb', [
    '-displayfd',
    '1',
    '-screen',
    '0',
    '1920x1200x24',
    '-nolisten',
    'tcp',
    '-noreset',
  ])
  const errors = text(server.stderr)
  const [number] = await Promise.race([once(server.stdout, 'data'), once(server, 'close').then(() => [])])
  if (number === undefined) throw new Error(`Xvfb did not start:\n${await errors}`)
  const env = { DISPLAY: `:${String(number).trim()}` }
  // Without a window manager, windows get no focus and cannot be minimized or maximized.
  const manager = startHelper('openbox', ['--sm-disable'], env)
  manager.stderr.resume()
  const close = async (): Promise<void> => {
    await stop(manager)
    await stop(server)
  }
  try {
    await waitForWindowManager(manager, env)
  } catch (error) {
    await close()
    throw error
  }
  return { env, close }
}

/** Starts a child process that the kernel terminates when the test process exits or is killed. */
const startHelper = (program: string, args: readonly string[], env = {}) =>
  spawn('setpriv', ['--pdeathsig', 'TERM', program, ...args], { env: { ...process.env, ...env } })

async function waitForWindowManager(manager: ChildProcess, env: Display['env']): Promise<void> {
  const deadline = Date.now() + 60_000
  while (manager.exitCode === null && Date.now() < deadline) {
    const { stdout } = await promisify(execFile)('xprop', ['-root', '_NET_SUPPORTING_WM_CHECK'], {
      env: { ...process.env, ...env },
    })
    if (stdout.includes('window id')) return
    await sleep(100)
  }
  throw new Error('The window manager (openbox) did not start.')
}
