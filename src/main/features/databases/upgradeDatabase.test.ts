// Tests the actions that replace or remove a database's data. PostgreSQL 16 runs on node1, with the volume db-16.
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import {
  databaseLabel,
  readDatabaseRecord,
  withRetainedLabel,
} from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { MemorySwarm, volume, type ServiceOptions } from '#testing/engine/memorySwarm.ts'
import * as containerExec from '#core/docker/containerExec.ts'
import { labelsOf, withContainer } from '../apps/index.ts'
import { databaseActions } from './actions.ts'
import * as copy from './copyDatabase.ts'
import { volumeOf } from './databaseSpec.ts'

const mountOf = (name: string) => [volume(name, { Target: '/var/lib/postgresql/data' })]
const old = { volume: 'db-15', node: 'node2', image: 'postgres:15', until: '2026-01-01T00:00:00.000Z' }
const record = { engine: 'postgres', app: 'web', prefix: 'DB', passwordAs: 'file' } as const
const appLabels = toAppRecordLabel({
  source: { url: 'https://git.example/web', ref: '', path: '' },
  type: 'dockerfile',
  port: 80,
  versions: [],
})
const fail = (): never => {
  throw new AppError('host.commandFailed', 'The script failed.')
}

let swarm: MemorySwarm
let loginStatus: number
function addDatabase(changes: ServiceOptions = {}): void {
  const spec = { Labels: databaseLabel({ ...record, others: [old] }), ...changes.spec }
  const constraints = ['node.hostname==node1']
  swarm.tasks = swarm.tasks.filter(({ ServiceID }) => ServiceID !== 'id-db')
  swarm.node1.containers.clear()
  swarm.add('db', {
    image: 'postgres:16',
    mounts: mountOf('db-16'),
    networks: ['id-db'],
    constraints,
    ...changes,
    spec,
  })
}

beforeEach(() => {
  swarm = new MemorySwarm()
  addDatabase()
  swarm.add('web', { networks: ['id-db'], spec: { Labels: appLabels } }, swarm.node3)
  swarm.node2.addVolume('db-15')
  swarm.addObject('secrets', { Name: 'db-password' })
  swarm.addObject('networks', { Name: 'db', Labels: { 'swarmdeck.database.network': 'db' } })
  loginStatus = 0
  vi.spyOn(copy, 'copyDatabase').mockImplementation(async function* (_, server) {
    yield { detail: '' }
    swarm.record(`load ${server.volume?.name}`)
    return '1 table'
  })
  vi.spyOn(containerExec, 'execInContainer').mockImplementation(async (_, __, command) => {
    if (command.join().includes('vacuumdb')) swarm.record('log in')
    return { code: loginStatus, stdout: Buffer.from(''), stderr: '' }
  })
})

const volumes = () => swarm.nodes.flatMap((node) => [...node.volumes.keys()])
const current = () => [volumeOf(swarm.spec('db'), 'postgres'), imageOf(swarm.spec('db')), swarm.locate('db')]
const others = () => readDatabaseRecord(labelsOf(swarm.spec('db')))?.others.map((each) => each.volume)

describe('an upgrade', () => {
  const upgrade = (image = 'postgres:17') =>
    swarm.run(
      databaseActions['database.raise'].run(
        { kind: 'database.raise', service: 'db', image },
        swarm.context(),
      ),
    )

  it('stops the clients until the new version accepts a login, and keeps the old volume', async () => {
    expect(await upgrade()).toMatch(/^converged/)
    expect(swarm.events.filter((each) => !each.startsWith('exit')).join(', ')).toBe(
      'stop web, create volume db-17 on node1, load db-17, stop db, start db on node1, log in, start web on node3',
    )
    expect([current(), others(), volumes()]).toEqual([
      ['db-17', 'postgres:17', 'node1'],
      ['db-16', 'db-15'],
      ['db-16', 'db-17', 'db-15'],
    ])
  })

  it('does not load into an existing volume', async () => {
    swarm.node1.addVolume('db-17')
    await upgrade()
    expect(swarm.events).toContain('load db-17-2')
  })

  it.each<[string, () => unknown, string, string?]>([
    ['the version is older', () => {}, 'older', 'postgres:14'],
    [
      'the database publishes a port',
      () => addDatabase({ spec: { EndpointSpec: { Ports: [{ PublishedPort: 5432, TargetPort: 5432 }] } } }),
      'publishes a port',
    ],
    [
      'a client is global',
      () => swarm.add('agent', { networks: ['id-db'], spec: { Mode: { Global: {} } } }),
      'cannot stop agent',
    ],
    ['the database is not pinned', () => addDatabase({ constraints: [] }), 'cannot determine'],
    ['the database is stopped', () => addDatabase({ replicas: 0 }), 'not running'],
  ])('is refused if %s', async (_, arrange, message, image) => {
    arrange()
    expect([await upgrade(image), swarm.events]).toEqual([
      expect.stringMatching(`^refused: .*${message}`),
      [],
    ])
  })

  it.each<[string, () => unknown, string]>([
    ['the load fails', () => swarm.on('load db-17', fail), '^failed: The script failed'],
    ['it is canceled', () => swarm.on('load db-17', () => swarm.cancel()), '^stopped'],
    [
      'a client starts during the dump',
      () => swarm.on('load db-17', () => swarm.scale('web', 1)),
      'web started during the dump',
    ],
    [
      'a job has run during the dump',
      () =>
        swarm.on('load db-17', () => {
          swarm.add('job', { networks: ['id-db'] })
          Object.assign(swarm.tasks.at(-1) ?? {}, { DesiredState: 'shutdown', Status: { State: 'complete' } })
        }),
      'job started during the dump',
    ],
    [
      'a client does not stop',
      () => swarm.on('create volume db-17 on node1', () => swarm.add('late', { networks: ['id-db'] })),
      'late did not stop',
    ],
    [
      'the new version does not start',
      () => (swarm.canStart = (spec) => imageOf(spec) !== 'postgres:17'),
      'db did not start',
    ],
    ['the new version refuses the login', () => (loginStatus = 1), 'failed the post-upgrade check'],
  ])('is rolled back if %s', async (_, arrange, message) => {
    arrange()
    expect(await upgrade()).toMatch(new RegExp(message))
    expect([current(), volumes(), swarm.locate('web')]).toEqual([
      ['db-16', 'postgres:16', 'node1'],
      ['db-16', 'db-15'],
      'node3',
    ])
  })

  it('neither loads into nor removes a volume that appeared after the plan', async () => {
    swarm.on('stop web', () => swarm.node1.addVolume('db-17'))
    expect(await upgrade()).toMatch(/^failed: Another process created db-17/)
    expect(volumes()).toContain('db-17')
  })

  it('does not replace a volume that someone mounted during the dump', async () => {
    swarm.on('load db-17', () =>
      swarm.update('db', (spec) => withContainer(spec, { Mounts: mountOf('restored') })),
    )
    expect(await upgrade()).toMatch(/^failed: db’s volume changed/)
    expect(current()[0]).toBe('restored')
  })
})

describe('a switch to another version', () => {
  const switchTo = (name: string) =>
    swarm.run(
      databaseActions['database.switch'].run(
        { kind: 'database.switch', service: 'db', volume: name },
        swarm.context(),
      ),
    )

  it('uses that volume’s image and node, and remembers the current volume', async () => {
    await switchTo('db-15')
    expect([current(), others()]).toEqual([['db-15', 'postgres:15', 'node2'], ['db-16']])
    expect(swarm.spec('db').TaskTemplate.ContainerSpec).toMatchObject({
      Mounts: [{ VolumeOptions: { NoCopy: true } }],
    })
  })

  it.each<[string, () => unknown, string, string?]>([
    ['the volume is gone', () => swarm.node2.volumes.clear(), 'no longer has'],
    ['the volume belongs to no version', () => swarm.node1.addVolume('other'), 'No other version', 'other'],
    ['its node is drained', () => (swarm.node2.raw.Spec.Availability = 'drain'), 'paused or drained'],
    [
      'someone has just mounted another volume',
      () =>
        (swarm.onRequest = ({ path }) => {
          if (path.startsWith('/volumes'))
            Object.assign(swarm.spec('db').TaskTemplate.ContainerSpec ?? {}, { Mounts: mountOf('restored') })
        }),
      'volume changed',
    ],
  ])('is refused if %s', async (_, arrange, message, name = 'db-15') => {
    arrange()
    expect([await switchTo(name), swarm.events]).toEqual([
      expect.stringMatching(`^refused: .*${message}`),
      [],
    ])
  })
})

describe('the removal of a version', () => {
  const prune = (name: string) =>
    swarm.run(
      databaseActions['database.prune'].run(
        { kind: 'database.prune', service: 'db', volume: name },
        swarm.context(),
      ),
    )

  it('removes only a stored version that no service mounts', async () => {
    expect(await prune('db-16')).toMatch(/^refused/)
    swarm.add('reader', { mounts: [volume('db-15')], replicas: 0 })
    expect([await prune('db-15'), others()]).toEqual([
      expect.stringMatching(/^failed: .*reader mounts it/),
      ['db-15'],
    ])
    swarm.services.delete('id-reader')
    expect([await prune('db-15'), others(), volumes()]).toEqual([
      expect.stringMatching(/^converged/),
      [],
      ['db-16'],
    ])
  })
})

it.each([
  ['database.switch', ['db-16', 'db-14']],
  ['database.prune', ['db-14']],
] as const)('%s remembers the remaining versions', async (kind, remaining) => {
  addDatabase({ spec: { Labels: databaseLabel({ ...record, others: [old, { ...old, volume: 'db-14' }] }) } })
  const request = { service: 'db', volume: 'db-15' }
  await swarm.run(
    kind === 'database.switch'
      ? databaseActions[kind].run({ kind, ...request }, swarm.context())
      : databaseActions[kind].run({ kind, ...request }, swarm.context()),
  )
  expect(others()).toEqual(remaining)
})

describe('the removal of a database', () => {
  const { run, preview } = databaseActions['database.remove']
  const removal = (withData: boolean) => ({ kind: 'database.remove', service: 'db', withData }) as const
  const remove = (withData: boolean) => swarm.run(run(removal(withData), swarm.context()))

  it('keeps the data, and labels the password with its location', async () => {
    expect(await remove(false)).toMatch(/^converged/)
    expect(volumes()).toEqual(['db-16', 'db-15'])
    expect(JSON.stringify(swarm.objects['secrets'])).toContain('db-16')
  })

  it('removes the data only on request, after the name is typed', async () => {
    expect(await preview(removal(true), swarm.context())).toMatchObject({ typedName: 'db' })
    expect(await remove(true)).toMatch(/^converged/)
    expect([volumes(), swarm.objects['secrets']]).toEqual([[], []])
  })

  it('names and keeps the copies that restores and moves have left', async () => {
    for (const name of ['db-16-before-2027', 'db-23dec', 'dbx']) swarm.node1.addVolume(name)
    swarm.node3.addVolume('db-16')
    const { consequences } = await preview(removal(true), swarm.context())
    expect(consequences.flatMap(({ tone, text }) => (tone === 'warn' ? text : []))).toContain(
      'Other volumes that may hold its data will be kept: db-16 on node3, db-16-before-2027 on node1 and db-23dec on node1.',
    )
    expect(await remove(true)).toMatch(/^converged.*Kept db-16 on node3/)
    expect(swarm.node3.volumes.has('db-16')).toBe(true)
  })

  it.each<[string, () => unknown]>([
    ['its location is unknown', () => addDatabase({ constraints: [] })],
    ['one of its nodes is unreachable', () => (swarm.node2.isReachable = false)],
    ['Swarmdeck did not create it', () => addDatabase({ spec: { Labels: {} } })],
  ])('with its data is refused if %s', async (_, arrange) => {
    arrange()
    expect([await remove(true), swarm.events]).toEqual([expect.stringMatching(/^refused/), []])
  })
})

describe('a new database', () => {
  const add = (changes: object = {}) => {
    const action = {
      kind: 'database.add',
      app: 'web',
      engine: 'postgres',
      name: 'new',
      passwordAs: 'file',
      ...changes,
    } as const
    return swarm.run(databaseActions['database.add'].run(action, swarm.context()))
  }
  const retainData = () =>
    swarm.addObject('secrets', {
      Name: 'new-password',
      Labels: withRetainedLabel({}, { name: 'new', engine: 'postgres', data: old, others: [] }),
    })

  it('avoids the preferred volume name if the node’s volumes cannot be listed', async () => {
    swarm.node2.isReachable = false
    await add({ node: 'node2', image: 'postgres:15' })
    expect(volumeOf(swarm.spec('new'), 'postgres')).toMatch(/^new-15-/)
  })

  it('starts on the node, volume and version of a removed database with its name', async () => {
    retainData()
    expect(await add()).toMatch(/^converged/)
    expect([
      swarm.locate('new'),
      volumeOf(swarm.spec('new'), 'postgres'),
      imageOf(swarm.spec('new')),
    ]).toEqual(['node2', 'db-15', 'postgres:15'])
    expect(swarm.spec('new')).toMatchObject({
      TaskTemplate: { Placement: { MaxReplicas: 1 } },
      UpdateConfig: { Order: 'stop-first' },
    })
  })

  it.each<[string, object, string, (() => unknown)?]>([
    ['another major version', { image: 'postgres:17' }, 'contains data'],
    ['another engine', { engine: 'mariadb' }, 'already a secret'],
    ['another node', { node: 'node1' }, 'is still on node2'],
    ['a missing volume', {}, 'no longer has', () => swarm.node2.volumes.clear()],
    ['an unrelated network', {}, 'already a network', () => swarm.addObject('networks', { Name: 'new' })],
    [
      'variables in use',
      {},
      'already has',
      () => swarm.update('web', (spec) => withContainer(spec, { Env: ['DATABASE_URL=x'] })),
    ],
  ])('does not reuse the data of a removed database with %s', async (_, changes, message, arrange) => {
    retainData()
    arrange?.()
    expect(await add(changes)).toMatch(new RegExp(`^refused: .*${message}`))
  })

  it.each<[string, () => unknown, object]>([
    ['the data of a removed database', retainData, {}],
    [
      'a volume that had its preferred name',
      () => swarm.node2.addVolume('new-15'),
      { node: 'node2', image: 'postgres:15' },
    ],
  ])('keeps %s if it fails to start', async (_, arrange, changes) => {
    arrange()
    const before = structuredClone([volumes(), swarm.objects])
    swarm.canStart = () => false
    expect(await add(changes)).toMatch(/^failed: new did not start.*Nothing was added/)
    expect([volumes(), swarm.objects]).toEqual(before)
  })
})
