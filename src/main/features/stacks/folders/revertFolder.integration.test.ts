import { chmodSync, lstatSync, readlinkSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { needs } from '#testing/platform/needs.ts'
import { busybox, createFolderSwarm } from '#testing/stacks/folderSwarm.ts'

const FILES = {
  'compose.yaml': 'services: { web: { image: php, volumes: [./www:/site] } }',
  'www/a.php': 'a1',
  'www/config.php': 'sample',
  'www/old/b.php': 'b1',
  'www/page': 'a file',
}

describe('after a failed migration', { tags: ['git', 'linux'] }, () => {
  for (const tools of ['GNU', 'BusyBox'] as const)
    test(
      `a folder is as before, with ${tools} tools`,
      needs('BusyBox', tools === 'GNU' || busybox !== null),
      async () => {
        const swarm = createFolderSwarm(FILES, tools)
        const link = join(swarm.repository.url, 'www/current')
        symlinkSync('old', link)
        swarm.commit({})
        await swarm.deploy()
        swarm.write({ 'config.php': 'real', 'uploads/cat.jpg': 'cat' })
        chmodSync(join(swarm.pathOf(), 'config.php'), 0o600)
        const before = swarm.read()
        // The app has this file already, so the deploy does not write it.
        swarm.commit({ 'www/uploads/cat.jpg': 'cat', 'www/page': null, 'www/current': null })
        swarm.commit({
          'www/a.php': 'a2',
          'www/config.php': null,
          'www/old/b.php': null,
          'www/page/new.php': 'n',
        })
        const fileChoices = { 'www/config.php': 'replace' } as const

        await swarm.deploy({
          fileChoices,
          failingMigration: () =>
            expect(swarm.read()).toEqual({ 'a.php': 'a2', 'page/new.php': 'n', 'uploads/cat.jpg': 'cat' }),
        })

        expect(swarm.read()).toEqual(before)
        expect(lstatSync(join(swarm.pathOf(), 'config.php')).mode & 0o777).toBe(0o600)
        expect(readlinkSync(join(swarm.pathOf(), 'current'))).toBe('old')
        await swarm.deploy({ fileChoices })
        expect(swarm.read()['a.php']).toBe('a2')
      },
    )

  test('a file that the app has changed meanwhile stays', async () => {
    const swarm = createFolderSwarm(FILES)
    await swarm.deploy()
    swarm.commit({
      'www/a.php': 'a2',
      'www/config.php': 'sample 2',
      'www/old/b.php': null,
      'www/new.php': 'new',
    })
    const own = { 'a.php': 'app', 'old/b.php': 'app', 'new.php': 'app' }

    await swarm.deploy({ failingMigration: () => swarm.write(own) })

    expect(swarm.read()).toEqual({ ...own, 'config.php': 'sample', page: 'a file' })
  })
})
