import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { mountPoint, type RunScript } from '../storage/index.ts'
import { checkContent } from './testLocation.ts'

const volume = {
  name: 'data',
  location: 'new',
  options: { device: 'new' },
  previous: new Map([['old', { device: 'old' }]]),
}

describe('the content of a new location', { tags: 'linux' }, () => {
  function check(folders: readonly string[], port = 'open', allowEmpty = false) {
    const root = mkdtempSync(join(tmpdir(), 'location-'))
    onTestFinished(() => rmSync(root, { recursive: true }))
    for (const folder of folders) mkdirSync(join(root, folder), { recursive: true })
    const run: RunScript = async (options, script) => {
      if (options === null) return { status: 1, output: `port ${port}` }
      const local = script.replaceAll(mountPoint, `./${options['device']}`)
      return { status: spawnSync('sh', ['-c', local], { cwd: root }).status ?? 1, output: '' }
    }
    return checkContent(run, volume, allowEmpty)
  }

  it.each([
    [
      ['new/@eaDir', 'new/@Recently-Snapshot', 'new/lost+found', 'old/a'],
      'open',
      'new is empty, and old has',
    ],
    [['new', 'old'], 'said No route to host', 'new is empty, and old may have'],
    [['old/a'], 'open', 'new cannot be read'],
  ])('is refused with %j and the old port %s', async (folders, port, message) => {
    await expect(check(folders, port)).rejects.toThrow(message)
    await expect(check(folders, port, true)).resolves.toBeDefined()
  })

  it.each([[['new/.hidden', 'old/a']], [['new', 'old']]])('is accepted with %j', async (folders) => {
    expect(await check(folders)).toEqual({ needsNoCopy: false })
  })

  it('is read as its owner if root is squashed', async () => {
    const run: RunScript = async (_, __, user) =>
      user === '33:33' ? { status: 0, output: '' } : { status: 1, output: 'share owner 33:33' }
    expect(await checkContent(run, volume, false)).toEqual({ needsNoCopy: true })
  })
})
