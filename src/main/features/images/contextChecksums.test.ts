import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { contextFromFolder } from './buildContext.ts'
import { readChecked } from './contextChecksums.ts'

it.each([
  ['page', 'new', true],
  ['page', 'longer', true],
  ['page', null, true],
  ['page', 'old', false],
  ['.git/index', 'longer', false],
  ['.git/index', null, false],
])('a second read of %s, now %j, fails: %s', async (path, text, isChanged) => {
  const { folder, write } = createProjectFolder('context', { [path]: 'old' })
  const { entries } = await contextFromFolder(folder, new AbortController().signal)
  const read = () => buffer(readChecked(entries.at(-1) ?? expect.fail()))
  await read()
  if (text === null) rmSync(join(folder, path))
  else write({ [path]: text })
  expect(await read().then(() => '', String)).toMatch(isChanged ? /Its files changed/ : /^$/)
})
