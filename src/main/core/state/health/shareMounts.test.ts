import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { checkShareMounts, findShareHang, parseMounts } from './shareMounts.ts'

const { signal } = new AbortController()
const mount = (device: string, volume: string, type: string, options: string, root = '/var/lib/docker') =>
  `${device} on ${root}/volumes/${volume}/_data type ${type} (${options})\n`
const app = mount(':/app', 'app', 'nfs4', 'rw,hard,proto=tcp,clientaddr=192.0.2.9,addr=192.0.2.1')

/** A fake host with canned output for `mount`, the `stat` script (which needs root) and the port check. */
const node = (stat: string | Error, portStatus: number, mounts = app) =>
  fakeHost({
    run: (script, asRoot) => {
      if (script.startsWith('mount')) return { stdout: mounts }
      if (!asRoot) return { stdout: `port 192.0.2.1 2049 ${portStatus}\n` }
      if (stat instanceof Error) throw stat
      return { stdout: `stat 0 ${stat}\n` }
    },
  })

describe('parseMounts', () => {
  it('lists each share of a volume once, with its server and port', () => {
    const output = [
      app,
      mount(':/app', 'app-ro', 'nfs4', 'ro,addr=192.0.2.1'),
      mount('[fd00::5]:/x', 'six', 'nfs', 'rw,proto=tcp6,port=12049,addr=fd00::5'),
      mount('//files.test/our team', 'team', 'cifs', 'ro,username=ann,addr=192.0.2.2'),
      'nas.test:/home on /home type nfs4 (rw,addr=192.0.2.3)\n',
    ].join('')
    expect(parseMounts(output)).toMatchObject([
      { address: '192.0.2.1:/app', volumes: ['app', 'app-ro'], readOnly: false, endpoint: { port: 2049 } },
      { server: 'fd00::5', endpoint: { host: 'fd00::5', port: 12_049 } },
      { address: '//files.test/our team', readOnly: true, endpoint: { host: '192.0.2.2', port: 445 } },
    ])
  })

  it('limits the number of shares without leaving out a server', () => {
    const many = Array.from({ length: 200 }, (_, i) => mount(`:/${i}`, `v${i}`, 'nfs', 'addr=192.0.2.7'))
    const mounts = parseMounts(many.join('') + app)
    expect(mounts).toHaveLength(50)
    expect(mounts.map(({ server }) => server)).toContain('192.0.2.1')
  })
})

describe('checkShareMounts', () => {
  it('needs one command and no root on a node without shares', async () => {
    const host = node('', 0, '')
    expect(await checkShareMounts(host, signal)).toEqual([])
    expect(host.ran).toMatchObject([{ asRoot: false }])
  })

  it.each([
    ['', 124, /port 2049 is not responding/],
    ['Killed', 1, /port 2049 is closed/],
    ['', 0, /port 2049 is open/],
    ['stat: cannot read file system information: Stale file handle', 0, /^the file handle is stale/],
  ])('explains the stat output %j with port status %i', async (stat, status, problem) => {
    expect((await checkShareMounts(node(stat, status), signal))[0]?.problem).toMatch(problem)
  })

  it('reports neither a problem nor the local disk for a share that was just unmounted', async () => {
    expect(await checkShareMounts(node('ext2/ext3 4096 100 1', 0), signal)).toMatchObject([
      { problem: null, totalBytes: null },
    ])
  })

  it('checks the port if sudo is refused', async () => {
    const host = node(new AppError('host.rootNeeded', 'sudo refused.'), 124)
    expect(await findShareHang(host, 'node2', signal)).toMatchObject({
      code: 'volume.mountFailed',
      details: { servers: ['192.0.2.1'], shares: ['192.0.2.1:/app'] },
    })
  })

  it('reports no problem for a share that responds or cannot be checked', async () => {
    expect(await findShareHang(node('nfs 4096 100 50', 124), 'node2', signal)).toBeNull()
    expect(await findShareHang(node('Stale file handle', 0), 'node2', signal)).toBeNull()
    expect(await findShareHang(fakeHost({}), 'node2', signal)).toBeNull()
  })
})

describe('the stat script in a real shell', { tags: 'linux' }, () => {
  function nodeWithStat(body: string) {
    const root = mkdtempSync(join(tmpdir(), 'share mounts-'))
    onTestFinished(() => rmSync(root, { recursive: true }))
    mkdirSync(join(root, 'volumes/app'), { recursive: true })
    writeFileSync(join(root, 'stat'), `#!/bin/sh\n${body}\n`, { mode: 0o755 })
    const env = { PATH: `${root}:${process.env['PATH']}` }
    return fakeHost({
      run: (script) =>
        script.startsWith('mount')
          ? { stdout: mount(':/app', 'app', 'nfs', 'rw,proto=udp,addr=192.0.2.1', root) }
          : { stdout: spawnSync('sh', ['-c', script], { env, encoding: 'utf8' }).stdout },
    })
  }

  it('measures a share', async () => {
    expect(await checkShareMounts(nodeWithStat('echo nfs 1024 100 25'), signal, 600)).toMatchObject([
      { problem: null, totalBytes: 102_400, freeBytes: 25_600 },
    ])
  })

  it('returns although stat hangs', async () => {
    const [share] = await checkShareMounts(nodeWithStat('exec sleep 600'), signal, 0.1)
    expect(share?.problem).toMatch(/no response/)
  })
})
