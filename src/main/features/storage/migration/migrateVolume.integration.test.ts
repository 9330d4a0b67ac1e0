// Tests volume migrations against a fake single-node swarm. The focus is on crash recovery and data
// safety.
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { z } from 'zod'
import type { ActionInput } from '#shared/actions/index.ts'
import { migrateVolume as migrateAction } from '#shared/actions/storage.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import {
  fakeEngine,
  type FakeEngine,
  type FakeRequest,
  type FakeResponse,
} from '#testing/engine/fakeEngine.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { manager } from '#testing/services/swarmFixtures.ts'
import { rawSpec, replicasOf } from '#core/state/read/rawService.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import * as shareMount from '../mounts/checkShareMount.ts'
import { migrateVolume } from './migrateVolume.ts'
import type { MigrateAction } from './migrationPlan.ts'
import { previewMigration } from './migrationPreview.ts'
import { mockClock, startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const migration: MigrateAction & ActionInput = {
  kind: 'volume.migrate',
  volume: 'data',
  name: 'data-2',
  driver: 'local',
  options: {},
  labels: {},
  copy: true,
  image: 'busybox',
  stopFirst: true,
  removeOld: false,
  stackFile: true,
}
const node = manager('node1')
const state = { ...emptyClusterState({ state: 'idle' }), synced: true, nodes: new Map([[node.id, node]]) }
const signal = new AbortController().signal

let fake: FakeEngine
let volumes: Set<string>
let replicas: number
let isJob: boolean
let mounted: string
let oldOptions: object
let otherMounts: object[]
/** The tasks that run on the old volume. */
let tasks: object[]
let updateState: string
/** The state of the copy container. */
let copy: { Status: string; ExitCode: number }
/** The output of the copy script. */
let copyOutput: string
/** Containers that use the old volume. */
let containers: object[]
const journal = new Map<string, object>()
/** A snapshot of the journal at each service update. */
let journalAtUpdates: object[][]

beforeEach(async () => {
  volumes = new Set(['data'])
  replicas = 2
  isJob = false
  mounted = 'data'
  oldOptions = {}
  otherMounts = []
  tasks = []
  updateState = 'paused'
  copy = { Status: 'running', ExitCode: 0 }
  copyOutput = ''
  containers = []
  journal.clear()
  journalAtUpdates = []
  fake = await fakeEngine(respond)
})
afterEach(() => fake.close())

const service = (): object => ({
  ID: 's1',
  Version: { Index: 1 },
  Spec: {
    Name: 'app',
    TaskTemplate: {
      ContainerSpec: {
        Image: 'db',
        Mounts: [
          {
            Type: 'volume',
            Source: mounted,
            Target: '/data',
            VolumeOptions: { DriverConfig: { Options: oldOptions } },
          },
          ...otherMounts,
        ],
      },
    },
    Mode: isJob ? { ReplicatedJob: { TotalCompletions: 1 } } : { Replicated: { Replicas: replicas } },
  },
  ...(mounted === 'data' ? {} : { UpdateStatus: { State: updateState, Message: 'a task failed' } }),
})

function respond({ method, path, body }: FakeRequest): FakeResponse | undefined {
  const name = path.split('/')[2] ?? ''
  switch (`${method} ${path}`) {
    case 'GET /services':
      return { body: [service()] }
    case 'GET /services/s1':
      return { body: service() }
    case 'POST /services/s1/update':
      journalAtUpdates.push([...journal.values()])
      replicas = replicasOf(rawSpec.parse(body)) ?? 0
      if (JSON.stringify(body).includes('"Source":"data-2"')) mounted = 'data-2'
      return { body: {} }
    case 'GET /tasks':
      return { body: replicas > 0 && mounted === 'data' ? tasks : [] }
    case 'POST /volumes/create':
      volumes.add(z.object({ Name: z.string() }).parse(body).Name)
      return { status: 201, body: {} }
    case 'GET /containers/json':
      return { body: containers }
    case 'POST /containers/create':
      return { status: 201, body: { Id: 'copy' } }
    case 'POST /containers/copy/start':
    case 'DELETE /containers/copy':
      return { body: {} }
    case 'GET /containers/copy/json':
      return { body: { State: { ...copy, Error: '' } } }
    case 'GET /containers/copy/logs':
      return { body: Buffer.from(copyOutput) }
    default:
  }
  if (path.startsWith('/volumes/') && volumes.has(name)) {
    if (method === 'DELETE') volumes.delete(name)
    return { body: { Name: name, Driver: 'local', Options: null } }
  }
  return undefined
}

const host = {
  address: 'root@node1',
  shell: () => Promise.reject(new Error('no shell here')),
  engine: async () => fake.engine,
  close: async () => {},
}
const pinnedTo: Array<readonly string[]> = []
const tools: ActionTools = toolsWith({
  clusterState: async () => state,
  nodeHost: async () => host,
  replicaJournal: {
    note: (task) => void journal.set(task.id, task),
    forget: (id) => void journal.delete(id),
    pins: { add: ({ nodes }) => void pinnedTo.push(nodes), get: () => null, remove() {}, releaseLater() {} },
  },
})

const createContext = () => ({ engine: fake.engine, tools, signal })

/** Runs all steps. Returns the error, or null on success. */
async function runMigration(
  action: MigrateAction,
  onProgress: (progress: StepStatus) => void = () => {},
): Promise<unknown> {
  const { follow } = await migrateVolume(action, createContext())
  if (follow.kind !== 'steps') throw new Error('expected a multi-step operation')
  try {
    for await (const progress of follow.run({ engine: async () => fake.engine, state: () => state }, signal))
      onProgress(progress)
    return null
  } catch (error) {
    return error
  }
}

it('previews a migration that omits `copy`, but refuses to run it', async () => {
  const { copy: _, ...request } = migration
  const action = migrateAction.schema.parse(request)
  await expect(previewMigration(action, createContext())).resolves.toMatchObject({ subject: 'data' })
  await expect(migrateVolume(action, createContext())).rejects.toMatchObject({
    code: 'data.atRisk',
    hint: expect.stringMatching(/"copy": true.*"copy": false/),
    details: { dataRisks: [{ service: 'app', volumes: ['data'] }] },
  })
  expect(fake.requests.filter(({ method }) => method !== 'GET')).toEqual([])
})

it('offers the way back only if a service has switched', async () => {
  const undos: unknown[] = []
  copy = { Status: 'exited', ExitCode: 1 }
  await runMigration(migration, ({ undo }) => undo && undos.push(undo))
  expect(undos).toEqual([])
  await runMigration({ ...migration, copy: false, removeOld: true }, ({ undo }) => undo && undos.push(undo))
  expect(undos).toMatchObject([{ volume: 'data-2', name: 'data', copy: false, removeOld: false }])
})

describe('a migration that stops services for its copy', () => {
  it('keeps the replica counts in the journal until the services run again', async () => {
    const app = { id: 's1', name: 'app', from: 2, to: 0 }
    const whileCopying: object[] = []
    await runMigration(migration, ({ detail }) => {
      if (detail !== 'Copying data to data-2') return
      whileCopying.push({ replicas, noted: [...journal.values()] })
      copy = { Status: 'exited', ExitCode: 1 }
    })
    expect(whileCopying).toEqual([{ replicas: 0, noted: [app] }])
    expect(journalAtUpdates).toEqual([[app], [app]])
    expect(replicas).toBe(2)
    expect(journal.size).toBe(0)
  })
})

it('does not wait for a migrated job to finish, because other services may still be stopped', async () => {
  isJob = true
  copy = { Status: 'exited', ExitCode: 0 }
  expect(await runMigration(migration)).toBeNull()
  expect(mounted).toBe('data-2')
})

it('lets a copy run for more than a day', async () => {
  let polls = 0
  copy = {
    get Status() {
      if (++polls > 1) return 'exited'
      vi.setSystemTime(Date.now() + 48 * 3_600_000)
      return 'running'
    },
    ExitCode: 0,
  }
  await runMigration(migration)
  expect(mounted).toBe('data-2')
})

const share = { type: 'nfs', device: ':/srv/data', o: 'addr=nas.invalid' }

it.each([
  ['root', false],
  ['squashed', true],
] as const)('sets nocopy only if the share needs it: %s', async (access, noCopy) => {
  copy = { Status: 'exited', ExitCode: 0 }
  vi.spyOn(shareMount, 'checkShareAccess').mockResolvedValue(access)
  await runMigration({ ...migration, options: share, copy: false })
  const updates = fake.requests.filter(({ path }) => path === '/services/s1/update')
  expect([mounted, JSON.stringify(updates).includes('"NoCopy":true')]).toEqual(['data-2', noCopy])
})

it('stops nothing if a share that is copied to a local volume has an unreadable folder', async () => {
  fake.intercept = ({ path }) =>
    path === '/volumes/data' ? { body: { Name: 'data', Driver: 'local', Options: share } } : undefined
  copy = { Status: 'exited', ExitCode: 1 }
  copyOutput = 'find: /from/private: Permission denied'
  expect(await runMigration(migration)).toMatchObject({
    hint: expect.stringMatching(/private.*no_root_squash/),
  })
  expect(journalAtUpdates).toEqual([])
})

it.each([true, false])(
  'a refused migration removes the folder only if it created it: %s',
  async (created) => {
    vi.spyOn(shareMount, 'checkShareMount').mockResolvedValue({ created })
    vi.spyOn(shareMount, 'checkShareAccess').mockRejectedValue(new AppError('volume.mountFailed', 'Denied.'))
    const remove = vi.spyOn(shareMount, 'removeEmptyFolder').mockResolvedValue()
    const result = await runMigration({ ...migration, options: share, createFolder: true })
    expect(result).toMatchObject({ message: expect.stringContaining('Denied.') })
    expect(remove).toHaveBeenCalledTimes(Number(created))
  },
)

describe('a migration keeps a service on its node', () => {
  beforeEach(() => {
    const Status = { State: 'running', ContainerStatus: { ContainerID: 'c1' } }
    tasks = [{ ServiceID: 's1', NodeID: node.id, Slot: 1, DesiredState: 'running', Status }]
    copy = { Status: 'exited', ExitCode: 0 }
    pinnedTo.length = 0
  })

  it('after a move to a share only if the service has another local volume', async () => {
    const toShare = { ...migration, options: share, copy: false, stopFirst: false }
    await runMigration(toShare)
    expect({ mounted, pinnedTo }).toEqual({ mounted: 'data-2', pinnedTo: [] })
    mounted = 'data'
    otherMounts = [{ Type: 'volume', Source: 'uploads', Target: '/uploads' }]
    await runMigration(toShare)
    expect(pinnedTo).toEqual([[node.id]])
  })

  it.each([true, false])('if its share is copied to a local volume (stopFirst: %s)', async (stopFirst) => {
    oldOptions = share
    await runMigration({ ...migration, stopFirst })
    expect(pinnedTo).toEqual([[node.id]])
  })
})

describe('a service that does not run with the new volume', () => {
  it('fails the migration, which keeps the old volume', async () => {
    copy = { Status: 'exited', ExitCode: 0 }
    expect(await runMigration({ ...migration, removeOld: true })).toMatchObject({ code: 'engine.failed' })
    expect(volumes).toContain('data')
    expect(replicas).toBe(2)
  })

  it('can be rolled back if it was not stopped', async () => {
    expect(await runMigration({ ...migration, copy: false, stopFirst: false })).toMatchObject({
      hint: expect.stringContaining('roll it back'),
    })
  })

  it('uses the old volume if Docker rolled it back', async () => {
    updateState = 'rollback_completed'
    expect(await runMigration({ ...migration, copy: false, stopFirst: false })).toMatchObject({
      hint: expect.stringContaining('The service was rolled back and uses data again.'),
    })
  })
})

describe('a migration with a copy', () => {
  const expectedError = {
    code: 'input.invalid',
    field: 'name',
    message:
      'node1 already has a volume named data-2, and the copied files would be mixed with its existing data.',
    hint: 'Choose another name, or remove that volume first.',
  }

  it('is rejected if the new volume already exists on a source node', async () => {
    volumes.add('data-2')
    await expect(previewMigration(migration, createContext())).rejects.toMatchObject(expectedError)
    await expect(migrateVolume(migration, createContext())).rejects.toMatchObject(expectedError)
    expect(fake.requests.every(({ method }) => method === 'GET')).toBe(true)
  })

  it('does not copy into a volume that was created after the migration started', async () => {
    const error = await runMigration(migration, ({ detail }) => {
      if (detail === 'Stop app') volumes.add('data-2')
    })
    expect(error).toMatchObject({
      code: 'input.invalid',
      message: expect.stringContaining(expectedError.message),
    })
    expect(fake.requests.map(({ path }) => path)).not.toContain('/containers/create')
    expect(volumes).toEqual(new Set(['data', 'data-2']))
  })

  it('removes the new volume if the copy fails, so that it can be retried', async () => {
    copy = { Status: 'exited', ExitCode: 1 }
    expect(await runMigration(migration)).toMatchObject({ code: 'host.commandFailed' })
    expect(volumes).toEqual(new Set(['data']))
  })

  it('reports a new volume that cannot be removed', async () => {
    copy = { Status: 'exited', ExitCode: 1 }
    const error = await runMigration(migration, ({ detail }) => {
      if (detail === 'Copying data to data-2') containers = [{ Id: 'c1', State: 'running' }]
    })
    expect(error).toMatchObject({
      message: expect.stringMatching(/data-2 could not be removed from node1.*docker volume rm data-2/),
    })
  })

  it('reports a file that would be overwritten, and restores everything', async () => {
    copy = { Status: 'exited', ExitCode: 82 }
    copyOutput = 'taken site\r\n'
    expect(await runMigration(migration)).toMatchObject({
      code: 'input.invalid',
      message: expect.stringContaining('data-2 already contains site'),
    })
    expect(volumes).toEqual(new Set(['data']))
    expect({ replicas, mounted }).toEqual({ replicas: 2, mounted: 'data' })
  })

  it('does not start copying until the stopped containers have exited', async () => {
    const Labels = { 'com.docker.swarm.task.id': 't1' }
    containers = [{ Id: 'c1', Names: ['/app.1.t1'], State: 'running', Labels }]
    copy = { Status: 'exited', ExitCode: 1 }
    const paths = (): string[] => fake.requests.map(({ path }) => path)
    const result = runMigration(migration)
    // The planning step lists the containers once. Wait for further requests, which show that the migration
    // is polling.
    await eventually(() =>
      expect(paths().filter((path) => path === '/containers/json').length).toBeGreaterThan(2),
    )
    expect(paths()).not.toContain('/containers/create')
    containers = []
    await result
    expect(paths()).toContain('/containers/create')
  })

  it('stops nothing if its target fails the test', async () => {
    copy = { Status: 'exited', ExitCode: 82 }
    const options = { type: 'none', o: 'bind', device: '/srv/data' }
    expect(await runMigration({ ...migration, options })).toMatchObject({
      code: 'input.invalid',
      field: 'options',
    })
    expect(journalAtUpdates).toEqual([])
    expect(volumes).toEqual(new Set(['data']))
  })

  it('accepts an existing target volume if copying is turned off', async () => {
    volumes.add('data-2')
    const preview = await previewMigration({ ...migration, copy: false }, createContext())
    expect(preview.confirm).toBe('Migrate data')
  })
})

it.each([
  ['/containers/json', 'still uses data'],
  ['/containers/copy/json', 'did not finish within 168 h'],
])('times out and starts the service again if %s never shows an exit', async (path, message) => {
  const advance = mockClock()
  const Labels = { 'com.docker.swarm.task.id': 't1' }
  if (path === '/containers/json') containers = [{ Id: 'c1', Names: ['/app.1.t1'], State: 'running', Labels }]
  await fake.close()
  fake = await fakeEngine((request) => {
    if (request.path === path) advance(8 * 24 * 60 * 60_000)
    return respond(request)
  })
  expect(await runMigration(migration)).toMatchObject({
    code: 'timeout',
    message: expect.stringContaining(message),
  })
  expect([replicas, mounted, [...volumes]]).toEqual([2, 'data', ['data']])
})
