// Runs the real script in the locally installed shells.
// @module-tag linux
import { execFile, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { AppError } from '#shared/errors.ts'
import { copyCommand, toCopyError, type CopyMode } from './copyScript.ts'
import { isRoot, needs } from '#testing/platform/needs.ts'

const shells = [
  { name: 'sh', words: ['sh'] },
  // Most small images use BusyBox, which has its own cp and ls.
  { name: 'busybox', words: ['busybox', 'sh'] },
].filter(
  ({ words: [program = '', ...rest] }) =>
    program === 'sh' || spawnSync(program, [...rest, '-c', 'true']).status === 0,
)

/** These tests need root to chown files, and to drop the CAP_CHOWN capability. */
const canChown = isRoot && spawnSync('setpriv', ['true']).status === 0

describe.each(shells)('copying a volume in $name', ({ words: [program = '', ...rest] }) => {
  let folder = ''
  let from = ''
  let to = ''
  let mode: CopyMode
  beforeEach(() => {
    mode = 'verify'
    folder = mkdtempSync(join(tmpdir(), 'copy of '))
    from = join(folder, 'old')
    to = join(folder, 'new')
    mkdirSync(from)
    mkdirSync(to)
    writeFileSync(join(from, 'data.db'), 'precious')
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  const copy = (...before: readonly string[]): Promise<AppError | null> => {
    const [, ...script] = copyCommand(from, to, '.probe', mode)
    const [first = '', ...words] = [...before, program, ...rest, ...script]
    return new Promise((resolve) => {
      const child = execFile(first, words, (_, stdout, stderr) => {
        const status = child.exitCode ?? -1
        const output = (stderr + stdout).trim().replaceAll('\n', '; ')
        resolve(status === 0 ? null : toCopyError(status, output, { from: 'data', to: 'data-2' }))
      })
    })
  }

  it('copies everything, including hidden files, and leaves no probe behind', async () => {
    writeFileSync(join(from, '.hidden'), '')
    mkdirSync(join(from, 'deep', 'er'), { recursive: true })
    symlinkSync('/nowhere', join(from, 'link'))
    expect(await copy()).toBeNull()
    expect(readdirSync(to).sort()).toEqual(['.hidden', 'data.db', 'deep', 'link'])
    expect(readdirSync(from).sort()).toEqual(['.hidden', 'data.db', 'deep', 'link'])
    expect(existsSync(join(to, 'deep', 'er'))).toBe(true)
  })

  it('copies alongside existing files on the share', async () => {
    mkdirSync(join(to, 'site'))
    for (const each of [from, to]) mkdirSync(join(each, 'lost+found'))
    expect(await copy()).toBeNull()
    expect(readdirSync(to).sort()).toEqual(['data.db', 'lost+found', 'site'])
  })

  it('keeps the owner and mode of a non-empty target folder', async () => {
    writeFileSync(join(to, 'colleague.txt'), '')
    writeFileSync(join(from, '-dash\nand a newline'), 'odd')
    if (canChown) chownSync(to, 1026, 100)
    chmodSync(to, 0o2775)
    const { uid, gid, mode: before } = statSync(to)
    expect(await copy()).toBeNull()
    expect(statSync(to)).toMatchObject({ uid, gid, mode: before })
    expect(readdirSync(to)).toHaveLength(3)
  })

  it('gives an empty folder the mode of the volume', async () => {
    chmodSync(from, 0o700)
    expect(await copy()).toBeNull()
    expect(statSync(to).mode & 0o7777).toBe(0o700)
  })

  it('ignores the system folders of two shares', async () => {
    for (const each of [from, to]) mkdirSync(join(each, '#recycle'))
    writeFileSync(join(from, '#recycle', 'deleted'), 'old')
    mkdirSync(join(from, 'photos', '@eaDir'), { recursive: true })
    mkdirSync(join(to, '@Recently-Snapshot'))
    if (canChown) chownSync(from, 33, 33)
    chmodSync(from, 0o750)
    expect(await copy('env', 'FROM_SHARE=yes')).toBeNull()
    expect(readdirSync(to, { recursive: true, encoding: 'utf8' }).sort()).toEqual([
      '#recycle',
      '@Recently-Snapshot',
      'data.db',
      'photos',
      'photos/@eaDir',
    ])
    expect(statSync(to)).toMatchObject({ uid: statSync(from).uid, mode: statSync(from).mode })
  })

  it('copies a local folder that is named like a system folder', async () => {
    mkdirSync(join(from, '.streams'))
    expect(await copy()).toBeNull()
    expect(readdirSync(to)).toContain('.streams')
  })

  it('detects a name conflict in a dry run, without copying anything', async () => {
    mode = 'check'
    expect(await copy()).toBeNull()
    expect(readdirSync(to)).toEqual([])
    writeFileSync(join(to, 'data.db'), '')
    expect(await copy()).toMatchObject({ code: 'input.invalid', field: 'options' })
  })

  // Skipped for BusyBox, which uses its built-in sync instead of the fake sync on the PATH.
  it.each(['echo PRECIOUS >data.db', 'rm data.db', 'rmdir empty', 'rm link'])(
    'fails if the copy differs after "%s"',
    needs('a shell without a built-in sync', program === 'sh'),
    async (damage) => {
      mkdirSync(join(from, 'empty'))
      symlinkSync('/nowhere', join(from, 'link'))
      writeFileSync(join(folder, 'sync'), `#!/bin/sh\ncd '${to}' && ${damage}\n`, { mode: 0o755 })
      expect(await copy('env', `PATH=${folder}:${process.env['PATH']}`)).toMatchObject({
        code: 'host.commandFailed',
        message: expect.stringContaining('does not match'),
      })
    },
  )

  it(
    'fails if cp fails, even without a comparison',
    needs('a shell without a built-in cp', program === 'sh'),
    async () => {
      mode = 'copy'
      symlinkSync('/bin/false', join(folder, 'cp'))
      expect(await copy('env', `PATH=${folder}:${process.env['PATH']}`)).toMatchObject({
        code: 'host.commandFailed',
      })
    },
  )

  it(
    'fails if the target ignores chown, as CIFS does',
    needs('root, and a shell without a built-in chown', isRoot && program === 'sh'),
    async () => {
      chownSync(join(from, 'data.db'), 999, 998)
      symlinkSync('/bin/true', join(folder, 'chown'))
      expect((await copy('env', `PATH=${folder}:${process.env['PATH']}`))?.message).toContain(
        'cannot preserve',
      )
    },
  )

  it('copies an empty volume', async () => {
    rmSync(join(from, 'data.db'))
    expect(await copy()).toBeNull()
    expect(readdirSync(to)).toEqual([])
  })

  it('refuses to copy a folder onto itself, and leaves its files intact', async () => {
    rmSync(to, { recursive: true })
    symlinkSync(from, to)
    expect(await copy()).toMatchObject({
      code: 'input.invalid',
      field: 'copy',
      message: 'Nothing was copied: data and data-2 point to the same location, or data-2 is inside data.',
    })
    expect(readdirSync(from)).toEqual(['data.db'])
    expect(readFileSync(join(from, 'data.db'), 'utf8')).toBe('precious')
  })

  it.each(['web', 'web/site'])('refuses to copy into the source’s subfolder %s', async (inner) => {
    mkdirSync(join(from, inner), { recursive: true })
    rmSync(to, { recursive: true })
    symlinkSync(join(from, inner), to)
    expect(await copy()).toMatchObject({ field: 'copy' })
    expect(readdirSync(join(from, inner))).toEqual([])
  })

  it.each(['data.db', '.env', '..data', 'two words'])('refuses to overwrite %s', async (name) => {
    writeFileSync(join(from, name), 'of the volume')
    writeFileSync(join(to, name), 'of others')
    expect(await copy()).toMatchObject({
      code: 'input.invalid',
      message: `Nothing was copied: data-2 already contains ${name}, which would be overwritten.`,
      hint: expect.stringContaining('Choose an empty target folder,'),
    })
    expect(readdirSync(to)).toEqual([name])
    expect(readFileSync(join(to, name), 'utf8')).toBe('of others')
  })

  it('refuses to replace a file with a broken link', async () => {
    symlinkSync('missing', join(from, 'link'))
    writeFileSync(join(to, 'link'), 'of others')
    expect((await copy())?.message).toContain('already contains link')
  })

  it('refuses to merge a lost+found folder that has files', async () => {
    for (const each of [from, to]) mkdirSync(join(each, 'lost+found', '#12'), { recursive: true })
    expect((await copy())?.message).toContain('already contains lost+found')
  })

  it('does not follow an existing symbolic link with the same name', async () => {
    symlinkSync('/nowhere', join(to, 'data.db'))
    expect(await copy()).toMatchObject({ message: expect.stringContaining('already contains data.db') })
  })

  describe('if the target forbids chown, as with root_squash', needs('root and setpriv', canChown), () => {
    const squashed = ['setpriv', '--bounding-set', '-chown', '--inh-caps', '-chown']

    it('fails before copying if ownership would be lost', async () => {
      chownSync(join(from, 'data.db'), 999, 998)
      expect(await copy(...squashed)).toMatchObject({
        code: 'input.invalid',
        message:
          'Nothing was copied: data-2 cannot preserve the ownership of the files in data (user 999, group 998).',
        hint: expect.stringMatching(/no_root_squash.*uid=999,gid=998.*manually/),
      })
      expect(readdirSync(to)).toEqual([])
    })

    it('succeeds if root owns all files', async () => {
      expect(await copy(...squashed)).toBeNull()
      expect(readdirSync(to)).toEqual(['data.db'])
    })

    it('succeeds if the target’s default owner already matches', async () => {
      for (const each of [from, join(from, 'data.db'), to]) chownSync(each, 999, 998)
      const asOwner = ['setpriv', '--reuid', '999', '--regid', '998', '--clear-groups']
      chownSync(folder, 999, 998)
      expect(await copy(...asOwner)).toBeNull()
      expect(statSync(join(to, 'data.db'))).toMatchObject({ uid: 999, gid: 998 })
    })
  })

  it('preserves ownership', needs('root and setpriv', canChown), async () => {
    chownSync(join(from, 'data.db'), 999, 998)
    expect(await copy()).toBeNull()
    expect(statSync(join(to, 'data.db'))).toMatchObject({ uid: 999, gid: 998 })
  })

  it('reports the system error if the target is not writable', async () => {
    rmSync(to, { recursive: true })
    expect(await copy()).toMatchObject({
      code: 'host.commandFailed',
      message: expect.stringMatching(/^Copying data failed: .*(?:nonexistent|No such file)/i),
    })
  })
})
