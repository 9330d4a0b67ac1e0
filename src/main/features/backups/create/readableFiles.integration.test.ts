// @module-tag linux
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, expect, test } from 'vitest'
import { createSqliteVolume } from '#testing/backups/sqliteFixture.ts'
import { needs } from '#testing/platform/needs.ts'
import type { VolumeShell } from '../../storage/index.ts'
import { filterTar, TAR_END } from '../sqlite/filterTar.ts'
import { copyDatabases, restoreCopyOwners } from '../sqlite/sqliteFiles.ts'
import { asUser, checkTarOutput, findReadingUser, TAR_COMMAND } from './readableFiles.ts'

const { signal } = new AbortController()
const PRIVATE = 'mkdir -m 700 volume/home; echo text >volume/home/note; chown -R 33:33 volume/home'
const OTHER = 'mkdir -m 700 "volume/bob’s files"; chown 1000:1000 volume/bob*'

/** Like an export with root_squash, the shell maps root to nobody. */
function createShare(setup: string) {
  const volume = createSqliteVolume(`chmod 755 .; ${setup}`)
  const shell: VolumeShell = {
    ...volume.shell,
    exec: (command, input, each, user = '0:0') =>
      volume.shell.exec(command, input, each, user.replaceAll(/\b0\b/g, '65534')),
  }
  const read = () => checkTarOutput(shell.exec(TAR_COMMAND, Readable.from([]), signal, '33:33'), 'data')
  const list = async (isSelected: (name: string) => boolean = () => true): Promise<string[]> => {
    writeFileSync(
      join(volume.root, 'tar'),
      Buffer.concat([await buffer(filterTar(read(), isSelected)), TAR_END]),
    )
    return volume.sh('tar -tf tar').trim().split('\n').sort()
  }
  const scan = () => findReadingUser(shell, signal)
  return { ...volume, list, scan, findUser: async () => (await scan()).user }
}

for (const [tools, link, options] of [
  ['GNU tools', '', {}],
  [
    'BusyBox',
    'for each in sh find stat awk tar; do ln -s /bin/busybox bin/$each; done;',
    needs('BusyBox', existsSync('/bin/busybox')),
  ],
] as const)
  describe(`with ${tools}`, { tags: 'root', ...options }, () => {
    test.each([
      ['public files', 'mkfifo volume/pipe; ln -s missing volume/link; touch "volume/a\nb"', undefined],
      ['a private folder', PRIVATE, '33:33'],
      ['a private top folder', 'chown 33:33 volume; chmod 770 volume', '33:33'],
      ['a private file', 'touch volume/a volume/b; chown 33:33 volume/*; chmod 640 volume/b', '33:33'],
      ['a folder that others can only list', `${PRIVATE}; chmod 744 volume/home`, '33:33'],
      ['a group’s folder', 'mkdir -m 770 volume/home; chown 0:33 volume/home', '0:33'],
      ['the file system’s own folder', 'mkdir -m 700 volume/lost+found', undefined],
    ])('finds the user who can read %s', async (_, setup, user) => {
      expect(await createShare(link + setup).findUser()).toBe(user)
    })

    test.each([
      ['touch volume/a; chown 33:33 volume/a', ['33:33']],
      ['mkdir -m 755 volume/b; touch volume/a; chown 33:33 volume/a', ['0:0', '33:33']],
    ])('lists the owners below the top folder after %s', async (setup, owners) => {
      const { entries } = await createShare(`${link} chmod 755 volume; ${setup}`).scan()
      expect(entries.map(({ owner }) => owner).sort()).toEqual(owners)
    })

    test('names the files that no single user can read, but not in the message', async () => {
      const share = createShare(`${link} ${PRIVATE}; mkdir -m 700 volume/home/secret`)
      await expect(share.findUser()).rejects.toMatchObject({
        message: 'Some files could not be read in data: Permission denied.',
        hint: expect.stringMatching(/^Affected: home\/secret\. .*no_root_squash/),
      })
    })

    test.each([OTHER, 'chown -R 20000000 volume/home'])('refuses after: %s', async (change) => {
      await expect(createShare(`${link} ${PRIVATE}; ${change}`).findUser()).rejects.toThrow(
        'Permission denied',
      )
    })

    test('writes an archive whose long names can be filtered', async () => {
      const [kept, removed] = [`volume/${'a'.repeat(150)}`, `volume/${'b'.repeat(150)}`]
      const share = createShare(
        `${link} ${PRIVATE}; mkdir -m 700 volume/lost+found volume/.swarmdeck-before-1; echo a >${kept}; ln -s ${kept} ${removed}`,
      )
      expect(await share.list((name) => name !== removed && !/lost|before/.test(name))).toEqual([
        'volume/',
        kept,
        'volume/home/',
        'volume/home/note',
      ])
    })

    test('fails the archive if a folder has become unreadable', async () => {
      await expect(createShare(`${link} ${PRIVATE}; ${OTHER}`).list()).rejects.toThrow('Permission denied')
    })
  })

test.each([
  ['echo "tar: volume/a: File shrank by 3 bytes; padding with zeros" >&2; exit 1', 'changed while'],
  ['exit 137', 'could not be read'],
  [
    'yes "tar: volume/a: No such file or directory" | head -n 500 >&2; echo "tar: read error: I/O error" >&2',
    'data: I/O error',
  ],
])('fails the archive if tar runs: %s', async (script, message) => {
  const { shell } = createSqliteVolume(`fake tar '${script}'`)
  const archive = checkTarOutput(shell.exec(TAR_COMMAND, Readable.from([]), signal), 'data')
  await expect(buffer(archive)).rejects.toThrow(message)
})

test('fails the archive if its exit code is unknown', async () => {
  async function* tar() {
    yield TAR_END
    return { code: null, stderr: '' }
  }
  await expect(buffer(checkTarOutput(tar(), 'data'))).rejects.toMatchObject({ code: 'link.lost' })
})

test('keeps the owner of a SQLite database that another user copies', { tags: 'root' }, async () => {
  const { shell, sh } = createShare('database volume/app.db old; chown 1000:5 volume/app.db; chown 33 copies')
  await copyDatabases(asUser(shell, '33:33'), ['volume/app.db'], signal)
  await restoreCopyOwners(asUser(shell, '33:33'), shell, signal)
  expect(sh('stat -c %u:%g copies/volume/app.db')).toBe('1000:5\n')
})
