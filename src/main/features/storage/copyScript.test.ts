// The script runs for real, in the shells of this machine, as it runs in a container.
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
import type { AppError } from '../../../shared/errors.ts'
import { copyCommand, copyFailure, type CopyMode } from './copyScript.ts'

const shells = [
  { name: 'sh', words: ['sh'] },
  // As most small images have it, with its own cp and ls.
  { name: 'busybox', words: ['busybox', 'sh'] },
].filter(({ words: [program = '', ...rest] }) => spawnSync(program, [...rest, '-c', 'true']).status === 0)

/** Only root gives files away, and can do without that right. */
const mayChown = process.getuid?.() === 0 && spawnSync('setpriv', ['true']).status === 0

describe.each(shells)('the copy of a volume, in $name', ({ words: [program = '', ...rest] }) => {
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
        const said = (stderr + stdout).trim().replaceAll('\n', '; ')
        resolve(status === 0 ? null : copyFailure(status, said, { from: 'data', to: 'data-2' }))
      })
    })
  }

  it('brings everything along, hidden files too, and leaves nothing else', async () => {
    writeFileSync(join(from, '.hidden'), '')
    mkdirSync(join(from, 'deep', 'er'), { recursive: true })
    symlinkSync('/nowhere', join(from, 'link'))
    expect(await copy()).toBeNull()
    expect(readdirSync(to).sort()).toEqual(['.hidden', 'data.db', 'deep', 'link'])
    expect(readdirSync(from).sort()).toEqual(['.hidden', 'data.db', 'deep', 'link'])
    expect(existsSync(join(to, 'deep', 'er'))).toBe(true)
  })

  it('goes beside what others keep on the same share', async () => {
    mkdirSync(join(to, 'site'))
    for (const each of [from, to]) mkdirSync(join(each, 'lost+found'))
    expect(await copy()).toBeNull()
    expect(readdirSync(to).sort()).toEqual(['data.db', 'lost+found', 'site'])
  })

  it('leaves the owner and mode of a folder that already holds files', async () => {
    writeFileSync(join(to, 'colleague.txt'), '')
    writeFileSync(join(from, '-dash\nand a newline'), 'odd')
    if (mayChown) chownSync(to, 1026, 100)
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

  it('copies nothing in a check, but finds a name conflict', async () => {
    mode = 'check'
    expect(await copy()).toBeNull()
    expect(readdirSync(to)).toEqual([])
    writeFileSync(join(to, 'data.db'), '')
    expect(await copy()).toMatchObject({ code: 'input.invalid', field: 'options' })
  })

  // BusyBox runs its own sync, whatever the PATH says.
  it.skipIf(program !== 'sh').each(['echo PRECIOUS >data.db', 'rm data.db', 'rmdir empty'])(
    'fails if the copy differs after "%s"',
    async (damage) => {
      mkdirSync(join(from, 'empty'))
      writeFileSync(join(folder, 'sync'), `#!/bin/sh\ncd '${to}' && ${damage}\n`, { mode: 0o755 })
      expect(await copy('env', `PATH=${folder}:${process.env['PATH']}`)).toMatchObject({
        code: 'host.commandFailed',
        message: expect.stringContaining('does not match'),
      })
    },
  )

  it('copies an empty volume', async () => {
    rmSync(join(from, 'data.db'))
    expect(await copy()).toBeNull()
    expect(readdirSync(to)).toEqual([])
  })

  it('is refused where both are the same place under two names, and every file stays as it was', async () => {
    rmSync(to, { recursive: true })
    symlinkSync(from, to)
    expect(await copy()).toMatchObject({
      code: 'input.invalid',
      field: 'copy',
      message: 'Nothing was copied: data and data-2 lie in the same place, or data-2 within data.',
    })
    expect(readdirSync(from)).toEqual(['data.db'])
    expect(readFileSync(join(from, 'data.db'), 'utf8')).toBe('precious')
  })

  it.each(['web', 'web/site'])(
    'is refused where the new one is the folder %s of the old one',
    async (inner) => {
      mkdirSync(join(from, inner), { recursive: true })
      rmSync(to, { recursive: true })
      symlinkSync(join(from, inner), to)
      expect(await copy()).toMatchObject({ field: 'copy' })
      expect(readdirSync(join(from, inner))).toEqual([])
    },
  )

  it.each(['data.db', '.env', 'two words'])(
    'writes over nothing: it names %s, which is there',
    async (name) => {
      writeFileSync(join(from, name), 'of the volume')
      writeFileSync(join(to, name), 'of others')
      expect(await copy()).toMatchObject({
        code: 'input.invalid',
        message: `Nothing was copied: where data-2 lies there is ${name} already, and the copy would write over it.`,
        hint: expect.stringContaining('Choose an empty folder for data-2.'),
      })
      expect(readdirSync(to)).toEqual([name])
      expect(readFileSync(join(to, name), 'utf8')).toBe('of others')
    },
  )

  it('does not follow a link that others keep there under the same name', async () => {
    symlinkSync('/nowhere', join(to, 'data.db'))
    expect(await copy()).toMatchObject({ message: expect.stringContaining('there is data.db already') })
  })

  describe.skipIf(!mayChown)('to where no file can be given to another user, as with root_squash', () => {
    const squashed = ['setpriv', '--bounding-set', '-chown', '--inh-caps', '-chown']

    it('is refused before anything is copied where owners would be lost', async () => {
      chownSync(join(from, 'data.db'), 999, 998)
      expect(await copy(...squashed)).toMatchObject({
        code: 'input.invalid',
        message:
          'Nothing was copied: data holds files of user 999, group 998, and where data-2 lies they cannot be given to them.',
        hint: expect.stringMatching(/no_root_squash.*uid=999,gid=998.*by hand/),
      })
      expect(readdirSync(to)).toEqual([])
    })

    it('goes on where all files are root’s', async () => {
      expect(await copy(...squashed)).toBeNull()
      expect(readdirSync(to)).toEqual(['data.db'])
    })

    it('goes on where everything there belongs to their owner anyway', async () => {
      for (const each of [from, join(from, 'data.db'), to]) chownSync(each, 999, 998)
      const asOwner = ['setpriv', '--reuid', '999', '--regid', '998', '--clear-groups']
      chownSync(folder, 999, 998)
      expect(await copy(...asOwner)).toBeNull()
      expect(statSync(join(to, 'data.db'))).toMatchObject({ uid: 999, gid: 998 })
    })
  })

  it.skipIf(!mayChown)('keeps the owners where it may', async () => {
    chownSync(join(from, 'data.db'), 999, 998)
    expect(await copy()).toBeNull()
    expect(statSync(join(to, 'data.db'))).toMatchObject({ uid: 999, gid: 998 })
  })

  it('says in the system’s words why nothing can be written', async () => {
    rmSync(to, { recursive: true })
    expect(await copy()).toMatchObject({
      code: 'host.commandFailed',
      message: expect.stringMatching(/^Copying data failed: .*(?:nonexistent|No such file)/i),
    })
  })
})
