import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { removeOldVolumeStep } from './removeOldVolume.ts'
import { removeVolume } from '../volumes/volumeApi.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const signal = new AbortController().signal
let fake: FakeEngine
let mounted: string
let taskState: string
/** The state of the only container that uses the volume. */
let container: { State: string; ExitCode: number; Error: string }
let labels: Readonly<Record<string, string>>

beforeEach(async () => {
  mounted = 'new'
  container = { State: 'exited', ExitCode: 0, Error: '' }
  labels = { 'com.docker.swarm.task.id': 't1' }
  fake = await fakeEngine(({ method, path }) => {
    if (method === 'DELETE') return { body: {} }
    if (path === '/tasks/t1') return { body: { Status: { State: taskState } } }
    if (path === '/services') {
      const Mounts = [{ Type: 'volume', Source: mounted, Target: '/data' }]
      return { body: [{ ID: 's1', Spec: { Name: 'app', TaskTemplate: { ContainerSpec: { Mounts } } } }] }
    }
    if (path === '/containers/json') {
      return { body: [{ Id: 'c1', Names: ['/app.1'], State: container.State, Labels: labels }] }
    }
    return path === '/containers/c1/json'
      ? { body: { State: { ...container, Status: container.State } } }
      : undefined
  })
})
afterEach(() => fake.close())

const removed = (): string[] =>
  fake.requests.filter(({ method }) => method === 'DELETE').map(({ path }) => path)

describe('the old volume at the end of a migration', () => {
  const host = {
    address: 'root@node1',
    shell: () => Promise.reject(new Error('no shell here')),
    engine: async () => fake.engine,
    close: async () => {},
  }
  const runStep = async (): Promise<unknown> => {
    const step = removeOldVolumeStep({ id: 'n1', hostname: 'node1' }, 'old', { nodeHost: async () => host })
    const state = emptyClusterState({ state: 'idle' })
    const progress = step.run({ engine: async () => fake.engine, state: () => state }, signal)
    let next = await progress.next()
    while (next.done !== true) next = await progress.next()
    return next.value
  }

  it('is removed with its stopped containers', async () => {
    expect(await runStep()).toEqual({ state: 'done', detail: 'Removed' })
    expect(removed()).toEqual(['/containers/c1', '/volumes/old'])
  })

  it('is kept if a redeployed service mounts it again', async () => {
    mounted = 'old'
    await expect(runStep()).rejects.toMatchObject({
      code: 'volume.inUse',
      message: 'old cannot be removed: app mounts it.',
    })
    expect(removed()).toEqual([])
  })
})

describe('a volume with a created but unstarted container', () => {
  beforeEach(() => {
    container = { State: 'created', ExitCode: 0, Error: '' }
  })

  it('is kept even with force, because the container is about to start', async () => {
    taskState = 'ready'
    await expect(
      removeVolume(fake.engine, 'old', true, signal, async () => fake.engine),
    ).rejects.toMatchObject({
      code: 'volume.inUse',
      message: 'old cannot be removed: containers use it (app.1).',
    })
    expect(removed()).toEqual([])
  })

  it('can be force-removed if Swarm shut the task down before its start', async () => {
    taskState = 'shutdown'
    expect(await removeVolume(fake.engine, 'old', true, signal, async () => fake.engine)).toBe(true)
  })

  it('is kept during any copy, and can be force-removed afterward', async () => {
    container = { State: 'running', ExitCode: 0, Error: '' }
    labels = { 'swarmdeck.volume-copy': 'older' }
    await expect(removeVolume(fake.engine, 'old', true, signal)).rejects.toMatchObject({
      message: 'old cannot be removed: it is being copied (app.1).',
    })
    container.State = 'exited'
    expect(await removeVolume(fake.engine, 'old', true, signal)).toBe(true)
    expect(removed()).toEqual(['/containers/c1', '/volumes/old'])
  })

  it('can be force-removed if the container failed to start', async () => {
    container = { State: 'created', ExitCode: 128, Error: 'failed to mount local volume' }
    expect(await removeVolume(fake.engine, 'old', true, signal)).toBe(true)
    expect(removed()).toEqual(['/containers/c1', '/volumes/old'])
  })

  it('can be force-removed if Swarmdeck crashed before starting the copy', async () => {
    labels = { 'swarmdeck.volume-copy': 'older' }
    expect(await removeVolume(fake.engine, 'old', true, signal)).toBe(true)
    expect(removed()).toEqual(['/containers/c1', '/volumes/old'])
  })
})
