// Runs the scripts with real shells in a temporary folder.
// @module-tag linux
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { MAX_TEXT_BYTES } from '#shared/model/containers/containerFile.ts'
import { needs } from '#testing/platform/needs.ts'
import { stub } from '#testing/stub.ts'
import * as pathStats from '#core/containers/statPath.ts'
import * as containerExec from '#core/docker/containerExec.ts'
import { download } from './download.ts'
import type { ScriptName } from './fileScripts.ts'
import { listFolder } from './listFolder.ts'
import { createFolder } from './newOwner.ts'
import { runFileScript, type FileContainer } from './runFileScript.ts'
import { readText, saveText } from './textFile.ts'
import { Uploads } from './uploads.ts'

const signal = new AbortController().signal
const canMount = needs('a mount namespace', spawnSync('unshare', ['-m', 'true']).status === 0)

interface Conditions {
  /** Shell commands that run before each script. */
  readonly before?: string
  readonly mounted?: string
  readonly squashesRoot?: boolean
  readonly inputLimit?: number
}

function createVolume(
  shell: string,
  setup: string,
  { before = ':', mounted, squashesRoot, inputLimit }: Conditions = {},
) {
  const base = realpathSync(mkdtempSync(`${tmpdir()}/files-`))
  const root = `${base}/data`
  const sh = (script: string, cwd = root) =>
    execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8' }).trim()
  sh(`umask 022; chmod 755 .; mkdir data data2; echo private >data2/file; cd data; ${setup}`, base)
  const exec = vi.spyOn(containerExec, 'execStream').mockImplementation(async function* (
    _,
    __,
    command,
    { input, user = '', env = [] },
  ) {
    const [uid, gid] = user.split(':').map((id) => Number(id) || 65_534)
    const mount = mounted ? `unshare -m sh -c 'mount --bind "$0" "$0" && exec "$@"' '${root}/${mounted}'` : ''
    const data = input ? await buffer(input) : Buffer.alloc(0)
    const args = ['-c', `${before}; exec env ${env.join(' ')} ${mount} ${shell} "$@"`, ...command]
    const child = spawn('sh', args, { cwd: base, ...(squashesRoot && { uid, gid }) })
    child.stdin.on('error', () => {}).end(data.subarray(0, inputLimit))
    const [stdout, stderr] = await Promise.all([
      buffer(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ])
    if (stdout.length > 0) yield stdout
    return { code: child.exitCode, stderr }
  })
  onTestFinished(() => {
    exec.mockRestore()
    rmSync(base, { recursive: true })
  })
  const container = stub<FileContainer>({
    id: 'helper',
    name: 'data',
    node: 'node1',
    isRunning: true,
    root,
    engine: {},
  })
  const read = (path: string) => readText(container, path, signal)
  return {
    root,
    sh,
    read,
    list: async (path: string) => (await listFolder(container, path, signal)).files,
    run: (script: ScriptName, path: string, ...args: string[]) =>
      runFileScript(container, { script, path, args }, signal),
    createFolder: (path: string) => createFolder(container, path, signal),
    download: (path: string) => Readable.from(download(container, path, signal)).toArray(),
    edit: async (path: string, newText: string, meanwhile = ':') => {
      const content = await read(path)
      sh(meanwhile)
      await saveText(container, path, { version: '', ...content, text: newText }, signal)
    },
    upload: async (folder: string, ...names: string[]) => {
      const uploads = new Uploads()
      const files = names.map((name) => ({ name, bytes: 3 }))
      const { id } = await uploads.start(container, { folder, files, replace: true }, async () => {}, signal)
      await uploads.take(id ?? '', Buffer.from('new'.repeat(names.length)))
      await uploads.end(id ?? '')
    },
  }
}

for (const shell of ['dash', 'busybox sh'])
  describe(`with ${shell}`, needs(shell, spawnSync(`${shell} -c :`, { shell: true }).status === 0), () => {
    test('lists unusual names and link targets', async () => {
      const { root, list } = createVolume(
        shell,
        'mkdir -m 750 sub; ln -s sub "to folder"; ln -s gone//away broken',
      )
      const names = ['-rf', 'a b', "it's", 'two\nlines', 'ü$(id)', '.hidden', '..twice', 'x|y']
      for (const name of names) writeFileSync(`${root}/${name}`, name)
      const files = Object.fromEntries((await list('/')).map((each) => [each.name, each]))
      expect(Object.keys(files).sort()).toEqual(['sub', 'to folder', 'broken', ...names].sort())
      expect(files).toMatchObject({
        'two\nlines': { kind: 'file', bytes: 9, opens: false },
        sub: { kind: 'folder', mode: 0o750, opens: true },
        'to folder': { kind: 'link', target: 'sub', opens: true },
        broken: { kind: 'link', target: 'gone//away', opens: false },
      })
      await expect(list('/gone')).rejects.toMatchObject({ code: 'engine.notFound' })
    })

    test('treats names as text', async () => {
      const { root, run, createFolder, edit, sh } = createVolume(shell, 'echo old >a')
      const name = `-f * $(id) '"\\ü\n`
      await run('rename', '/a', name)
      await edit(`/${name}`, 'new')
      await createFolder('/*')
      await run('remove', '/*')
      expect(readFileSync(`${root}/${name}`, 'utf8')).toBe('new')
      await run('remove', `/${name}`)
      expect(sh('ls -A')).toBe('')
    })

    test('explains a folder link that works only in the service’s container', async () => {
      const { list, read } = createVolume(
        shell,
        'mkdir -p releases/1; ln -s /mount-target/releases/1 current',
      )
      for (const call of [() => list('/current'), () => list('/current/a'), () => read('/current/a/b')])
        await expect(call()).rejects.toThrow('uses a link')
      await expect(list('/releases/2/a')).rejects.toThrow('does not exist')
    })

    test('does not follow links out of the root', async () => {
      const volume = createVolume(
        shell,
        'mkdir sub; ln -s ../data2 out; ln -s ../out sub/out; ln -s ../out/file sub/file',
      )
      for (const call of [
        () => volume.list('/out'),
        () => volume.read('/sub/file'),
        () => volume.download('/out'),
        () => volume.run('save', '/sub/file'),
        () => volume.createFolder('/out/new'),
        () => volume.run('rename', '/out/file', 'new'),
        () => volume.run('remove', '/out/file'),
        () => volume.upload('/', 'sub/out/file'),
        () => volume.upload('/', 'sub/file'),
      ])
        await expect(call()).rejects.toThrow('leads out of data')
      await volume.run('remove', '/sub')
      await volume.run('remove', '/out')
      expect(volume.sh('ls -A; cat ../data2/*')).toBe('private')
    })

    test('saves the target of a link, and keeps its mode', async () => {
      const { edit, sh } = createVolume(shell, 'echo old >a; chmod 2751 a; ln -s a link')
      await edit('/link', 'new\n')
      expect(sh('cat a; stat -c %a a; readlink link; ls -A')).toBe('new\n2751\na\na\nlink')
    })

    test('uploads through symbolic and hard links', async () => {
      const setup =
        'mkdir sub; echo older | tee real hard; chmod 640 real; ln -s real alias; ln hard sub/other'
      const { upload, sh } = createVolume(shell, setup)
      await upload('/', 'alias', 'sub/other')
      expect(sh('cat real hard; echo; readlink alias; stat -c %a real; stat -c %h hard')).toBe(
        'newnew\nreal\n640\n2',
      )
      expect(sh('find . -name ".swarmdeck*"; ls -A sub')).toBe('other')
    })

    test.for([
      ['a squashed share', true, 'chown 65534:65534 .; chmod 777 .', '12:34'],
      ['a folder that root opened to all', false, 'chmod 777 .', '12:34'],
      ['a folder that only its owner can write to', false, 'chown 56:56 .', '56:56'],
      ['a folder like /tmp', false, 'chmod 1777 .', '0:0'],
    ] as const)(
      'chooses the owner of new entries in %s',
      { tags: 'root' },
      async ([, squashesRoot, setup, owner]) => {
        const others = 'touch a b c d; chown 12:34 b c; chown 78 a'
        const { upload, createFolder, sh } = createVolume(shell, `${others}; ${setup}`, { squashesRoot })
        await upload('/', 'new', 'folder/new')
        await createFolder('/img')
        expect(sh('stat -c %u:%g new folder folder/new img | uniq')).toBe(owner)
      },
    )

    test('keeps a hard link', async () => {
      const { edit, sh } = createVolume(shell, 'echo older >a; ln a b')
      await edit('/a', 'new\n')
      expect(sh('cat b; stat -c %h a; ls -A')).toBe('new\n2\na\nb')
    })

    test('notices a change that keeps the size and time', async () => {
      const { edit, sh } = createVolume(shell, 'echo old >a; touch -d @1 a')
      await expect(edit('/a', 'new', 'echo odd >a; touch -d @1 a')).rejects.toMatchObject({
        code: 'file.changed',
      })
      expect(sh('cat a; ls -A')).toBe('odd\na')
    })

    test.each([
      ['interrupted', { inputLimit: 5 }],
      ['too large', { before: 'trap "" XFSZ; ulimit -f 1' }],
    ])('keeps the old file if a save is %s', async (reason, conditions) => {
      const { edit, sh } = createVolume(shell, 'echo old >a', conditions)
      await expect(edit('/a', 'x'.repeat(5000))).rejects.toThrow(reason)
      expect(sh('cat a; ls -A')).toBe('old\na')
    })

    test('does not show pipes, binary files or huge files', async () => {
      const volume = createVolume(
        shell,
        `mkfifo pipe; truncate -s 9 binary; truncate -s ${MAX_TEXT_BYTES + 1} large`,
      )
      await expect(volume.upload('/', 'pipe')).rejects.toThrow('or pipe')
      await expect(volume.download('/pipe')).rejects.toThrow('or pipe')
      for (const kind of ['binary', 'large']) expect(await volume.read(`/${kind}`)).toEqual({ kind })
    })

    test('refuses a name that is taken', async () => {
      const { run, createFolder } = createVolume(shell, 'touch a file; mkdir folder; ln -s gone link')
      for (const name of ['file', 'folder', 'link'])
        await expect(run('rename', '/a', name)).rejects.toMatchObject({ code: 'object.name' })
      await expect(createFolder('/link')).rejects.toMatchObject({ code: 'object.name' })
    })

    test('merges an upload into a folder, and keeps the mode of replaced files', async () => {
      const { upload, sh } = createVolume(shell, 'mkdir ./-s; cd ./-s; echo kept >a; touch .b; chmod 600 .b')
      await upload('/', '-s/.b', '-s/c/ü d')
      expect(sh('ls -A; cd ./-s; stat -c %a .b; cat a .b "c/ü d"')).toBe('-s\n600\nkept\nnewnew')
    })

    test('saves a mounted file, and does not delete across a mount', canMount, async () => {
      const setup = 'mkdir "a 1"; echo longer | tee "a 1/b" "a 1/c"'
      const { edit, run, sh } = createVolume(shell, setup, { mounted: 'a 1/b' })
      await edit('/a 1/b', 'new\n')
      await expect(run('remove', '/a 1')).rejects.toThrow('mount point')
      await expect(run('rename', '/a 1', 'b')).rejects.toThrow('mount point')
      expect(sh('cat */*')).toBe('new\nlonger')
    })

    test.for([false, true])('keeps owners (root_squash: %s)', { tags: 'root' }, async (squashesRoot) => {
      const setup = 'mkdir -m 700 own; mkdir -m 777 all; touch own/a all/a; chown -R 12:34 own all'
      const { edit, createFolder, upload, sh } = createVolume(shell, setup, { squashesRoot })
      await edit('/own/a', 'new')
      await edit('/all/a', 'new')
      await createFolder('/all/b')
      await upload('/own', 'c')
      expect(sh('stat -c %u:%g */* | uniq -c; cat own/*')).toBe('4 12:34\nnewnew')
    })

    test.for(['chmod 777 .', 'chown 33 .; chmod 700 .'])(
      'works on private files with root_squash after %s',
      { tags: 'root' },
      async (root) => {
        const setup = `umask 077; mkdir own; echo secret >own/a; touch b; chown -R 33:33 *; ${root}`
        const volume = createVolume(shell, setup, { squashesRoot: true })
        await volume.upload('/', 'b')
        await volume.upload('/', 'own/c')
        expect(volume.sh('stat -c %u:%g:%a b own/c')).toBe('33:33:600\n33:33:644')
        await volume.download('/')
        volume.sh('mkdir -m 700 own/other; chown 34 own/other')
        await expect(volume.download('/')).rejects.toMatchObject({
          hint: expect.stringContaining('no_root_squash'),
        })
      },
    )
  })

test('downloads a task’s folder as the owner if it has private files on NFS', { tags: 'root' }, async () => {
  const { root } = createVolume('sh', 'mkdir -m 700 own; touch own/a; chown -R 33:33 own', {
    squashesRoot: true,
  })
  vi.spyOn(pathStats, 'statPath').mockResolvedValue({ path: root, kind: 'folder', bytes: 0 })
  const exec = vi.mocked(containerExec.execStream).mockImplementationOnce(async function* () {
    yield Buffer.from(`/other\n${root}/own\n`)
    return { code: 0, stderr: '' }
  })
  const task = {
    id: 'task',
    name: 'web.1',
    node: 'node1',
    isRunning: true,
    engine: stub<FileContainer['engine']>({}),
  }
  await Readable.from(download(task, root, signal)).toArray()
  expect(exec.mock.lastCall?.slice(2)).toMatchObject([
    expect.arrayContaining(['swarmdeck-files-archive']),
    { user: '33:33' },
  ])
})

test('reports storage that does not respond', async () => {
  const { list } = createVolume('sh', ':')
  vi.mocked(containerExec.execStream).mockImplementation(async function* (_, __, ___, options) {
    yield Buffer.from('4')
    await once(options.signal, 'abort')
    throw options.signal.reason
  })
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  await Promise.all([
    expect(list('/')).rejects.toThrow('is not responding'),
    vi.advanceTimersByTimeAsync(60_000),
  ])
})
