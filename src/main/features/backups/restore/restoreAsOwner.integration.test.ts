// @module-tag linux
// @module-tag root
// Runs whole restores with real files, scripts and users. The fake node maps users as an NFS server does.
import { execFileSync, spawnSync } from 'node:child_process'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import type { FakeNode } from '#testing/backups/fakeNode.ts'
import { NFS_OPTIONS } from '#testing/backups/servicesAndVolumesFixture.ts'
import { fastForward } from '#testing/fastForward.ts'
import { manager } from '#testing/services/swarmFixtures.ts'
import { runToEnd } from '#core/actions/steps.ts'
import * as hostPaths from '#core/hosts/inspectHostPaths.ts'
import { shareScripts } from '../../storage/replaceData/replaceShareContents.ts'
import type { StoredBackup } from '../backupTypes.ts'
import * as databases from '../databases/loadDatabase.ts'
import { restoreBackup } from './restoreBackup.ts'
import { restoreIntoNewVolume } from './restoreNewVolume.ts'
import { removeAbandonedStaging } from './restoreStaging.ts'

const NOBODY = '65534:65534'
const { signal } = new AbortController()
const hasBusyBox = spawnSync('busybox', ['true']).status === 0
const FILES = String.raw`mkdir -p private/fixed team/${'long'.repeat(30)}
echo secret >private/fixed/key; echo ü >team/${'long'.repeat(30)}/ü; echo a >"team/$(printf 'caf\351')"
ln private/fixed/key team/hard; ln -s /etc/hostname private/fixed/link; ln -s ${'long'.repeat(30)} team/short
chown -hR 33:33 .; chmod -R o= .; chmod 700 private; chmod 600 team/hard; chmod 500 private/fixed; chmod 2770 team
find . -exec touch -hd 2020-02-03 {} +`
const LIST = String.raw`find * -type l -printf '%p %U:%G %l\n' -o -printf '%p %U:%G %m %n %Ts\n' -type f -exec md5sum {} + | sort`

let swarm: FakeDataSwarm
let node: FakeNode
let backup: StoredBackup
let format: string
let afterRead: () => void
const run = (source: string, script: string): string =>
  execFileSync('sh', ['-ec', script], { cwd: node.pathOf(source), encoding: 'latin1' }).trim()
const inBackup = (script: string) => run('/backup/volume', script)
const onShare = (script: string) => run('data', script)
const squashAll = () => void (node.mapUser = () => NOBODY)
const prepend = (target: string, code: string): void =>
  void (node.onScript = (script) => (script.includes(target) ? `${code}\n${script}` : script))

beforeEach(() => {
  swarm = new FakeDataSwarm()
  node = swarm.node1
  node.mapUser = (user) => (user.startsWith('0') ? NOBODY : user)
  node.addVolume('data', { DriverOpts: NFS_OPTIONS })
  run('/', 'chmod 755 .; mkdir -p backup/volume')
  inBackup(FILES)
  onShare('chmod 777 .')
  backup = backupAt('2026-01-01T00:00:00.000Z', { name: 'data', node: 'node1' })
  format = 'pax'
  afterRead = () => {}
})

function createContext() {
  async function* read(): AsyncGenerator<Uint8Array> {
    const archive = execFileSync('tar', [
      '-c',
      `--format=${format}`,
      '--sort=name',
      '-C',
      node.pathOf('/backup'),
      'volume',
    ])
    for (let start = 0; start < archive.length; start += 700) yield archive.subarray(start, start + 700)
    afterRead()
  }
  return swarm.context({
    storedBackups: {
      ...toolsWith({}).storedBackups,
      find: async () => backup,
      read,
      recordLoad: async () => {},
    },
  })
}

function restore() {
  const action = { kind: 'backup.restore', destination: 'nas', copy: '', name: '', stackFile: false } as const
  return swarm.run(() => restoreBackup({ ...action, into: { kind: 'inPlace' } }, createContext()), signal)
}

describe('in place', () => {
  beforeEach(() => {
    onShare('mkdir -m 700 old; echo old >old/file; chown -R 33:33 old')
    swarm.addService('web', ['data:/data'])
  })

  test.for([
    ['0:0 777', 'pax', ['busybox', 'sh']],
    ['33:33 700', 'gnu', ['busybox', 'sh']],
    ['33:100 2770', 'pax', ['sh']],
  ] as const)(
    'restores private files below the root %s, from %s with %s',
    async ([root, archive, shell], { skip }) => {
      skip(shell[0] === 'busybox' && !hasBusyBox)
      format = archive
      node.shell = shell
      onShare(`chown ${root.replace(' ', ' .; chmod ')} .`)
      inBackup('chown 0:0 .; mkdir -p .swarmdeck-before-1; touch .swarmdeck-before-1/a')
      expect(await restore()).toMatch(/^converged/)
      expect(onShare(LIST)).toBe(inBackup(LIST))
      expect(onShare('stat -c "%u:%g %a" .; cat .swarmdeck-*/old/file; ls -A | wc -l')).toBe(
        `${root}\nold\n3`,
      )
    },
  )

  test('gives the files of several owners to the anonymous user with all_squash', async () => {
    squashAll()
    onShare(`chown -R ${NOBODY} old`)
    inBackup('chown 34 team/hard')
    expect(await restore()).toMatch(/^converged/)
    expect(onShare(LIST)).toBe(inBackup(`chown -hR ${NOBODY} .; ${LIST}`))
  })

  test('ignores a group that has no rights of its own', async () => {
    inBackup('chgrp 0 private')
    expect(await restore()).toMatch(/^converged/)
  })

  test.each<[string, () => unknown, string]>([
    ['a later file has another owner', () => inBackup('touch z; chown 34 z'), 'several owners'],
    ['a folder has another group', () => inBackup('chgrp 100 team'), 'several owners'],
    ['the owner cannot write to the share', () => onShare('chmod 755 .'), 'does not let user 33 write'],
    ['the owner cannot list the share', () => onShare('chmod 733 .'), 'cannot move'],
    ['a current folder has another owner', () => onShare('chown 34 old'), 'cannot move'],
    ['a sticky root has another user’s file', () => onShare('chmod +t .; touch other'), 'cannot move'],
    ['a top folder of the backup is read-only', () => inBackup('chmod 500 private'), 'cannot move'],
    [
      'PostgreSQL would lose its files',
      () => [squashAll(), inBackup('touch team/PG_VERSION; chown 33 team/*')],
      'PostgreSQL must own',
    ],
    ['tar fails', () => prepend('tar -x', 'tar() { command tar "$@"; return 2; }'), 'could not be unpacked'],
    ['a file is incomplete', () => prepend('size=', 'true >"$1/$2"'), 'missing or incomplete'],
    [
      'the backup is damaged at its end',
      () =>
        (afterRead = () => {
          throw new AppError('backup.damaged', 'Wrong checksum.')
        }),
      'Wrong checksum',
    ],
  ])('stops nothing and leaves nothing if %s', async (_, arrange, message) => {
    arrange()
    const before = onShare('find .')
    expect(await restore()).toMatch(new RegExp(`^failed.*${message}`))
    expect([onShare('find .'), swarm.scaled, [...node.volumes.keys()]]).toEqual([before, [], ['data']])
  })

  test('repairs an interrupted swap with a second restore', async () => {
    onShare('chown 33 .; chmod 700 .')
    prepend(shareScripts.swap, 'mv() { case $1 in */team) exit 137 ;; esac; command mv "$@"; }')
    expect(await restore()).toMatch(/^failed.*web is still stopped/)
    node.onScript = (script) => script
    // The folder for the previous files is named after the current second.
    await new Promise((resolve) => setTimeout(resolve, 1000))
    expect(await restore()).toMatch(/^converged.*before an interrupted restore/)
    expect([onShare(LIST), [...node.volumes.keys()]]).toEqual([inBackup(LIST), ['data']])
    expect(onShare('ls -A')).not.toContain('restoring')
  })

  test('removes an abandoned folder that only its owner can reach', async () => {
    onShare('chown 34:33 .; chmod 770 .')
    prepend(shareScripts.clean, 'exit 1')
    await restore()
    expect(onShare('ls -A')).toContain('restoring')
    node.onScript = (script) => script
    await fastForward(() => removeAbandonedStaging(node.host, createContext().tools.logins, signal))
    expect(onShare('ls -A')).not.toContain('restoring')
  })
})

test.each([
  ['share', 'data', undefined],
  ['host folder', '/mnt/nas/docs', '/mnt/nas/docs'],
])('a rebuild fills an empty %s that root cannot read', async (_, volume, hostPath) => {
  run('/', 'mkdir -p mnt/nas/docs')
  run(volume, 'chown 33:100 .; chmod 770 .')
  const share = { address: 'nas:/srv', volume: { driver: 'local', options: NFS_OPTIONS } }
  const target = { backup, node: manager('node1'), volume, hostPath, server: null, database: null, share }
  const deps = { tools: createContext().tools, steps: swarm.steps, onRestored: () => {} }
  const rebuild = async () =>
    (await fastForward(() => runToEnd(restoreIntoNewVolume(target, deps, signal)))).state
  expect([await rebuild(), await rebuild()]).toEqual(['done', 'skipped'])
  expect(run(volume, LIST)).toBe(inBackup(LIST))
  expect(run(volume, 'stat -c "%u:%g %a" .; ls -A')).toBe('33:100 770\nprivate\nteam')
})

test.each([
  ['a top folder', 'media', /^converged/],
  ['a nested folder', 'team/media', /^failed.*cannot move/],
])('a host folder on a share keeps %s of another user that the backup omits', async (_, path, result) => {
  const folder = '/mnt/nas/docs'
  run(
    '/',
    `mkdir -p .${folder}/${path}; cd .${folder}; chown -R 33:33 .; touch ${path}/film; chown 34 ${path}`,
  )
  inBackup(`mkdir ${path}`)
  const info = { kind: 'folder', realPath: folder, fileSystem: 'nfs' } as const
  vi.spyOn(hostPaths, 'inspectHostPaths').mockResolvedValue(new Map([[folder, info]]))
  swarm.addService('web', [`${folder}:/data`])
  backup = { ...backup, name: folder, hostPath: { path: folder, isFile: false, excluded: [{ path }] } }
  expect(await restore()).toMatch(result)
  expect(run(folder, `ls ${path}`)).toBe('film')
})

test.each([
  ['root_squash', /^converged/, 'PG_VERSION 999'],
  ['all_squash', /^failed: PostgreSQL must own/, ''],
])('a PostgreSQL dump is restored only as the server’s user: %s', async (option, result, files) => {
  if (option === 'all_squash') squashAll()
  swarm.addService('db', ['data:/var/lib/postgresql/data'], { image: 'postgres:16' })
  backup = { ...backup, kind: 'postgres', name: 'db', service: 'db' }
  vi.spyOn(databases, 'loadDatabase').mockImplementation(async (_, { volume }) =>
    run(volume?.name ?? '', 'touch PG_VERSION; chmod 600 *; chown -R 999:999 .'),
  )
  expect(await restore()).toMatch(result)
  expect(onShare('find . -type f -printf "%f %U"')).toBe(files)
})
