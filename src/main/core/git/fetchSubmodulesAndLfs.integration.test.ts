// Uses the real git executable.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { withClone } from './cloneRepository.ts'
import { needs } from '#testing/platform/needs.ts'

const home = mkdtempSync(join(tmpdir(), 'whole-'))
afterAll(() => rmSync(home, { recursive: true, force: true }))
const env = { PATH: process.env['PATH'], HOME: home, GIT_CONFIG_NOSYSTEM: '1' }
const git = (folder: string, ...args: string[]): string =>
  execFileSync(
    'git',
    ['-c', 'user.name=t', '-c', 'user.email=t@t', '-c', 'protocol.file.allow=always', ...args],
    {
      cwd: folder,
      env,
      encoding: 'utf8',
    },
  ).trim()

function createRepository(name: string, files: Readonly<Record<string, string>>): string {
  const folder = join(home, name)
  mkdirSync(folder)
  git(folder, 'init', '-q')
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  git(folder, 'add', '.')
  git(folder, 'commit', '-qm', 'one')
  return folder
}
const read = (url: string, path: string, gitEnv = env): Promise<string> =>
  withClone(
    { url, ref: '', path: '', withSubmodulesAndLfs: true },
    { env: gitEnv },
    new AbortController().signal,
    async (at) => readFileSync(join(at, path), 'utf8'),
  )

it('checks out submodules at their pinned commits and names a submodule that cannot be fetched', async () => {
  createRepository('icons', { 'a.svg': 'first' })
  const ui = createRepository('ui', { 'ui.js': 'first' })
  git(ui, 'submodule', 'add', '-q', '../icons', 'icons')
  git(ui, 'commit', '-qm', 'icons')
  const shop = createRepository('shop', { 'index.js': '' })
  git(shop, 'submodule', 'add', '-q', '../ui', 'libs/ui')
  git(shop, 'commit', '-qm', 'ui')
  writeFileSync(join(ui, 'ui.js'), 'second')
  git(ui, 'commit', '-qam', 'two')
  expect(await read(shop, 'libs/ui/ui.js')).toBe('first')
  expect(await read(shop, 'libs/ui/icons/a.svg')).toBe('first')
  rmSync(join(home, 'icons'), { recursive: true })
  await expect(read(shop, 'index.js')).rejects.toThrow(
    /^The submodule libs\/ui could not be fetched: The submodule icons could not be fetched: .*icons could not be cloned/,
  )
})

const pointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${'a'.repeat(64)}\nsize 5\n`

const attributes = { '.gitattributes': '*.jpg filter=lfs diff=lfs merge=lfs -text\n' }
const hasLfs = spawnSync('git', ['lfs', 'version']).status === 0

it('a file in Git LFS is fetched', needs('Git LFS', hasLfs), async () => {
  const shop = createRepository('large', attributes)
  git(shop, 'lfs', 'install', '--local')
  writeFileSync(join(shop, 'photo.jpg'), 'a photo')
  git(shop, 'add', '.')
  git(shop, 'commit', '-qm', 'photo')
  expect(git(shop, 'show', 'HEAD:photo.jpg')).toContain('oid sha256:')
  expect(await read(shop, 'photo.jpg')).toBe('a photo')
})

it.each<[string, string, Record<string, string>]>([
  ['one pointer', 'web/photo.jpg', {}],
  ['other pointers that LFS does not track', 'web/photo.jpg', { 'a.md': pointer, 'z.md': pointer }],
  ['a non-ASCII name', 'web/café.jpg', {}],
  ['nested attributes', 'web/a.png', { 'web/.gitattributes': '*.png filter=lfs\n' }],
])(
  'names the file and suggests a fix if git-lfs is not installed, with %s',
  { tags: 'posix' },
  async (name, path, others) => {
    const shop = createRepository(name.replaceAll(' ', '-'), { ...attributes, ...others, [path]: pointer })
    const bare = mkdtempSync(join(home, 'bin-'))
    symlinkSync(execFileSync('which', ['git'], { encoding: 'utf8' }).trim(), join(bare, 'git'))
    await expect(read(shop, path, { ...env, PATH: bare })).rejects.toMatchObject({
      message: `${path} must be fetched from Git LFS, but git-lfs is not installed.`,
      hint: expect.stringContaining('apt install git-lfs'),
    })
  },
)

it('ignores a pointer that LFS does not track', async () => {
  const docs = createRepository('docs', { ...attributes, 'a.md': pointer })
  expect(await read(docs, 'a.md')).toBe(pointer)
})
