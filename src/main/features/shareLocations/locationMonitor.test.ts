import { expect, test, vi } from 'vitest'
import type { ServiceData } from '#shared/model/swarm/service.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { LocationMonitor } from './locationMonitor.ts'

const external = { written: ['files'], localVolumes: ['files'], hostPaths: [] }
const declared = { ...external, shares: ['files'], shareLocations: { files: 'new:/a' } }
const volumeAt = (server: string) => [
  { name: 'files', driver: 'local', options: { type: 'nfs', device: ':/a', o: `addr=${server}` } },
]

function setUp(data: ServiceData, nodeCount: number) {
  const nodes = Array.from({ length: nodeCount }, (_, index) => sampleNode({ id: `n${index}` }))
  const state = { ...sampleState({ nodes, services: [sampleService({ data })] }) }
  const listVolumes = vi.fn(async () => volumeAt('new'))
  const monitor = new LocationMonitor({
    clusters: () => [['cluster', state]],
    listVolumes,
    publish: (_, splits) => (state.splitShares = splits),
    log: () => {},
  })
  const check = async () => {
    listVolumes.mockClear()
    await monitor.checkRound(new AbortController().signal)
    return listVolumes.mock.calls.length
  }
  const isReported = (changes = {}) =>
    clusterHealth({ ...state, ...changes }).reasons.some(({ kind }) => kind === 'shareSplit')
  return { state, listVolumes, check, isReported }
}

test('reads a few nodes in each round, and none if no service has a share', async () => {
  const { check } = setUp(declared, 30)
  expect([await check(), await check(), await check()]).toEqual([20, 10, 0])
  expect(await setUp(external, 30).check()).toBe(0)
})

test('reports an external volume that differs between nodes until they agree', async () => {
  const { state, listVolumes, check, isReported } = setUp(external, 2)
  const share = { nodeId: 'n0', address: 'old:/a', server: 'old', volumes: ['files'], readOnly: false }
  state.shares = [{ ...share, problem: null, totalBytes: null, freeBytes: null }]
  listVolumes.mockResolvedValueOnce(volumeAt('old'))
  await check()
  expect(isReported()).toBe(true)
  expect(isReported({ services: new Map() }), 'for another stack’s token').toBe(false)
  listVolumes.mockRejectedValueOnce(new Error('unreachable'))
  await check()
  expect(isReported()).toBe(true)
  await check()
  expect(isReported()).toBe(false)
})
