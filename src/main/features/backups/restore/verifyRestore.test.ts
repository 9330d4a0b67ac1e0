import { describe, expect, it } from 'vitest'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { FakeNode } from '#testing/backups/fakeNode.ts'
import { NFS_OPTIONS } from '#testing/backups/servicesAndVolumesFixture.ts'
import { manager } from '#testing/services/swarmFixtures.ts'
import { fastForward } from '#testing/fastForward.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { findMountProblem, verifyRunningServer, verifyServicesStep, verifyVolume } from './verifyRestore.ts'

const volume = (Name: string, Destination: string) => ({ Type: 'volume', Name, Destination })
const use = { volume: 'data', folder: '/var/lib/postgresql/data' }

it.each([
  ['at the data folder', [volume('data', use.folder), volume('wal', `${use.folder}/wal`)], true],
  ['above the data folder', [volume('data', '/var/lib/postgresql/')], true],
  [
    'hidden by an anonymous volume',
    [volume('data', '/var/lib/postgresql'), volume('a'.repeat(64), use.folder)],
    false,
  ],
  ['replaced by another volume', [volume('other', use.folder)], false],
  ['next to the data folder', [volume('data', '/var/lib/postgresql/archive')], false],
])('checks a restored volume that is %s', (_, mounts, isUsed) =>
  expect(findMountProblem(mounts, use) === null).toBe(isUsed),
)

const { signal } = new AbortController()

it('accepts only a bind mount of the restored folder', () => {
  const bind = (Source: string) => ({ Type: 'bind', Name: '', Source, Destination: '/data' })
  const problems = ['/srv/app/', '/srv/other'].map((source) =>
    findMountProblem([bind(source)], { volume: '/srv/app', folder: '/data' }),
  )
  expect(problems).toEqual([null, expect.any(String)])
})

it.each([
  ['data', 'file', 4, 'verified'],
  ['data', 'file', 5, 'missing or incomplete'],
  ['data', 'other', 0, 'missing or incomplete'],
  ['data', 'PG_VERSION', null, 'PG_VERSION is missing'],
  ['removed', 'file', 4, 'was removed'],
])(
  'checks that the volume %s has %s with %j bytes: %s',
  { tags: 'posix' },
  async (name, path, bytes, result) => {
    const node = new FakeNode()
    node.addVolume('data', {}, { first: '', file: 'text' })
    const expected = [
      { path: 'first', bytes: null },
      { path, bytes },
    ]
    const check = verifyVolume(
      node.engine,
      { volume: name, folder: '', expected, logins: async () => null },
      signal,
    )
    expect(await check.then(() => 'verified', String)).toContain(result)
  },
)

describe('the check of the services fails', { tags: 'posix' }, () => {
  const share = { address: 'nas:/srv', volume: { driver: 'local', options: NFS_OPTIONS } }
  const backup = backupAt('2026-01-01T00:00:00.000Z')

  it.each<[string, (swarm: FakeDataSwarm) => unknown, object, string]>([
    ['no task starts', ({ node1 }) => node1.containers.clear(), {}, 'has no running task'],
    [
      'the container mounts another volume',
      (swarm) => swarm.addService('web', ['other:/data']),
      {},
      'the volume other',
    ],
    ['the volume is not the restored share', () => {}, { share }, 'does not point to nas:/srv'],
    [
      'the container cannot be inspected',
      ({ node1 }) => (node1.isReachable = false),
      {},
      'could not be inspected',
    ],
    [
      'Redis reads other files',
      ({ node1 }) => {
        node1.containers.get('web.1')?.config.Cmd.push('redis-server', '/etc/redis.conf')
        node1.onExec = () => ({ stdout: 'dir=/data\ndbfilename=other.rdb' })
      },
      { backup: { ...backup, kind: 'redis' } },
      'overrides the “dbfilename” setting',
    ],
    [
      'MariaDB has another data folder than the dump was loaded into',
      ({ node1 }) => (node1.onExec = () => ({ stdout: '--datadir=/var/lib/mysql/data' })),
      { backup: { ...backup, kind: 'mysql' } },
      'expects the files elsewhere',
    ],
    [
      'MariaDB keeps its log in another folder',
      ({ node1 }) => (node1.onExec = () => ({ stdout: '--innodb-log-group-home-dir=/logs' })),
      { backup: { ...backup, kind: 'mysql' } },
      'cannot run on a restored dump',
    ],
  ])('if %s', async (_, arrange, changes, message) => {
    const swarm = new FakeDataSwarm()
    const { model } = swarm.addService('web', ['data:/data'])
    arrange(swarm)
    const uses = [{ serviceId: model.id, volume: 'data', folder: '/data' }]
    const plan = {
      backup,
      node: manager('node1'),
      volume: 'data',
      share: null,
      users: [model],
      uses,
      ...changes,
    }
    const step = verifyServicesStep(plan, swarm.context().tools)
    await expect(fastForward(() => runToEnd(step.run(swarm.steps, signal)))).rejects.toThrow(message)
  })
})

it.each([
  [0, undefined, '', 'is stopped'],
  [0, [], '', 'allowed'],
  [1, undefined, '', 'allowed'],
  [1, [], '--datadir=/other', 'cannot run on'],
])(
  'the restore of a configured MariaDB with %i replicas, saved options %j and setting “%s”: %s',
  async (replicas, configOptions, stdout, result) => {
    const swarm = new FakeDataSwarm()
    swarm.node1.onExec = () => ({ stdout })
    const { model } = swarm.addService('db', ['data:/var/lib/mysql', 'config:/etc/mysql/conf.d'], {
      image: 'mariadb:11',
      mode: { kind: 'replicated', replicas },
    })
    const backup = backupAt('2026-01-01T00:00:00.000Z', { kind: 'mysql', service: 'db', configOptions })
    const plan = { backup, node: manager('node1'), volume: 'data', share: null, users: [model], uses: [] }
    expect(await verifyRunningServer(plan, swarm.context()).then(() => 'allowed', String)).toContain(result)
  },
)

it.each([
  ['a timer', { restartDelayMs: 3_600_000 }],
  ['a finished migration', { restart: 'on-failure', health: 'complete' }],
] as const)('does not wait for a running task of %s', async (_, fields) => {
  const swarm = new FakeDataSwarm()
  const users = [{ ...swarm.addService('init', ['data:/data']).model, ...fields }]
  const backup = backupAt('2026-01-01T00:00:00.000Z')
  const plan = { backup, node: manager('node1'), volume: 'data', share: null, users, uses: [] }
  const step = verifyServicesStep(plan, swarm.context().tools)
  expect(await step.run(swarm.steps, signal).next()).toMatchObject({ done: true, value: { state: 'done' } })
})
