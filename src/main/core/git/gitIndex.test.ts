// Clones with real Git, configured as the Git for Windows installer configures it.
// @module-tag git
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { contextFromFolder } from '../../features/images/buildContext.ts'
import { withClone } from './cloneRepository.ts'
import { readLinkedText } from './gitIndex.ts'
import { validateGitAddress, parseRepositoryUrl } from './gitAddress.ts'
import { readStackFolder } from '../../features/stacks/files/readStackFolder.ts'

const { signal } = new AbortController()
const home = mkdtempSync(join(tmpdir(), 'swarmdeck-index-'))
const url = join(home, 'shop')
const env = {
  ...process.env,
  HOME: home,
  GIT_CONFIG_NOSYSTEM: '0',
  GIT_CONFIG_SYSTEM: join(home, 'gitconfig'),
}

/**
 * Each entry is `[mode, path, content]`. For a submodule, the content is its commit hash. Returns the new
 * commit.
 */
function createRepository(folder: string, entries: ReadonlyArray<readonly [string, string, string]>): string {
  mkdirSync(folder)
  const git = (args: string[], input = '') =>
    execFileSync('git', args, { cwd: folder, env, input, encoding: 'utf8' }).trim()
  git(['init', '-q'])
  const lines = entries.map(([mode, path, content]) => {
    const id = mode === '160000' ? content : git(['hash-object', '-w', '--stdin'], content)
    return `${mode} ${id}\t${path}\n`
  })
  git(['update-index', '--index-info'], lines.join(''))
  git(['-c', 'user.name=Ada', '-c', 'user.email=ada@example.com', 'commit', '-qm', 'First'])
  return git(['rev-parse', 'HEAD'])
}

const compose = 'configs:\n  app: { file: app.conf }\n  outside: { file: outside }\n  loop: { file: loop }\n'
beforeAll(() => {
  writeFileSync(env.GIT_CONFIG_SYSTEM, '[core]\nautocrlf = true\neol = crlf\nsymlinks = false\n')
  const library = createRepository(join(home, 'lib'), [
    ['100755', 'run.sh', '#!/bin/sh\n'],
    ['120000', 'start.sh', 'run.sh'],
  ])
  createRepository(url, [
    ['100644', '.gitattributes', '*.conf text\n'],
    ['100644', '.gitmodules', '[submodule "lib"]\npath = lib\nurl = ../lib\n'],
    ['100644', 'conf/prod.conf', 'port 80\n'],
    ['120000', 'current', 'deploy'],
    ['120000', 'deploy/app.conf', '../conf/prod.conf'],
    ['100644', 'deploy/compose.yaml', compose],
    ['120000', 'deploy/loop', 'loop'],
    ['120000', 'deploy/outside', env.GIT_CONFIG_SYSTEM],
    ['160000', 'lib', library],
  ])
})
afterAll(() => rmSync(home, { recursive: true, force: true }))

test('a stack gets LF line endings and the content behind symbolic links', async () => {
  const { files } = await withClone(
    { url, ref: '', path: 'current' },
    { env },
    signal,
    (path, root, _git, index) => readStackFolder(path, signal, root, index),
  )
  expect(files.map(({ path, text }) => [path, text])).toEqual([
    ['compose.yaml', compose],
    ['app.conf', 'port 80\n'],
  ])
})

test('a build gets symbolic links and executable bits from the index, also in submodules', async () => {
  const { entries } = await withClone(
    { url, ref: '', path: '', withSubmodulesAndLfs: true },
    { env },
    signal,
    (path, _root, _git, index) => contextFromFolder(path, signal, { index }),
  )
  expect(Object.fromEntries(entries.map((entry) => [entry.path, entry]))).toMatchObject({
    conf: { mode: 0o755 },
    'conf/prod.conf': { mode: 0o644 },
    'deploy/app.conf': { content: { kind: 'link', target: '../conf/prod.conf' } },
    'lib/run.sh': { mode: 0o755, content: { size: '#!/bin/sh\n'.length } },
    'lib/start.sh': { content: { kind: 'link', target: 'run.sh' } },
  })
})

test('a path with a drive letter counts as a local repository only on Windows', () => {
  expect(validateGitAddress('"C:\\src\\my site"', 'win32')).toBe('C:\\src\\my site')
  expect(() => validateGitAddress('C:\\src\\site', 'linux')).toThrow('not an address')
  expect(parseRepositoryUrl('C:\\src\\site').origin).toBeNull()
})

test('a link that was checked out as text is not followed out of the clone', async () => {
  await withClone({ url, ref: '', path: '' }, { env }, signal, async (_path, root, _git, index) => {
    const link = join(root, '.dockerignore')
    const read = (target: string) => readLinkedText(link, { ...index, textLinks: new Map([[link, target]]) })
    expect(await read('conf/prod.conf')).toBe('port 80\n')
    expect(await read(relative(root, env.GIT_CONFIG_SYSTEM))).toBeNull()
  })
})
