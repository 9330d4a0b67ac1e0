import { spawnSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { checkShareAccess, checkShareMount, removeEmptyFolder, type RunScript } from './checkShareMount.ts'
import { mountPoint } from '../shareTest/testScript.ts'

/**
 * A fake file server. It exports the paths in `devices` over NFS 4 or CIFS, and the paths in `nfs3` over NFS 3.
 * It fails the test if a mount would hang.
 */
function server(devices: string[], { nfs3 = [] as string[], writable = true, silentPort = 0 } = {}) {
  const created: string[] = []
  const run: RunScript = async (options, script) => {
    if (options === null)
      return {
        status: 1,
        output: script.includes(` ${silentPort} -e`) ? 'port said nc: timed out' : 'port open',
      }
    const { device = '', o = '' } = options
    const isNfs3 = o.includes('nfsvers=3')
    expect(silentPort).not.toBe(isNfs3 ? 111 : 2049)
    if (!(isNfs3 ? nfs3 : [...devices, ...created]).includes(device))
      return { outcome: 'no-such-export', cause: 'not found', volume: null }
    const folder = /mkdir -p '?\.\/([^ ']+)/.exec(script)?.[1]
    if (folder !== undefined) created.push(`${device.replace(/\/$/, '')}/${folder}`)
    if (script === 'true' || writable) return { status: 0, output: '' }
    const { status, stdout } = spawnSync(
      'sh',
      [
        '-c',
        `cd() { :; }; mkdir() { echo "mkdir: $1: Read-only file system"; false; }; ${script.split('; s=$?')[0]}`,
      ],
      { encoding: 'utf8' },
    )
    return { status: status ?? 1, output: stdout }
  }
  const check = (device: string, createFolder = false) => {
    const options = { type: device.startsWith('//') ? 'cifs' : 'nfs', device, o: 'addr=nas.test' }
    const target = { options, image: 'busybox', logins: async () => null, createFolder }
    return checkShareMount(fakeHost({}), target, new AbortController().signal, run)
  }
  return { check, created }
}

describe('checkShareTarget', () => {
  it.each([
    [':/app', ':/app/a/b/', 'nas.test:/app', 'a/b'],
    [':/', ':/new', 'nas.test:/', 'new'],
    ['//nas.test/team', '//nas.test/team/new', '//nas.test/team', 'new'],
  ])('names the missing folder below %s without creating it', async (existing, device, parent, folder) => {
    const { check, created } = server([existing])
    await expect(check(device)).rejects.toMatchObject({
      code: 'volume.mountFailed',
      details: { fix: { kind: 'create-folder', parent, folder } },
    })
    expect(created).toEqual([])
  })

  it('creates the folder on request, and only once', async () => {
    const { check } = server([':/app'])
    expect(await check(':/app/a/b', true)).toEqual({ created: true })
    expect(await check(':/app/a/b', true)).toEqual({ created: false })
  })

  it.each([':/srv/nfs', ':/srv/nfs/new'])(
    'does not recreate the NFS 3 path %s below the root export',
    async (device) => {
      const { check, created } = server([':/'], { nfs3: [':/srv/nfs'] })
      await expect(check(device, true)).rejects.toMatchObject({ details: { fix: { kind: 'use-nfs3' } } })
      expect(created).toEqual([])
    },
  )

  it('says why a missing folder cannot be created', { tags: ['posix'] }, async () => {
    const { check } = server([':/'], { writable: false, silentPort: 111 })
    await expect(check(':/new', true)).rejects.toMatchObject({
      message: expect.stringContaining(
        '“new” does not exist in nas.test:/, and cannot be created (Read-only file system)',
      ),
      details: undefined,
    })
  })

  it.each([
    ['a CIFS share that does not exist', server(['//nas.test']), '//nas.test/team'],
    ['a path that leaves its parent', server([':/app']), ':/app/../new'],
    ['a silent server', server([':/app'], { silentPort: 2049 }), ':/app'],
  ])('fails without a suggestion for %s', async (_, { check, created }, device) => {
    await expect(check(device, true)).rejects.toMatchObject({
      code: 'volume.mountFailed',
      details: undefined,
    })
    expect(created).toEqual([])
  })
})

it.for([
  ['no_root_squash', 33, '770', [], 'root'],
  ['root_squash', 0, '777', [], 'squashed'],
  ['root_squash', 33, '770', [], 'squashed'],
  ['root_squash', 0, '755', ['page'], 'squashed'],
  ['root_squash', 0, '755', [], 'denied'],
  ['all_squash', 65_534, '700', [], 'squashed'],
  ['all_squash', 33, '770', ['page'], 'denied'],
] as const)(
  'with %s, owner %i, mode %s and the files %j, access is %s',
  { tags: 'root' },
  async ([option, owner, mode, files, access]) => {
    const folder = mkdtempSync(join(tmpdir(), 'share-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    for (const file of files) writeFileSync(join(folder, file), '')
    chownSync(folder, owner, owner)
    chmodSync(folder, mode)
    const run: RunScript = async (_, script, user = '0') => {
      const isSquashed = option === 'all_squash' || (option === 'root_squash' && user === '0')
      const uid = isSquashed ? 65_534 : Number.parseInt(user, 10)
      const { status, stdout } = spawnSync('sh', ['-c', script.replaceAll(mountPoint, folder)], {
        uid,
        gid: uid,
      })
      return { status: status ?? 1, output: String(stdout) }
    }
    expect(await checkShareAccess(run, {})).toBe(access)
    expect(readdirSync(folder)).toEqual(files)
  },
)

it.for([
  ['hard', 'read-only'],
  ['hard,ro', 'squashed'],
] as const)('a read-only file system with the options %s is %s', { tags: 'posix' }, async ([o, access]) => {
  const run: RunScript = async (_, script) => {
    const stubs = 'cd() { :; }; touch() { echo "touch: Read-only file system"; false; }'
    return { status: spawnSync('sh', ['-c', `${stubs}; ${script}`]).status ?? 1, output: '' }
  }
  expect(await checkShareAccess(run, { o })).toBe(access)
})

it('removes a folder from its parent only if it is empty', { tags: 'posix' }, async () => {
  const parent = mkdtempSync(join(tmpdir(), 'share-'))
  onTestFinished(() => rmSync(parent, { recursive: true }))
  mkdirSync(join(parent, 'new one'))
  mkdirSync(join(parent, 'used/files'), { recursive: true })
  const run: RunScript = async (options, script) => {
    expect(options).toEqual({ device: ':/app' })
    return { status: spawnSync('sh', ['-c', script.replaceAll(mountPoint, parent)]).status ?? 1, output: '' }
  }
  for (const device of [':/app/new one/', ':/app/used']) await removeEmptyFolder(run, { device })
  expect(readdirSync(parent)).toEqual(['used'])
})
