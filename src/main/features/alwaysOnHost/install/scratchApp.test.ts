import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { expectMode } from '#testing/platform/platformFixture.ts'
import { stub } from '#testing/stub.ts'
import type { AppDeps } from '#core/deps.ts'
import { scratchApps } from './scratchApp.ts'

it('opens a private copy that runs no rules, and deletes only its own folders', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  writeFileSync(join(dataDir, 'swarmdeck.db'), '')
  mkdirSync(join(dataDir, 'swarmdeck.scratch-leftover'))
  const open = scratchApps(stub({ dataDir, worksInBackground: true }), async (deps: AppDeps) => {
    expect(deps.isOneShot).toBe(true)
    expect(deps.worksInBackground).toBeUndefined()
    expectMode(deps.dataDir, 0o700)
    return { transferSource: () => stub({}), close: async () => {} }
  })
  const copy = await open(stub({}))
  await expect(open(stub({}), () => Promise.reject(new Error('Lost.')))).rejects.toThrow('Lost.')
  expect(readdirSync(dataDir)).toHaveLength(2)
  await copy.close()
  expect(readdirSync(dataDir)).toEqual(['swarmdeck.db'])
})
