import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { inspectHostPaths, parseHostPaths } from './inspectHostPaths.ts'
import { openHost } from './openHost.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'

const never = new AbortController().signal

function openLocalHost() {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'swarmdeck-paths-')))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const host = openHost(localDeps(folder))({ kind: 'local', socket: join(folder, 'no.sock') }, { hops: [] })
  return { folder, host }
}

it('reads paths through the local shell', { tags: 'linux' }, async () => {
  const { folder, host } = openLocalHost()
  const data = join(folder, `it's $(a) | "b"`)
  mkdirSync(data)
  chmodSync(data, 0o750)
  writeFileSync(join(folder, 'file'), '')
  symlinkSync(data, join(folder, 'link'))
  const paths = [data, ...['file', 'link', 'no/such', 'file/x'].map((name) => join(folder, name))]
  const found = await inspectHostPaths(host, [...paths, '/dev/null', '/proc'], never)

  const types = execFileSync('findmnt', ['-n', '-o', 'FSTYPE', '-T', folder], { encoding: 'utf8' })
  const fileSystem = types.trim().split('\n').at(-1)
  const attributes = { owner: `${process.getuid?.()}:${process.getgid?.()}`, mode: '750' }
  expect([...found.values()]).toMatchObject([
    { kind: 'folder', realPath: data, fileSystem, attributes },
    { kind: 'file', fileSystem },
    { kind: 'folder', realPath: data, attributes },
    { kind: 'missing', fileSystem },
    { kind: 'missing', fileSystem },
    { kind: 'special' },
    { kind: 'folder', fileSystem: 'proc' },
  ])
})

it('tells on request whether a folder has content', { tags: 'linux' }, async () => {
  const { folder, host } = openLocalHost()
  for (const path of ['full/.hidden', 'disk/lost+found', 'disk/@Recycle', 'empty'])
    mkdirSync(join(folder, path), { recursive: true })
  const paths = ['full', 'disk', 'empty', 'missing'].map((name) => join(folder, name))
  const found = await inspectHostPaths(host, paths, never, { withContent: true })
  expect(paths.filter((path) => found.get(path)?.hasContent)).toEqual([paths[0]])
})

it('reports an unknown file system if the node has no shell', async () => {
  const { host } = openLocalHost()
  host.shell = () => Promise.reject(new AppError('host.noShell', 'No shell.'))
  expect((await inspectHostPaths(host, ['/srv'], never)).get('/srv')).toEqual({
    kind: 'unknown',
    realPath: '/srv',
    fileSystem: null,
  })
})

it('uses the deepest and latest mount, also if the path did not respond', () => {
  const output = [
    'path 0 41ed 0:0 755|/mnt/my nas/up',
    'path 1 41ed 0:0 755|/mnt/my nas2',
    '22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw',
    '30 22 0:40 / /mnt/my\\040nas rw shared:5 - autofs systemd-1 rw',
    '41 30 0:45 / /mnt/my\\040nas rw shared:9 - nfs4 nas:/export rw,vers=4.2',
    '31 22 0:41 / /mnt/idle rw - autofs systemd-1 rw',
  ].join('\n')
  const found = parseHostPaths(['/srv/link', '/mnt/my nas2', '/mnt/my nas/hung', '/mnt/idle/x'], output)
  expect([...found.values()].map(({ fileSystem }) => fileSystem)).toEqual(['nfs4', 'ext4', 'nfs4', null])
})

it('finds the file systems in fstab that should be mounted', { tags: 'linux' }, async () => {
  const { folder } = openLocalHost()
  const fstab = [
    `nas:/a ${folder}/my\\040nas/ nfs nofail,password=secret 0 0`,
    `/dev/x\t${folder}/disk\text4`,
    `/dev/x ${folder}/usb ext4 user,noauto`,
    `  #/dev/x ${folder}/old ext4 defaults`,
    `tmpfs ${folder}/cache tmpfs defaults`,
    '/dev/x / ext4 defaults',
  ]
  writeFileSync(join(folder, 'fstab'), fstab.join('\n'))
  const host = fakeHost({
    run: (script) => ({
      stdout: String(execFileSync('sh', ['-c', script.replace('/etc/fstab', 'fstab')], { cwd: folder })),
    }),
  })
  symlinkSync(join(folder, 'disk/a/b'), join(folder, 'link'))
  const paths = ['my nas/a/b', 'link', 'disk2', 'usb', 'old', 'cache'].map((name) => join(folder, name))
  const found = await inspectHostPaths(host, paths, never)
  expect([...found.values()].flatMap(({ unmounted }) => unmounted ?? [])).toEqual([
    { point: `${folder}/my nas`, type: 'nfs' },
    { point: `${folder}/disk`, type: 'ext4' },
  ])
})

it('reports a container that uses the folder below a mount, but not an automount or a bind onto itself', () => {
  const output = [
    '1 0 8:1 /@ / rw - btrfs /dev/sda1 rw',
    '2 1 0:40 / /nas rw - autofs systemd-1 rw',
    '3 2 0:45 / /nas rw - nfs4 nas:/export rw',
    '4 1 0:41 / /idle rw - autofs systemd-1 rw',
    '5 1 8:1 /@/self /self rw - btrfs /dev/sda1 rw',
    'fstab /nas nfs auto',
    'fstab /idle nfs auto',
    ...['8:1 /@/nas/early', '0:45 /late', '0:40 /', '8:1 /@/self'].map((id) => `bound ${id}`),
  ].join('\n')
  const found = parseHostPaths(['/nas/early', '/nas/late', '/nas', '/idle', '/self'], output)
  expect([...found.values()].filter((info) => info.isHiddenInUse ?? info.unmounted)).toMatchObject([
    { realPath: '/nas/early' },
  ])
})

it('keeps the other paths if a dead share keeps the session open', async () => {
  const host = fakeHost({ run: () => ({}) })
  const shell = await host.shell(never)
  shell.run = async (_, { onOutput }) => {
    onOutput?.('path 1 41ed 0:0 755|/srv\n', 'stdout')
    throw new AppError('timeout', 'No response.')
  }
  const found = await inspectHostPaths(host, ['/dead', '/srv'], never)
  expect([...found.values()].map(({ kind }) => kind)).toEqual(['unknown', 'folder'])
})

it('reports an automount only after it has failed', () => {
  const output = [
    'path 0 No such device|',
    'path 1 Permission denied|',
    '2 1 0:40 / /nas rw - autofs systemd-1 rw',
    'fstab /nas nfs noauto',
  ].join('\n')
  const found = [...parseHostPaths(['/nas/failed', '/nas/denied', '/nas/slow'], output).values()]
  expect(found.filter(({ unmounted }) => unmounted)).toMatchObject([{ realPath: '/nas/failed' }])
  expect(found.map(({ fileSystem }) => fileSystem)).toEqual(['nfs', 'nfs', 'nfs'])
})
