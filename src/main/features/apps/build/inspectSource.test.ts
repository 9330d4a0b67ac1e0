import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, expect, it, onTestFinished } from 'vitest'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { inspectSource, prepareBuildContext } from './inspectSource.ts'

const folders: string[] = []
afterEach(() => folders.splice(0).forEach((each) => rmSync(each, { recursive: true, force: true })))

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'source-'))
  folders.push(folder)
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}
const inspect = (url: string, path: string) =>
  inspectSource({ url, ref: '', path }, {}, { env: process.env }, new AbortController().signal)

it(
  'the build context includes the whole workspace only if the Dockerfile needs it',
  { tags: 'git' },
  async () => {
    const url = folderWith({
      'package.json': '{"workspaces":["apps/*","!apps/old"]}',
      'package-lock.json': '{}',
      '.dockerignore': 'docs',
      'docs/a.md': '',
      'apps/site/package.json': '{"name":"site"}',
      'apps/site/index.js': '',
      'apps/site/.dockerignore': '*.key',
      'apps/site/private.key': '',
      'apps/old/package.json': '{}',
      'apps/old/index.js': '',
    })
    const { plan, context } = await inspect(url, 'apps/site')
    expect(plan).toMatchObject({ type: 'nodejs', inWorkspace: true })
    expect(plan.dockerfile).toContain('npm ci -w apps/site --include-workspace-root')
    const contextPaths = async (dockerfile: string) =>
      (await prepareBuildContext(context, dockerfile)).entries
        .filter(({ content }) => content.kind === 'file')
        .map(({ path }) => path)
    expect(await contextPaths(plan.dockerfile)).toEqual([
      '.dockerignore',
      'apps/old/index.js',
      'apps/old/package.json',
      'apps/site/.dockerignore',
      'apps/site/index.js',
      'apps/site/package.json',
      'package-lock.json',
      'package.json',
      'Dockerfile',
    ])
    expect(await contextPaths('FROM node\nCOPY . .\n')).toEqual([
      '.dockerignore',
      'index.js',
      'package.json',
      'Dockerfile',
    ])
    expect((await inspect(url, 'apps/old')).context.appPath).toBeUndefined()
  },
)

it('follows a linked ignore file or workspace list only inside the clone', { tags: 'posix' }, async () => {
  const outside = folderWith({ ignore: '*.txt', 'package.json': '{"workspaces":["site"]}' })
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const inspectWith = async (name: string, link: string) => {
    const site = { 'site/package.json': '{}', 'site/index.js': '', 'site/a.txt': '' }
    repository.commit('Link', { ...site, ignore: '*.txt', [name]: { link } })
    const { context } = await inspect(repository.url, 'site')
    return context.entries.map(({ path }) => path)
  }
  expect(await inspectWith('package.json', join(outside, 'package.json'))).toContain('a.txt')
  expect(await inspectWith('site/.dockerignore', join(outside, 'ignore'))).toContain('a.txt')
  expect(await inspectWith('site/Dockerfile.dockerignore', join(outside, 'ignore'))).toContain('a.txt')
  expect(await inspectWith('site/Dockerfile.dockerignore', '../ignore')).not.toContain('a.txt')
})
