// Each test moves the service `db` from node1 to node2.
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { DockerApiError } from '../../../../demo/dockerApiError.ts'
import { AppError } from '#shared/errors.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { folder, volume } from '#testing/engine/memorySwarm.ts'
import { MoveFixture } from '#testing/storage/moveFixture.ts'
import { EXIT_SWAP_NOT_STARTED } from '../replaceData/replaceVolumeContents.ts'
import { withConstraints } from '../temporaryConstraints.ts'
import type { MoveTools } from './moveJournalEntry.ts'
import { planMove } from './movePlan.ts'
import { runMove } from './runMove.ts'
import { openVolumeShell } from './volumeShell.ts'

let swarm: MoveFixture
beforeEach(() => void (swarm = new MoveFixture()))

const data = [volume('data')]
const files = [folder('/srv/app')]
const task = { 'com.docker.swarm.task.id': 'task' }
const addDb = (mounts: object[] = data) => swarm.add('db', { mounts })
const fail = (): never => {
  throw new AppError('host.commandFailed', 'The script failed.')
}
const targetVolumes = () => [...swarm.node2.volumes.keys()].map((name) => name.replace(/(-[a-z]+)-.*/, '$1'))
const failOnTarget = () => (swarm.canStart = (_, hostname) => hostname !== 'node2')

function expectReverted(result: string, message: RegExp): void {
  expect(result).toMatch(message)
  expect(result).toMatch(/^(?:failed|stopped): .*Nothing was moved/)
  expect(swarm.locate('db')).toBe('node1')
  expect(swarm.events.filter((each) => /^remove.*node1|^start db on node[23]/.test(each))).toEqual([])
}

describe('the snapshots of a mounted folder', () => {
  beforeEach(() => {
    swarm.outputs['used'] = '1\t.'
    const inStack = (stack: string) => ({ 'com.docker.stack.namespace': stack })
    const snapshot = (stack: string, name: string) => ({
      ...inStack(stack),
      'swarmdeck.folder': name,
      'swarmdeck.folder-snapshot': 'true',
    })
    const container = { Labels: { 'swarmdeck.files.www': '00000002 /data' } }
    swarm.add('db', { mounts: data, container, spec: { Labels: inStack('shop') } })
    for (const name of ['first', 'second']) swarm.node1.addVolume(name, {}, snapshot('shop', 'www'))
    swarm.node2.addVolume('first', {}, snapshot('shop', 'www'))
    swarm.node1.addVolume('otherFolder', {}, snapshot('shop', 'docs'))
    swarm.node1.addVolume('otherStack', {}, snapshot('blog', 'www'))
  })

  it('move with their volume, before the service stops', async () => {
    expect(await swarm.move()).toMatch(/^converged/)
    expect(targetVolumes()).toEqual(['first', 'data', 'second'])
    expect(swarm.node2.volumes.get('second')?.Labels).toMatchObject(
      swarm.node1.volumes.get('second')?.Labels ?? {},
    )
    expect(swarm.events.slice(2, 5)).toEqual(['last pass', 'live pass', 'stop db'])
    expect([swarm.node1.containers.size, swarm.node2.containers.size]).toEqual([0, 1])
  })

  it('leave no partial copy if the move fails', async () => {
    swarm.on('last pass', fail)
    expectReverted(await swarm.move(), /The script failed/)
    expect(targetVolumes()).toEqual(['first'])
  })
})

describe('a move', () => {
  it('copies the last changes after the service has exited, and keeps the old volume', async () => {
    addDb()
    const seen: unknown[] = []
    for (const event of ['live pass', 'last pass', 'start db on node2'])
      swarm.on(event, () => {
        const { phase, keepsCopies } = swarm.journal.get('operation') ?? {}
        seen.push([phase, keepsCopies, constraintsOf(swarm.spec('db')), swarm.replicaJournal.get('db')])
      })
    expect(await swarm.move()).toMatch(/^converged: Moved db to node2/)
    expect(swarm.events).toEqual([
      'create volume data on node2',
      'live pass',
      'stop db',
      'exit db',
      'last pass',
      'start db on node2',
    ])
    expect(seen).toEqual([
      ['copying', false, ['node.id==id-node1'], undefined],
      ['copying', false, ['node.id==id-node1'], 1],
      ['committed', true, ['node.hostname==node2'], 1],
    ])
    expect(swarm.sourceMounts).toMatchObject([
      { Source: 'data', ReadOnly: true, VolumeOptions: { NoCopy: true } },
    ])
    expect([swarm.journal.size, swarm.node1.containers.size, swarm.node2.containers.size]).toEqual([0, 0, 1])
    expect(swarm.closeTransfer).toHaveBeenCalled()
  })

  it('leaves no way back to the old data through a rollback or the removal of its pin', async () => {
    addDb()
    await swarm.move()
    expect(swarm.services.get('id-db')?.PreviousSpec).toEqual(swarm.spec('db'))
    expect(swarm.pins.get('id-db')).toMatchObject({ nodes: ['id-node2'], constraints: [] })
  })

  it('keeps crash recovery from starting services that are split between the nodes', async () => {
    addDb()
    const seen: unknown[] = []
    swarm.onRequest = ({ method, body }) => {
      if (method === 'POST' && JSON.stringify(body).includes('hostname==node2'))
        seen.push([swarm.journal.get('operation')?.phase, swarm.replicaJournal.size])
    }
    await swarm.move()
    expect(seen[0]).toEqual(['switching', 0])
  })

  it('stops every user of a folder before the last pass, and swaps the copy in afterward', async () => {
    addDb(files)
    swarm.add('worker', { mounts: files })
    await swarm.move()
    expect(swarm.events.join(', ')).toBe(
      'prepare /srv/app, live pass, stop db, stop worker, exit db, exit worker, last pass, fill /srv/app, ' +
        'start db on node2, start worker on node2, clean /srv/app',
    )
    expect(swarm.sourceMounts).toMatchObject([{ Source: '/srv/app', ReadOnly: true }])
  })

  it('waits for a task that may still start its container', async () => {
    addDb()
    const late = swarm.tasks.map((each) => ({
      ...each,
      DesiredState: 'remove',
      Status: { ...each.Status, State: 'preparing' },
    }))
    swarm.on('stop db', () => {
      swarm.tasks.push(...late)
      setTimeout(() => [swarm.tasks.pop(), swarm.record('task ended')], 1500)
    })
    await swarm.move()
    expect(swarm.events.join()).toContain('task ended,last pass')
  })

  it('does not report success if someone changes the service before it has started', async () => {
    addDb()
    swarm.on('start db on node2', () => setTimeout(() => swarm.services.clear()))
    swarm.onRequest = ({ path }) =>
      void (path === '/tasks' && swarm.locate('db') === 'node2' && swarm.tasks.pop())
    expect(await swarm.move()).toMatch(/^superseded/)
    expect(targetVolumes()).toEqual(['data'])
  })
})

describe('a move is reverted, and its copy is removed,', () => {
  it.each<[string, () => unknown, RegExp]>([
    ['the target is too small', () => (swarm.outputs['free'] = '1040 1024 disk'), /has only .* free/],
    ['the volume exceeds 2 TiB', () => (swarm.outputs['used'] = `${2 ** 31 + 1}\t.`), /too large to move/],
    ['the size is unknown', () => (swarm.outputs['used'] = ''), /could not be read/],
    ['a live pass fails', () => swarm.on('live pass', fail), /script failed/],
    ['the last pass fails', () => swarm.on('last pass', fail), /script failed/],
    ['the route breaks before the stop', () => swarm.checkRoute.mockImplementation(fail), /script failed/],
    ['it is canceled during the last pass', () => swarm.on('last pass', () => swarm.cancel()), /^stopped/],
    [
      'the service is scaled during the copy',
      () => swarm.on('live pass', () => swarm.scale('db', 2)),
      /changed during/,
    ],
    [
      'another service starts to use the volume',
      () => swarm.on('live pass', () => swarm.add('other', { mounts: data })),
      /changed during/,
    ],
    [
      'a container starts to use the volume',
      () => swarm.on('live pass', () => swarm.node1.addContainer('job', data)),
      /job also uses data/,
    ],
    [
      'the service is started during the last pass',
      () => swarm.on('last pass', () => swarm.scale('db', 1)),
      /changed during/,
    ],
    [
      'the target goes down',
      () => swarm.on('last pass', () => (swarm.node2.raw.Status.State = 'down')),
      /node2 is down/,
    ],
    ['the service fails on the target without writing', failOnTarget, /db did not start on node2/],
  ])('if %s', async (_, arrange, message) => {
    addDb()
    arrange()
    expectReverted(await swarm.move(), message)
    expect([targetVolumes(), swarm.journal.size, swarm.replicaJournal.size]).toEqual([[], 0, 0])
  })

  it('if the image of an app cannot be copied to the target', async () => {
    Object.assign(swarm.node1.raw.Spec.Labels, { 'swarmdeck.app.db': '1' })
    swarm.add('db', { mounts: data, constraints: ['node.labels.swarmdeck.app.db==1'] })
    swarm.onRequest = ({ path }) => {
      if (path.startsWith('/images')) throw new DockerApiError(404, 'No such image')
    }
    const copyAppImage = async () => ({ missing: ['node2'] })
    swarm.overrides = { moves: { ...swarm.context().tools.moves, copyAppImage } }
    expectReverted(await swarm.move(), /image could not be copied to node2/)
    expect(swarm.events).toEqual([])
  })

  it('if the service gets another volume during the copy', async () => {
    addDb()
    const { TaskTemplate } = swarm.add('next', {
      mounts: [...data, volume('new', { Target: '/new' })],
      replicas: 0,
    }).Spec
    swarm.services.delete('id-next')
    swarm.on('live pass', () =>
      swarm.update('db', (spec) => withConstraints({ ...spec, TaskTemplate }, constraintsOf(spec))),
    )
    expectReverted(await swarm.move(), /changed during/)
  })

  it('if two volumes do not fit on one disk together', async () => {
    addDb([...data, volume('more', { Target: '/more' })])
    expectReverted(await swarm.move(), /has only .* free for more/)
  })

  it('if a container does not exit', async () => {
    addDb()
    swarm.on('stop db', () => swarm.node1.addContainer('stuck', data, 'running', task))
    swarm.on('exit db', () => vi.advanceTimersByTime(3_600_000))
    expectReverted(await swarm.move(), /still uses the data/)
    expect(swarm.events).not.toContain('last pass')
  })
})

describe('a service that fails on the target stays there with its copy', () => {
  it.each<[string, () => unknown]>([
    ['it has written data', () => swarm.hasTargetChanged.mockResolvedValue(true)],
    ['the data cannot be compared', () => swarm.hasTargetChanged.mockImplementation(fail)],
    [
      'a task starts during the comparison',
      () =>
        swarm.hasTargetChanged.mockImplementation(
          async () => !swarm.node2.addContainer('late', data, 'running', task),
        ),
    ],
  ])('if %s', async (_, arrange) => {
    addDb()
    failOnTarget()
    arrange()
    expect(await swarm.move()).toMatch(/^failed: db did not start on node2/)
    expect([constraintsOf(swarm.spec('db')), targetVolumes()]).toEqual([['node.hostname==node2'], ['data']])
  })
})

it('compares a folder at its destination, after the other services have stopped writing', async () => {
  addDb(files)
  swarm.add('worker', { mounts: files })
  swarm.canStart = ({ Name }, hostname) => Name === 'worker' || hostname === 'node1'
  swarm.hasTargetChanged.mockImplementation(async (_, destination) => {
    swarm.record(`compare ${destination === undefined ? 'staging' : 'destination'}`)
    return false
  })
  expect(await swarm.move()).toMatch(/Nothing was moved.*keeps the copied data/)
  expect(swarm.events.join()).toContain('exit worker,compare destination')
  expect(constraintsOf(swarm.spec('db'))).toEqual(['node.id==id-node1'])
})

describe('a reverted move keeps a volume on the target', () => {
  it('that appeared after the plan, and copies nothing into it', async () => {
    addDb()
    swarm.onRequest = ({ path }) => void (path.startsWith('/images') && swarm.node2.addVolume('data'))
    expectReverted(await swarm.move(), /already has a volume named data/)
    expect([targetVolumes(), swarm.events]).toEqual([['data'], []])
  })

  it('that a container has used, and keeps the service away from it', async () => {
    addDb()
    swarm.on('live pass', () => [swarm.node2.addContainer('job', data, 'exited'), fail()])
    expectReverted(await swarm.move(), /was not removed from node2/)
    expect([targetVolumes(), constraintsOf(swarm.spec('db'))]).toEqual([['data'], ['node.id==id-node1']])
  })
})

it('does not copy an empty volume if the original was removed after the plan', async () => {
  addDb()
  swarm.onRequest = ({ path }) => void (path.startsWith('/images') && swarm.node1.volumes.clear())
  expectReverted(await swarm.move(), /has been removed/)
})

it('changes nothing if another move of the service began after the plan', async () => {
  addDb()
  const action = { kind: 'service.move', service: 'db', node: 'node2', stackFile: false } as const
  const accepted = await runMove(action, swarm.context())
  swarm.journal.set('other', (await planMove(action, swarm.context())).record)
  expect([await swarm.run(Promise.resolve(accepted)), swarm.events]).toEqual([
    expect.stringContaining('already being moved'),
    [],
  ])
})

it('keeps a service in the journal if its spec cannot be read for the revert', async () => {
  addDb()
  swarm.on('last pass', () => {
    swarm.onRequest = ({ path }) => void (path === '/services/id-db' && fail())
    fail()
  })
  expect(await swarm.move()).toMatch(/did not finish/)
  expect([swarm.journal.size, swarm.replicaJournal.get('db')]).toEqual([1, 1])
  expect(swarm.release).toHaveBeenCalledWith('operation', ['id-db'])
})

it.each<[string, () => unknown, string[], string[]]>([
  [
    'a folder with a subfolder',
    () => addDb([...files, folder('/srv/app/media')]),
    ['/srv/app'],
    ['/srv/app', '/srv/app/media'],
  ],
  [
    'a read-only folder that the target lacks',
    () => addDb([folder('/srv/app', true)]),
    ['/srv/app'],
    ['/srv/app'],
  ],
  [
    'a read-only folder that another service keeps reading',
    () => ['db', 'other'].map((name) => swarm.add(name, { mounts: [folder('/srv/app', true)] })),
    ['/srv/app'],
    [],
  ],
  ['a system path', () => addDb([...files, folder('/etc/ssh')]), ['/srv/app'], ['/srv/app']],
  [
    'a folder that both nodes see',
    () => [addDb(files), swarm.node2.paths.set('/srv/app', {}), (swarm.statuses['marker'] = 86)],
    [],
    [],
  ],
])('for %s, copies and reassigns only the data that leaves', async (_, arrange, copied, reassigned) => {
  const followMove = vi.fn<MoveTools['followMove']>(() => [])
  swarm.overrides = { followMove }
  arrange()
  expect(await swarm.move()).toMatch(/^converged/)
  expect([
    swarm.events.filter((each) => each.startsWith('fill')),
    followMove.mock.calls.map(([{ from }]) => from),
  ]).toEqual([copied.map((path) => `fill ${path}`), reassigned])
})

it('copies a single file from the folder around it', async () => {
  swarm.node1.paths.set('/srv/app', { kind: 'file' })
  addDb(files)
  await swarm.move()
  expect(vi.mocked(openVolumeShell).mock.lastCall?.[1].workingDir).toBe('/volume')
})

describe('a volume that the target already has', () => {
  beforeEach(() => {
    addDb()
    swarm.node2.addVolume('data')
  })

  it('is set aside after the last pass', async () => {
    expect(await swarm.move()).toMatch(/^converged: .* is in data-before-/)
    expect(swarm.events.join()).toMatch(/last pass,create volume data-before-\S+ on node2,swap data,start db/)
    expect(targetVolumes()).toEqual(['data', 'data-before'])
    expect(swarm.hostScript).not.toHaveBeenCalled()
  })

  it.each<[string, () => unknown, RegExp]>([
    ['it cannot be swapped', () => (swarm.statuses['probe'] = 1), /could not be written/],
    ['the last pass fails', () => swarm.on('last pass', fail), /script failed/],
    [
      'a container starts to use it',
      () => swarm.on('last pass', () => swarm.node2.addContainer('job', data)),
      /job uses data/,
    ],
    [
      'the swap fails before it starts',
      () => Object.assign(swarm.statuses, { swap: 1, repair: EXIT_SWAP_NOT_STARTED }),
      /could not be written/,
    ],
  ])('is all that remains if %s', async (_, arrange, message) => {
    arrange()
    expectReverted(await swarm.move(), message)
    expect(targetVolumes()).toEqual(['data'])
  })

  it.each([
    [0, ['data', 'data-before']],
    [1, ['data', 'data-moving', 'data-before']],
  ])('stays set aside after a failed swap whose repair exits with %i', async (repair, volumes) => {
    Object.assign(swarm.statuses, { swap: 1, repair })
    expectReverted(await swarm.move(), /may be in data-before-/)
    expect([targetVolumes(), constraintsOf(swarm.spec('db'))]).toEqual([volumes, ['node.id==id-node1']])
  })

  it('is not set aside into an existing volume', async () => {
    swarm.on('last pass', () =>
      swarm.node2.addVolume(swarm.journal.get('operation')?.staged?.[0]?.before ?? ''),
    )
    expectReverted(await swarm.move(), /already has a volume named data-before/)
    expect(swarm.events).not.toContain('swap data')
    expect(targetVolumes()).toEqual(['data', 'data-before'])
  })

  it('does not let a service that someone started during the swap switch nodes', async () => {
    swarm.on('swap data', () => swarm.scale('db', 1))
    expectReverted(await swarm.move(), /Someone else started db/)
  })

  it('does not let a canceled move switch nodes after the swap', async () => {
    swarm.on('swap data', () => swarm.cancel())
    expectReverted(await swarm.move(), /^stopped/)
  })
})

describe('a folder that the target already has', () => {
  const scripts = () => swarm.events.filter((each) => /^(?:swap|fill)/.test(each))
  beforeEach(() => void swarm.node2.paths.set('/srv/app', {}))

  it('is set aside, except for a share inside it', async () => {
    swarm.node1.paths.set('/srv/app/nas', { fileSystem: 'nfs4' })
    addDb([...files, folder('/srv/app/nas')])
    expect(await swarm.move()).toMatch(/^converged: .* is in \/srv\/.swarmdeck-before-/)
    expect(swarm.hostScript.mock.calls.filter(([, script]) => script === 'swap')).toMatchObject([
      [{}, 'swap', { keep: [{ path: 'nas' }] }, {}],
    ])
    expect(swarm.sourceMounts).toContainEqual({ Type: 'tmpfs', Target: '/volume/volume/nas' })
  })

  it.each<[string, () => unknown]>([
    ['both nodes see the same files', () => [addDb(files), (swarm.statuses['marker'] = 86)]],
    ['the service only reads it', () => addDb([folder('/srv/app', true)])],
    [
      'the service only reads it, on a node without a shell',
      () => [addDb([folder('/srv/app', true)]), swarm.node2.paths.set('/srv/app', { kind: 'unknown' })],
    ],
    ['it is a share', () => [addDb(files), swarm.node1.paths.set('/srv/app', { fileSystem: 'nfs4' })]],
    [
      'it is disposable',
      () =>
        swarm.add('db', {
          mounts: [...data, ...files],
          spec: { Labels: { 'swarmdeck.data.disposable': '/srv/app' } },
        }),
    ],
  ])('is left alone if %s', async (_, arrange) => {
    arrange()
    expect(await swarm.move()).toMatch(/^converged/)
    expect(scripts()).toEqual([])
  })

  it.each<[string, () => unknown, RegExp]>([
    [
      'it is on a share',
      () => swarm.node2.paths.set('/srv/app', { fileSystem: 'nfs4' }),
      /network share on node2/,
    ],
    ['the test for shared storage fails', () => (swarm.statuses['marker'] = 1), /cannot be read on node1/],
    [
      'its marker cannot be written',
      () => [(swarm.statuses['prepare'] = 1), swarm.on('marker /srv/app', fail)],
      /could not be written/,
    ],
    [
      'its staging folder cannot be created',
      () => swarm.on('marker /srv/app', () => (swarm.statuses['prepare'] = 1)),
      /could not be written/,
    ],
    [
      'it belongs to the system',
      () => swarm.resolve.mockRejectedValue(new AppError('input.invalid', 'It belongs to the system.')),
      /belongs to the system/,
    ],
    [
      'a container starts to use it',
      () => swarm.on('last pass', () => swarm.node2.addContainer('job', files)),
      /job uses/,
    ],
    ['the swap fails', () => (swarm.statuses['swap'] = 1), /could not be written/],
  ])('stops the move if %s', async (_, arrange, message) => {
    addDb(files)
    arrange()
    expectReverted(await swarm.move(), message)
  })

  it('stops the move if a container starts to use it, and the service writes to only a part of it', async () => {
    swarm.node2.paths.clear()
    addDb([folder('/srv/app', true), folder('/srv/app/media')])
    swarm.on('last pass', () => swarm.node2.addContainer('job', files))
    expectReverted(await swarm.move(), /job uses/)
  })

  it('stops the move if another moved folder links into it', async () => {
    addDb([...files, folder('/srv/media')])
    swarm.node2.paths.set('/srv/media', { realPath: '/srv/app/media' })
    expectReverted(await swarm.move(), /overlap through a symbolic link on node2/)
  })
})

it('creates a volume that binds a moved folder with its options', async () => {
  const options = { type: 'none', o: 'bind', device: '/srv/app' }
  addDb()
  swarm.node1.addVolume('data', options)
  swarm.node1.paths.set('/srv/app', {})
  expect(await swarm.move()).toMatch(/^converged/)
  expect(swarm.events).toContain('fill /srv/app')
  expect(swarm.node2.volumes.get('data')?.Options).toEqual(options)
})
