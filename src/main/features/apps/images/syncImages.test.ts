import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { byId, nodeOf, serviceOf } from '#testing/services/swarmFixtures.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { syncImages } from './syncImages.ts'
import { forEachPeriodically } from '../canary/monitorCanaries.ts'
import { localImageName, versionLabelKey } from '#shared/apps/localImages.ts'

afterEach(() => void vi.useRealTimers())

it('keeps running periodically after an error', async () => {
  vi.useFakeTimers()
  const all = vi
    .fn(() => ['shop'])
    .mockImplementationOnce(() => {
      throw new Error('The database is busy.')
    })
  const work = vi.fn(async () => {}).mockRejectedValueOnce(new Error('node1 is not responding.'))
  const log = vi.fn()
  const stop = forEachPeriodically({ intervalMs: 1000, all, holdsLease: () => true, log }, work)
  await vi.advanceTimersByTimeAsync(3000)
  stop()
  expect(work).toHaveBeenCalledTimes(2)
  expect(log).toHaveBeenCalledTimes(2)
})

it('copies no images on a read-only connection', async () => {
  const reject = () => Promise.reject(new Error('Unexpected call.'))
  const tools = {
    clusterState: reject,
    nodeHost: reject,
    imageRegistry: reject,
    unreachableNodes: () => new Set<string>(),
  }
  const deps = { tools, engine: reject }
  const { signal } = new AbortController()
  await expect(syncImages({ ...deps, readOnly: false }, () => {}, signal)).rejects.toThrow('Unexpected call')
  await syncImages({ ...deps, readOnly: true }, () => {}, signal)
})

it('finds an image whose digest the containerd store lists only under another app', async () => {
  const [Id, commit] = [`sha256:${'a'.repeat(64)}`, '74a2f1c03b9e']
  const [image, other] = [`${localImageName('front')}@${Id}`, `${localImageName('worker')}@${Id}`]
  const listed = { Id, Created: 1, RepoTags: [image, other], RepoDigests: [other] }
  const { engine, close } = await fakeEngine(bodiesByPath({ '/images/json': [listed] }))
  onTestFinished(close)
  const labels = toAppRecordLabel({
    source: { url: 'https://git.example/shop', ref: '', path: '' },
    type: 'nodejs',
    port: 3000,
    versions: [{ image, commit, at: '2026-12-01T10:00:00.000Z' }],
  })
  const tools = {
    clusterState: async () => ({
      ...emptyClusterState({ state: 'idle' }),
      nodes: byId([nodeOf('node1', { labels: { [versionLabelKey('front', commit)]: '1' } })]),
      services: byId([serviceOf('front', { image, labels })]),
    }),
    nodeHost: async () => fakeHost({ engine }),
    imageRegistry: () => Promise.reject(new Error('A copy started.')),
    unreachableNodes: () => new Set<string>(),
  }
  const sync = () =>
    syncImages({ tools, engine: async () => engine, readOnly: false }, () => {}, new AbortController().signal)
  await sync()
  listed.RepoTags = [other]
  await expect(sync()).rejects.toThrow('A copy started')
})

it('copies a stack’s image only to nodes that can run one of its services', async () => {
  const image = localImageName(`shop_build@sha256:${'a'.repeat(64)}`)
  const [holder, empty] = await Promise.all(
    [[{ Id: 'sha256:b', Created: 1, RepoTags: [], RepoDigests: [image] }], []].map((listed) =>
      fakeEngine(bodiesByPath({ '/images/json': listed })),
    ),
  )
  if (!holder || !empty) throw new Error('No engine started.')
  for (const { close } of [holder, empty]) onTestFinished(close)
  const label = versionLabelKey('shop_build', 'a'.repeat(12))
  const hasImage = `node.labels.${label}==1`
  const sync = (...pins: string[]) => {
    const services = pins.map((pin, index) =>
      serviceOf(`shop_${index}`, { image, constraints: [pin, hasImage] }),
    )
    const tools = {
      clusterState: async () => ({
        ...emptyClusterState({ state: 'idle' }),
        nodes: byId([nodeOf('node1', { labels: { [label]: '1' } }), nodeOf('node2')]),
        services: byId(services),
      }),
      nodeHost: async (id: string) => fakeHost({ engine: (id === 'id-node1' ? holder : empty).engine }),
      imageRegistry: () => Promise.reject(new Error('A copy started.')),
      unreachableNodes: () => new Set<string>(),
    }
    return syncImages(
      { tools, engine: async () => holder.engine, readOnly: false },
      () => {},
      new AbortController().signal,
    )
  }
  await sync('node.hostname==node1')
  await expect(sync('node.hostname==node1', 'node.hostname==node2')).rejects.toThrow('A copy started')
})
