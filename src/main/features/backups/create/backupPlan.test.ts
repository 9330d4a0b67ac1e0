import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { DataSource } from '#shared/storage/backup.ts'
import { taskOf } from '#testing/services/swarmFixtures.ts'
import { nameOf, planBackup, type BackupPlan } from './backupPlan.ts'
import { describeOmissions } from './createBackups.ts'
import {
  inventory,
  movedData,
  NFS_OPTIONS,
  pinnedTo,
  service,
  STOPPED,
  volume,
} from '#testing/backups/servicesAndVolumesFixture.ts'
import { describePlan } from './previewBackup.ts'
import { findUnmountedShares } from '../inventory/findClusterData.ts'

const allData = { sources: [], meanwhile: 'run' as const }
const only = (...sources: DataSource[]) => ({ ...allData, sources })
const on = (name: string, node: string): DataSource => ({ kind: 'volume', volume: name, node })
const kinds = ({ items }: BackupPlan): string[] => items.map((item) => `${item.kind} ${nameOf(item)}`)
const web = service('web', ['uploads:/data'])
const uploads = volume('uploads', 'node1', ['web'])

describe('the old copy of a stopped service', () => {
  const wiki = service('wiki', ['pages:/data'], { ...STOPPED, ...pinnedTo('node2') })
  const cluster = inventory([wiki], [volume('pages', 'node1'), volume('pages', 'node2')])

  it('is not part of all data', () =>
    expect(planBackup(cluster, allData).items).toMatchObject([{ data: { node: 'node2' } }]))

  it('is marked if a backup names it', () =>
    expect(planBackup(cluster, only(on('pages', 'node1'))).items).toMatchObject([
      { abandoned: { code: 'engine.conflict' } },
    ]))

  it('fails the backup if the live copy is gone, until the service runs on the old copy', () => {
    const dataFacts = movedData('wiki', 'pages', 'node1', 'node2')
    const lost = inventory([web, wiki], [uploads, volume('pages', 'node1')], { dataFacts })
    for (const action of [allData, { ...only(on('uploads', 'node1')), reportedServices: ['wiki'] }])
      expect(kinds(planBackup(lost, action))).toEqual(['volume uploads', 'missing pages'])
    const returned = service('wiki', ['pages:/data'], pinnedTo('node1'))
    const running = inventory([returned], [volume('pages', 'node1', ['wiki'])], { dataFacts })
    expect(kinds(planBackup(running, allData))).toEqual(['volume pages'])
  })

  it('does not fail the backup while its node is down', () =>
    expect(
      kinds(planBackup(inventory([wiki], [volume('pages', 'node2')], { down: 'node1' }), allData)),
    ).toEqual(['volume pages']))
})

describe('a node that is down', () => {
  const lostTask = (name: string) => taskOf(name, 'node2', { phase: 'ended', desiredState: 'shutdown' })

  it('is skipped if no service has data there', () => {
    const tasks = [lostTask('web.1'), taskOf('agent.1', 'node2')]
    const plan = planBackup(
      inventory([web, service('agent', [])], [uploads], { down: 'node2', tasks }),
      allData,
    )
    expect([kinds(plan), plan.skippedNodes]).toEqual([['volume uploads'], ['node2']])
  })

  it.each([
    ['still has a task there', {}, [taskOf('wiki.1', 'node2')], []],
    ['is pinned to it', { running: 0 }, [lostTask('wiki.1')], []],
    ['is stopped, and its volume is on no other node', { running: 0, desired: 0 }, [], []],
    [
      'was restarted elsewhere without its data',
      { withoutData: [{ task: 't', node: 'id-node2', empty: true }] },
      [lostTask('wiki.1')],
      [volume('pages', 'node1', ['wiki'])],
    ],
  ])('fails the backup if a service %s', (_, more, tasks, volumes) => {
    const cluster = inventory([service('wiki', ['pages:/data'], more)], volumes, { down: 'node2', tasks })
    expect(kinds(planBackup(cluster, allData))).toContain('missing volumes of node2')
    const selection = { ...only({ kind: 'database', service: 'db' }), reportedServices: ['wiki'] }
    expect(kinds(planBackup(cluster, selection))).toContain('missing volumes of node2')
  })
})

it.each([
  new AppError('timeout', 'No response.', { hint: 'Check the network.' }),
  new AppError('volume.mountFailed', 'The server nas hangs.', { hint: 'Check nas.' }),
])('passes on the reason and the hint of a ready node that fails with $code', (error) => {
  const { items } = planBackup(inventory([], [], { unread: ['node2', error] }), allData)
  expect(items).toMatchObject([
    { error: { message: expect.stringContaining(error.message), hint: error.hint } },
  ])
})

describe('a share', () => {
  const nfs = { options: NFS_OPTIONS }
  const volumes = [volume('uploads', 'node2', [], nfs), volume('uploads', 'node3', ['web'], nfs)]

  it('is read once, first on a node that has it mounted, even if the named node is down', () => {
    const cluster = inventory([web], volumes, { down: 'node1' })
    const { items } = planBackup(cluster, only(on('uploads', 'node1'), on('uploads', 'node2')))
    expect(items).toMatchObject([
      { readers: [{ hostname: 'node3' }, { hostname: 'node2' }], isUnused: false },
    ])
  })

  it('is not substituted for a volume that is local on some nodes', () => {
    const cluster = inventory([web], [volume('uploads', 'node2'), ...volumes.slice(1)], { down: 'node1' })
    expect(kinds(planBackup(cluster, only(on('uploads', 'node1'))))).toEqual(['missing uploads'])
  })

  it('is read once if two volumes point to it, and lists the services of both volumes', () => {
    const cluster = inventory(
      [web, service('api', ['media:/data'])],
      [...volumes, volume('media', 'node1', ['api'], nfs)],
    )
    expect(planBackup(cluster, allData).items).toMatchObject([
      { data: { services: ['api', 'web'] }, uses: [{ volume: 'media' }, { volume: 'uploads' }] },
    ])
  })

  it('is paused for a database that uses it under another volume name', () => {
    const db = service('db', ['z:/data'], { image: 'redis:7', labels: { 'swarmdeck.backup': 'volume' } })
    const cluster = inventory([web, db], [...volumes, volume('z', 'node1', ['db'], nfs)])
    const { items } = planBackup(cluster, only(on('uploads', 'node1'), on('z', 'node1')))
    expect(items).toMatchObject([{ databases: [{ name: 'db' }] }])
  })

  it('is listed as excluded if no node has its volume and all its services are stopped', () => {
    const VolumeOptions = { DriverConfig: { Options: NFS_OPTIONS } }
    const mount = { Type: 'volume', Source: 'media', Target: '/m', VolumeOptions }
    const stopped = service('api', [mount], { mode: { kind: 'replicated', replicas: 0 } })
    expect(planBackup(inventory([stopped], []), allData)).toMatchObject({
      items: [],
      excluded: ['media (until api starts)'],
    })
    const shared = inventory([stopped, service('cron', [mount])], [])
    expect(kinds(planBackup(shared, allData))).toEqual(['missing media'])
  })

  it('is reported if no node has its volume', () => {
    const mount = {
      Type: 'volume',
      Source: 'media',
      Target: '/m',
      VolumeOptions: { DriverConfig: { Options: NFS_OPTIONS } },
    }
    const found = inventory([service('api', [mount])], [])
    expect(kinds(planBackup(found, allData))).toEqual(['missing media'])
    expect(planBackup(found, { ...allData, exclude: ['media'] }).items).toEqual([])
    expect(findUnmountedShares(found.state, found.volumes)).toMatchObject([
      {
        name: 'media',
        share: expect.any(String),
        missingMount: { hint: expect.stringContaining('Start api') },
      },
    ])
  })
})

describe('an abandoned volume', () => {
  const abandoned = ({ items }: BackupPlan): boolean[] => items.map((item) => 'abandoned' in item)
  const moved = inventory([web], [uploads, volume('uploads', 'node2'), volume('old', 'node2')])

  it('is detected if its service moved to another node, unless the current volume is also backed up', () => {
    expect(abandoned(planBackup(moved, only(on('uploads', 'node2'))))).toEqual([true])
    expect(abandoned(planBackup(moved, only(on('uploads', 'node2'), on('uploads', 'node1'))))).toEqual([
      false,
      false,
    ])
  })

  it('is detected if a service used it in an earlier backup, but not if it was never used', () => {
    const earlier = { kind: 'volume', name: 'old', node: 'node2', volume: null, service: 'web' } as const
    expect(abandoned(planBackup(moved, only(on('old', 'node2')), [earlier]))).toEqual([true])
    expect(abandoned(planBackup(moved, only(on('old', 'node2'))))).toEqual([false])
  })

  it('is not reported for a share that the same backup includes under another volume name', () => {
    const nfs = { options: NFS_OPTIONS }
    const cluster = inventory(
      [web],
      [volume('old', 'node1', [], nfs), volume('uploads', 'node1', ['web'], nfs)],
    )
    expect(abandoned(planBackup(cluster, only(on('old', 'node1'), on('uploads', 'node1'))))).toEqual([false])
  })
})

it("includes a volume of another stack that the stack's services mount", () => {
  const cluster = inventory([service('web', ['uploads:/data'], { stack: 'shop' })], [uploads])
  expect(kinds(planBackup(cluster, { ...allData, stack: 'shop' }))).toEqual(['volume uploads'])
  expect(kinds(planBackup(cluster, { ...allData, stack: 'blog' }))).toEqual([])
})

describe('the preview', () => {
  const warnings = (plan: BackupPlan, meanwhile: 'run' | 'stop'): string[] =>
    describePlan(plan, { meanwhile }).flatMap(({ tone, text }) => (tone === 'warn' ? text : []))

  it('warns that a database copied as files is paused, even if the rule selects it as a database', () => {
    const db = service('db', ['data:/bitnami/postgresql'], { image: 'bitnami/postgresql:16' })
    const cluster = inventory([db], [volume('data', 'node1', ['db'])])
    const plan = planBackup(cluster, only({ kind: 'database', service: 'db' }))
    expect(kinds(plan)).toEqual(['volume data'])
    expect(warnings(plan, 'run')).toEqual([expect.stringMatching(/^db will be paused/)])
  })

  it('warns that a global service is paused, not stopped', () => {
    const agent = service('agent', ['uploads:/data'], { mode: { kind: 'global' } })
    const plan = planBackup(inventory([web, agent], [volume('uploads', 'node1', ['web', 'agent'])]), allData)
    expect(warnings(plan, 'stop')).toEqual([
      expect.stringMatching(/^web will be stopped/),
      expect.stringMatching(/^agent will be paused/),
    ])
  })

  it('names the bind mounts of the services whose data is backed up', () => {
    const services = [
      service('web', ['uploads:/data', '/srv/docs:/docs']),
      service('other', ['/srv/other:/other']),
    ]
    const plan = planBackup(inventory(services, [uploads]), only(on('uploads', 'node1')))
    expect(warnings(plan, 'run')).toEqual(['1 host folder is not included: /srv/docs.'])
  })

  it('names a selected service that has only unsupported mounts, in the preview and the result', () => {
    const services = [
      web,
      service('wiki', ['/srv/{{.Task.Slot}}:/pages', ':/cache']),
      service('other', ['/srv:/srv']),
    ]
    const action = { ...only(on('uploads', 'node1')), reportedServices: ['wiki'] }
    const plan = planBackup(inventory(services, [uploads]), action)
    expect(warnings(plan, 'run')).toEqual([expect.stringContaining('not supported: wiki at /cache')])
    expect(describeOmissions(plan)).toMatchObject([
      { names: ['wiki at /cache (anonymous volume)', 'wiki at /pages (bind mount of /srv/{{.Task.Slot}})'] },
    ])
  })
})

it.each<[string, DataSource]>([
  ['a volume that was removed', on('removed', 'node1')],
  ['a volume on a node that left the swarm', on('uploads', 'node9')],
  ['a service that is not a database', { kind: 'database', service: 'web' }],
  ['a database that is not running and has no volume on any node', { kind: 'database', service: 'db' }],
])('fails for %s', (_, source) => {
  const db = service('db', ['pgdata:/var/lib/postgresql/data'], { image: 'postgres:16', running: 0 })
  expect(planBackup(inventory([web, db], [uploads]), only(source)).items).toMatchObject([{ kind: 'missing' }])
})
