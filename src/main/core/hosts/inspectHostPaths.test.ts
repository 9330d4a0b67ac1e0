import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { localDeps } from '../../../testing/docker/hostFixture.ts'
import { inspectHostPaths, parseHostPaths } from './inspectHostPaths.ts'
import { openHost } from './openHost.ts'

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
  for (const path of ['full/.hidden', 'disk/lost+found', 'empty'])
    mkdirSync(join(folder, path), { recursive: true })
  const paths = ['full', 'disk', 'empty', 'missing'].map((name) => join(folder, name))
  const found = await inspectHostPaths(host, paths, never, true)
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
