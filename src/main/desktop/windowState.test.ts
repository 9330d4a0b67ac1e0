import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import {
  fitBounds,
  readLaunchRoute,
  readWindowState,
  rememberCluster,
  updateWindowState,
} from './windowState.ts'

const screen = { x: 0, y: 0, width: 1920, height: 1080 }
const bounds = { x: 10, y: 20, width: 1200, height: 800 }
let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-window-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

it('reads a file from an earlier release, and preserves its values when saving changes', () => {
  writeFileSync(join(folder, 'window.json'), JSON.stringify({ bounds, maximized: true }))
  expect(readWindowState(folder)).toEqual({ bounds, maximized: true, trayNoticeShown: false })
  updateWindowState(folder, { trayNoticeShown: true })
  expect(readWindowState(folder)).toEqual({ bounds, maximized: true, trayNoticeShown: true })
})

it('makes an existing file private', { tags: 'posix' }, () => {
  writeFileSync(join(folder, 'window.json'), '{}', { mode: 0o644 })
  updateWindowState(folder, { maximized: false })
  expect(statSync(join(folder, 'window.json')).mode & 0o777).toBe(0o600)
})

it('launches with the last cluster that was shown', () => {
  expect(readLaunchRoute(folder)).toBe('/')
  for (const route of ['/c/a/nodes', '/c/b/services?filter=web', '/settings', '/'])
    rememberCluster(folder, route)
  expect(readLaunchRoute(folder)).toBe('/launch/b')
})

it('ignores a damaged file', () => {
  writeFileSync(join(folder, 'window.json'), '{"bounds":{"x":"left"}}')
  expect(readWindowState(folder)).toMatchObject({ bounds: null, maximized: false })
})

it('restores the saved bounds, unless their screen is gone', () => {
  expect(fitBounds(bounds, [screen])).toEqual(bounds)
  expect(fitBounds({ ...bounds, x: 4000 }, [screen])).toEqual({ width: 1440, height: 900 })
})

it('fits the window into a small work area, but not below the minimum size', () => {
  const laptop = { x: 0, y: 0, width: 1280, height: 672 }
  expect(fitBounds(null, [laptop])).toEqual({ width: 1280, height: 672 })
  expect(fitBounds(bounds, [laptop])).toEqual({ x: 10, y: 0, width: 1200, height: 672 })
  expect(fitBounds({ ...bounds, width: 300, height: 200 }, [screen])).toMatchObject({
    width: 1024,
    height: 600,
  })
})
