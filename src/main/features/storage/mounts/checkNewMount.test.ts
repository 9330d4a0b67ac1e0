import { describe, expect, onTestFinished, test } from 'vitest'
import { action } from '../../../../shared/actions/index.ts'
import { AppError } from '../../../../shared/errors.ts'
import { toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { fakeHost } from '../../../../testing/docker/fakeHost.ts'
import { fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import {
  sampleManager,
  sampleNode,
  sampleService,
  sampleState,
  sampleTask,
} from '../../../../testing/state/samples.ts'
import type { NewMount } from '../../../core/actions/actionTools.ts'
import { getPath } from '../../../../shared/util/json.ts'
import { create } from '../../services/createService.ts'
import { edit } from '../../services/editService.ts'
import { checkNewMount } from './checkNewMount.ts'
import { mountVolume } from './mountVolume.ts'

const { signal } = new AbortController()
const options = { type: 'nfs', device: ':/data', o: 'addr=127.0.0.1' }
const service = sampleService({ name: 'web' })
const state = sampleState({
  nodes: [sampleManager('manager', true, true), sampleNode({ id: 'worker' })],
  services: [service],
  tasks: [sampleTask({ serviceId: service.id, nodeId: 'worker' })],
})
const mountFailed = new AppError('volume.mountFailed', 'The share cannot be mounted.')
const unreachable = new AppError('link.lost', 'The node is unreachable.')
type Result = 'root' | 'squashed' | 'denied' | AppError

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
  await expect(check({ service: 'web' }, mountFailed, 'root')).rejects.toBe(mountFailed)
  await expect(check({ service: 'web' }, 'denied')).rejects.toMatchObject({
    hint: expect.stringContaining('no_root_squash'),
  })
  expect(await check({ service: 'web', readOnly: true }, 'denied')).toMatchObject({ noCopy: true })
  expect((await check({}, 'denied')).warnings).toEqual([expect.stringContaining('no_root_squash')])
})

test('tries another node, and assumes root_squash if no node can run the test', async () => {
  expect(await check({ service: 'web' }, unreachable, 'root')).toEqual({ noCopy: false, warnings: [] })
  expect(await check({ service: 'web' }, unreachable)).toEqual({
    noCopy: true,
    warnings: [expect.stringContaining('unreachable')],
  })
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
