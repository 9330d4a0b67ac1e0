import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startCompileCache } from './compileCache.ts'

// Mock `enableCompileCache`, because the real function would turn the cache on for the test runner itself.
vi.mock('node:module', () => ({
  enableCompileCache: (folder: string) => mkdirSync(folder, { recursive: true }),
}))

function setUp() {
  const root = mkdtempSync(join(tmpdir(), 'swarmdeck-compile-cache-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const options = { folder: join(root, 'cache'), entryFile: join(root, 'index.js') }
  writeFileSync(options.entryFile, 'first build')
  return { ...options, platform: 'linux', env: {} } as const
}

it('keeps the cache of the current build and deletes the cache of an earlier one', () => {
  const options = setUp()
  startCompileCache(options)
  const cached = join(options.folder, readdirSync(options.folder).join(), 'module')
  writeFileSync(cached, 'bytecode')
  startCompileCache(options)
  expect(existsSync(cached)).toBe(true)

  writeFileSync(options.entryFile, 'second build')
  startCompileCache(options)
  expect(existsSync(cached)).toBe(false)
  expect(readdirSync(options.folder)).toHaveLength(1)
})

it.each([{ platform: 'darwin' } as const, { env: { APPIMAGE: '/opt/Swarmdeck.AppImage' } }])(
  'uses no cache with %o',
  (system) => {
    const options = setUp()
    startCompileCache({ ...options, ...system })
    expect(existsSync(options.folder)).toBe(false)
  },
)
