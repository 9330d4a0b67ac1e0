// Runs the real unpack and Compose scripts in a temporary folder.
// @module-tag linux
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createFileEntry, createTarStream, type TarEntry } from '#core/docker/tar.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import {
  describeFileChanges,
  downScript,
  parseRemovedPaths,
  parseKeptPaths,
  unpackScript,
  upScript,
} from './composeScript.ts'
import type { ComposeCli } from './findCompose.ts'
import { mountsFile, createProjectBundle, keepListFile } from './projectBundle.ts'
import { needs } from '#testing/platform/needs.ts'

const { signal } = new AbortController()
const busybox = '/bin/busybox'
const link = (path: string, target: string): TarEntry => ({
  path,
  mode: 0o777,
  content: { kind: 'link', target },
})
const folder = (path: string): TarEntry => ({ path, mode: 0o755, content: { kind: 'folder' } })

describe('uploading a project', () => {
  let shell: readonly string[] = []
  let home = ''
  let removed: string[] = []
  let projectDir = ''
  beforeEach(() => {
    shell = ['sh']
    home = mkdtempSync(join(tmpdir(), 'unpack-'))
    projectDir = join(home, 'swarmdeck/projects/shop')
  })
  afterEach(() => rmSync(home, { recursive: true, force: true }))

  /** Uploads the files. Returns the paths that were left untouched on the host. */
  const send = async (
    files: Readonly<Record<string, string>>,
    extraEntries: readonly TarEntry[] = [],
    change = (script: string) => script,
  ): Promise<string[]> => {
    const given = Object.entries({ 'compose.yaml': 'services: {}', ...files })
    const entries = [
      ...extraEntries,
      ...given.map(([path, text]) => createFileEntry(path, Buffer.from(text))),
    ]
    const chunks: Uint8Array[] = []
    for await (const chunk of createTarStream(entries)) chunks.push(chunk)
    const input = Buffer.concat(chunks)
    const script = change(unpackScript('shop', input.length, ['compose.yaml']))
    const [program = 'sh', ...args] = shell
    const stdout = execFileSync(program, [...args, '-c', script], {
      input,
      encoding: 'utf8',
      stdio: 'pipe',
      env: { PATH: process.env['PATH'], HOME: home, XDG_DATA_HOME: home, LC_ALL: 'C' },
    })
    expect(stdout.trim().split('\n').at(-1)).toBe(projectDir)
    expect(onHost('ls -d .swarmdeck.*')).toBe('.swarmdeck.files')
    removed = parseRemovedPaths(stdout)
    return parseKeptPaths(stdout)
  }
  const onHost = (script: string): string =>
    execFileSync('sh', ['-c', script], { cwd: projectDir, encoding: 'utf8' }).trim()

  it('unpacks all files with readable modes into a private folder', async () => {
    const odd = { 'a name  with spaces ': '1', '-rf': '2', 'conf/back\\new': '3', 'grüße/ö': '4' }
    expect(await send(odd)).toEqual([])
    expect(onHost('stat -c %a . conf conf/*; cat ./a* ./-rf conf/* gr*/*')).toBe('700\n755\n644\n1234')
    expect(await send({ 'a name  with spaces ': '5' })).toEqual([])
    expect(onHost('cat ./a*; find . -type f | sort')).toBe(
      '5./.swarmdeck.files\n./a name  with spaces \n./compose.yaml',
    )
  })

  it('updates files but keeps those changed on the host, even if they are sent again', async () => {
    await send({ 'conf/a': '1', 'data/app.sqlite': 'empty', 'data/seed': 'x', 'old/a': 'x', '.env': 'A=1' })
    onHost(
      'echo rows > data/app.sqlite; echo mine > data/seed; echo B=2 | tee .env > compose.yaml; echo w > written',
    )
    const kept = await send({ 'conf/a': '2', 'data/app.sqlite': 'empty', '.env': 'A=1' })
    expect(kept).toEqual(['data/app.sqlite', 'data/seed'])
    expect(onHost('cat conf/a data/app.sqlite data/seed .env compose.yaml written; ls old')).toBe(
      '2rows\nmine\nA=1services: {}w',
    )
    expect(await send({ 'data/app.sqlite': 'newer' })).toEqual(['data/app.sqlite'])
    expect(onHost('cat data/*; ls conf')).toBe('rows\nmine')
  })

  it('keeps needed files that were not sent again, and lists removed files', async () => {
    const stays = (...paths: string[]): TarEntry =>
      createFileEntry(keepListFile, Buffer.from(paths.join('\n') + '\n'))
    await send({ '.env': 'PASSWORD=x', 'redis.conf': '1', 'conf/a': '1', confidential: '1', 'old/b': '1' })
    expect(await send({}, [stays('./.env', './redis.conf', './conf')])).toEqual([])
    expect(removed).toEqual(['confidential', 'old/b'])
    expect(onHost('cat .env redis.conf conf/a')).toBe('PASSWORD=x11')
    // Send only the Compose file.
    await send({}, [stays('.')])
    expect([removed, onHost('find . -type f | wc -l')]).toEqual([[], '5'])
    // Kept files are still tracked, so they can later be removed or replaced.
    await send({ 'redis.conf': '2' }, [stays('./.env')])
    expect([removed, onHost('cat .env redis.conf')]).toEqual([['conf/a'], 'PASSWORD=x2'])
  })

  it('keeps a database together with its journal', async () => {
    await send({ a: '1', 'a-wal': 'w1', b: '1', c: '1', d: '1', 'd-wal': 'w1' })
    onHost('echo rows > a; rm a-wal; echo rows > b-wal; echo rows > c-journal')
    expect(await send({ a: '1', 'a-wal': 'w1', b: '2', d: '2', 'd-wal': 'w2' })).toEqual(['a', 'b', 'c'])
    expect(onHost('cat a b b-wal c d d-wal; ls')).toBe(
      'rows\n1rows\n12w2a\nb\nb-wal\nc\nc-journal\ncompose.yaml\nd\nd-wal',
    )
  })

  describe('to a folder that services write to', () => {
    const mounts = (...paths: string[]): TarEntry =>
      createFileEntry(mountsFile, Buffer.from(paths.map((path) => `./${path}\n`).join('')))

    it('keeps a changed database folder intact and reports it once', async () => {
      const db = [mounts('my data', 'my data/sub')]
      await send({ 'my data/CURRENT': '1', 'my data/3.log': 'a', 'my data/sub/x': '1', conf: '1' }, db)
      onHost('cd my*; echo 2 > CURRENT; echo b > 5.log')
      const next = { 'my data/CURRENT': '1', 'my data/7.log': 'c', 'my data/sub/x': '2', conf: '2' }
      expect(await send(next, db)).toEqual(['my data'])
      const all = 'cat conf my*/CURRENT my*/sub/x; ls my*'
      expect(onHost(all)).toBe('22\n13.log\n5.log\nCURRENT\nsub')
      // The folder is also kept if the upload has none of its files, or if no service mounts it anymore.
      expect(await send({ conf: '2' }, db)).toEqual([])
      expect(await send({ conf: '2' })).toEqual([])
      expect(await send({ conf: '2' })).toEqual([])
      expect(onHost(all)).toBe('22\n13.log\n5.log\nCURRENT\nsub')
    })

    it('keeps a folder that existed before the first upload or has become a symlink', async () => {
      mkdirSync(projectDir, { recursive: true })
      onHost('mkdir db; echo 1 > db/CURRENT; echo b > db/3.log')
      const sent = { 'db/CURRENT': '1\n', 'db/7.log': 'c', 'far/a': '1', 'far/b': '1' }
      expect(await send(sent, [mounts('db', 'far')])).toEqual(['db'])
      onHost('mv far ../far; ln -s ../far far')
      expect(await send({ 'far/a': '2' }, [mounts('db', 'far')])).toEqual(['far'])
      expect(onHost('ls db; cat far/*')).toBe('3.log\nCURRENT\n11')
    })

    it('updates a mounted symlink', async () => {
      const files = { '1/a': '1', '2/a': '2' }
      await send(files, [mounts('now'), link('now', '1')])
      expect(await send(files, [mounts('now'), link('now', '2')])).toEqual([])
      expect(onHost('cat now/a')).toBe('2')
    })

    it('updates the folder only while it has no changes on the host', async () => {
      await send({ 'html/a': '1', 'html/b': '1', 'html/sub/c': '1' }, [mounts('html')])
      // Simulate the empty folder that Docker creates for a nested mount.
      onHost('mkdir html/cache')
      expect(await send({ 'html/a': '2', 'html/sub/c': '1' }, [mounts('html')])).toEqual([])
      expect(onHost('cat html/a; ls html')).toBe('2a\ncache\nsub')
      onHost('echo w > html/written')
      expect(await send({ 'html/a': '3' }, [mounts('html')])).toEqual(['html'])
      onHost('rm html/written')
      expect(await send({ 'html/a': '4' }, [mounts('html')])).toEqual([])
      expect(onHost('cat html/a; ls html')).toBe('4a\ncache\nsub')
      // A mounted folder must survive an upload that omits it, for example because of .dockerignore.
      expect(await send({}, [mounts('html')])).toEqual([])
      expect(onHost('cat html/a')).toBe('4')
      await send({})
      expect(onHost('find html -type f')).toBe('')
    })

    it('recovers after being killed midway', async () => {
      await send({ 'html/a': '1', 'html/b': '1', 'html/c': '1' }, [mounts('html')])
      const killed = (script: string): string =>
        script.replace(/^ *mv -f "\$new".*/m, (move) => `${move}; [ "$f" != ./html/b ] || kill -9 $$`)
      const next = { 'html/a': '2', 'html/b': '2', 'html/d': '2' }
      await expect(send(next, [mounts('html')], killed)).rejects.toThrow()
      expect(await send(next, [mounts('html')])).toEqual([])
      expect(onHost('cat html/*; ls html')).toBe('222a\nb\nd')
    })

    // Permissions do not apply to root.
    it('skips the folder if part of it is not writable', { tags: 'nonRoot' }, async () => {
      await send({ 'html/a': '1', 'html/sub/b': '1' }, [mounts('html')])
      onHost('chmod 500 html/sub')
      const kept = await send({ 'html/a': '2', 'html/sub/b': '2' }, [mounts('html')])
      onHost('chmod 700 html/sub')
      expect(kept).toEqual(['html'])
      expect(onHost('cat html/a html/sub/b')).toBe('11')
    })

    it('updates file by file if the folder contains the Compose file', async () => {
      await send({ 'src/a': '1' }, [mounts('.')])
      onHost('echo w > src/written')
      expect(await send({ 'src/a': '2' }, [mounts('.')])).toEqual([])
      expect(onHost('cat src/*')).toBe('2w')
    })
  })

  it('keeps files that containers wrote before the first upload', async () => {
    mkdirSync(projectDir, { recursive: true })
    onHost('mkdir data empty.txt; echo rows > data/db; echo x > same; echo old > compose.yaml')
    expect(await send({ 'data/db': '', 'data/new': 'n', same: 'x\n', 'empty.txt': 'e' })).toEqual(['data/db'])
    expect(onHost('cat data/* same empty.txt compose.yaml')).toBe('rows\nnx\neservices: {}')
  })

  it('updates only the permissions of identical files, because they may be open', async () => {
    const script = createFileEntry('run.sh', Buffer.from('#!/bin/sh'), 0o755)
    await send({ data: '1', 'run.sh': '#!/bin/sh', key: 'k' }, [folder('conf')])
    const before = onHost('chmod 600 key; chmod 700 conf; stat -c %i data run.sh key')
    expect(await send({ data: '1', key: 'k' }, [folder('conf'), script])).toEqual([])
    expect(onHost('stat -c %i data run.sh key')).toBe(before)
    expect(onHost('stat -c %a run.sh key conf')).toBe('755\n600\n700')
  })

  it('updates permissions with the stat of macOS', async () => {
    const bsdStat =
      '#!/bin/sh\n[ "$1" = -f ] || exit 1\nf=${2%"%Lp %N"}; shift 2; /usr/bin/stat -c "$f%a %n" "$@"'
    writeFileSync(join(home, 'stat'), bsdStat, { mode: 0o755 })
    const onMac = (script: string) => `PATH=${home}:$PATH\n${script}`
    await send({ 'run.sh': '#!/bin/sh' }, [], onMac)
    await send({}, [createFileEntry('run.sh', Buffer.from('#!/bin/sh'), 0o755)], onMac)
    expect(onHost('stat -c %a run.sh')).toBe('755')
  })

  it('never writes outside the folder through a symlink', async () => {
    const outside = join(home, 'outside')
    mkdirSync(outside)
    await send({ a: '1' }, [
      link('gone', outside),
      link('now', 'a'),
      link('changed', 'a'),
      link('turned', outside),
    ])
    onHost(`ln -sfn compose.yaml changed; ln -s ${outside} mine`)
    const kept = await send({ 'turned/x': '1', 'mine/x': '1' }, [link('now', 'b'), link('changed', 'a')])
    expect(kept).toEqual(['changed', 'mine'])
    expect(onHost('readlink now changed mine; ls; ls mine/')).toBe(
      `b\ncompose.yaml\n${outside}\nchanged\ncompose.yaml\nmine\nnow\nturned`,
    )
  })

  it('replaces a folder with a file and vice versa, unless it was changed on the host', async () => {
    await send({ 'a/x': '1', b: '1', 'c/x': '1', d: '1' })
    onHost('echo w > c/written; echo w > d')
    expect(await send({ a: '2', 'b/x': '2', c: '2', 'd/x': '2' })).toEqual(['c', 'd'])
    expect(onHost('cat a b/x c/written d; ls c')).toBe('22w\nw\nwritten')
    onHost('rm compose.yaml; mkdir compose.yaml; echo w > compose.yaml/written')
    await expect(send({})).rejects.toThrow('./compose.yaml cannot be sent')
  })

  it('produces the right files after an interrupted update', async () => {
    await send({ a: '1', b: '1', c: '1', z: '1' })
    const killed = (script: string): string =>
      script.replace(/^ *mv -f "\$new".*/m, (move) => `${move}; [ "$f" != ./b ] || kill -9 $$`)
    await expect(send({ a: '2', b: '2', c: '2', z: '2' }, [], killed)).rejects.toThrow()
    expect(onHost('cat b; ls -d .swarmdeck.in')).toBe('2.swarmdeck.in')
    onHost('echo mine > z')
    expect(await send({ a: '3', b: '3', z: '3' })).toEqual(['z'])
    expect(onHost('cat a b z; ls')).toBe('33mine\na\nb\ncompose.yaml\nz')
  })

  it('behaves the same with BusyBox', needs('BusyBox', existsSync(busybox)), async () => {
    shell = [busybox, 'sh']
    const html = createFileEntry(mountsFile, Buffer.from('./html\n'))
    const before = { 'a  b/-rf': '1', db: '1', 'html/a': '1', 'old/a': '1', key: 'k', 'run.sh': '#!/bin/sh' }
    await send(before, [html, link('now', 'db')])
    onHost('echo rows > db-wal; echo w > html/written; chmod 600 key')
    const run = createFileEntry('run.sh', Buffer.from('#!/bin/sh'), 0o755)
    const next = { 'a  b/-rf': '2', db: '2', 'html/a': '2', key: 'k' }
    expect(await send(next, [html, link('now', 'key'), run])).toEqual(['db', 'html'])
    expect(removed).toEqual(['old/a'])
    expect(onHost('cat a*/-rf db-wal html/* now; stat -c %a run.sh key')).toBe('2rows\n1w\nk755\n600')
  })

  it('changes nothing if the upload is incomplete', async () => {
    await send({ a: '1' })
    await expect(send({ a: '2' }, [], (script) => script.replace(/-eq \d+/, '-eq 1'))).rejects.toThrow(
      'incomplete',
    )
    expect(onHost('cat a; ls -A')).toBe('1.swarmdeck.files\na\ncompose.yaml')
  })
})

describe('Compose scripts', () => {
  let home = ''
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'compose-'))
    mkdirSync(join(home, 'swarmdeck/projects/shop/app'), { recursive: true })
    const fakeDocker = '#!/bin/sh\nprintf "%s\\n" "profiles $COMPOSE_PROFILES" "$*"\n'
    writeFileSync(join(home, 'docker'), fakeDocker, { mode: 0o755 })
  })
  afterEach(() => rmSync(home, { recursive: true, force: true }))
  const runScript = (script: string): string =>
    execFileSync('sh', ['-c', script], {
      encoding: 'utf8',
      env: { PATH: `${home}:${process.env['PATH']}`, HOME: home, XDG_DATA_HOME: home },
    })
  const compose = async (): Promise<ComposeCli> => {
    const shell = await fakeHost({ run: () => ({}) }).shell(signal)
    return {
      shell,
      command: 'docker compose',
      version: '2',
      asRoot: false,
      preamble: 'unset COMPOSE_PROFILES',
    }
  }
  const up = async (services: string): Promise<string> => {
    const files = [{ path: 'c.yml', text: `services: { web: ${services} }`, encoding: 'utf8' as const }]
    const source = { files, compose: ['c.yml'], env: {}, profiles: [] }
    return runScript(
      upScript(await compose(), 'shop', await createProjectBundle(source, undefined, signal), false),
    )
  }

  it('passes --build only if a build source is available', async () => {
    const plain = 'compose -p shop -f c.yml up -d --remove-orphans'
    const withBuild = 'compose -p shop -f c.yml up -d --build --remove-orphans'
    expect(await up('{ image: nginx }')).toContain(plain)
    expect(await up('{ image: "lab/app:1", build: ./app }')).toContain(plain)
    writeFileSync(join(home, 'swarmdeck/projects/shop/app/Dockerfile'), 'FROM scratch')
    expect(await up('{ image: "lab/app:1", build: ./app }')).toContain(withBuild)
    expect(await up('{ build: "https://git.lab/app.git#v2" }')).toContain(withBuild)
    expect(await up('{ build: { context: app, dockerfile_inline: FROM scratch } }')).toContain(withBuild)
  })

  it('takes down the containers of every profile', async () => {
    const found = await compose()
    const onHost = { name: 'shop', folder: '/', files: [] }
    expect(runScript(downScript(found, onHost, false))).toContain('profiles *\ncompose -p shop down')
    writeFileSync(join(home, 'swarmdeck/projects/shop/.swarmdeck.compose'), 'c.yml\n')
    expect(runScript(downScript(found, onHost, false))).toContain('profiles *\ncompose -p shop -f c.yml down')
  })
})

it('lists kept and removed files, truncating long lists', () => {
  expect(describeFileChanges([], [])).toBe('')
  expect(describeFileChanges(['data/a'], ['b', 'c'])).toBe(
    '; data/a was kept because it was changed on the host; b and c were removed from the host',
  )
  expect(describeFileChanges(['a', 'b', 'c', 'd', 'e'], [])).toBe(
    '; a, b, c and 2 more were kept because they were changed on the host',
  )
})
