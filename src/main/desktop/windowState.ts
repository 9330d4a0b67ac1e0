// The size, position and last cluster of the window, saved in the data folder.
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { nativeThemeSource } from '#shared/contract/desktop.ts'

interface Size {
  readonly width: number
  readonly height: number
}
interface Rectangle extends Size {
  readonly x: number
  readonly y: number
}

const windowState = z.object({
  bounds: z.object({ x: z.int(), y: z.int(), width: z.int().min(1), height: z.int().min(1) }).nullable(),
  maximized: z.boolean(),
  /** Whether the user has been told that Swarmdeck keeps running in the tray after the window closes. */
  trayNoticeShown: z.boolean().default(false),
  /** A copy of the page's color scheme, so that the next window has it before the page loads. */
  theme: nativeThemeSource.optional(),
  /** The connection ID as it appears in a route. */
  lastCluster: z.string().optional(),
})
type WindowState = z.infer<typeof windowState>

export const MIN_SIZE: Size = { width: 1024, height: 600 }
const DEFAULT_SIZE: Size = { width: 1440, height: 900 }

export function readWindowState(dataDir: string): WindowState {
  try {
    return windowState.parse(JSON.parse(readFileSync(getStateFile(dataDir), 'utf8')))
  } catch {
    return { bounds: null, maximized: false, trayNoticeShown: false }
  }
}

export function updateWindowState(dataDir: string, changes: Partial<WindowState>): void {
  try {
    const state = { ...readWindowState(dataDir), ...changes }
    writeFileSync(getStateFile(dataDir), JSON.stringify(state), { mode: 0o600 })
    // `writeFileSync` applies `mode` only to a new file, so also set the permissions of an existing file.
    chmodSync(getStateFile(dataDir), 0o600)
  } catch {
    // Ignore the error: at worst, the window has the default size at the next start.
  }
}

/** Saves the route's cluster for the next launch. Other pages, such as Settings, keep the previous cluster. */
export function rememberCluster(dataDir: string, route: string): void {
  const lastCluster = /^\/c\/([^/?]+)/.exec(route)?.[1]
  if (lastCluster !== undefined && lastCluster !== readWindowState(dataDir).lastCluster)
    updateWindowState(dataDir, { lastCluster })
}

export function readLaunchRoute(dataDir: string): string {
  const { lastCluster } = readWindowState(dataDir)
  return lastCluster === undefined ? '/' : `/launch/${lastCluster}`
}

/**
 * Fits the saved bounds into the screen that contains at least a quarter of the window. If there is no such
 * screen, returns the default size.
 * @param workAreas the work area of each screen, with the primary screen first
 */
export function fitBounds(saved: Rectangle | null, workAreas: readonly Rectangle[]): Rectangle | Size {
  const area = saved && workAreas.find((each) => overlap(saved, each) >= (saved.width * saved.height) / 4)
  if (!saved || !area) return fitSize(DEFAULT_SIZE, workAreas[0] ?? DEFAULT_SIZE)
  const size = fitSize(saved, area)
  return {
    x: clamp(saved.x, area.x, area.x + area.width - size.width),
    y: clamp(saved.y, area.y, area.y + area.height - size.height),
    ...size,
  }
}

const fitSize = (size: Size, area: Size): Size => ({
  width: clamp(size.width, MIN_SIZE.width, area.width),
  height: clamp(size.height, MIN_SIZE.height, area.height),
})

const clamp = (value: number, min: number, max: number): number => Math.max(min, Math.min(value, max))

function overlap(a: Rectangle, b: Rectangle): number {
  const width = Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x)
  const height = Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y)
  return Math.max(0, width) * Math.max(0, height)
}

const getStateFile = (dataDir: string): string => join(dataDir, 'window.json')
