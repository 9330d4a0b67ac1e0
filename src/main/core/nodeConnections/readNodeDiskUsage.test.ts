import { afterEach, beforeEach, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { bodiesByPath, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { readNodeDiskUsage } from './readNodeDiskUsage.ts'

const never = new AbortController().signal
const id = 'a'.repeat(64)
let engine: FakeEngine
beforeEach(async () => {
  engine = await fakeEngine(
    bodiesByPath({
      '/info': { DockerRootDir: '/data/docker' },
      '/system/df': {
        LayersSize: 3000,
        Images: [],
        Containers: [{ Id: id, Names: ['/shop_api.1'], SizeRw: 10 }, { Id: 'b'.repeat(64) }],
        Volumes: [
          { Name: 'db', UsageData: { Size: 4000 } },
          { Name: 'spare', UsageData: { Size: -1 } },
        ],
        BuildCache: [
          { Size: 50, Shared: false },
          { Size: 900, Shared: true },
        ],
      },
    }),
  )
})
afterEach(() => engine.close())

it('sorts the categories by size and names the largest item in each', async () => {
  const run = (script: string, asRoot: boolean) => {
    expect([script.includes('/data/docker/containers'), asRoot]).toEqual([true, true])
    return { stdout: `2\t./${id}\n1\t./${'c'.repeat(64)}\n` }
  }
  const { parts, notes } = await readNodeDiskUsage(fakeHost({ engine: engine.engine, run }), never)
  expect(parts).toEqual([
    { kind: 'volumes', bytes: 4000, largest: { name: 'db', bytes: 4000 } },
    { kind: 'logs', bytes: 3072, largest: { name: 'shop_api.1', bytes: 2048 } },
    { kind: 'images', bytes: 3000, largest: null },
    { kind: 'buildCache', bytes: 50, largest: null },
    { kind: 'containers', bytes: 10, largest: { name: 'shop_api.1', bytes: 10 } },
  ])
  expect(notes).toEqual([])
})

it('notes that logs require root and measures everything else', async () => {
  const run = () => {
    throw new AppError('host.rootNeeded', 'ops@n cannot run commands as root.')
  }
  const { parts, notes } = await readNodeDiskUsage(fakeHost({ engine: engine.engine, run }), never)
  expect(parts.map(({ kind }) => kind)).toEqual(['volumes', 'images', 'buildCache', 'containers'])
  expect(notes).toEqual(['Container logs: ops@n cannot run commands as root.'])
})
