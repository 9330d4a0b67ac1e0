// Runs the swap scripts in the local shell, in a temporary folder.
import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import {
  EXIT_FOUND_INTERRUPTED,
  EXIT_SHARE_HAS_FILES,
  EXIT_SWAP_INCOMPLETE,
  shareScripts,
} from './replaceShareContents.ts'
import { EXIT_SWAP_NOT_STARTED, describeFileFailure, volumeScripts } from './replaceVolumeContents.ts'

/** Creates a temporary folder with the given files. A path that ends in a slash creates a subfolder. */
function folderWith(entries: Record<string, string>, ...args: string[]) {
  const root = mkdtempSync(join(tmpdir(), 'swarmdeck-swap-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [path, content] of Object.entries(entries)) {
    mkdirSync(path.endsWith('/') ? join(root, path) : dirname(join(root, path)), { recursive: true })
    if (!path.endsWith('/')) writeFileSync(join(root, path), content)
  }
  return {
    root,
    run: (script: string) => spawnSync('sh', ['-c', script, 'test', root, ...args]).status,
    files: () =>
      Object.fromEntries(
        readdirSync(root, { recursive: true, withFileTypes: true })
          .filter((entry) => entry.isFile())
          .map(({ parentPath, name }) => join(parentPath, name))
          .map((path) => [relative(root, path), readFileSync(path, 'utf8')]),
      ),
  }
}

/** Makes `mv` fail for a source that matches the pattern. */
const failingMove = (pattern: string, script: string): string =>
  `mv() { case $1 in ${pattern}) return 1 ;; esac; command mv "$@"; }\n${script}`

describe('swapping local volumes', { tags: 'linux' }, () => {
  const volumes = (entries: Record<string, string>) => folderWith(entries, 'staging', 'live', 'before')
  const loaded = { 'staging/_data/file': 'backup', 'live/_data/file': 'earlier' }
  const swapped = { 'live/_data/file': 'backup', 'before/_data/file': 'earlier' }

  it('keeps the earlier data, even after a repair', () => {
    const { run, files } = volumes({ ...loaded, 'before/_data/': '' })
    expect([run(volumeScripts.swap), run(volumeScripts.repair)]).toEqual([0, 0])
    expect(files()).toEqual(swapped)
  })

  it('moves the old data back if moving the backup into the volume fails', () => {
    const { run, files } = volumes({ ...loaded, 'before/_data/': '' })
    expect(run(failingMove('staging/*', volumeScripts.swap))).toBe(1)
    expect(run(volumeScripts.repair)).toBe(EXIT_SWAP_NOT_STARTED)
    expect(files()).toEqual(loaded)
  })

  it('completes a swap that was interrupted between its renames', () => {
    const { run, files } = volumes({
      'staging/_data/file': 'backup',
      'live/': '',
      'before/_data/file': 'earlier',
    })
    expect(run(volumeScripts.repair)).toBe(0)
    expect(files()).toEqual(swapped)
  })

  it.each([
    ['the backup is missing', { 'live/_data/file': 'earlier', 'before/_data/': '' }, 'before'],
    ['a new volume already has files', loaded, ''],
  ])('moves nothing if %s', (_, entries, before) => {
    const { run, files } = folderWith(entries, 'staging', 'live', before)
    const unchanged = files()
    expect([run(`mv() { exit 9; }\n${volumeScripts.swap}`), files()]).toEqual([1, unchanged])
  })

  it('never overwrites or removes the volume for the old data if it is not empty', () => {
    const entries = { ...loaded, 'before/_data/file': 'even earlier' }
    const { run, files } = volumes(entries)
    expect([run(volumeScripts.swap), run(volumeScripts.repair)]).toEqual([1, 0])
    expect(files()).toEqual(entries)
  })
})

describe('swapping the content of a share', { tags: 'linux' }, () => {
  const [stage, before] = ['.swarmdeck-restoring-1', '.swarmdeck-before-2']
  const untouched = { '.snapshot/daily': 'server', '.swarmdeck-before-1/a': 'oldest' }
  const earlier = { a: 'earlier', '.hidden': 'earlier', '-n b/c': 'earlier', ...untouched }
  const share = () =>
    folderWith(
      { ...earlier, [`${stage}/volume/a`]: 'backup', [`${stage}/volume/z`]: 'backup' },
      stage,
      before,
    )

  it('keeps the earlier content and the top folder’s mode', () => {
    const { root, run, files } = share()
    chmodSync(root, 0o775)
    expect([run(shareScripts.swap), run(shareScripts.clean)]).toEqual([0, 0])
    expect(files()).toEqual({
      a: 'backup',
      z: 'backup',
      [`${before}/a`]: 'earlier',
      [`${before}/.hidden`]: 'earlier',
      [`${before}/-n b/c`]: 'earlier',
      ...untouched,
    })
    expect(statSync(root).mode & 0o777).toBe(0o775)
  })

  it.each(['./.hidden', '*/volume/z'])('puts everything back if %s cannot be moved', (pattern) => {
    const { run, files } = share()
    expect([run(failingMove(pattern, shareScripts.swap)), run(shareScripts.clean)]).toEqual([1, 0])
    expect(files()).toEqual(earlier)
  })

  it.each(['./z', `${before}/a`])('deletes nothing if %s cannot be moved back', (pattern) => {
    const { run } = folderWith(
      { ...earlier, [`${stage}/volume/z`]: '', [`${stage}/volume/zz`]: '' },
      stage,
      before,
    )
    const statuses = [
      run(failingMove(`*/volume/zz | ${pattern}`, shareScripts.swap)),
      run(shareScripts.clean),
    ]
    expect(statuses).toEqual([EXIT_SWAP_INCOMPLETE, EXIT_SWAP_INCOMPLETE])
  })

  it('does not overwrite a file that another client writes during the swap', () => {
    const { root, run, files } = share()
    const client = 'mv() { case $1 in */volume/a) printf new >z ;; esac; command mv "$@"; }'
    expect(run(`${client}\n${shareScripts.swap}`)).toBe(EXIT_SWAP_INCOMPLETE)
    expect([files()['z'], statSync(join(root, before)).mode & 0o777]).toEqual(['new', 0o700])
  })

  it('does not empty the share if the backup is missing', () => {
    const { run, files } = folderWith(earlier, stage, before)
    expect([run(shareScripts.prepare), run(shareScripts.swap), files()]).toEqual([0, 1, earlier])
  })

  it('creates a staging folder that is new and private', () => {
    const { root, run } = folderWith({}, stage, before)
    expect([run(shareScripts.prepare), run(shareScripts.prepare)]).toEqual([0, 1])
    expect(statSync(join(root, stage)).mode & 0o777).toBe(0o700)
  })

  const staged = { [`${stage}/volume/a`]: 'backup', [`${stage}/volume/z`]: 'backup' }

  it("treats a share as empty if it contains only the file server's own entries", () => {
    const { run, files } = folderWith({ ...staged, 'lost+found/1': 'kept' }, stage, '')
    expect([run(shareScripts.checkEmpty), run(shareScripts.fill), run(shareScripts.clean)]).toEqual([0, 0, 0])
    expect(files()).toEqual({ a: 'backup', z: 'backup', 'lost+found/1': 'kept' })
  })

  it.each(['.hidden', '*', '-n b/c'])('does not fill a share that has %s', (path) => {
    const { run, files } = folderWith({ ...staged, [path]: 'kept' }, stage, '')
    for (const script of [shareScripts.checkEmpty, shareScripts.fill])
      expect(run(script)).toBe(EXIT_SHARE_HAS_FILES)
    expect(files()).toEqual({ ...staged, [path]: 'kept' })
  })

  it('recognizes a partly filled share', () => {
    const { run } = folderWith(staged, stage, '')
    run(failingMove('*/volume/z', shareScripts.fill))
    expect(run(shareScripts.checkEmpty)).toBe(EXIT_SWAP_INCOMPLETE)
  })

  it('finds an interrupted swap, and removes only its staged files after the next swap', () => {
    const first = '.swarmdeck-before-2026-01-01-000000'
    const interrupted = ['swapping', first, 'volume/a'].map((path) => [`.swarmdeck-restoring-0/${path}`, ''])
    const entries = { ...staged, ...Object.fromEntries(interrupted), [`${first}/a`]: 'earlier' }
    const { run, files } = folderWith(entries, stage, '.swarmdeck-before-2026-01-01-000001')
    const { findInterrupted, swap, closeInterrupted, clean } = shareScripts
    expect([findInterrupted, swap, closeInterrupted, clean].map(run)).toEqual([
      EXIT_FOUND_INTERRUPTED,
      0,
      0,
      0,
    ])
    expect(files()).toEqual({ a: 'backup', z: 'backup', [`${first}/a`]: 'earlier' })
  })

  it('deletes nothing after an interruption', () => {
    const { run, files } = share()
    run(`mv() { case $1 in */volume/z) exit 137 ;; esac; command mv "$@"; }\n${shareScripts.swap}`)
    const interrupted = files()
    expect([run(shareScripts.check), run(shareScripts.clean)]).toEqual([
      EXIT_SWAP_INCOMPLETE,
      EXIT_SWAP_INCOMPLETE,
    ])
    expect(files()).toEqual(interrupted)
    expect(interrupted).toMatchObject({ [`${before}/a`]: 'earlier', [`${stage}/volume/z`]: 'backup' })
  })
})

it.each([
  [
    "mv: can't rename './payroll.pdf': Permission denied; mv: can't rename './b': Permission denied",
    'Permission denied',
  ],
  ["mv: cannot move './payroll.pdf' to 'before/payroll.pdf': Read-only file system", 'Read-only file system'],
  ["mv: cannot overwrite './Payroll: Jane doe'", 'status 1'],
])('reports a failed script without file names: %s', (output, reason) =>
  expect(describeFileFailure({ status: 1, output })).toBe(reason),
)
