import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { contextFromFolder } from './buildContext.ts'

test('a context can have 50,000 files, in any number of folders', { timeout: 300_000 }, async () => {
  const { folder, write } = createProjectFolder('large', { Dockerfile: '' })
  mkdirSync(join(folder, 'files'))
  for (let index = 1; index < 50_000; index++) writeFileSync(join(folder, 'files', String(index)), '')
  const { signal } = new AbortController()
  expect((await contextFromFolder(folder, signal)).files).toBe(50_000)
  write({ another: '' })
  await expect(contextFromFolder(folder, signal)).rejects.toThrow('more than 50000 files')
})
