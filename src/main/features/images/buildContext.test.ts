import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { extract } from 'tar-stream'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { applyIgnoreFile, contextFromFiles, contextFromFolder, withFile } from './buildContext.ts'
import { ExpiringStore } from './expiringStore.ts'
import { readDockerignore } from '#core/compose/dockerignore.ts'
import { createFileEntry, createTarStream, type TarEntry } from '#core/docker/tar.ts'

const folders: string[] = []
const folder = (): string => {
  const created = mkdtempSync(join(tmpdir(), 'context-'))
  folders.push(created)
  return created
}
afterEach(() => folders.splice(0).forEach((each) => rmSync(each, { recursive: true, force: true })))
const { signal } = new AbortController()

async function bytesOf(entries: readonly TarEntry[]): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  for await (const chunk of createTarStream(entries)) chunks.push(chunk)
  return Buffer.concat(chunks)
}

describe('the archive', () => {
  const long = `${'deep/'.repeat(30)}a file with a name that is longer than any field of the old header.txt`
  const entries: TarEntry[] = [
    createFileEntry('plain.txt', Buffer.from('plain'), 0o640),
    createFileEntry(long, Buffer.from('long')),
    createFileEntry('grüße/日本.txt', Buffer.from('umlaut')),
    createFileEntry('empty', Buffer.alloc(0)),
    createFileEntry('block', Buffer.alloc(512, 'x')),
    { path: 'folder', mode: 0o755, content: { kind: 'folder' } },
    { path: 'link', mode: 0o777, content: { kind: 'link', target: `${'x'.repeat(120)}/ö` } },
  ]

  it('can be extracted by tar', { tags: 'linux' }, async () => {
    const into = folder()
    execFileSync('tar', ['-xf', '-', '-C', into], { input: await bytesOf(entries) })
    const read = (command: string): string =>
      execFileSync('sh', ['-c', command], { cwd: into, encoding: 'utf8' })
    expect(read(`cat plain.txt; cat '${long}'; cat grüße/*; wc -c < block; wc -c < empty`)).toBe(
      'plainlongumlaut512\n0\n',
    )
    expect(read('stat -c %a plain.txt; readlink link')).toBe(`640\n${'x'.repeat(120)}/ö\n`)
  })

  it('is padded to a whole block, so that a tar reader does not wait for more data', async () => {
    expect((await bytesOf(entries)).length % 512).toBe(0)
  })

  it('fails if a file changes while it is read', async () => {
    const shrunk: TarEntry = {
      ...createFileEntry('a', Buffer.from('abc')),
      content: {
        kind: 'file',
        size: 9,
        read: async function* () {
          yield Buffer.from('abc')
        },
      },
    }
    await expect(bytesOf([shrunk])).rejects.toThrow('a changed while it was being read: 3 of 9 bytes')
  })
})

describe('.dockerignore', () => {
  it.each([
    ['node_modules', ['node_modules', 'node_modules/a/b'], ['src/node_modules', 'node_modules2']],
    ['**/node_modules', ['node_modules', 'a/b/node_modules/c'], ['a/node_modules2']],
    ['*.md\n!README.md', ['a.md'], ['README.md', 'docs/a.md']],
    ['/dist/', ['dist', 'dist/x'], ['src/dist']],
    ['# a comment\n\n  temp?  ', ['temp1'], ['temp', 'temp12', '# a comment']],
    ['docs/**/*.png', ['docs/a.png', 'docs/x/y/a.png'], ['a.png']],
    ['[a-c].txt', ['b.txt'], ['d.txt']],
    ['*\n!src', ['a', 'b/c'], ['src', 'src/x']],
    ['src\n!src/keep\nsrc/keep/not', ['src/a', 'src/keep/not'], ['src/keep', 'src/keep/b']],
    ['.git\r\n*.log\r\n', ['.git/config', 'a.log'], ['x/a.log']],
    ['c++\napp/(admin)\n[+]a\n[[]id]', ['c++', 'app/(admin)/x', '+a', '[id]'], ['c', 'app/admin']],
  ])('%j excludes %j and keeps %j', (text, excluded, kept) => {
    const isIgnored = readDockerignore(text)
    expect(excluded.filter((path) => !isIgnored(path))).toEqual([])
    expect(kept.filter((path) => isIgnored(path))).toEqual([])
  })

  it('reads a leading ** before plain text as “ends with”', () => {
    const paths = ['.env', 'prod.env', 'a/prod.env', 'a/my-sample.env', 'a/env', 'a.log', 'a/.log']
    expect(paths.filter(readDockerignore('**.env\n!**sample.env\n**.lo?'))).toEqual([
      '.env',
      'prod.env',
      'a/prod.env',
      'a/.log',
    ])
  })

  it('names the line of an invalid pattern, without quoting it', () => {
    expect(() => readDockerignore('# [\n\nprivate[')).toThrow(
      /^Line 3 of the \.dockerignore file is not a valid pattern\.$/,
    )
  })
})

describe('the filtered context', () => {
  const context = contextFromFiles(
    Object.entries({
      '.dockerignore': '*.key\ndocker\n',
      'Dockerfile.dockerignore': '*\n!src\nsrc/**/*.key\n!src/public.key\n',
      'docker/web.dockerignore': 'src',
      Dockerfile: 'FROM a',
      'Dockerfile.dev': 'FROM a',
      'docker/web': 'FROM a',
      'private.key': 'k',
      'src/deep/private.key': 'k',
      'src/public.key': 'p',
      'src/main.js': 'm',
    }).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
  )
  const all = context.entries.map(({ path }) => path)
  it.each([
    ['Dockerfile', ['Dockerfile', 'src/public.key', 'src/main.js']],
    ['./Dockerfile.dev', all.filter((path) => path !== 'private.key' && !path.startsWith('docker/'))],
    ['docker/web', all.filter((path) => !path.startsWith('src/'))],
  ])('for %s uses its own ignore file, or else .dockerignore', async (dockerfile, sent) => {
    const { entries } = await applyIgnoreFile(context, dockerfile)
    expect(entries.map(({ path }) => path)).toEqual(sent)
  })
})

describe('scanning a local folder', () => {
  it('skips ignored files and preserves symbolic links', { tags: 'posix' }, async () => {
    const at = folder()
    mkdirSync(join(at, 'node_modules/a'), { recursive: true })
    mkdirSync(join(at, 'src'))
    writeFileSync(join(at, 'node_modules/a/index.js'), 'x')
    writeFileSync(join(at, 'src/main.js'), 'main')
    writeFileSync(join(at, 'Dockerfile'), 'FROM scratch')
    writeFileSync(join(at, 'Dockerfile.dev'), 'FROM scratch')
    writeFileSync(join(at, '.dockerignore'), 'node_modules\nDockerfile*\n')
    symlinkSync('/etc/passwd', join(at, 'link'))
    const context = await contextFromFolder(at, signal)
    expect(context.entries.map(({ path, content }) => `${content.kind} ${path}`)).toEqual([
      'file .dockerignore',
      'file Dockerfile',
      'file Dockerfile.dev',
      'link link',
      'folder src',
      'file src/main.js',
    ])
    expect(context).toMatchObject({ files: 4, ignored: 1, dockerfiles: ['Dockerfile', 'Dockerfile.dev'] })
  })

  it('includes the alwaysInclude paths despite .dockerignore, but no other ignored paths', async () => {
    const at = folder()
    for (const each of ['data/db', 'data/other', 'data2/x', 'html/a/b', 'node_modules/a']) {
      mkdirSync(join(at, each, '..'), { recursive: true })
      writeFileSync(join(at, each), 'x')
    }
    writeFileSync(join(at, '.dockerignore'), '*')
    const context = await contextFromFolder(at, signal, { alwaysInclude: ['data/db', 'html'] })
    expect(context.entries.map(({ path }) => path)).toEqual([
      '.dockerignore',
      'data',
      'data/db',
      'html',
      'html/a',
      'html/a/b',
    ])
    expect(context.ignored).toBe(3)
  })

  it('uses the Dockerfile’s ignore file, even if it is in an ignored folder', async () => {
    const at = folder()
    mkdirSync(join(at, 'docker'))
    for (const each of ['docker/web', 'docker/key', 'main.js', 'private.key'])
      writeFileSync(join(at, each), 'x')
    writeFileSync(join(at, '.dockerignore'), '*')
    writeFileSync(join(at, 'docker/web.dockerignore'), 'docker\n*.key')
    const scanned = await contextFromFolder(at, signal, { dockerfile: 'docker/web' })
    const { entries } = await applyIgnoreFile(scanned, 'docker/web')
    expect(entries.map(({ path }) => path)).toEqual(['.dockerignore', 'docker/web', 'main.js'])
  })

  it('sends files with their times, and generated files with the current time', async () => {
    const at = folder()
    mkdirSync(join(at, 'site'))
    writeFileSync(join(at, 'site/a.js'), 'x')
    const modified = new Date('2024-05-06T07:08:09Z')
    for (const path of ['site/a.js', 'site']) utimesSync(join(at, path), modified, modified)
    const generated = { path: 'Dockerfile', text: 'FROM x', encoding: 'utf8' } as const
    const { entries } = withFile(await contextFromFolder(at, signal), generated)
    const archive = extract()
    archive.end(await bytesOf(entries))
    const times: number[] = []
    for await (const entry of archive) {
      times.push(Number(entry.header.mtime))
      entry.resume()
    }
    expect(times).toEqual([Number(modified), Number(modified), expect.closeTo(Date.now(), -5)])
  })

  it('names a file whose name is not UTF-8, unless it is ignored', { tags: 'linux' }, async () => {
    const at = folder()
    writeFileSync(Buffer.from(join(at, 'café.txt'), 'latin1'), '')
    writeFileSync(join(at, 'valid\uFFFD'), '')
    await expect(contextFromFolder(at, signal)).rejects.toThrow('caf\uFFFD.txt is not valid UTF-8')
    expect((await contextFromFolder(at, signal, { ignoreText: 'caf?.txt' })).files).toBe(1)
  })

  it('rejects a missing or empty folder', async () => {
    await expect(contextFromFolder('/nowhere/at/all', signal)).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'origin.path',
    })
    await expect(contextFromFolder(folder(), signal)).rejects.toMatchObject({
      message: 'There is nothing to build: the folder contains no files.',
    })
  })
})

it('rejects uploaded paths outside the context', () => {
  const file = (path: string) => ({ path, text: 'x', encoding: 'utf8' as const })
  expect(() => contextFromFiles([file('a/../../b')])).toThrow('outside')
  expect(contextFromFiles([file('./a//b')]).entries[0]?.path).toBe('a/b')
})

it('a supplied Dockerfile replaces the file at its path', () => {
  const file = (path: string, text: string) => ({ path, text, encoding: 'utf8' as const })
  const context = withFile(contextFromFiles([file('app.js', 'x'), file('Dockerfile', 'old')]), {
    ...file('./Dockerfile', 'FROM x'),
  })
  expect(context).toMatchObject({ files: 2, bytes: 7, dockerfiles: ['Dockerfile'] })
})

describe('ExpiringStore', () => {
  it('releases an expired entry without waiting for the next call', () => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    // With this clock, `get` itself never finds an entry expired.
    const store = new ExpiringStore<number>({ label: 'thing', now: () => 0 })
    const id = store.add(1)
    vi.advanceTimersByTime(60 * 60_000)
    expect(() => store.get(id)).toThrow('The thing has expired.')
  })

  it('expires entries after an hour, and evicts the oldest when full', () => {
    let now = 0
    const store = new ExpiringStore<number>({ label: 'thing', now: () => now })
    const first = store.add(1)
    now = 59 * 60_000
    expect(store.get(first)).toBe(1)
    now = 60 * 60_000
    expect(() => store.get(first)).toThrow('The thing has expired.')
    const ids = Array.from({ length: 21 }, (_, index) => store.add(index))
    expect(() => store.get(ids[0] ?? '')).toThrow()
    expect(store.get(ids[20] ?? '')).toBe(20)
  })
})
