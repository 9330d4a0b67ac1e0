// Sends build contexts to a real BuildKit over SSH, and reads the files in the built images.
import { chmodSync, mkdirSync, rmSync, symlinkSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { dockerOn } from '#testing/lab/labApp.ts'
import { labConnection } from '#testing/lab/labConnection.ts'
import { hasLab } from '#testing/lab/labMachines.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'
import type { EngineConnection } from '#core/docker/connection/connection.ts'
import {
  applyIgnoreFile,
  contextFromFiles,
  contextFromFolder,
  type BuildContext,
} from '../../../src/main/features/images/buildContext.ts'
import { runBuild } from '../../../src/main/features/images/buildStream.ts'

const { signal } = new AbortController()
const dockerfile = (copy: string) => `FROM registry.lab:5000/web:1.0\n${copy}\n`

describe.skipIf(!hasLab)('the upload of a build context', () => {
  let connection: EngineConnection
  beforeAll(() => void (connection = labConnection()))
  afterAll(() => connection.close())

  async function build(whole: BuildContext, cacheKey: string, node = 'node1') {
    const log: string[] = []
    const context = await applyIgnoreFile(whole, 'Dockerfile')
    const options = {
      context,
      cacheKey,
      dockerfile: 'Dockerfile',
      target: '',
      args: {},
      secrets: {},
      node,
    }
    const id = await runBuild(
      await connection.ready(signal),
      { ...options, image: 'uploaded:1', logins: new Map(), pullBases: async () => {} },
      (line) => log.push(line),
      signal,
    )
    return {
      log,
      sent: log.find((line) => line.startsWith('Sent '))?.split(',')[0],
      sh: (script: string) =>
        dockerOn(1, 'run', '--rm', '-w', '/app', '--entrypoint', 'sh', id, '-c', script).trim(),
    }
  }
  function createFolder(files: Files, copy = 'COPY . /app') {
    const { folder, write } = createProjectFolder('context', { Dockerfile: dockerfile(copy), ...files })
    const read = () => contextFromFolder(folder, signal, { dockerfile: 'Dockerfile' })
    return {
      write,
      read,
      at: (path: string) => join(folder, path),
      build: async () => build(await read(), folder),
    }
  }

  it('keeps names, modes, links and times, and leaves out ignored files', async () => {
    const names = ['a b', 'a-b', 'a.b', 'a/b', 'empty', 'logs/kept/x', 'ü', '\uFF5E', '😀']
    const folder = createFolder({
      ...Object.fromEntries(names.map((name) => [name, name === 'empty' ? '' : name])),
      '.dockerignore': '.dockerignore\nDockerfile\n.env\nlogs\n!logs/kept/x\n',
      '.env': 'TOKEN=1',
      'logs/other': '',
      large: 'x'.repeat(5_000_000),
    })
    chmodSync(folder.at('a b'), 0o4751)
    utimesSync(folder.at('a-b'), 1e9, 1e9)
    symlinkSync('/etc/hostname', folder.at('link'))
    mkdirSync(folder.at('void'))
    const { sh } = await folder.build()
    expect(sh('busybox find . -type f').split('\n').toSorted()).toEqual(
      [...names, 'large'].map((name) => `./${name}`).toSorted(),
    )
    expect(
      sh(
        'busybox stat -c %a "a b"; busybox stat -c %Y a-b; busybox readlink link; ls -d void; busybox wc -c <large; cat 😀',
      ),
    ).toBe('4751\n1000000000\n/etc/hostname\nvoid\n5000000\n😀')
    expect((await folder.build()).sent).toBe('Sent 0 files')
  })

  it('sends only changed files, also if their size and time are the same', async () => {
    const folder = createFolder({ same: '1', version: '1.0.1', gone: '1' })
    const setTime = () => utimesSync(folder.at('version'), 499_162_500, 499_162_500)
    setTime()
    expect((await folder.build()).sent).toBe('Sent 4 files')
    folder.write({ version: '1.0.2' })
    setTime()
    rmSync(folder.at('gone'))
    const { sent, sh } = await folder.build()
    expect([sent, sh('cat version; echo; ls')]).toEqual(['Sent 1 file', '1.0.2\nDockerfile\nsame\nversion'])
  })

  it.each([
    ['COPY src/a/ *.json /app/', 'Sent 2 files', 'main\npackage.json'],
    ['COPY current/ /app/', 'Sent 6 files', 'main'],
    ['COPY ü /app/', 'Sent 6 files', 'ü'],
  ])('sends what %s needs', async (copy, expected, listed) => {
    const files = { 'src/a/main': '1', 'src/b/main': '1', 'package.json': '1', 'node_modules/a': '1', ü: '1' }
    const folder = createFolder(files, copy)
    symlinkSync('src/a', folder.at('current'))
    const { sent, sh } = await folder.build()
    expect([sent, sh('busybox find . -type f | busybox sort | busybox cut -c3-')]).toEqual([expected, listed])
  })

  it('names the folder that makes an upload large, but only if it is sent', async () => {
    const folder = createFolder({ 'web/node_modules/a/big': 'x'.repeat(60 * 1024 ** 2) })
    const hint =
      'web/node_modules adds 60 MiB to the upload. If the image does not need it, add it to .dockerignore.'
    expect((await folder.build()).log).toContain(hint)
    expect((await folder.build()).log).not.toContain(hint)
  })

  it('fails instead of following a link that has replaced a file', async () => {
    const folder = createFolder({ page: 'public', '../outside': 'secret' })
    const context = await folder.read()
    rmSync(folder.at('page'))
    symlinkSync('../outside', folder.at('page'))
    await expect(build(context, folder.at(''))).rejects.toThrow('Its files changed')
  })

  // Before 0.12, BuildKit requests this file separately. The part `engines` has such a builder.
  it('builds once from Git with a .dockerignore', { tags: 'core', timeout: 60_000 }, async () => {
    const files = { Dockerfile: dockerfile('COPY . /app'), '.dockerignore': 'Dockerfile\n', page: 'one' }
    const context = contextFromFiles(
      Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
    )
    const { sh, log } = await build(context, `ignored-${Date.now()}`)
    expect(sh('ls -A')).toBe('.dockerignore\npage')
    expect(log.filter((line) => line.startsWith('Sent '))).toHaveLength(1)
  })

  it('follows a Dockerfile that is a link to an ignored file', async () => {
    const folder = createFolder({ 'Dockerfile.prod': dockerfile('COPY . /app'), '.dockerignore': 'Dock*\n' })
    rmSync(folder.at('Dockerfile'))
    symlinkSync('Dockerfile.prod', folder.at('Dockerfile'))
    expect((await folder.build()).sh('ls -A')).toBe('.dockerignore')
  })

  it('gives a changed file from Git a newer timestamp, also after another client’s build', async () => {
    const key = `uploaded-${Date.now()}`
    const toContext = (page: string) =>
      contextFromFiles(
        Object.entries({
          page,
          same: '1',
          Dockerfile: dockerfile(`COPY . /app\nRUN echo ${Date.now()} >/app/built`),
        }).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
      )
    await build(toContext('one'), key)
    expect((await build(toContext('two'), key)).sent).toBe('Sent 2 files')
    // Under another name for the node, this process does not remember the build.
    await build(await createFolder({ page: 'other' }).read(), key, 'another client')
    await new Promise((resolve) => setTimeout(resolve, 1000))
    const startedAt = Math.floor(Date.now() / 1000)
    const { sh, log } = await build(toContext('two'), key)
    expect(Number(sh('busybox stat -c %Y page'))).toBeGreaterThanOrEqual(startedAt)
    expect([sh('cat page'), log.filter((line) => line.includes('ERROR'))]).toEqual(['two', []])
  })
})
