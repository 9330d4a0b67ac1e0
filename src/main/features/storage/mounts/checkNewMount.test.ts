import { describe, expect, onTestFinished, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleManager, sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import type { NewMount } from '#core/actions/actionTools.ts'
import { getPath } from '#shared/util/json.ts'
import { create } from '../../services/createService.ts'
import { edit } from '../../services/editService.ts'
import { checkNewMount } from './checkNewMount.ts'
import { mountVolume } from './mountVolume.ts'

const { signal } = new AbortController()
const options = { type: 'nfs', device: ':/data', o: 'addr=127.0.0.1' }
const service = sampleService({ name: 'web' })
const state = sampleState({
  nodes: [sampleManager('manager', true, true), sampleNode({ id: 'worker', hostname: 'worker' })],
  services: [service],
  tasks: [sampleTask({ serviceId: service.id, nodeId: 'worker' })],
})
const mountFailed = new AppError('volume.mountFailed', 'The share cannot be mounted.')
const unreachable = new AppError('link.lost', 'The node is unreachable.')
type Result = 'root' | 'squashed' | 'denied' | 'read-only' | AppError

function check(mount: Partial<NewMount>, worker: Result, manager = worker) {
  const volume = { name: 'data', stack: null, options: { driver: 'local', ...options }, passwordMark: '' }
  const tools = toolsWith({
    clusterState: async () => state,
    nodeHost: async (address) => fakeHost({ address }),
    findVolumes: async () => new Map([['worker', [volume]]]),
  })
  return checkNewMount({ name: 'data', ...mount }, tools, signal, async ({ address }, tested) => {
    expect(tested).toEqual(options)
    const result = address === 'worker' ? worker : manager
    if (result instanceof AppError) throw result
    return result
  })
}

test('only a squashed NFS share needs nocopy', async () => {
  expect(await check({}, 'squashed')).toEqual({ noCopy: true, warnings: [] })
  expect(await check({}, 'root')).toEqual({ noCopy: false, warnings: [] })
  expect(await check({ options: {} }, 'squashed')).toEqual({ noCopy: false, warnings: [] })
})

test('refuses an unusable share only if it would replace running tasks', async () => {
  await expect(check({ service: 'web' }, mountFailed, 'root')).rejects.toThrow(mountFailed.message)
  await expect(check({ service: 'web' }, 'denied')).rejects.toMatchObject({
    hint: expect.stringContaining('no_root_squash'),
  })
  expect(await check({ service: 'web', readOnly: true }, 'denied')).toMatchObject({ noCopy: true })
  expect((await check({}, 'denied')).warnings[0]).toContain('no_root_squash')
})

test('warns about a read-only export, unless the mount is read-only', async () => {
  expect(await check({ service: 'web' }, 'read-only')).toEqual({
    noCopy: true,
    warnings: ['Services cannot write to data on manager and worker, because the export is read-only.'],
  })
  expect(await check({ service: 'web', readOnly: true }, 'read-only')).toEqual({ noCopy: true, warnings: [] })
})

test('tries another node, and assumes root_squash if no node can run the test', async () => {
  expect(await check({ service: 'web' }, unreachable, 'root')).toEqual({
    noCopy: false,
    warnings: [expect.stringContaining('could not be tested on worker')],
  })
  expect(await check({ service: 'web' }, unreachable)).toEqual({
    noCopy: true,
    warnings: [expect.stringContaining('unreachable'), expect.stringContaining('nocopy')],
  })
})

describe('a share that only some nodes can mount', () => {
  const names = ['a', 'b', 'c', 'd', 'e']

  /** The service runs on every node but `e`. */
  async function checkAll(mount: Partial<NewMount>, results: Record<string, Result>) {
    const tested: string[] = []
    const tools = toolsWith({
      clusterState: async () =>
        sampleState({
          nodes: names.map((id) => sampleNode({ id, hostname: id })),
          services: [service],
          tasks: names.slice(0, -1).map((id) => sampleTask({ id, serviceId: service.id, nodeId: id })),
        }),
      nodeHost: async (address) => fakeHost({ address }),
    })
    const request = { name: 'data', options, service: 'web', ...mount }
    const checked = await checkNewMount(request, tools, signal, async ({ address }) => {
      tested.push(address)
      const result = results[address] ?? 'root'
      if (result instanceof AppError) throw result
      return result
    })
    return { ...checked, tested }
  }

  test('is refused if any node with a task cannot', () =>
    expect(checkAll({}, { d: mountFailed })).rejects.toThrow('On d: The share cannot be mounted.'))

  test('causes a warning for a node without a task', async () =>
    expect(await checkAll({}, { e: mountFailed })).toMatchObject({
      warnings: [expect.stringContaining('data does not work on e.')],
      unusableOn: ['e'],
      tested: names,
    }))

  test('needs nocopy if any node is squashed', async () =>
    expect(await checkAll({}, { d: 'squashed' })).toMatchObject({ noCopy: true, warnings: [] }))

  test.each([{ nodeIds: ['b'] }, { service: undefined, constraints: ['node.hostname==b'] }])(
    'is not tested where the service will not run: %j',
    async (mount) =>
      expect(await checkAll(mount, { a: mountFailed })).toMatchObject({ warnings: [], tested: ['b'] }),
  )
})

test('fails instead of warning if the folder could not be created', async () => {
  await expect(check({ createFolder: true }, mountFailed)).rejects.toBe(mountFailed)
  expect(await check({ createFolder: true }, 'root')).toEqual({ noCopy: false, warnings: [] })
})

describe('a CIFS share', () => {
  const withPassword = (password: string) => ({
    type: 'cifs',
    device: '//127.0.0.1/team',
    o: `username=web,password=${password}`,
  })

  /** The server accepts only the password `right`. `stored` is the password of a volume that the node has. */
  async function checkCifs(mount: Partial<NewMount>, stored?: string) {
    let tested = ''
    const fake = await fakeEngine(({ path, body }) => {
      if (path === '/volumes/data')
        return stored === undefined
          ? undefined
          : { body: { Name: 'data', Driver: 'local', Options: withPassword(stored) } }
      if (path === '/containers/create') tested = JSON.stringify(body)
      if (path.endsWith('/start') && tested.includes('password=') && !tested.includes('password=right'))
        return {
          status: 500,
          body: {
            message:
              'failed to mount local volume: mount //127.0.0.1/team:/var/lib/docker/volumes/a/_data, data: username=web,password=********: permission denied',
          },
        }
      return {
        body: path.endsWith('/logs')
          ? ''
          : { Id: 'id', StatusCode: 0, State: { Status: 'exited', ExitCode: 0 } },
      }
    })
    onTestFinished(() => fake.close())
    const listed = { name: 'data', stack: null, options: withPassword('…'), passwordMark: '' }
    const tools = toolsWith({
      clusterState: async () => state,
      nodeHost: async () => fakeHost({ engine: fake.engine }),
      findVolumes: async () => new Map([['worker', [listed]]]),
      logins: async () => null,
    })
    return checkNewMount({ name: 'data', service: 'web', image: 'busybox', ...mount }, tools, signal)
  }

  test.each<[string, (password: string) => ReturnType<typeof checkCifs>]>([
    ['the request', (password) => checkCifs({ options: withPassword(password) })],
    ['a volume that is mounted by name', (password) => checkCifs({}, password)],
    [
      'the node’s volume, which overrides the request',
      (password) => checkCifs({ options: withPassword('other') }, password),
    ],
  ])('is tested with the password of %s', async (_, run) => {
    await expect(run('wrong')).rejects.toMatchObject({ code: 'volume.mountFailed' })
    expect(await run('right')).toEqual({ noCopy: false, warnings: [] })
  })

  test('causes only a warning for a new service', async () =>
    expect(await checkCifs({ options: withPassword('wrong'), service: undefined })).toEqual({
      noCopy: false,
      warnings: [expect.stringContaining('cannot be mounted')],
      unusableOn: expect.any(Array),
    }))
})

describe('an action on a squashed share', () => {
  const mount = { type: 'volume', source: 'data', target: '/data' }
  const raw = { Type: 'volume', Source: 'data', Target: '/data' }
  const editMounts = (to: object[], from?: object[]) => ({
    kind: 'service.edit',
    changes: [{ field: 'mounts', from, to }],
  })

  /** Returns the mounts that Docker receives. */
  async function run(input: object, Mounts: object[] = []) {
    const Spec = {
      Name: 'web',
      Mode: { Global: {} },
      TaskTemplate: { ContainerSpec: { Image: 'web', Mounts } },
    }
    const fake = await fakeEngine(({ path }) => ({
      body: /\/services\/./.test(path) ? { ID: 'id', Version: { Index: 1 }, Spec } : [],
      ...(path.includes('distribution') && { status: 500 }),
    }))
    onTestFinished(() => fake.close())
    const tools = toolsWith({
      clusterState: async () => sampleState({ nodes: [] }),
      logins: async () => null,
      checkNewMount: async () => ({ noCopy: true, warnings: [] }),
    })
    const context = { engine: fake.engine, tools, signal }
    const parsed = action.parse({ service: 'web', ...input })
    if (parsed.kind === 'volume.mount') await mountVolume(parsed, context)
    if (parsed.kind === 'service.edit') await edit.run(parsed, context)
    if (parsed.kind === 'service.create') await create.run(parsed, context)
    return getPath(
      fake.requests.find(({ method }) => method === 'POST')?.body,
      'TaskTemplate',
      'ContainerSpec',
      'Mounts',
    )
  }

  test.each([
    { kind: 'volume.mount', name: 'data', target: '/data', options },
    {
      kind: 'service.create',
      draft: { name: 'web', image: 'web', mode: { kind: 'global' }, mounts: [mount] },
    },
    editMounts([mount]),
  ])('$kind sets nocopy', async (input) => {
    expect(await run(input)).toMatchObject([{ VolumeOptions: { NoCopy: true } }])
  })

  test('an edit changes nocopy of an existing mount only on request, and keeps its options', async () => {
    const DriverConfig = { Name: 'local', Options: options }
    const copying = [{ ...raw, VolumeOptions: { DriverConfig } }]
    const notCopying = [{ ...raw, VolumeOptions: { DriverConfig, NoCopy: true } }]
    for (const mounts of [copying, notCopying])
      expect(await run(editMounts([mount], [mount]), mounts)).toEqual(mounts)
    expect(await run(editMounts([{ ...mount, noCopy: true }]), copying)).toEqual(notCopying)
    expect(await run(editMounts([{ ...mount, noCopy: false }]), notCopying)).toEqual(copying)
  })
})
