import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { saveDockerfile } from './saveDockerfile.ts'

const text = 'FROM node:24\n'
let home = ''
/** The URL of the bare repository that the tests push to. */
let url = ''
let clone = ''
let first = ''

const git = (...args: string[]): string =>
  execFileSync('git', ['-c', 'user.name=mia', '-c', 'user.email=mia@lab', '-C', clone, ...args], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  }).trim()

function commit(message: string, path: string): string {
  mkdirSync(join(clone, path, '..'), { recursive: true })
  writeFileSync(join(clone, path), message)
  git('add', '.')
  git('commit', '-qm', message)
  git('push', '-q', 'origin', 'main')
  return git('rev-parse', 'HEAD')
}

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'dockerfile-'))
  url = join(home, 'shop.git')
  clone = join(home, 'clone')
  execFileSync('git', ['init', '-q', '--bare', '-b', 'main', url])
  execFileSync('git', ['clone', '-q', url, clone], { stdio: 'ignore' })
  git('checkout', '-qB', 'main')
  first = commit('Sell', 'web/server.js')
})
afterEach(() => rmSync(home, { recursive: true, force: true }))

const save = (baseCommit = first, overrides: { readonly ref?: string; readonly path?: string } = {}) =>
  saveDockerfile(
    { source: { url, ref: 'main', path: 'web', ...overrides }, commit: baseCommit, text },
    { env: { PATH: process.env['PATH'], HOME: home } },
    new AbortController().signal,
  )
const pushed = (): string[] => {
  git('fetch', '-q', 'origin')
  return git('log', '--format=%an %s', 'origin/main').split('\n')
}

it("commits the Dockerfile once, in the app's folder, with the local Git identity", async () => {
  const saved = await save()
  expect(pushed()).toEqual(['Swarmdeck Add Dockerfile', 'mia Sell'])
  expect(git('show', '--stat', '--format=%H', saved.commit)).toMatch(
    new RegExp(`^${saved.commit}\\s+web/Dockerfile \\| 1 \\+\\s+1 file changed`),
  )
  // Saving again, as a retried deploy would, returns the same commit.
  expect(await save()).toEqual(saved)

  writeFileSync(join(home, '.gitconfig'), '[user]\n\tname = jon\n\temail = jon@lab\n')
  await save(saved.commit, { ref: '', path: '' })
  expect(pushed()[0]).toBe('jon Add Dockerfile')
})

it('fails if the branch has new commits, already has a Dockerfile, or is a tag', async () => {
  git('tag', 'v1')
  git('push', '-q', 'origin', 'v1')
  await expect(save(first, { ref: 'v1' })).rejects.toMatchObject({ field: 'ref' })
  const second = commit('FROM php', 'web/Dockerfile')
  await expect(save()).rejects.toMatchObject({ hint: 'Read the repository again to get the latest commit.' })
  await expect(save(second)).rejects.toThrow('main already has a web/Dockerfile.')
})

it('reports why the server rejected the push and suggests deploying without saving', async () => {
  const hook = join(url, 'hooks', 'pre-receive')
  writeFileSync(hook, '#!/bin/sh\necho "error: GH006: Protected branch update failed." >&2\nexit 1\n')
  chmodSync(hook, 0o755)
  await expect(save()).rejects.toMatchObject({
    message: 'The Dockerfile was not pushed to main: GH006: Protected branch update failed.',
    hint: expect.stringContaining('Turn off “Save Dockerfile to the repository”'),
  })
  expect(pushed()).toEqual(['mia Sell'])
})
